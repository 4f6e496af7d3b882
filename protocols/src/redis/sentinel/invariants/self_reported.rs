//! Released checks that read the tables of the Sentinel. The protocol uses `odown.rs` and
//! `selection.rs` instead.
#![expect(deprecated, reason = "the implementations of these checks")]

use sim_engine::{Duration, EventId, InvariantInfo, Look, NodeId, Reads, Violation};

use super::emitter;
use super::odown::{ODOWN_NEEDS_QUORUM, VALIDITY, describe_missing_quorum};
use super::opinions::TILT_TRIGGER;
use super::selection::REPLICA_SELECTION;
use crate::kit::{Checked, FactInvariant};
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::events::{FAILOVERS, OPINIONS, SentinelEvent};
use crate::redis::facts::Fact;
use crate::redis::sentinel::{Monitored, Peer, Sentinel};
use crate::redis::state::SubjectKind;

/// ODOWN is no opinion of one Sentinel, unless the quorum is 1.
#[derive(Debug, Default)]
#[deprecated = "it trusts the Sentinel; `RedisSentinel::invariants` has a check that observes"]
pub struct OdownNeedsQuorum;

impl FactInvariant<RedisNode> for OdownNeedsQuorum {
    const INFO: InvariantInfo = ODOWN_NEEDS_QUORUM;

    fn reads(_: &RedisConfig) -> Reads {
        Reads::facts(OPINIONS)
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, RedisNode>) -> Checked {
        let Fact::Sentinel(SentinelEvent::ObjectivelyDown { of, quorum, .. }) = fact else {
            return Ok(false);
        };
        if of.kind != SubjectKind::Master {
            let name = look.node_list().name(of.node);
            return Err(Violation::new(format!("{name} is ODOWN, but it is no master"), [event]));
        }
        // After TILT the answers from before it count for one tick.
        let has_tilt_ended =
            look.facts().any(|(_, fact)| matches!(fact, Fact::Sentinel(SentinelEvent::TiltExited)));
        if has_tilt_ended {
            return Ok(false);
        }
        let Some(sentinel) = emitter(look, event) else { return Ok(false) };
        let now = sentinel.last_tick();
        let agrees = |peer: &&Peer| {
            let age = peer.answered_at.map(|at| now.since(at));
            // An answer that has just expired counted at the beginning of this tick.
            let has_expired = age > Some(VALIDITY);
            (peer.says_down || has_expired) && age.is_some_and(|age| age <= VALIDITY + TILT_TRIGGER)
        };
        let agree = 1 + sentinel.peers().iter().filter(agrees).count();
        if u32::try_from(agree).is_ok_and(|agree| agree >= *quorum) {
            return Ok(true);
        }
        let name = look.node_list().name(look.node);
        let why = describe_missing_quorum(name, agree, *quorum);
        Err(Violation::new(why, [event]))
    }
}

/// The promoted replica is the one that the documented rules name.
#[derive(Debug, Default)]
#[deprecated = "it trusts the Sentinel; `RedisSentinel::invariants` has a check that observes"]
pub struct ReplicaSelection;

impl FactInvariant<RedisNode> for ReplicaSelection {
    const INFO: InvariantInfo = REPLICA_SELECTION;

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
            let one = &it.info;
            let two = &selected.info;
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
