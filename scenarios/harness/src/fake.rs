//! A minimal protocol for tests of this crate: clients read and write a register of one server.

use std::fmt;

use serde::Deserialize;
use sim_engine::{
    Caption, Detail, Durable, Duration, Effect, Effects, Ending, Event, Fact, Invariant,
    InvariantInfo, InvariantKind, Lexicon, Look, Mutant, MutantClass, MutantInfo, Node, NodeId,
    NodeView, OpId, Operation, Payload, Protocol, Reply, Role, RoleClass, Standing, StepContext,
    Timer, TimerSlot, Violation,
};

use crate::check::Scenario;
use crate::document::Problem;
use crate::run::registry::Registry;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Fake {
    memory: Register,
    serves: bool,
    open: Option<OpId>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Config {
    #[serde(default = "patience")]
    patience: Duration,
}

fn patience() -> Duration {
    Duration::millis(50)
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) enum NodeSpec {
    Server {},
    Client {},
}

impl Role for NodeSpec {
    fn kind(&self) -> &'static str {
        match self {
            Self::Server {} => "server",
            Self::Client {} => "client",
        }
    }
    fn is_client(&self) -> bool {
        matches!(self, Self::Client {})
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Message {
    Ask(Operation),
    Answer(Option<i64>),
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.kind())
    }
}

impl Payload for Message {
    fn kind(&self) -> &'static str {
        match self {
            Self::Ask(_) => "Ask",
            Self::Answer(_) => "Answer",
        }
    }
    fn bytes(&self) -> u32 {
        16
    }
    fn epoch(&self) -> Option<u64> {
        None
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Patience;

impl Timer for Patience {
    const PLAIN: u16 = 1;
    fn slot(self) -> TimerSlot {
        TimerSlot::Plain(0)
    }
    fn name(self) -> &'static str {
        "patience"
    }
    fn named(name: &str) -> Option<Self> {
        (name == "patience").then_some(Self)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Register(Option<i64>);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Put(i64);

impl fmt::Display for Put {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

impl Durable for Register {
    type Delta = Put;
    type Initial = i64;
    fn apply(&mut self, delta: &Put) {
        self.0 = Some(delta.0);
    }
    fn bytes(_: &Put) -> u32 {
        8
    }
    fn initial(value: &i64, _: &dyn Fn(&str) -> Option<NodeId>) -> Result<Self, String> {
        match value {
            0.. => Ok(Self(Some(*value))),
            _ => Err(format!("{value} is below zero")),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Told {
    name: &'static str,
}

impl Fact for Told {
    fn name(&self) -> &'static str {
        self.name
    }
    fn details(&self) -> Vec<(&'static str, Detail)> {
        Vec::new()
    }
    fn weight(&self) -> u8 {
        60
    }
    fn caption(&self) -> Option<Caption> {
        Some(Caption { template: "{node} emits a fact.", values: Vec::new() })
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) enum Order {
    Forget {},
}

impl fmt::Display for Order {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("forget")
    }
}
impl sim_engine::Admin for Order {}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Command(Operation);

impl sim_engine::ClientCommand for Command {
    fn from_operation(operation: &Operation) -> Option<Self> {
        matches!(operation, Operation::Read { .. } | Operation::Write { .. })
            .then_some(Self(*operation))
    }
}

/// The server replies without the value that was written.
const DENIAL: Mutant = Mutant("denial");

/// A bug of the program, not of the protocol: half of the requests panic.
const BLUNDER: Mutant = Mutant("blunder");

impl Node for Fake {
    type Config = Config;
    type Role = NodeSpec;
    type Message = Message;
    type Port = sim_engine::Never;
    type Timer = Patience;
    type Durable = Register;
    type Command = Command;
    type Admin = Order;
    type Fact = Told;

    fn boot(cx: &StepContext<'_, Self>, durable: &Register) -> Self {
        Self { memory: durable.clone(), serves: !cx.node_spec().is_client, open: None }
    }

    fn step(
        &mut self,
        cx: &mut StepContext<'_, Self>,
        event: Event<Self>,
        effects: &mut Effects<Self>,
    ) {
        match event {
            Event::Started if self.serves => effects.emit(Told { name: "opened" }),
            Event::Started | Event::Synced(_) | Event::DiskFailed => {}
            Event::Message { from, message: Message::Ask(operation) } => {
                if let Operation::Write { value, .. } = operation {
                    effects.persist(&mut self.memory, Put(value));
                    effects.emit(Told { name: "written" });
                }
                assert!(!cx.mutant(BLUNDER) || cx.choose(2) == 0, "a blunder");
                let answer = if cx.mutant(DENIAL) { None } else { self.memory.0 };
                effects.send(from, Message::Answer(answer));
            }
            Event::Message { message: Message::Answer(value), .. } => {
                if let Some(op) = self.open.take() {
                    effects.cancel_timer(Patience);
                    effects.finish(op, Ending::Ok(Reply::Value(value)));
                }
            }
            Event::Timer(Patience) => {
                if let Some(op) = self.open.take() {
                    effects.finish(op, Ending::Unknown("timeout"));
                }
            }
            Event::Command { op, command } => {
                self.open = Some(op);
                effects.set_timer(Patience, cx.config().patience);
                effects.send(NodeId::new(0), Message::Ask(command.0));
            }
            Event::Admin(Order::Forget {}) => self.memory = Register(None),
        }
    }

    fn standing(&self) -> Standing {
        let (role, class) =
            if self.serves { ("server", RoleClass::Leader) } else { ("client", RoleClass::Client) };
        Standing { role, class, leads: self.serves, epoch: 0 }
    }

    fn view(&self) -> NodeView {
        NodeView::default()
    }
}

/// After a write, replies contain a value.
#[derive(Debug, Default)]
struct Honesty {
    written: bool,
    answers: u64,
}

impl Invariant<Fake> for Honesty {
    fn name(&self) -> &'static str {
        "honesty"
    }
    fn look(&mut self, look: &Look<'_, Fake>) -> Result<(), Violation> {
        for released in look.released {
            if let Effect::Send { message: Message::Ask(Operation::Write { .. }), .. } =
                &released.effect
            {
                self.written = true;
            }
            if let Effect::Send { message: Message::Answer(value), .. } = &released.effect {
                self.answers += 1;
                if value.is_none() && self.written {
                    return Err(Violation::new(
                        "the reply contains no value after a write",
                        [released.id],
                    ));
                }
            }
        }
        Ok(())
    }
    fn exercised(&self) -> u64 {
        self.answers
    }
}

/// Never exercised.
#[derive(Debug)]
struct Patient;

impl Invariant<Fake> for Patient {
    fn name(&self) -> &'static str {
        "patience"
    }
    fn look(&mut self, _: &Look<'_, Fake>) -> Result<(), Violation> {
        Ok(())
    }
    fn exercised(&self) -> u64 {
        0
    }
}

impl Protocol for Fake {
    type Node = Self;
    const NAME: &'static str = "fake";
    const ABOUT: &'static str = "one server with a register";
    const LEXICON: Lexicon = Lexicon { epoch: "epoch", epoch_sign: "", cells: "Slots" };
    const INVARIANTS: &'static [InvariantInfo] = &[
        InvariantInfo {
            name: "honesty",
            kind: InvariantKind::Safety,
            statement: "answers tell of writes",
            short: "honest answers",
        },
        InvariantInfo {
            name: "patience",
            kind: InvariantKind::Liveness,
            statement: "nothing",
            short: "nothing",
        },
    ];
    const MUTANTS: &'static [MutantInfo] = &[
        MutantInfo {
            mutant: DENIAL,
            about: "the server replies without the value",
            class: MutantClass::Bug,
            violates: &["honesty"],
        },
        MutantInfo {
            mutant: BLUNDER,
            about: "the program panics",
            class: MutantClass::ExpectedFinding,
            violates: &[],
        },
    ];
    const FACTS: &'static [&'static str] = &["opened", "written"];
    const MESSAGES: &'static [&'static str] = &["Ask", "Answer"];
    const TIMERS: &'static [&'static str] = &["patience"];
    const ROLES: &'static [&'static str] = &["server", "client"];

    fn invariants() -> Vec<Box<dyn Invariant<Self>>> {
        vec![Box::new(Honesty::default()), Box::new(Patient)]
    }

    fn check(config: &Config) -> Result<(), String> {
        match config.patience {
            Duration::ZERO => Err("`patience` must be greater than 0".to_owned()),
            _ => Ok(()),
        }
    }

    fn subtitle(config: &Config) -> Vec<String> {
        vec![format!("patience {}", config.patience)]
    }
}

