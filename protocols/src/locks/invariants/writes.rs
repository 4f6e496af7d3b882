//! The writes that the store accepts.

use std::collections::BTreeSet;

use sim_engine::{EventId, InvariantInfo, NodeId, Violation};

use super::Look;
use super::limits::LATE_WRITE;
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

#[derive(Debug, Default)]
pub(super) struct NoInterleavedWrites {
    jobs: BTreeSet<u64>,
    last: Option<(u64, NodeId, EventId)>,
}

impl FactInvariant<LockNode> for NoInterleavedWrites {
    const INFO: InvariantInfo = safety(
        "no-interleaved-writes",
        "writes of jobs do not interleave",
        "between two writes of a job, the store accepts no write of another job",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_>) -> Checked {
        let Fact::WriteAccepted { client, job, .. } = *fact else { return Ok(false) };
        let is_first = self.jobs.insert(job);
        match self.last.replace((job, client, event)).filter(|(other, ..)| *other != job) {
            Some((_, other, earlier)) if !is_first => {
                let [client, other] = [client, other].map(|id| look.node_list().name(id));
                let why = format!("{client} overwrites what {other} wrote during its job");
                // The write is late, or `mutual-exclusion` reports two holders.
                let is_unfenced = !look.config().fencing;
                Err(Violation::new(why, [earlier, event]).exempt_if(is_unfenced, LATE_WRITE))
            }
            other => Ok(other.is_some()),
        }
    }
}
