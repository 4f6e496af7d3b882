//! A fault at one exact input of a node, and the inputs at which a run could have one.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::CrashOf;
use crate::id::NodeId;
use crate::time::{Duration, Instant};

/// What happens to the input that is intercepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Interference {
    /// A message is lost as it arrives. On a link, it is retransmitted.
    Lose {},
    /// A message arrives later. On a link, the following ones wait for it.
    Hold {
        /// The additional delay.
        lasts: Duration,
    },
    /// Just before a message arrives, a timer expires whose random duration could have ended by
    /// then.
    EarlyTimer {
        /// The number of such timers that are passed over, from the one that is due first.
        #[serde(default)]
        skip: u32,
    },
    /// A timer expires later.
    LateTimer {
        /// The additional time.
        by: Duration,
    },
    /// The node crashes in a step, or when a sync releases the effects that waited for it.
    Crash {
        /// The number of writes, messages and results before the crash.
        after: u32,
        /// The time until the node restarts. Default: it stays down.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        lasts: Option<Duration>,
        /// What crashes.
        #[serde(default)]
        of: CrashOf,
        /// The number of these effects, from the first one, that are lost with the node.
        #[serde(default, skip_serializing_if = "is_zero")]
        lost: u32,
    },
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
const fn is_zero(number: &u32) -> bool {
    *number == 0
}

/// The inputs of a node that are counted together.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Input {
    Step,
    Arrival,
    Timer,
}

impl Interference {
    /// True if it counts the steps of a node, and false if its messages or timers.
    pub const fn counts_steps(self) -> bool {
        matches!(self.input(), Input::Step)
    }

    pub(crate) const fn input(self) -> Input {
        match self {
            Self::Lose {} | Self::Hold { .. } | Self::EarlyTimer { .. } => Input::Arrival,
            Self::LateTimer { .. } => Input::Timer,
            Self::Crash { .. } => Input::Step,
        }
    }
}

/// A fault at one input of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Interception {
    /// The time from which inputs count.
    pub at: Instant,
    /// The node.
    pub node: NodeId,
    /// The number of inputs that pass first.
    pub skip: u32,
    /// The fault.
    pub with: Interference,
    /// The index of the step that states it, if that must have an effect.
    pub step: Option<u32>,
}

/// An input at which a run could have had a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Occasion {
    /// Its time.
    pub at: Instant,
    /// Its node.
    pub node: NodeId,
    /// The number of earlier inputs of this kind at the same time and node.
    pub skip: u32,
    /// The kind of message, the name of the timer, or another name of a step.
    pub name: &'static str,
    /// What could fail.
    pub kind: OccasionKind,
    /// For a message or a timer, the time until the node has an input that could overtake it.
    pub next_input: Option<Duration>,
}

/// What could fail at an input.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OccasionKind {
    /// A message arrives.
    Arrival {
        /// Its sender.
        from: NodeId,
        /// True if a loss leads to a retransmission.
        is_on_link: bool,
        /// True if it arrives late because it was intercepted.
        was_held: bool,
    },
    /// A message arrives when a timer could have expired.
    Race {
        /// The sender of the message.
        from: NodeId,
        /// The name of the timer.
        timer: &'static str,
        /// The number of such timers that are due before this one.
        earlier: u32,
    },
    /// A timer expires.
    Timer,
    /// A server has completed some effects of a step.
    Effects {
        /// Their number.
        after: u32,
        /// False if a power failure erases the last one without a trace.
        is_visible: bool,
        /// True if the step has no further effect.
        is_last: bool,
        /// True if the end of the process alone can differ from a power failure.
        kill_differs: bool,
    },
    /// A client has completed some of several effects of a step.
    ClientEffects {
        /// Their number.
        after: u32,
        /// True if the step has no further effect.
        is_last: bool,
        /// True if the last one is a message that can arrive without the earlier ones.
        is_independent: bool,
    },
}

/// The change that releases a held message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema, Serialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum HoldUntil {
    /// Its sender or its receiver has another role, term or incarnation.
    Change,
    /// Its receiver has the same role again, in another term or incarnation.
    Return,
}
