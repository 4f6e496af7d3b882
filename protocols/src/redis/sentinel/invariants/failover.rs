//! The course of a failover.

use sim_engine::{
    Duration, EventId, Instant, InvariantInfo, InvariantKind, Look, NodeId, Reads, Violation,
};

use super::emitter;
use crate::kit::{Checked, FactInvariant};
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::events::{FAILOVERS, SentinelEvent};
use crate::redis::facts::Fact;
use crate::redis::sentinel::{Monitored, Sentinel};
use crate::vec_map::VecMap;

/// The promoted replica is the one that the documented rules name.
#[derive(Debug, Default)]
pub struct ReplicaSelection;

impl FactInvariant<RedisNode> for ReplicaSelection {
    const INFO: InvariantInfo = InvariantInfo {
        name: "replica-selection",
        kind: InvariantKind::Safety,
        statement: "of the replicas that are up and recent, the one with the smallest \
                    replica-priority is promoted, then the highest offset, then the smallest run \
                    ID",
        short: "the right replica is promoted",
    };

    fn reads(_: &RedisConfig) -> Reads {
        Reads::facts(FAILOVERS)
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, RedisNode>) -> Checked {
        let Fact::Sentinel(SentinelEvent::SelectedSlave { of, .. }) = fact else {
            return Ok(false);
        };
        let Some(sentinel) = emitter(look, event) else { return Ok(false) };
        let replicas = || sentinel.replicas().iter().map(|replica| &replica.instance);
        let Some(selected) = replicas().find(|it| it.node == of.node) else { return Ok(false) };
        let down_after = look.config().sentinel.down_after;
        let now = sentinel.last_tick();
        let name = |node| look.node_list().name(node);
        // After the selection, opinions can change in the same tick.
        let was_up = selected.down_since.is_none_or(|since| since == now);
        if !was_up || !is_recent(sentinel, selected, down_after) {
            let why = format!("{} is promoted, but may not be", name(of.node));
            return Err(Violation::new(why, [event]));
        }
        let better = replicas().find(|it| {
            let (one, two) = (&it.info, &selected.info);
            let order = one.priority.cmp(&two.priority);
            let order = order.then(two.offset.cmp(&one.offset)).then(one.run_id.cmp(&two.run_id));
            let is_up = !it.is_down() && it.link.is_available(now) && !has_returned(look, it.node);
            order.is_lt() && is_up && is_recent(sentinel, it, down_after)
        });
        let Some(better) = better else { return Ok(true) };
        let why = format!("{} is promoted instead of {}", name(of.node), name(better.node));
        Err(Violation::new(why, [event]))
    }
}

/// Returns `true` if SDOWN ended in this step.
fn has_returned(look: &Look<'_, RedisNode>, node: NodeId) -> bool {
    look.facts().any(|(_, fact)| match fact {
        Fact::Sentinel(SentinelEvent::About { name: "-sdown", of }) => of.node == node,
        _ => false,
    })
}

/// Returns `true` if a replica may be promoted and its data is recent enough.
fn is_recent(sentinel: &Sentinel, replica: &Monitored, down_after: Duration) -> bool {
    let now = sentinel.last_tick();
    let master_down_for = sentinel.master().down_since.map(|since| now.since(since));
    let info_age = Duration::secs(if master_down_for.is_some() { 5 } else { 30 });
    let limit = down_after.times(10) + master_down_for.unwrap_or_default();
    replica.info.priority > 0
        && replica.info.at.is_some_and(|at| now.since(at) <= info_age)
        && replica.info.link_down_for.is_none_or(|time| time <= limit)
}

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
        let limit = look.config().sentinel.parallel_syncs;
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
                let pause = look.config().sentinel.failover_timeout.times(2);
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
