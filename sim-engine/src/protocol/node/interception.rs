//! A fault at one exact input of a node, and the inputs at which a run could have one.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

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
    /// The machine loses power in a step, or when a sync releases the effects that waited for it.
    Crash {
        /// The number of writes, messages and results before the crash.
        after: u32,
        /// The time until the node restarts. Default: it stays down.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        lasts: Option<Duration>,
    },
}

impl Interference {
    /// True if it counts the steps of a node, and false if the messages that arrive there.
    pub const fn counts_steps(self) -> bool {
        matches!(self, Self::Crash { .. })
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
    /// A server has completed some effects of a step.
    Effects {
        /// Their number.
        after: u32,
        /// False if a power failure erases the last one without a trace.
        is_visible: bool,
    },
}
