//! The steps of a scenario file.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Not;

use schemars::JsonSchema;
use serde::de::value::EnumAccessDeserializer;
use serde::de::{DeserializeSeed, EnumAccess, IntoDeserializer, VariantAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use serde_json::Value;
use sim_engine::faults::{Restart, Selectors};
use sim_engine::{Duration, Fault, Interference, Operation};

use super::bounds::REPEATS_MAX;
use super::schema;
use crate::document::quoted;

/// A step. Without `at` and `when` it follows the previous step.
#[derive(Clone, Debug, Deserialize, JsonSchema, Serialize)]
#[serde(deny_unknown_fields)]
pub struct StepFile {
    /// The time of the step, from the start of the run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at: Option<Duration>,
    /// The event that triggers the step. Only events after the previous step count.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub when: Option<WhenFile>,
    /// The time at which the step stops waiting for `when`. Default: it waits until the end.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<Duration>,
    /// The delay between the trigger or the previous step and this step. Default: 0ms.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<Duration>,
    /// Names for the nodes that selectors match when the step is executed.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub bind: BTreeMap<String, String>,
    /// The systems that execute it; all if absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub only: Option<Vec<String>>,
    /// The action; without one the step only marks a point in time.
    #[serde(rename = "do", default, deserialize_with = "action_or_null")]
    #[serde(skip_serializing_if = "ActionFile::is_mark")]
    #[schemars(with = "Option<ActionFile>")]
    pub action: ActionFile,
    /// The time after which the fault of the step ends. Default: it lasts until another step ends
    /// it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lasts: Option<Duration>,
    /// Repeats the step. Default: it is executed once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub repeat: Option<RepeatFile>,
    /// The caption of the step in the figure.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub say: Option<String>,
    /// What `say` is about: kinds of messages, whose arrows are preferred; names of facts, or
    /// `crash`, whose captions it replaces; `disk`, for the sync of its node.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub about: Vec<String>,
    /// True if the step may have no effect, or may not be executed. Default: false.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub(crate) may_miss: bool,
}

/// Repeats a step at an interval, or each time its condition is met.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema, Serialize)]
#[serde(deny_unknown_fields)]
pub struct RepeatFile {
    /// The number of executions, the first one included.
    #[schemars(range(min = 2, max = REPEATS_MAX))]
    pub times: u32,
    /// The interval between two executions. If absent, the step waits for its condition again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub every: Option<Duration>,
}

/// The condition of a step.
#[derive(Clone, Debug, Deserialize, JsonSchema, Serialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum WhenFile {
    /// A node emits a fact.
    Fact {
        /// The name of the fact, such as `became-leader`.
        name: String,
        /// A selector for the node that emits it; any node if absent.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<String>,
        /// The step waits for this occurrence: 2 is the second one.
        #[serde(default = "once")]
        count: u32,
    },
    /// A node changes its state.
    Role {
        /// The new state, such as `leader`.
        role: String,
        /// A selector for the node; any node if absent.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<String>,
        /// The step waits for this occurrence: 2 is the second one.
        #[serde(default = "once")]
        count: u32,
    },
    /// A message is delivered.
    Delivered {
        /// The kind of message.
        kind: String,
        /// A selector for the sender; any node if absent.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        from: Option<String>,
        /// A selector for the receiver; any node if absent.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        to: Option<String>,
        /// The step waits for this occurrence: 2 is the second one.
        #[serde(default = "once")]
        count: u32,
    },
}

const fn once() -> u32 {
    1
}

fn action_or_null<'de, D: Deserializer<'de>>(deserializer: D) -> Result<ActionFile, D::Error> {
    Option::deserialize(deserializer).map(Option::unwrap_or_default)
}

/// The action of a step. Faults without options are written `{"heal": {}}`.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, Serialize)]
#[serde(remote = "Self", rename_all = "kebab-case", deny_unknown_fields)]
pub enum ActionFile {
    /// A client starts an operation, as soon as it is idle.
    Client {
        /// A selector for the client.
        client: String,
        /// The operation: `{"write": {"key": "x", "value": 2}}`.
        #[serde(with = "super::operation")]
        #[schemars(with = "super::operation::OperationFile")]
        operation: Operation,
    },
    /// An administrator sends a command to nodes.
    Admin {
        /// A selector for the nodes that receive the command.
        node: String,
        /// The command. The protocol defines the commands.
        #[schemars(schema_with = "schema::admin")]
        command: Value,
    },
    /// Holds matching messages that are sent from now on, until a step `release` or the change in
    /// `until`. On a connection, later messages wait behind a held one.
    Hold(ChooseFile),
    /// Drops matching messages that are sent from now on. A connection repeats a dropped message,
    /// and its later messages of all kinds wait behind that one until it passes, or until the
    /// connection closes.
    Drop(ChooseFile),
    /// Delivers matching messages that are sent from now on without a delay.
    Deliver(ChooseFile),
    /// Delivers or drops held messages, the oldest first.
    Release(ReleaseFile),
    /// Makes a timer expire now, even if it is not set.
    Fire {
        /// A selector for the nodes.
        node: String,
        /// The name of the timer, such as `election`.
        timer: String,
    },
    /// From now on, a timer with this name that would last longer than `max` lasts from `min` to
    /// `max`. Those that are running begin again.
    Shorten {
        /// The name of the timer, such as `election`.
        timer: String,
        /// The shortest time that a shortened timer lasts.
        min: Duration,
        /// The longest time that the timer lasts.
        max: Duration,
    },
    /// Applies a fault to one exact input of a node, as `explore` does. The step needs `at`.
    Intercept {
        /// The name of the node.
        node: String,
        /// The number of messages that pass first, or of steps for a crash, or of timers for a late
        /// one, counted from `at`.
        #[serde(default)]
        skip: u32,
        /// The fault.
        with: Interference,
    },
    /// Starts nodes that are `late`.
    Start {
        /// A selector for the nodes.
        node: String,
    },
    /// Restarts crashed nodes with new addresses. Other nodes have only the old ones.
    #[serde(rename = "restart")]
    Move(RestartFile),
    /// Nothing: the step has no `do`.
    #[default]
    #[serde(skip)]
    Mark,
    /// A fault or a recovery action.
    #[serde(skip)]
    #[schemars(!skip, untagged)]
    Fault(Fault<String>),
}

