//! A full synchronization that never ends, because the output buffer overflows during each attempt.
//!
//! `replicas-catch-up` is exempt only if a snapshot can take more than 250 ms. Each unconnected
//! replica must have lost its link to a full buffer twice in the recovery, or follow an unconnected
//! one. At most the time of one synchronization may pass between the last two overflows, and after
//! the last, because a longer gap shows that the replica has another problem.

use sim_engine::{Instant, Look, NodeId, Reads, Recovery, VecMap};

use crate::kit::Precondition;
use crate::redis::RedisNode;
use crate::redis::evidence::catch_up::{
    SNAPSHOT_MIN, Unconnected, snapshot_time, synchronization_time, unconnected,
};
use crate::redis::evidence::overflowed_replicas;
use crate::redis::known_limits;

/// For each replica, the last two times at which its master has closed its link for a full buffer.
/// `commands-take-effect` checks that the buffer was beyond its limit.
#[derive(Clone, Debug, Default)]
pub(crate) struct Overflows(VecMap<NodeId, [Instant; 2]>);

impl Overflows {
    /// True if the last two attempts were dropped sooner than a correct one can take.
    fn is_looping(&self, replica: NodeId, recovery: &Recovery<'_, RedisNode>) -> bool {
        let Some(&[previous, last]) = self.0.get(&replica) else { return false };
        let attempt = synchronization_time(recovery);
        previous > recovery.window.since
            && last.since(previous) <= attempt
            && recovery.at.since(last) <= attempt
    }
}

impl Precondition<RedisNode> for Overflows {
    const READS: Reads = Reads::FACTS;

    fn look(&mut self, look: &Look<'_, RedisNode>) {
        for replica in overflowed_replicas(look) {
            let times = self.0.entry(replica).or_default();
            *times = [times[1], look.at];
        }
    }

    fn known_limit(&self, recovery: &Recovery<'_, RedisNode>) -> Option<&'static str> {
        let all: Vec<Unconnected> = unconnected(recovery).collect();
        // A replica without a stream refuses its own replicas.
        let is_explained = |one: &Unconnected| {
            self.is_looping(one.replica, recovery) || all.iter().any(|it| it.replica == one.master)
        };
        let is_slow = snapshot_time(recovery) > SNAPSHOT_MIN;
        let has_loop = all.iter().any(|one| self.is_looping(one.replica, recovery));
        (is_slow && has_loop && all.iter().all(is_explained))
            .then_some(known_limits::SYNC_LOOP.reason)
    }
}
