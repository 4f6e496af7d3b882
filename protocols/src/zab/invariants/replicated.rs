//! What the facts of ZAB mean for the invariants of replicated logs.

use sim_engine::{Key, NodeId, Topics};

use crate::kit::{Milestone, ReplicatedService};
use crate::zab::facts::Fact;
use crate::zab::server::Server;
use crate::zab::state::{Change, Durable};
use crate::zab::topics::{APPLIES, COMMITS, ROLES};

impl ReplicatedService for Server {
    const EPOCH: &'static str = "epoch";
    const TOPICS: Topics = ROLES.and(COMMITS).and(APPLIES);

    fn milestone(fact: &Fact) -> Option<Milestone> {
        match fact {
            Fact::NewEpoch { epoch, .. } => Some(Milestone::Elected { epoch: *epoch }),
            Fact::HistoryCommitted { epoch, index, .. } => {
                Some(Milestone::Committed { epoch: *epoch, index: *index })
            }
            Fact::Committed { zxid, index, .. } => {
                Some(Milestone::Committed { epoch: zxid.epoch, index: *index })
            }
            Fact::Serving { index, state, .. } | Fact::Applied { index, state, .. } => {
                Some(Milestone::Applied { index: *index, state: *state })
            }
            _ => None,
        }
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
        match durable.log.entry(index)?.payload().change {
            Change::Create { path, value, .. } | Change::Set { path, value, .. } => {
                path.child.is_none().then_some((path.key, value))
            }
            _ => None,
        }
    }

    fn is_quorum(&self, has: &dyn Fn(NodeId) -> bool) -> bool {
        self.ensemble.is_quorum(has)
    }
}
