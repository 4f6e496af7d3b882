//! The state that the engine keeps for one node.

mod clock;
mod crash_in_step;
mod disk;
mod disk_faults;
mod processor;
mod writes;

pub(crate) use processor::DeferredInput;

use std::collections::VecDeque;

use crate::id::{EventId, NodeId, OpId, Ticket};
use crate::protocol::invariants::{MachineTimes, Nodes};
use crate::protocol::node::{Clock, Node, Operation, Standing};
use crate::rng::{Rng, RngPurpose, RngSet};
use crate::scenario::faults::ClockChange;
use crate::time::Instant;
use crash_in_step::PendingCrash;
use disk::Disk;
use disk_faults::DiskConditions;
use processor::Processor;

/// The state of one node. The order of the fields matters: those that every step reads come first.
#[derive(Clone, Debug)]
#[repr(C)]
pub(crate) struct Host<N: Node> {
    /// `None` for most nodes, whose steps then skip all checks for these faults.
    pub(crate) fault_state: Option<Box<FaultState<N>>>,
    pub(crate) standing: Option<Standing>,
    /// The number of crashes so far.
    pub(crate) incarnation: u32,
    /// False before the first boot of a node that starts late.
    pub(crate) has_started: bool,
    /// True while the machine is up, with or without its process.
    pub(crate) has_power: bool,
    /// The memory of a running node; `None` while it is down or suspended.
    pub(crate) node: Option<N>,
    pub(crate) disk: Disk<N>,
    /// When the running sync ends. Events at other times belong to an earlier incarnation.
    pub(crate) sync_due: Instant,
    /// When the running sync began. It includes all writes of that instant.
    pub(crate) sync_began: Instant,
    /// When the disk refused a write of which the node is not yet notified.
    pub(crate) refused_at: Instant,
    /// Disk faults, if there were any.
    pub(crate) condition: Option<Box<DiskConditions>>,
    /// Tickets of durable writes that are not yet reported to the node.
    pub(crate) tickets: Vec<Ticket>,
    /// The last crash.
    pub(crate) last_crash: Option<EventId>,
    /// The position of its last snapshot in the recording.
    pub(crate) last_view: Option<usize>,
    pub(crate) operations: OperationQueue,
}

/// The random streams of one node. They are large, so they are kept apart from `Host`.
#[derive(Clone, Debug)]
pub(crate) struct NodeRngs {
    /// The last number of [`StepContext::nonce`](crate::StepContext::nonce).
    pub(crate) nonces: u64,
    pub(crate) choices: Rng,
    pub(crate) jitter: Rng,
    pub(crate) disk: Rng,
}

impl NodeRngs {
    pub(crate) fn new(node: u16, rng_set: &RngSet) -> Self {
        Self {
            nonces: 0,
            choices: rng_set.stream(RngPurpose::Choice, node),
            jitter: rng_set.stream(RngPurpose::Jitter, node),
            disk: rng_set.stream(RngPurpose::Disk, node),
        }
    }
}

/// Processor, clock and pending crash of a node that has had such faults. Interceptions and
/// shortened timers also create it, since only nodes that have it are checked for them.
#[derive(Clone, Debug)]
pub(crate) struct FaultState<N: Node> {
    pub(super) processor: Processor<N>,
    pub(crate) clock: Clock,
    /// The active changes of the clock, at most one of each kind.
    clock_changes: Vec<(ClockChange, EventId)>,
    /// When the last change of the clock ended.
    clock_fault_ended: Option<Instant>,
    pub(super) pending_crash: Option<PendingCrash>,
}

impl<N: Node> FaultState<N> {
    pub(super) fn new(seed: u64, id: NodeId) -> Box<Self> {
        Box::new(Self {
            processor: Processor::new(seed, id),
            clock: Clock::default(),
            clock_changes: Vec::new(),
            clock_fault_ended: None,
            pending_crash: None,
        })
    }

    /// True if no such fault is active.
    pub(crate) fn is_as_usual(&self) -> bool {
        !self.processor.is_impaired()
            && self.clock_changes.is_empty()
            && self.pending_crash.is_none()
    }

