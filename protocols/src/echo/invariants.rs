//! The invariants of the protocol.

use sim_engine::{EventId, InvariantInfo, InvariantKind, Look, NodeId, VecMap, Violation};

use super::{EchoNode, Fact};
use crate::kit::{Checked, FactInvariant};

/// The reply numbers of a server increase, so that no number is used twice.
#[derive(Debug, Default)]
pub struct NumbersGrow {
    /// The last number of each server, and the event of its reply.
    last: VecMap<NodeId, (u64, EventId)>,
}

impl FactInvariant<EchoNode> for NumbersGrow {
    const INFO: InvariantInfo = InvariantInfo {
        name: "numbers-grow",
        kind: InvariantKind::Safety,
        statement: "the reply numbers of a server increase, even after a crash",
        short: "reply numbers increase",
    };

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, EchoNode>) -> Checked {
        let Fact::Answered { number, .. } = fact;
        // The first reply of a server cannot violate the invariant.
        let Some((last, earlier)) = self.last.insert(look.node, (*number, event)) else {
            return Ok(false);
        };
        if *number <= last {
            let server = look.node_list().name(look.node);
            let why = format!("{server} used reply number {number} after {last}");
            return Err(Violation::new(why, [earlier, event]));
        }
        Ok(true)
    }
}
