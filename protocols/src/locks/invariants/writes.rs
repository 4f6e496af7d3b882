//! The order of the fencing tokens that the store accepts.

use sim_engine::{EventId, InvariantInfo, Violation};

use super::Look;
use crate::kit::{Checked, FactInvariant, safety};
use crate::locks::LockNode;
use crate::locks::facts::Fact;

#[derive(Debug, Default)]
pub(super) struct FencingOrder {
    /// The job and the token of the last write.
    last: Option<(u64, u64, EventId)>,
}

impl FactInvariant<LockNode> for FencingOrder {
    const INFO: InvariantInfo = safety(
        "fencing-order",
        "tokens only grow at the store",
        "the store accepts the write of another job only with a higher fencing token",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_>) -> Checked {
        let Fact::WriteAccepted { client, job, token: Some(token) } = *fact else {
            return Ok(false);
        };
        match self.last.replace((job, token, event)).filter(|(other, ..)| *other != job) {
            Some((_, highest, earlier)) if token <= highest => {
                let client = look.node_list().name(client);
                let why = format!("token {token} of {client} is accepted after token {highest}");
                Err(Violation::new(why, [earlier, event]))
            }
            other => Ok(other.is_some()),
        }
    }
}