    /// True while a step `pause` keeps the process from running.
    pub(crate) fn is_paused(&self) -> bool {
        self.processor.paused_by().is_some()
    }

    fn machine(&self, now: Instant) -> MachineTimes {
        let clock = self.clock.observed();
        let has_clock_fault = !self.clock_changes.is_empty();
        MachineTimes {
            time_of_day: clock.wall(now),
            monotonic: clock.monotonic(now),
            drift_ppm: clock.drift_ppm(),
            is_paused: self.is_paused(),
            last_stalled: self
                .processor
                .is_impaired()
                .then_some(now)
                .or(self.processor.fault_ended),
            waiting_since: self.processor.waiting_since(),
            last_clock_fault: has_clock_fault.then_some(now).or(self.clock_fault_ended),
            ..MachineTimes::faultless(now)
        }
    }
}

/// The nodes of a run, as invariants see them.
impl<N: Node> Nodes<N> for Vec<Host<N>> {
    #[inline]
    fn memory(&self, id: NodeId) -> Option<&N> {
        self[id.index()].memory()
    }

    #[inline]
    fn durable(&self, id: NodeId) -> &N::Durable {
        &self[id.index()].disk.synced
    }

    fn is_up(&self, id: NodeId) -> bool {
        self[id.index()].is_up()
    }

    fn is_well(&self, id: NodeId) -> bool {
        let host = &self[id.index()];
        host.node.is_some()
            && host.condition.as_ref().is_none_or(|condition| condition.is_over())
            && host.fault_state.as_ref().is_none_or(|faults| faults.is_as_usual())
    }

    fn machine(&self, id: NodeId, now: Instant) -> MachineTimes {
        let host = &self[id.index()];
        let mut machine = host
            .fault_state
            .as_ref()
            .map_or(MachineTimes::faultless(now), |faults| faults.machine(now));
        if let Some(disk) = &host.condition {
            machine.last_disk_fault = if disk.is_over() { disk.last_ended } else { Some(now) };
            machine.last_disk_error = disk.last_error;
        }
        machine
    }
}

/// The operations of one client.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct OperationQueue {
    /// Future operations with their earliest start times.
    pub(crate) due: VecDeque<(Instant, Operation)>,
    /// The operation in progress.
    pub(crate) open: Option<OpId>,
}

impl<N: Node> Host<N> {
    /// Replaces the random streams of a slow processor and a faulty disk.
    pub(super) fn reseed(&mut self, node: u16, rng_set: &RngSet) {
        if let Some(faults) = &mut self.fault_state {
            faults.processor.rng = rng_set.stream(RngPurpose::Processor, node);
        }
        if let Some(condition) = &mut self.condition {
            condition.rng = rng_set.stream(RngPurpose::Damage, node);
        }
    }

    pub(crate) fn new(durable: N::Durable) -> Self {
        Self {
            node: None,
            fault_state: None,
            disk: Disk::new(durable),
            sync_due: Instant::NEVER,
            sync_began: Instant::NEVER,
            refused_at: Instant::NEVER,
            condition: None,
            tickets: Vec::new(),
            incarnation: 0,
            last_crash: None,
            has_started: false,
            has_power: false,
            standing: None,
            last_view: None,
            operations: OperationQueue::default(),
        }
    }

    /// The standing of the node; `None` while it is down.
    pub(crate) fn standing(&self) -> Option<Standing> {
        self.memory().and(self.standing)
    }

    /// The memory of a node that is up, running or suspended.
    pub(crate) fn memory(&self) -> Option<&N> {
        self.node.as_ref().or_else(|| self.fault_state.as_ref()?.processor.suspended.as_ref())
    }

    /// False while it is down or not yet started.
    pub(crate) fn is_up(&self) -> bool {
        self.memory().is_some()
    }

    /// Removes the memory. Returns false if the node was down.
    pub(super) fn forget(&mut self) -> bool {
        let suspended =
            self.fault_state.as_mut().and_then(|faults| faults.processor.suspended.take());
        self.node.take().or(suspended).is_some()
    }
}
