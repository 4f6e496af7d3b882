//! Timers in a recorded run: when each is set, and when it ends.

use super::Simulation;
use crate::id::{EventId, NodeId};
use crate::protocol::node::{Node, Span, Timer, TimerSetting};
use crate::trace::EventKind;

impl<N: Node> Simulation<N> {
    #[cold]
    #[inline(never)]
    pub(super) fn set_recorded_timer(
        &mut self,
        node: NodeId,
        cause: EventId,
        timer: N::Timer,
        span: Span,
    ) {
        let due = self.start_timer(node, timer, span);
        let set = self.next_id();
        record!(self, set, node, Some(cause), EventKind::TimerSet { timer: timer.name(), due });
        if self.sink.is_full() {
            let setting = TimerSetting {
                node,
                timer: timer.name(),
                can_fire: N::Timer::named(timer.name()) == Some(timer),
                span,
                set,
                set_at: self.now,
                due,
                ended: None,
            };
            self.sink.internals.set_timer(timer.slot(), setting);
        }
    }

    /// Finds the timers that fired or were canceled in an event. Noting each where it ends would
    /// slow the runs that record nothing.
    pub(super) fn note_ended_timers(&mut self, node: NodeId, event: EventId) {
        self.sink.internals.end_timers(node, event, |slot| !self.timers.is_slot_set(node, slot));
    }
}
