//! SDOWN, judged by the replies that have not reached a Sentinel.
//!
//! `silence-is-noticed` skips a silence during which the Sentinel was paused, or had a fault of its
//! processor or disk, because these delay its work. A silence does not count while 80 or more
//! commands to the instance have no reply. `SCRIPT KILL` is due only after the instance has
//! answered more than 20 pings with `BUSY` during SDOWN.

use sim_engine::{
    Delivery, Duration, Instant, Invariant, InvariantInfo, InvariantKind, Look, Reads, Violation,
};

use super::{Samples, stepped};
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::invariants::{own_config, slot};
use crate::redis::message::{ALL_REPLIES, Message};
use crate::redis::roles::RedisRole;
use crate::redis::sentinel::evidence::pongs::Pongs;
use crate::redis::sentinel::evidence::sentinel;
use crate::redis::sentinel::link::number;
use crate::redis::state::{Command, Refusal, Reply};

pub(super) const SILENCE_IS_NOTICED: InvariantInfo = InvariantInfo {
    name: "silence-is-noticed",
    kind: InvariantKind::Liveness,
    statement: "outside TILT, a Sentinel whose clock has never been wrong considers an instance \
                down if it has received no valid reply from it for down-after and 4 s, and sends \
                SCRIPT KILL if the instance keeps replying BUSY",
    short: "a silent instance becomes SDOWN",
};

/// `down_after` counts from the next ping, which can follow an invalid reply and a new connection.
pub(super) const PING_DELAY: Duration = Duration::secs(4);
/// With 100 commands without a reply, a Sentinel sends no ping, and so misses none
/// (`sentinelSendPeriodicCommands`). Between two samples, the number can be that high unnoticed.
pub(super) const BACKLOG_MIN: u64 = 80;
/// The first `BUSY` during SDOWN causes `SCRIPT KILL`, but a crash can discard that.
const BUSY_MAX: u64 = 20;

/// The commands of a Sentinel to an instance.
#[derive(Clone, Copy, Debug, Default)]
struct Backlog {
    /// Those without a delivered reply, also on connections that have ended.
    unanswered: u64,
    /// The last time at which they kept it from sending pings.
    full_at: Instant,
    /// The pings that were answered with `BUSY` during SDOWN.
    busy: u64,
    /// Whether one of the commands was `SCRIPT KILL`.
    has_kill: bool,
}

/// Each failover begins with SDOWN, and a replica that is down must not be promoted.
#[derive(Debug, Default)]
pub(super) struct SilenceIsNoticed {
    pongs: Pongs,
    /// By Sentinel and instance.
    backlogs: Vec<Vec<Backlog>>,
    samples: Samples,
    exercised: u64,
}

impl Invariant<RedisNode> for SilenceIsNoticed {
    fn name(&self) -> &'static str {
        SILENCE_IS_NOTICED.name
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
        Reads::messages(ALL_REPLIES)
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        self.pongs.note(delivery);
        if let Message::Reply { number, reply } = delivery.message {
            let backlog = slot(slot(&mut self.backlogs, delivery.to), delivery.from);
            backlog.unanswered = backlog.unanswered.saturating_sub(1);
            if matches!(reply, Reply::Error(Refusal::Busy))
                && *number == number::PING
                && let Some(own) = sentinel(delivery.memory(delivery.to))
            {
                let is_down = own.instances().any(|it| it.node == delivery.from && it.is_down());
                backlog.busy += u64::from(is_down);
            }
        }
    }

    fn look(&mut self, look: &Look<'_, RedisNode>) -> Result<(), Violation> {
        for (_, fact) in look.facts() {
            self.pongs.record(look, fact);
            // The next script must be killed, too.
            if let Fact::Sentinel(SentinelEvent::About { name: "-sdown", of }) = fact {
                let backlog = slot(slot(&mut self.backlogs, look.node), of.node);
                backlog.busy = 0;
                backlog.has_kill = false;
            }
        }
        let backlogs = slot(&mut self.backlogs, look.node);
        for (_, to, message) in look.sent() {
            if let Message::Command { command, .. } = message {
                let backlog = slot(backlogs, to);
                backlog.unanswered += 1;
                backlog.has_kill |= matches!(command, Command::ScriptKill);
            }
        }
        if !self.samples.is_due(look) {
            return Ok(());
        }
        let Some(sentinel) = stepped(look) else { return Ok(()) };
        let limit = own_config(look).sentinel.down_after + PING_DELAY;
        let machine = look.machine(look.node);
        for instance in sentinel.instances() {
            let backlog = slot(backlogs, instance.node);
            if backlog.unanswered.min(instance.link.pending()) >= BACKLOG_MIN {
                backlog.full_at = look.at;
            }
            let since = self.pongs.silent_since(look.node, instance.node).max(backlog.full_at);
            let silent = look.at.since(since);
            if silent <= limit || machine.had_fault(since) {
                continue;
            }
            self.exercised += 1;
            let name = look.node_list().name(look.node);
            let other = look.node_list().name(instance.node);
            if backlog.busy > BUSY_MAX && !backlog.has_kill {
                let why = format!("{name} sends no SCRIPT KILL to {other}, which replies BUSY");
                return Err(Violation::new(why, [look.event]));
            }
            if !instance.is_down() {
                let why = format!(
                    "{name} has received no valid reply from {other} for {silent}, but does not \
                     consider it down"
                );
                return Err(Violation::new(why, [look.event]));
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
