//! The steps of a scenario: what happens in a run, and when.

use super::selector::Selector;
use crate::network::FilterAction;
use crate::protocol::node::{HoldUntil, Interception, Operation, Span};
use crate::scenario::faults::Fault;
use crate::time::{Duration, Instant};

/// One step of a scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step<A> {
    /// The event or time that starts the step.
    pub trigger: Trigger,
    /// The time at which the step stops waiting for its condition.
    pub waits_until: Option<Instant>,
    /// The delay after the trigger.
    pub after: Duration,
    /// Names for the nodes that a selector matches when the step is executed.
    pub bind: Vec<(String, Selector)>,
    /// The action.
    pub action: Action<A>,
    /// The duration of a fault. Afterwards its effects are undone: crashed nodes restart and cut
    /// links are healed. If `None`, the fault lasts until another step ends it.
    pub lasts: Option<Duration>,
    /// Repetition; `None` to execute the step once.
    pub repeat: Option<Repeat>,
    /// The caption in the figure, for the first execution.
    pub say: Option<String>,
    /// Whether the step may have no effect.
    pub may_miss: bool,
    /// Whether a `restart` gives its nodes new addresses.
    pub changes_addresses: bool,
}

/// The repetition of a step. The next step follows the last execution.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Repeat {
    /// The number of executions.
    pub times: u32,
    /// The interval between executions; `None` to wait for the trigger again.
    pub every: Option<Duration>,
}

impl<A> Step<A> {
    /// Creates a step that is executed once, at this time.
    pub fn at(at: Instant, action: Action<A>) -> Self {
        Self {
            trigger: Trigger::At(at),
            waits_until: None,
            after: Duration::ZERO,
            bind: Vec::new(),
            action,
            lasts: None,
            repeat: None,
            say: None,
            may_miss: false,
            changes_addresses: false,
        }
    }
}

/// The trigger of a step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Trigger {
    /// A point in time.
    At(Instant),
    /// The execution of the previous step, or the start of the run.
    Previous,
    /// The first event after the previous step that matches this condition.
    When(Condition),
}

/// An event for which a step waits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition {
    /// The kind of event.
    pub what: Occurrence,
    /// The node; any if `None`.
    pub node: Option<Selector>,
    /// The number of the occurrence, from 1.
    pub count: u32,
}

/// The kinds of events for which a step can wait.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Occurrence {
    /// A fact with this name is emitted.
    Fact(String),
    /// A node changes to this role.
    Role(String),
    /// A message of this kind is delivered to the node.
    Delivered {
        /// The kind of message.
        kind: String,
        /// The sender; any if `None`.
        from: Option<Selector>,
    },
}

/// The action of a step. `A` is the administrator's command of the protocol.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action<A> {
    /// Injects a fault, or ends one.
    Fault(Fault<Selector>),
    /// Invokes an operation as soon as the client is idle.
    Client {
        /// The client.
        client: Selector,
        /// The operation.
        operation: Operation,
    },
    /// Sends an administrator's command to nodes.
    Admin {
        /// The nodes.
        nodes: Selector,
        /// The command.
        command: A,
    },
    /// Holds, drops or immediately delivers matching messages sent from now on.
    Direct(Direct),
    /// Releases held messages, oldest first.
    Release(Release),
    /// Makes a timer expire now, even if it is not set.
    Fire {
        /// The nodes.
        nodes: Selector,
        /// The name of the timer.
        timer: String,
    },
    /// Starts a node that did not start at the beginning of the run.
    Start {
        /// The nodes.
        nodes: Selector,
    },
    /// Shortens a timer of all nodes from now on.
    Shorten(TimerLimit),
    /// Injects a fault at one exact input of a node.
    Intercept(Interception),
    /// Takes a snapshot of all nodes for the figure.
    Mark,
}

/// The limit for all timers with one name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TimerLimit {
    /// The name of the timer.
    pub timer: String,
    /// A timer that would last longer than this span lasts that long instead.
    pub span: Span,
}

/// A rule for matching messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Direct {
    /// What happens to the messages.
    pub action: FilterAction,
    /// The kind of message; any if `None`.
    pub kind: Option<String>,
    /// The senders; any if `None`.
    pub from: Option<Selector>,
    /// The receivers; any if `None`.
    pub to: Option<Selector>,
    /// The number of messages; unlimited if `None`.
    pub count: Option<u32>,
    /// The change that releases a held message. Without one, only a step releases it.
    pub until: Option<HoldUntil>,
}

/// Selects held messages and releases them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Release {
    /// The kind of message; any if `None`.
    pub kind: Option<String>,
    /// The senders; any if `None`.
    pub from: Option<Selector>,
    /// The receivers; any if `None`.
    pub to: Option<Selector>,
    /// The number of messages; all if `None`.
    pub count: Option<u32>,
    /// Whether the messages are dropped instead of delivered.
    pub drop: bool,
}

impl<A> Action<A> {
    /// Returns the name in scenario files.
    pub const fn kind(&self) -> &'static str {
        match self {
            Self::Fault(fault) => fault.kind(),
            Self::Client { .. } => "client",
            Self::Admin { .. } => "admin",
            Self::Direct(direct) => match direct.action {
                FilterAction::Hold => "hold",
                FilterAction::Drop => "drop",
                FilterAction::Deliver => "deliver",
            },
            Self::Release(_) => "release",
            Self::Fire { .. } => "fire",
            Self::Start { .. } => "start",
            Self::Shorten(_) => "shorten",
            Self::Intercept(_) => "intercept",
            Self::Mark => "mark",
        }
    }
}
