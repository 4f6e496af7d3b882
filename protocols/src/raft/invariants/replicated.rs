//! What the facts of Raft mean for the invariants of replicated logs.

use sim_engine::{Key, NodeId, Operation, Topics};

use crate::kit::{Milestone, ReplicatedService};
use crate::raft::facts::{Fact, Upkeep};
use crate::raft::server::Server;
use crate::raft::state::{Durable, Payload};
use crate::raft::topics;

impl ReplicatedService for Server {
    const EPOCH: &'static str = "term";
    const ELECTED: Topics = topics::ROLES;
    const COMMITTED: Topics = topics::COMMITS;
    const APPLIED: Topics = topics::APPLIES;

    #[inline]
    fn milestone(fact: &Fact) -> Option<Milestone> {
        Some(match *fact {
            Fact::BecameLeader { term, .. } => Milestone::Elected { epoch: term },
            Fact::Committed { index, term, .. } => Milestone::Committed { epoch: term, index },
            Fact::Applied { index, state, .. }
            | Fact::Upkeep(Upkeep::SnapshotInstalled { index, state, .. }) => {
                Milestone::Applied { index, state }
            }
            _ => return None,
        })
    }

    fn memory(&self) -> &Durable {
        &self.durable
    }

    fn digest_at(durable: &Durable, index: u64) -> Option<u64> {
        durable.log.digest_at(index)
    }

    fn covers(durable: &Durable, index: u64, digest: u64) -> bool {
        durable.log.covers(index, digest)
    }

    fn write_at(durable: &Durable, index: u64) -> Option<(Key, i64)> {
        match *durable.log.entry(index)?.payload() {
            Payload::Command { operation: Operation::Write { key, value }, .. } => {
                Some((key, value))
            }
            _ => None,
        }
    }

    fn is_quorum(&self, has: &dyn Fn(NodeId) -> bool) -> bool {
        self.members.is_quorum(has)
    }
}
