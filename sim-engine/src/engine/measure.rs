//! Measurements of a run.

use std::collections::BTreeMap;
use std::ops::Range;

use crate::conditions::{Delay, DiskSpec, Link};
use crate::id::NodeId;
use crate::network::Topology;
use crate::protocol::node::FactSpan;
use crate::time::{Duration, Instant};
use crate::trace::{Measurements, Turmoil};

/// An operation stalls if it takes as long as this many slow messages and slow disk syncs.
const STALL_STEPS: u64 = 10;
/// The shortest stall, for runs whose messages take no time.
const STALL_MIN: Duration = Duration::millis(1);

/// The latency from which on an operation is an outage. Without faults, none takes so long, even
/// with a new connection and a redirect.
pub(super) fn stall(link: &Link, topology: Option<&Topology>, disk: DiskSpec) -> Duration {
    let slow = |delay: Delay| delay.longest().max(delay.usual().times(2));
    let between_rooms = topology.map_or(Duration::ZERO, |topology| topology.longest_path(slow));
    let message = slow(link.delay).max(between_rooms);
    (message + slow(disk.sync)).times(STALL_STEPS).max(STALL_MIN)
}

/// Counts facts by name. There are few names, each a static string. A counted name moves one
/// position forward, so that frequent names are found first.
#[derive(Clone, Debug, Default)]
pub(super) struct Milestones(Vec<(&'static str, u64)>);

impl Milestones {
    #[inline]
    pub(super) fn count(&mut self, name: &'static str) {
        match self.0.iter().position(|(counted, _)| std::ptr::eq(*counted, name)) {
            Some(index) => {
                self.0[index].1 += 1;
                self.0.swap(index, index.saturating_sub(1));
            }
            None => self.0.push((name, 1)),
        }
    }

    /// The sums by name. Equal names can be different static strings.
    pub(super) fn sums(&self) -> BTreeMap<&'static str, u64> {
        self.0.iter().fold(BTreeMap::new(), |mut sums, (name, times)| {
            *sums.entry(*name).or_default() += times;
            sums
        })
    }
}

/// Adds up the forced writes and the durations of measured states.
#[derive(Clone, Debug, Default)]
pub(super) struct Meter {
    forced_writes: u64,
    /// See [`RunNotes::changes`](crate::protocol::node::RunNotes::changes).
    changes: Vec<Instant>,
    /// The measured states that are active, with their start times.
    on: Vec<(NodeId, FactSpan, Instant)>,
    spans: BTreeMap<&'static str, Duration>,
    pub(super) turmoil: Turmoil,
    /// From the begin of the latest fault until all faults so far have ended.
    faulty: Range<Instant>,
    last_leader: Option<NodeId>,
}

impl Meter {
    pub(super) fn note_fault(&mut self, now: Instant, length: Duration) {
        // Steps at one instant are parts of one fault, such as a torn write and its crash.
        if self.turmoil.faults == 0 || now > self.faulty.start {
            self.turmoil.faults += 1;
            self.turmoil.overlaps += u64::from(now < self.faulty.end);
        }
        self.faulty = now..self.faulty.end.max(now + length);
    }

    /// A node has begun to lead. One that starts as a leader has not been chosen.
    pub(super) fn note_leader(&mut self, now: Instant, node: NodeId, was_running: bool) {
        self.note_change(now);
        let is_other = self.last_leader.replace(node) != Some(node);
        let is_new = is_other && was_running && self.turmoil.faults > 0;
        *self.turmoil.new_leaders.get_or_insert(0) += u64::from(is_new);
    }

    /// Something has happened that can begin or end an outage.
    pub(super) fn note_change(&mut self, now: Instant) {
        if self.changes.last() != Some(&now) {
            self.changes.push(now);
        }
    }

    pub(super) fn take_changes(&mut self) -> Vec<Instant> {
        std::mem::take(&mut self.changes)
    }

    pub(super) fn forced_write(&mut self) {
        self.forced_writes += 1;
    }

    /// A measured state of a node begins or ends.
    pub(super) fn span(&mut self, now: Instant, node: NodeId, span: FactSpan) {
        let is_same = |(of, on, _): &(NodeId, FactSpan, Instant)| {
            (*of, on.key, on.name) == (node, span.key, span.name)
        };
        match (self.on.iter().position(is_same), span.is_on) {
            (None, true) => self.on.push((node, span, now)),
            (Some(index), false) => {
                let (_, _, since) = self.on.swap_remove(index);
                self.add_span(span.name, now - since);
            }
            (Some(_), true) | (None, false) => {}
        }
    }

    fn add_span(&mut self, name: &'static str, length: Duration) {
        let sum = self.spans.entry(name).or_default();
        *sum = *sum + length;
    }

    pub(super) fn finish(mut self, now: Instant) -> Measurements {
        for (_, span, since) in std::mem::take(&mut self.on) {
            self.add_span(span.name, now - since);
        }
        Measurements {
            forced_writes: self.forced_writes,
            spans: self.spans,
            ..Measurements::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(ms: u64) -> Instant {
        Instant::ZERO + Duration::millis(ms)
    }

    #[test]
    fn stall_follows_the_slowest_path_and_the_disk() {
        let fixed = |ms| Delay::Fixed(Duration::millis(ms));
        let link = Link::clean(fixed(1));
        assert_eq!(stall(&link, None, DiskSpec { sync: fixed(2) }), Duration::millis(60));
        let room = |name: &str| crate::Room { name: name.to_owned(), data_center: None };
        let between = |a, b| crate::RoomLink { between: (a, b), delay: fixed(30) };
        let rooms = vec![room("a"), room("b"), room("c")];
        let topology = Topology::new(rooms, vec![between(0, 1), between(1, 2)]);
        assert_eq!(stall(&link, Some(&topology), DiskSpec::default()), Duration::millis(1_200));
    }

    #[test]
    fn spans_of_one_name_add_up_over_nodes_and_keys() {
        let span = |key, is_on| FactSpan { name: "blocked_ms", key, is_on };
        let one = NodeId::new(1);
        let two = NodeId::new(2);
        let mut meter = Meter::default();
        meter.span(at(10), one, span(7, true));
        meter.span(at(15), one, span(7, true));
        meter.span(at(20), two, span(7, true));
        meter.span(at(30), one, span(7, false));
        meter.span(at(40), one, span(7, false));
        meter.span(at(50), one, span(8, true));
        let measured = meter.finish(at(100));
        assert_eq!(measured.spans["blocked_ms"], Duration::millis(20 + 80 + 50));
    }
}
