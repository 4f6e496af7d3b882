//! A panic in the step of a node: the run ends there, with a violation.

use std::any::Any;

use super::Simulation;
use crate::id::{EventId, NodeId};
use crate::protocol::node::Node;
use crate::trace::{EventKind, InvariantResult, ViolationRecord};

impl<N: Node> Simulation<N> {
    /// Continues the panic, unless the creator of the run has asked for a violation.
    #[cold]
    #[inline(never)]
    pub(super) fn fail_assertion(&mut self, id: NodeId, step: EventId, panic: Box<dyn Any + Send>) {
        let Some(message) = self.options.panic_message else { std::panic::resume_unwind(panic) };
        self.effects.truncate(0);
        self.events_max = 0;
        // A node that resumes gets several inputs in one event.
        if self.has_failed_assertion() {
            return;
        }
        let why = format!("{} {}", self.node_list.name(id), message());
        let event = self.next_id();
        record!(
            self,
            event,
            id,
            Some(step),
            EventKind::Violated {
                invariant: InvariantResult::ASSERTIONS,
                why: why.clone(),
                witness: vec![step],
            }
        );
        let record = ViolationRecord {
            at: self.now,
            event: step,
            why,
            witness: vec![step],
            exemption: None,
            limit: None,
        };
        self.invariants.failed_assertion = Some(record);
    }

    pub(super) const fn has_failed_assertion(&self) -> bool {
        self.invariants.failed_assertion.is_some()
    }
}
