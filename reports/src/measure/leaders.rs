//! Failovers, and times with two leaders.

use std::collections::BTreeSet;
use std::ops::Range;

use sim_engine::{
    Duration, EventId, EventKind, FaultView, Instant, Meaning, NodeId, NodePart, RoleClass,
    Standing, Trace, TraceEvent, VecMap,
};

use super::total;

/// The changes of the leader in a run.
#[derive(Clone, Debug, Default)]
pub struct Leadership {
    /// The name of the role: `master`. `None` if there never is a leader.
    pub role: Option<&'static str>,
    /// The leaders at the first fault.
    pub old: Vec<NodeId>,
    /// The times in which a shard has two leaders.
    pub overlaps: Vec<Range<Instant>>,
    /// The failures and replacements of leaders.
    pub failovers: Vec<Failover>,
}

/// The failure or the replacement of a leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Failover {
    /// A node was elected this long after the leader crashed or was cut off.
    After(Duration),
    /// The leader crashed or was cut off, and no node was elected.
    Missing,
    /// The leader was replaced although it was up and connected; with the time since its pause
    /// began, if it was paused.
    False(Option<Duration>),
}

/// The state while a trace is read.
#[derive(Default)]
struct Scan {
    found: Leadership,
    /// Whether each running node leads.
    leads: VecMap<NodeId, bool>,
    /// The nodes that start as leaders: one for each shard.
    shards: usize,
    /// The leaders that have no successor.
    current: BTreeSet<NodeId>,
    /// The open faults of such leaders, the oldest first.
    failures: Vec<Failure>,
    /// True after a command, until a fault begins. A new leader may then have been asked for.
    is_commanded: bool,
    overlap: Option<Instant>,
}

#[derive(Clone, Copy)]
struct Failure {
    node: NodeId,
    event: EventId,
    at: Instant,
    is_pause: bool,
}

impl Leadership {
    pub(super) fn of(trace: &Trace) -> Self {
        let mut scan = Scan::default();
        for event in &trace.events {
            match (&event.what, event.node) {
                (EventKind::StateChanged(now), Some(node)) => scan.on_state(node, now, event.at),
                (EventKind::Crashed { .. }, Some(node)) => {
                    scan.leads.remove(&node);
                    scan.on_fault(event, false, |leader| leader == node);
                }
                (EventKind::FaultBegan(FaultView::Node { node, part, .. }), _) => {
                    scan.on_fault(event, true, |it| it == *node && *part == NodePart::Pause);
                }
                (EventKind::FaultBegan(view), _) => {
                    scan.on_fault(event, false, |leader| is_cut_off(leader, view, trace));
                }
                (EventKind::FaultEnded { began, .. }, _) => {
                    let leads = scan.leads.clone();
                    scan.end_failures(|it| {
                        it.event == *began && leads.get(&it.node) == Some(&true)
                    });
                }
                (EventKind::Step { .. }, _) => {
                    let mut meanings = trace.meanings(event).iter();
                    scan.is_commanded |= meanings.any(|it| matches!(it, Meaning::Commands { .. }));
                }
                _ => continue,
            }
            if scan.leads.values().filter(|leads| **leads).count() > scan.shards.max(1) {
                scan.overlap.get_or_insert(event.at);
            } else {
                scan.found.overlaps.extend(scan.overlap.take().map(|since| since..event.at));
            }
        }
        scan.end_failures(|_| true);
        scan.found.overlaps.extend(scan.overlap.map(|since| since..trace.end));
        // The events do not show which shard a leader has.
        if let Some(measured) = trace.two_leaders() {
            scan.found.overlaps = measured.to_vec();
        }
        scan.found
    }

    /// The total time with two leaders.
    pub fn two_leaders(&self) -> Duration {
        total(self.overlaps.iter())
    }
}

impl Scan {
    fn on_state(&mut self, node: NodeId, now: &Standing, at: Instant) {
        let led = self.leads.insert(node, now.leads);
        if now.leads && now.class == RoleClass::Leader {
            self.found.role.get_or_insert(now.role);
        }
        if !now.leads || led == Some(true) {
            return;
        }
        if at == Instant::ZERO || self.shards == 0 {
            self.shards += 1;
            self.current.insert(node);
        } else if led.is_some() {
            let failure = (!self.failures.is_empty()).then(|| self.failures.remove(0));
            self.found.failovers.extend(match failure {
                Some(it) if !it.is_pause => Some(Failover::After(at - it.at)),
                None if self.is_commanded => None,
                paused => Some(Failover::False(paused.map(|it| at - it.at))),
            });
            // One command can reach the replicas of several shards.
            self.is_commanded &= self.shards > 1;
            self.current.retain(|old| self.shards > 1 && failure.is_none_or(|it| it.node != *old));
            self.current.insert(node);
        } else {
            // The leader has restarted in its old role.
            self.end_failures(|it| it.node == node);
        }
    }

    fn on_fault(&mut self, event: &TraceEvent, is_pause: bool, hits: impl Fn(NodeId) -> bool) {
        if self.found.old.is_empty() {
            self.found.old.extend(&self.current);
        }
        self.is_commanded = false;
        for node in self.current.iter().copied().filter(|leader| hits(*leader)) {
            self.failures.retain(|it| it.node != node || !it.is_pause);
            if self.failures.iter().all(|it| it.node != node) {
                self.failures.push(Failure { node, event: event.id, at: event.at, is_pause });
            }
        }
    }

    fn end_failures(&mut self, has_ended: impl Fn(&Failure) -> bool) {
        let ended = self.failures.extract_if(.., |it| has_ended(it));
        self.found.failovers.extend(ended.filter(|it| !it.is_pause).map(|_| Failover::Missing));
    }
}

/// True if a fault separates two nodes.
pub(crate) fn separates(fault: &FaultView, one: NodeId, other: NodeId) -> bool {
    match fault {
        FaultView::Partition { groups } => {
            groups.iter().any(|group| group.contains(&one) != group.contains(&other))
        }
        _ => one != other && (fault.cuts(one, other) || fault.cuts(other, one)),
    }
}

/// True if a node reaches no majority of the servers.
pub(crate) fn is_cut_off(node: NodeId, fault: &FaultView, trace: &Trace) -> bool {
    let servers = || trace.node_list.iter().filter(|(_, it)| !it.is_client);
    2 * servers().filter(|(id, _)| !separates(fault, node, *id)).count() <= servers().count()
}
