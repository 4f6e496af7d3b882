//! Faults of the clocks of one node.
//!
//! The time of day can be wrong and jump. The monotonic clock, which timers use, can only run too
//! fast or too slow.

use crate::engine::Simulation;
use crate::id::{EventId, NodeId};
use crate::protocol::node::{Clock, Meaning, Node};
use crate::scenario::faults::{ClockChange, ClockFault, Shift};
use crate::time::{Duration, Instant};
use crate::trace::{EventKind, FaultView, NodePart};

/// Applies a change to the clocks of a node.
fn change_to(clock: &mut Clock, now: Instant, change: ClockChange) {
    match change {
        ClockChange::Offset { by } => clock.set_offset(now, nanos(by)),
        ClockChange::Step { by } => clock.step(now, nanos(by)),
        ClockChange::Drift { ppm } => clock.set_drift(now, ppm),
        ClockChange::Clear => {
            clock.set_drift(now, 0);
            clock.set_offset(now, 0);
        }
    }
}

fn nanos(by: Shift) -> i128 {
    match by {
        Shift::Ahead(by) => i128::from(by.as_nanos()),
        Shift::Behind(by) => -i128::from(by.as_nanos()),
    }
}

/// The change that reverts `change` while others stay active.
const fn undo(change: ClockChange) -> ClockChange {
    match change {
        ClockChange::Offset { by: Shift::Ahead(by) }
        | ClockChange::Step { by: Shift::Ahead(by) } => ClockChange::Step { by: Shift::Behind(by) },
        ClockChange::Offset { by: Shift::Behind(by) }
        | ClockChange::Step { by: Shift::Behind(by) } => ClockChange::Step { by: Shift::Ahead(by) },
        ClockChange::Drift { .. } => ClockChange::Drift { ppm: 0 },
        ClockChange::Clear => ClockChange::Clear,
    }
}

impl<N: Node> Simulation<N> {
    /// Applies a clock fault. Returns how many clock changes it cleared.
    pub(in crate::engine) fn apply_clock_fault(
        &mut self,
        fault: &ClockFault<NodeId>,
        cause: EventId,
    ) -> u64 {
        fault.nodes.iter().map(|id| self.change_clock(*id, fault.change, cause)).sum()
    }

    fn change_clock(&mut self, id: NodeId, change: ClockChange, cause: EventId) -> u64 {
        let is_clear = change == ClockChange::Clear;
        let is_replaced = |open: ClockChange| is_clear || open.kind() == change.kind();
        let ended = self.close_clock_changes(id, cause, &|open, _| is_replaced(open));
        let now = self.now;
        change_to(&mut self.fault_state(id).clock, now, change);
        for (ended, event) in &ended {
            self.declare_clocks(id, *ended, *event);
        }
        if is_clear {
            return u64::try_from(ended.len()).unwrap_or(u64::MAX);
        }
        let event = self.next_id();
        record!(self, event, id, Some(cause), EventKind::FaultBegan(view(id, change)));
        self.declare_clocks(id, change, event);
        self.fault_state(id).clock_changes.push((change, event));
        0
    }

    /// Declares the begin or the end of a change, with what the clocks show now.
    fn declare_clocks(&mut self, id: NodeId, change: ClockChange, event: EventId) {
        let now = self.now;
        let clock = self.fault_state(id).clock.observed();
        declare!(self, event, {
            let mut meanings = change.meanings();
            meanings.push(Meaning::Clocks {
                monotonic: clock.monotonic(now),
                time_of_day: clock.wall(now),
                drift_ppm: clock.drift_ppm(),
            });
            meanings
        });
    }

    /// Reverts the matching changes and returns how many there were. The clock is accurate once
    /// none is left.
    pub(in crate::engine) fn end_clock_changes(
        &mut self,
        id: NodeId,
        cause: EventId,
        fits: &dyn Fn(ClockChange, EventId) -> bool,
    ) -> u64 {
        let now = self.now;
        let mut n = 0;
        for (change, event) in self.close_clock_changes(id, cause, &fits) {
            let faults = self.fault_state(id);
            let is_last = faults.clock_changes.is_empty();
            let undone = if is_last { ClockChange::Clear } else { undo(change) };
            change_to(&mut faults.clock, now, undone);
            self.declare_clocks(id, change, event);
            n += 1;
        }
        n
    }

    /// Removes the matching changes, records their ends and returns them with these events.
    fn close_clock_changes(
        &mut self,
        id: NodeId,
        cause: EventId,
        fits: &dyn Fn(ClockChange, EventId) -> bool,
    ) -> Vec<(ClockChange, EventId)> {
        let open = std::mem::take(&mut self.fault_state(id).clock_changes);
        let (ended, open): (Vec<_>, Vec<_>) =
            open.into_iter().partition(|(change, began)| fits(*change, *began));
        self.fault_state(id).clock_changes = open;
        let mut ends = Vec::new();
        for (ended, began) in &ended {
            self.fault_state(id).clock_fault_ended = Some(self.now);
            self.meter.note_change(self.now);
            let event = self.next_id();
            let began = *began;
            let fault = view(id, *ended);
            record!(self, event, id, Some(cause), EventKind::FaultEnded { began, fault });
            ends.push((*ended, event));
        }
        ends
    }

    /// The true duration of a timer.
    #[cold]
    #[inline(never)]
    pub(in crate::engine) fn real_timer_duration(
        &mut self,
        id: NodeId,
        length: Duration,
    ) -> Duration {
        let real = self.fault_state(id).clock.real(length);
        if real != length {
            self.plan.injected_faults.record_effect("clock-drift");
        }
        real
    }

    /// Counts a step in which the node read a wrong time.
    pub(super) fn count_clock_faults(&mut self, id: NodeId) {
        let Some(faults) = &self.hosts[id.index()].fault_state else { return };
        if faults.clock.take_was_wrong() {
            for (change, _) in &faults.clock_changes {
                self.plan.injected_faults.record_effect(change.kind());
            }
        }
    }
}

fn view(node: NodeId, change: ClockChange) -> FaultView {
    FaultView::Node { node, part: NodePart::Clock, words: change.words() }
}
