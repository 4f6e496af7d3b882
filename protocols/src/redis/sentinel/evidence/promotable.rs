//! Whether a replica may be promoted at the end, judged by the servers and by delivered replies.
//!
//! A server may not be promoted if it is down, has sent no valid reply for 5 s, has priority 0, or
//! has been without its master for too long.

use sim_engine::{Duration, End, NodeId};

use super::pongs::Pongs;
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::invariants::server;
use crate::redis::roles::servers;
use crate::redis::sentinel::Sentinel;

/// The last valid reply of a replica may be at most this old (`sentinelSelectSlave`).
pub(crate) const PONG_AGE: Duration = Duration::secs(5);
/// A replica may have been without a working master for at most this many times `down_after`.
pub(crate) const LINK_DOWN_FACTOR: u64 = 10;
/// `INFO` has the time without a master in whole seconds, which can be up to this much too long.
const ROUNDING: Duration = Duration::secs(1);

/// Returns `true` if a server meets the rules of `sentinelSelectSlave` for this Sentinel.
pub(crate) fn has_candidate(end: &End<'_, RedisNode>, sentinel: &Sentinel, pongs: &Pongs) -> bool {
    let master = sentinel.master();
    let now = end.machine(sentinel.id).time_of_day;
    let down_for = master.down_since.map_or(Duration::ZERO, |since| now.since(since));
    let down_after = settings(end, sentinel.id).sentinel.down_after;
    let link_limit = down_after.times(LINK_DOWN_FACTOR) + down_for;

    servers(end.node_list()).filter(|node| *node != master.node).any(|node| {
        let Some(replica) = server(end.memory(node)) else { return false };
        let is_reachable = end.at.since(pongs.last(sentinel.id, node)) <= PONG_AGE;
        let clock = end.machine(node).time_of_day;
        let is_old = |at| clock.since(at) + ROUNDING > link_limit;
        let is_stale = replica.stream_lost_at().is_some_and(is_old);
        is_reachable && !is_stale && settings(end, node).replica_priority > 0
    })
}

fn settings(end: &End<'_, RedisNode>, node: NodeId) -> RedisConfig {
    end.config().of_node(&end.node_list().node_spec(node).role, end.memory(node))
}
