//! Elections and failovers end.
//!
//! `failovers-end` does not judge a Sentinel in TILT. It also skips an attempt during which the
//! Sentinel was paused, or had a fault of its processor or disk, because these delay its work.

use sim_engine::{
    Delivery, Instant, Invariant, InvariantInfo, InvariantKind, Look, Reads, Violation,
};

use super::{Samples, stepped};
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::invariants::{own_config, slot};
use crate::redis::message::PING_REPLIES;
use crate::redis::roles::RedisRole;
use crate::redis::sentinel::Phase;
use crate::redis::sentinel::evidence::SLACK;
use crate::redis::sentinel::evidence::pongs::Pongs;

pub(super) const FAILOVERS_END: InvariantInfo = InvariantInfo {
    name: "failovers-end",
    kind: InvariantKind::Liveness,
    statement: "a Sentinel whose clock has never been wrong ends a failover within 2 s and one \
                failover-timeout for each phase, unless the promoted replica is silent",
    short: "elections and failovers end",
};

/// A Sentinel that stays in a failover starts no other one, and keeps the old master.
#[derive(Debug, Default)]
pub(super) struct FailoversEnd {
    attempts: Vec<Attempt>,
    pongs: Pongs,
    samples: Samples,
    exercised: u64,
}

/// The last attempt of a Sentinel.
#[derive(Clone, Copy, Debug, Default)]
struct Attempt {
    /// Its start, or the last event that lets its timeouts begin again.
    since: Instant,
    /// Whether it was overdue at the last sample. A reply ends SDOWN only at the next tick.
    was_overdue: bool,
}

/// The number of timeouts that can pass until a phase ends.
const fn timeouts(phase: Phase) -> u64 {
    match phase {
        Phase::None | Phase::WaitStart | Phase::SelectSlave => 1,
        Phase::SendSlaveofNoone => 2,
        Phase::WaitPromotion => 3,
        Phase::ReconfSlaves | Phase::UpdateConfig => 4,
    }
}

impl Invariant<RedisNode> for FailoversEnd {
    fn name(&self) -> &'static str {
        FAILOVERS_END.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::FACTS.and(Reads::MESSAGES)
    }

    fn reads_role(&self, role: &RedisRole) -> bool {
        matches!(role, RedisRole::Sentinel(_))
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn deliveries(&self, _: &RedisConfig) -> Reads {
        Reads::messages(PING_REPLIES)
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        self.pongs.note(delivery);
    }

    fn look(&mut self, look: &Look<'_, RedisNode>) -> Result<(), Violation> {
        for (_, fact) in look.facts() {
            let Fact::Sentinel(event) = fact else { continue };
            self.exercised += u64::from(matches!(event, SentinelEvent::TryFailover { .. }));
            // A vote for another Sentinel postpones the timeout of the own election, and a command
            // can change the timeout.
            if matches!(
                event,
                SentinelEvent::TryFailover { .. }
                    | SentinelEvent::VoteForLeader { .. }
                    | SentinelEvent::TiltExited
                    | SentinelEvent::Reply { .. }
            ) {
                *slot(&mut self.attempts, look.node) =
                    Attempt { since: look.at, was_overdue: false };
            }
        }
        if !self.samples.is_due(look) {
            return Ok(());
        }
        let Some(sentinel) = stepped(look) else { return Ok(()) };
        let failover = sentinel.failover();
        if failover.phase == Phase::None {
            return Ok(());
        }
        let config = own_config(look).sentinel;
        // Not even the timeout ends a failover whose new master is down
        // (`sentinelFailoverDetectEnd`).
        let promoted = if failover.phase == Phase::ReconfSlaves { failover.promoted } else { None };
        let last_reply = promoted.map(|node| self.pongs.last(look.node, node));
        let is_silent = last_reply.is_some_and(|at| look.at.since(at) > config.down_after);
        let attempt = slot(&mut self.attempts, look.node);
        let length = look.at.since(attempt.since);
        let limit = config.failover_timeout.times(timeouts(failover.phase)) + SLACK;
        let is_overdue =
            length > limit && !is_silent && !look.machine(look.node).had_fault(attempt.since);
        let was_overdue = std::mem::replace(&mut attempt.was_overdue, is_overdue);
        if !is_overdue || !was_overdue {
            return Ok(());
        }
        let name = look.node_list().name(look.node);
        let epoch = failover.epoch;
        let why = format!("{name} has not ended its failover of epoch {epoch} after {length}");
        Err(Violation::new(why, [look.event]))
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
