//! A run in slices of time, for nodes that also receive input from outside the simulation.

use super::Simulation;
use crate::id::NodeId;
use crate::protocol::node::Node;
use crate::time::Instant;
use crate::trace::Stopped;

impl<N: Node> Simulation<N> {
    /// Runs until `until`, even if no events are left. Returns `false` if a limit is reached.
    pub fn run_until(&mut self, until: Instant) -> bool {
        self.pause = until;
        self.until = until;
        self.process_events();
        let is_reached = matches!(self.stopped, Stopped::Time | Stopped::Quiet);
        if is_reached {
            (self.now, self.stopped) = (until, Stopped::Time);
        }
        is_reached
    }

    /// Fires a timer of a node now, whether it is set or not.
    pub fn interrupt(&mut self, id: NodeId, timer: N::Timer) {
        self.fire(id, timer, self.now, None);
    }

    /// Returns `true` if the node is up.
    pub fn is_node_up(&self, id: NodeId) -> bool {
        self.hosts[id.index()].is_up()
    }

    /// Returns `true` if the node is paused.
    pub fn is_node_paused(&self, id: NodeId) -> bool {
        let faults = self.hosts[id.index()].fault_state.as_ref();
        faults.is_some_and(|faults| faults.processor.paused_by().is_some())
    }
}