/// A small scenario for this protocol.
pub(crate) const SCENARIO: &str = r#"{
  "$schema": "scenario.schema.json", "format": 2,
  "name": "small", "family": "fakes", "title": "A register", "lesson": "Each request gets a reply.",
  "systems": [{"name": "one", "protocol": "fake", "config": {"patience": "40ms"}}],
  "nodes": [
    {"name": "n1", "role": {"server": {}}, "place": "room-a", "durable": 7},
    {"count": 2, "prefix": "c", "role": {"client": {}}}
  ],
  "network": {"delay": {"uniform": {"min": "1ms", "max": "5ms"}}},
  "duration": "500ms",
  "steps": [
    {"at": "10ms", "bind": {"old": "leader"}, "say": "{old} gets a request.",
     "do": {"client": {"client": "c1", "operation": {"write": {"key": "x", "value": 1}}}}},
    {"when": {"fact": {"name": "written"}}, "after": "20ms",
     "do": {"partition": {"groups": [["room-a"], ["rest"]]}}},
    {"after": "1ms", "do": {"client": {"client": "c2", "operation": {"read": {"key": "x"}}}}},
    {"at": "200ms", "do": {"heal": {}}}
  ],
  "expect": {"reaches": ["written"], "operations": {"ok": 1, "unknown": 1}},
  "variants": [{"name": "liar", "mutant": "denial", "set": {"config.patience": "30ms"},
                "expect": {"violates": ["honesty"], "reaches": ["opened"]}}]
}"#;

/// This protocol, and the two shipped ones that tests of failures need.
pub(crate) fn registry() -> Registry {
    Registry::new()
        .with::<Fake>()
        .with::<protocols::raft::Raft>()
        .with::<protocols::quorum::Quorum>()
}

/// Loads a scenario of Raft or of quorum stores from the catalog of the program.
pub(crate) fn shipped(argument: &str) -> Result<Scenario, Problem> {
    let family = if argument.starts_with("quorum") { "quorum" } else { "raft" };
    let (name, variant) = argument.split_at(argument.find('@').unwrap_or(argument.len()));
    registry().load(&format!("../catalog/{family}/{name}.json{variant}"))
}