/// Restarts crashed nodes from their disks.
#[derive(Clone, Debug, Deserialize, JsonSchema, Serialize)]
#[serde(deny_unknown_fields)]
#[schemars(inline, transform = super::schema::restart)]
pub struct RestartFile {
    /// The nodes.
    #[serde(rename = "node", alias = "nodes", serialize_with = "selectors")]
    pub nodes: Selectors,
    /// The nodes restart with new addresses. Other nodes have only the old ones.
    #[serde(default)]
    new_address: bool,
}

fn selectors<S: Serializer>(nodes: &Selectors, serializer: S) -> Result<S::Ok, S::Error> {
    nodes.0.serialize(serializer)
}

impl RestartFile {
    /// The restart without the change of addresses.
    pub fn fault(&self) -> Fault<String> {
        Fault::Restart(Restart { nodes: self.nodes.0.clone() })
    }

    fn into_action(self) -> ActionFile {
        if self.new_address { ActionFile::Move(self) } else { ActionFile::Fault(self.fault()) }
    }
}

/// The actions that are no faults.
const OTHER_ACTIONS: [&str; 10] = [
    "client",
    "admin",
    "hold",
    "drop",
    "deliver",
    "release",
    "fire",
    "shorten",
    "intercept",
    "start",
];

impl<'de> Deserialize<'de> for ActionFile {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Action;
        impl<'de> Visitor<'de> for Action {
            type Value = ActionFile;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an action")
            }

            fn visit_enum<A: EnumAccess<'de>>(self, action: A) -> Result<ActionFile, A::Error> {
                let (word, object) = action.variant::<String>()?;
                if word == "restart" {
                    return object.newtype_variant().map(RestartFile::into_action);
                }
                let faults = Fault::words();
                if faults.iter().any(|(fault, _)| *fault == word) {
                    return Fault::read(&word, object).map(ActionFile::Fault);
                }
                if OTHER_ACTIONS.contains(&word.as_str()) {
                    // The derived function: `remote = "Self"` makes it an inherent one.
                    let action = EnumAccessDeserializer::new(Opened { word, object });
                    return ActionFile::deserialize(action);
                }
                let known = faults.into_iter().map(|(fault, _)| fault).chain(OTHER_ACTIONS);
                let known: Vec<&str> = known.collect();
                let known = quoted(&known);
                Err(de::Error::custom(format!("unknown variant `{word}`, expected one of {known}")))
            }
        }
        deserializer.deserialize_enum("ActionFile", &[], Action)
    }
}

/// An action whose word has been read.
struct Opened<A> {
    word: String,
    object: A,
}

impl<'de, A: VariantAccess<'de>> EnumAccess<'de> for Opened<A> {
    type Error = A::Error;
    type Variant = A;

    fn variant_seed<V: DeserializeSeed<'de>>(self, seed: V) -> Result<(V::Value, A), A::Error> {
        Ok((seed.deserialize(self.word.into_deserializer())?, self.object))
    }
}

impl Serialize for ActionFile {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Fault(fault) => fault.serialize(serializer),
            // The derived function.
            _ => Self::serialize(self, serializer),
        }
    }
}

/// The messages that a filter selects from now on.
#[derive(Clone, Debug, Deserialize, JsonSchema, Serialize)]
#[serde(deny_unknown_fields)]
pub struct ChooseFile {
    /// The kind of message; any kind if absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kind: Option<String>,
    /// A selector for the senders; all nodes if absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// A selector for the receivers; all nodes if absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// The number of messages after which the filter ends; unlimited if absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub count: Option<u32>,
    /// Only for `hold`: the change of a node that releases each message without a step.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<sim_engine::HoldUntil>,
}

/// Held messages that are delivered or dropped.
#[derive(Clone, Debug, Deserialize, JsonSchema, Serialize)]
#[serde(deny_unknown_fields)]
pub struct ReleaseFile {
    /// The kind of message; any kind if absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kind: Option<String>,
    /// A selector for the senders; all nodes if absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// A selector for the receivers; all nodes if absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// The number of messages, the oldest first; all if absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub count: Option<u32>,
    /// Drop the messages instead of delivering them. Default: false.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub drop: bool,
}

/// The actions that end a fault.
pub const RECOVERY_ACTIONS: [&str; 8] =
    ["heal", "clear", "restart", "recover", "resume", "clear-cpu", "clear-clock", "clear-disk"];

impl ActionFile {
    /// Its name in files; `mark` for a step without `do`.
    pub const fn kind(&self) -> &'static str {
        match self {
            Self::Fault(fault) => fault.kind(),
            Self::Client { .. } => "client",
            Self::Admin { .. } => "admin",
            Self::Hold(_) => "hold",
            Self::Drop(_) => "drop",
            Self::Deliver(_) => "deliver",
            Self::Release(_) => "release",
            Self::Fire { .. } => "fire",
            Self::Shorten { .. } => "shorten",
            Self::Intercept { .. } => "intercept",
            Self::Start { .. } => "start",
            Self::Move(_) => "restart",
            Self::Mark => "mark",
        }
    }

    const fn is_mark(&self) -> bool {
        matches!(self, Self::Mark)
    }
}
