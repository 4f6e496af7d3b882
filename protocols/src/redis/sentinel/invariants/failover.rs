//! The course of a failover.

use sim_engine::{
    EventId, Instant, Invariant, InvariantInfo, InvariantKind, Look, NodeId, Reads, VecMap,
    Violation,
};

use super::{emitter, stepped};
use crate::kit::{Checked, FactInvariant};
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::events::{FAILOVERS, SentinelEvent};
use crate::redis::facts::Fact;
use crate::redis::invariants::{has_waited, own_config};
use crate::redis::message::{Message, TRANSACTIONS};
use crate::redis::roles::RedisRole;
use crate::redis::sentinel::known_limits::reverted::{Assignment, assignment};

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

/// [`ParallelSyncs`], and the same limit for the commands that one step sends, reported or not.
#[derive(Debug, Default)]
pub(super) struct SyncsSent {
    exercised: u64,
}

fn assigns_master(message: &Message) -> bool {
    matches!(assignment(message), Some(Assignment::ReplicaOf(_)))
}

impl Invariant<RedisNode> for SyncsSent {
    fn name(&self) -> &'static str {
        ParallelSyncs::INFO.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::FACTS.and(Reads::messages(TRANSACTIONS))
    }

    fn reads_role(&self, role: &RedisRole) -> bool {
        matches!(role, RedisRole::Sentinel(_))
    }

    fn look(&mut self, look: &Look<'_, RedisNode>) -> Result<(), Violation> {
        for (event, fact) in look.facts() {
            // The last commands ignore the limit (`sentinelFailoverDetectEnd`).
            if let Fact::Sentinel(SentinelEvent::About {
                name: "+failover-end-for-timeout", ..
            }) = fact
            {
                return Ok(());
            }
            let result = ParallelSyncs.check(fact, event, look);
            self.exercised += u64::from(!matches!(result, Ok(false)));
            result?;
        }
        let commands = look.sent().filter(|(_, _, message)| assigns_master(message));
        let busy = commands.filter(|(event, ..)| !has_waited(look, *event)).count();
        // A single command can be a correction, and a crash hides the settings.
        if busy <= 1 || stepped(look).is_none() {
            return Ok(());
        }
        let limit = own_config(look).sentinel.parallel_syncs;
        if u32::try_from(busy).is_ok_and(|busy| busy <= limit) {
            return Ok(());
        }
        let why = format!("{busy} replicas synchronize at the same time; the limit is {limit}");
        Err(Violation::new(why, [look.event]))
    }

    fn exercised(&self) -> u64 {
        self.exercised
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
                if *is_forced {
                    return Ok(false);
                }
                let Some((at, earlier)) = last else { return Ok(false) };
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
