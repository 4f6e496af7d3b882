//! The step `shorten`: timers with one name last no longer than a limit.

use crate::engine::Simulation;
use crate::id::{EventId, NodeId};
use crate::protocol::node::{Node, Timer};
use crate::scenario::TimerLimit;
use crate::time::Duration;

impl<N: Node> Simulation<N> {
    /// Applies a limit from now on, and sets the timers again that would run beyond it.
    pub(super) fn shorten_timers(&mut self, limit: TimerLimit, cause: EventId) {
        for (node, timer) in self.timers.running_after(self.now + limit.span.max) {
            if timer.name() == limit.timer {
                self.set_timer(node, cause, timer, limit.span);
            }
        }
        // Only nodes with a fault state look for limits, so that other runs need no check.
        for node in self.node_list.ids().collect::<Vec<_>>() {
            self.fault_state(node);
        }
        self.plan.timer_limits.push(limit);
    }

    /// The true duration of a timer of a node with a fault state.
    #[cold]
    #[inline(never)]
    pub(in crate::engine) fn timer_duration_under_faults(
        &mut self,
        node: NodeId,
        timer: N::Timer,
        length: Duration,
    ) -> Duration {
        let limit = self.plan.timer_limits.iter().rfind(|limit| limit.timer == timer.name());
        let shorter = limit.map(|limit| limit.span).filter(|span| span.max < length);
        let length = shorter.map_or(length, |span| self.draw_timer_length(node, span));
        self.real_timer_duration(node, length)
    }
}
