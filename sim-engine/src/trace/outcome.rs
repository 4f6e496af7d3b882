//! The outcome of a run: counts, invariants, faults and measurements.

use std::collections::BTreeMap;
use std::ops::Range;

use crate::digest::Digest;
use crate::id::{EventId, NodeId};
use crate::protocol::node::History;
use crate::time::{Duration, Instant};

/// The outcome of a run. It depends only on scenario and seed, not on what is recorded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// The seed.
    pub seed: u64,
    /// The digest of all events.
    pub digest: Digest,
    /// The number of processed events: deliveries, timers, syncs and steps of the scenario.
    pub events: u64,
    /// The number of messages by result.
    pub messages: MessageCounts,
    /// The simulated time.
    pub simulated: Duration,
    /// The reason why the run ended.
    pub stopped: Stopped,
    /// The result of each invariant, in the order of the protocol.
    pub invariants: Vec<InvariantResult>,
    /// How often each fact was emitted.
    pub milestones: BTreeMap<&'static str, u64>,
    /// How often each kind of fault was injected and took effect.
    pub faults: Vec<FaultCount>,
    /// The indexes of the steps that were not executed.
    pub steps_not_executed: Vec<u32>,
    /// The indexes of the steps that changed nothing or matched no node, such as a crash of a node
    /// that was down, or `leader` while there was none.
    pub steps_without_effect: Vec<u32>,
    /// The client operations.
    pub history: History,
    /// Durations and counts.
    pub measurements: Measurements,
    /// Why the checks of external programs are undecided. Their driver sets this.
    pub inconclusive: Option<Inconclusive>,
    /// The last recovery. `None` for a run with neither an epilogue nor a `within`.
    pub end: Option<RunEnd>,
}

/// The last recovery of a run, in which clients should be served.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunEnd {
    /// The time from its start to the end of the run.
    pub period: Range<Instant>,
    /// The servers that are down, paused or cut off.
    pub lost: Vec<NodeId>,
    /// The operations of the script and its epilogue. `None` if the outcome has all operations.
    pub history: Option<History>,
    /// Whether a limit of the engine has stopped the epilogue.
    pub is_cut_short: bool,
}

/// The reason why a run of external programs can't decide an invariant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Inconclusive {
    /// The programs had to wait this long for the simulator.
    Lag(Duration),
    /// None of the requests that a check needs has succeeded.
    Unserved,
}

/// The reason why a run ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stopped {
    /// The simulated time was over.
    Time,
    /// No events were left.
    Quiet,
    /// The event limit was reached.
    EventLimit,
    /// The limit of messages in flight was reached.
    MailLimit,
}

/// The number of messages by result.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MessageCounts {
    /// Sent messages, including duplicates made by the network.
    pub sent: u64,
    /// Delivered messages.
    pub delivered: u64,
    /// Dropped messages.
    pub dropped: u64,
    /// Messages that were in flight or held at the end.
    pub in_flight: u64,
}

/// The result of one invariant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InvariantResult {
    /// The name of the invariant.
    pub name: &'static str,
    /// How often it was exercised.
    pub exercised: u64,
    /// The first violation without an exemption, or else the first one.
    pub violation: Option<ViolationRecord>,
    /// The reason why it is suspended: the faults exceeded what the protocol tolerates.
    pub suspended: Option<String>,
    /// Whether the check ran out of budget before it reached a verdict.
    pub is_undecided: bool,
    /// The length of the recovery at the last check of a liveness property that has failed at the
    /// time limit, but had an [`Excuse`](crate::Excuse). If the property held, it was late.
    pub overtime: Option<Duration>,
    /// Whether it has no verdict only because of an [`Excuse::Loss`](crate::Excuse::Loss).
    pub is_due_to_loss: bool,
}

/// A violated invariant in an outcome.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ViolationRecord {
    /// The time at which the violation was complete. A check of a history detects it later.
    pub at: Instant,
    /// The event at which the violation was detected.
    pub event: EventId,
    /// The violation in one sentence.
    pub why: String,
    /// The events that show the violation.
    pub witness: Vec<EventId>,
    /// The reason and its source, if the real system permits this particular violation.
    pub exemption: Option<&'static str>,
    /// The name of the declared [`Limit`](crate::Limit) with that reason, if there is one.
    pub limit: Option<&'static str>,
}

/// The status of an invariant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Status {
    /// Exercised and not violated.
    Held,
    /// Violated.
    Violated,
    /// Never exercised.
    NotExercised,
    /// Exercised, but the check ran out of budget.
    Undecided,
    /// Not judged: the faults exceeded what the protocol tolerates.
    Suspended,
}

impl Outcome {
    /// Returns the properties that held only after the time limit, with their overtimes.
    pub fn late(&self) -> impl Iterator<Item = (&'static str, Duration)> {
        let held = self.invariants.iter().filter(|result| result.status() == Status::Held);
        held.filter_map(|result| Some((result.name, result.overtime?)))
    }

    /// Returns the panic in the step of a node that has ended the run.
    pub fn failed_assertion(&self) -> Option<&ViolationRecord> {
        let last = self.invariants.last().filter(|last| last.name == InvariantResult::ASSERTIONS);
        last?.violation.as_ref()
    }
}

impl InvariantResult {
    /// The name of the result that a run gains if the step of a node panics.
    pub const ASSERTIONS: &'static str = "node-assertions";

    /// Returns the status of the invariant.
    pub fn status(&self) -> Status {
        if self.violation.is_some() {
            Status::Violated
        } else if self.suspended.is_some() {
            Status::Suspended
        } else if self.is_undecided {
            Status::Undecided
        } else if self.exercised == 0 {
            Status::NotExercised
        } else {
            Status::Held
        }
    }
}

impl Status {
    /// Returns the name in outcomes.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Held => "held",
            Self::Violated => "violated",
            Self::NotExercised => "not-exercised",
            Self::Undecided => "undecided",
            Self::Suspended => "suspended",
        }
    }
}

/// How often faults of one kind were injected and took effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FaultCount {
    /// The kind: `partition`.
    pub kind: &'static str,
    /// The number of injected faults.
    pub injected: u64,
    /// The number of effects, such as lost messages or crashed nodes.
    pub effective: u64,
}

/// Durations and counts of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Measurements {
    /// How long a [shard](crate::Node::led_shards) had two running leaders, in any epochs. Without
    /// shards: more of them than at the start, and at least two.
    pub two_leaders: Duration,
    /// How long the system, or any of its shards, had no running leader, from its first one on.
    pub leaderless: Duration,
    /// The longest [`Outage`](crate::Outage) of any client.
    pub unavailable: Duration,
    /// The number of forced writes.
    pub forced_writes: u64,
    /// The durations measured by facts of the protocol, by name.
    pub spans: BTreeMap<&'static str, Duration>,
    /// The numbers measured by invariants of the protocol, by name.
    pub counts: BTreeMap<&'static str, u64>,
}
