//! The course of a failover.

use sim_engine::{EventId, Instant, InvariantInfo, InvariantKind, Look, NodeId, Reads, Violation};

use super::emitter;
use crate::kit::{Checked, FactInvariant};
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::events::{FAILOVERS, SentinelEvent};
use crate::redis::facts::Fact;
use crate::redis::invariants::own_config;
use crate::vec_map::VecMap;

/// Replicas that synchronize may be unable to answer reads, so their number is limited.
#[derive(Debug, Default)]
pub struct ParallelSyncs;

impl FactInvariant<RedisNode> for ParallelSyncs {
    const INFO: InvariantInfo = InvariantInfo {
        name: "parallel-syncs",
        kind: InvariantKind::Safety,
        statement: "at most parallel-syncs replicas are connected to the new master at a time",
        short: "at most parallel-syncs at a time",
    };

    fn reads(_: &RedisConfig) -> Reads {
        Reads::facts(FAILOVERS)
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, RedisNode>) -> Checked {
        let Fact::Sentinel(SentinelEvent::About { name: "+slave-reconf-sent", .. }) = fact else {
            return Ok(false);
        };
        let Some(sentinel) = emitter(look, event) else { return Ok(false) };
        let limit = own_config(look).sentinel.parallel_syncs;
        let busy = sentinel.replicas().iter().filter(|replica| replica.is_synchronizing()).count();
        if u32::try_from(busy).is_ok_and(|busy| busy <= limit) {
            return Ok(true);
        }
        let why = format!("{busy} replicas synchronize at the same time; the limit is {limit}");
        Err(Violation::new(why, [event]))
    }
}

/// Attempts of one Sentinel have a distance, so that they do not disturb the one of another.
#[derive(Debug, Default)]
pub struct FailoverInterval {
    /// The last attempt of each Sentinel, or its last vote for another one.
    last: VecMap<NodeId, (Instant, EventId)>,
}

impl FactInvariant<RedisNode> for FailoverInterval {
    const INFO: InvariantInfo = InvariantInfo {
        name: "failover-interval",
        kind: InvariantKind::Safety,
        statement: "a Sentinel starts no failover within 2 x failover-timeout after its last one, \
                    or after a vote for another Sentinel",
        short: "2 x failover-timeout between attempts",
    };

    fn reads(_: &RedisConfig) -> Reads {
        Reads::FACTS
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, RedisNode>) -> Checked {
        match fact {
            Fact::Sentinel(SentinelEvent::VoteForLeader { leader, now, .. })
                if *leader != look.node =>
            {
                self.last.insert(look.node, (*now, event));
                Ok(false)
            }
            Fact::Sentinel(SentinelEvent::TryFailover { is_forced, now, .. }) => {
                let pause = own_config(look).sentinel.failover_timeout.times(2);
                let last = self.last.insert(look.node, (*now, event));
                let Some((at, earlier)) = last.filter(|_| !is_forced) else { return Ok(false) };
                if now.since(at) >= pause {
                    return Ok(true);
                }
                let name = look.node_list().name(look.node);
                let time = now.since(at);
                let why = format!("{name} starts a failover {time} after the last attempt");
                Err(Violation::new(why, [earlier, event]))
            }
            // A switch, a reset and a restart allow the next attempt at once.
            Fact::Sentinel(
                SentinelEvent::SwitchMaster { .. }
                | SentinelEvent::Monitor { .. }
                | SentinelEvent::About { name: "+reset-master", .. },
            ) => {
                self.last.remove(&look.node);
                Ok(false)
            }
            _ => Ok(false),
        }
    }
}
