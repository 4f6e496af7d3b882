//! ODOWN, judged by the replies that have reached a Sentinel.

use sim_engine::{
    Delivery, Duration, EventId, Instant, Invariant, InvariantInfo, InvariantKind, Look, Moment,
    NodeId, Reads, VecMap, Violation,
};

use super::emitter;
use super::opinions::{TILT_TRIGGER, says_down};
use crate::kit::quorum::majority;
use crate::redis::RedisNode;
use crate::redis::admin::{Admin, SentinelAdmin};
use crate::redis::config::RedisConfig;
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::invariants::{has_waited, own_config, slot};
use crate::redis::message::{INFOS, Message, PING_REPLIES, VOTES};
use crate::redis::roles::RedisRole;
use crate::redis::sentinel::evidence::replies::{Replies, Stamp};
use crate::redis::state::{Reply, Subject, SubjectKind};

pub(super) const ODOWN_NEEDS_QUORUM: InvariantInfo = InvariantInfo {
    name: "odown-needs-quorum",
    kind: InvariantKind::Safety,
    statement: "ODOWN requires that the quorum of Sentinels considered the master down in the last \
                5 s; SENTINEL CKQUORUM says whether enough of them are up",
    short: "ODOWN needs recent answers",
};

/// The time for which an answer counts.
pub(super) const VALIDITY: Duration = Duration::secs(5);
/// The longest time between two ticks without a fault.
const TICK: Duration = Duration::millis(100);

/// ODOWN is no opinion of one Sentinel, unless the quorum is 1.
#[derive(Debug, Default)]
pub(super) struct OdownAnswers {
    /// For each Sentinel, the others whose last answer was that the master is down.
    agreeing: Vec<VecMap<NodeId, Answer>>,
    replies: Replies,
    exercised: u64,
}

#[derive(Clone, Copy, Debug)]
struct Answer {
    at: Instant,
    /// The time by the clock of the receiver.
    local: Instant,
}

impl OdownAnswers {
    /// The number of other Sentinels whose agreement is still valid.
    fn others(&mut self, look: &Look<'_, RedisNode>) -> usize {
        let machine = look.machine(look.node);
        let is_valid = |answer: &&Answer| {
            // A tick counts the answers before it removes the old ones, so an answer outlives its
            // validity by one tick (`sentinelHandleRedisInstance` in `sentinel.c`).
            let is_late = machine.was_stalled(answer.at) || machine.had_clock_fault(answer.at);
            let tick = if is_late { TILT_TRIGGER } else { TICK };
            machine.time_of_day.since(answer.local) <= VALIDITY + tick
        };
        slot(&mut self.agreeing, look.node).values().filter(is_valid).count()
    }

    /// Returns `true` if the Sentinel itself has no reason to consider the master down.
    fn is_alive(&mut self, look: &Look<'_, RedisNode>, master: NodeId) -> bool {
        let config = &own_config(look).sentinel;
        let machine = look.machine(look.node);
        let heard = self.replies.of(look.node, master);
        let is_recent = |pong: Stamp| {
            !machine.had_clock_fault(pong.at) && look.at.since(pong.at) <= config.down_after
        };
        let is_replica = heard.report.is_some_and(|report| !report.is_master);
        let may_reboot = config.master_reboot_down_after > Duration::ZERO && heard.awaits_pong;
        heard.pong.is_some_and(is_recent) && !is_replica && !may_reboot
    }

    fn check(
        &mut self,
        look: &Look<'_, RedisNode>,
        event: EventId,
        of: Subject,
    ) -> Result<(), Violation> {
        let name = |node| look.node_list().name(node);
        if of.kind != SubjectKind::Master {
            let why = format!("{} is ODOWN, but it is no master", name(of.node));
            return Err(Violation::new(why, [event]));
        }
        // After TILT the answers from before it count for one tick.
        let has_tilt_ended =
            look.facts().any(|(_, fact)| matches!(fact, Fact::Sentinel(SentinelEvent::TiltExited)));
        if has_tilt_ended || has_waited(look, event) {
            return Ok(());
        }
        self.exercised += 1;
        let name = name(look.node);
        if self.is_alive(look, of.node) {
            let master = look.node_list().name(of.node);
            let why = format!("ODOWN at {name}, although {master} has replied within down-after");
            return Err(Violation::new(why, [event]));
        }
        let agree = 1 + self.others(look);
        let quorum = own_config(look).sentinel.quorum;
        if u32::try_from(agree).is_ok_and(|agree| agree >= quorum) {
            return Ok(());
        }
        let why = describe_missing_quorum(name, agree, quorum);
        Err(Violation::new(why, [event]))
    }
}

/// Words an ODOWN without a quorum. `agree` includes the Sentinel itself.
pub(super) fn describe_missing_quorum(name: &str, agree: usize, quorum: u32) -> String {
    if agree == 1 {
        format!("ODOWN at {name}, but no other Sentinel agrees; the quorum is {quorum}")
    } else {
        format!("ODOWN at {name}, but {agree} Sentinels agree; the quorum is {quorum}")
    }
}

/// A Sentinel agrees only if it considers a server down itself.
fn check_answers(look: &Look<'_, RedisNode>) -> Result<(), Violation> {
    for (event, _, _) in look.sent().filter(|(_, _, message)| says_down(message)) {
        let Some(sentinel) = emitter(look, event) else { continue };
        if !sentinel.instances().any(|it| it.kind != SubjectKind::Sentinel && it.is_down()) {
            let name = look.node_list().name(look.node);
            let why = format!("{name} answers that the master is down, without SDOWN");
            return Err(Violation::new(why, [event]));
        }
    }
    Ok(())
}

/// `SENTINEL CKQUORUM` succeeds exactly if the quorum and a majority are up.
fn check_ckquorum(
    look: &Look<'_, RedisNode>,
    event: EventId,
    reply: &str,
) -> Result<(), Violation> {
    let Some(sentinel) = emitter(look, event) else { return Ok(()) };
    let usable = 1 + sentinel.peers().iter().filter(|peer| !peer.instance.is_down()).count();
    let quorum = usize::try_from(own_config(look).sentinel.quorum).unwrap_or(usize::MAX);
    let is_enough = usable >= majority(sentinel.voters()).max(quorum);
    if reply.starts_with("OK") == is_enough {
        return Ok(());
    }
    let name = look.node_list().name(look.node);
    Err(Violation::new(format!("{name} gives a wrong reply to SENTINEL CKQUORUM"), [event]))
}

impl Invariant<RedisNode> for OdownAnswers {
    fn name(&self) -> &'static str {
        ODOWN_NEEDS_QUORUM.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::FACTS.and(Reads::messages(VOTES)).and(Reads::INCARNATIONS)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn deliveries(&self, _: &RedisConfig) -> Reads {
        Reads::messages(VOTES.and(PING_REPLIES).and(INFOS))
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        let Message::Reply { reply: Reply::MasterDown { is_down, .. }, .. } = delivery.message
        else {
            return self.replies.note(delivery);
        };
        let agreeing = slot(&mut self.agreeing, delivery.to);
        if *is_down {
            let local = delivery.machine(delivery.to).time_of_day;
            agreeing.insert(delivery.from, Answer { at: delivery.at, local });
        } else {
            agreeing.remove(&delivery.from);
        }
    }

    fn reads_role(&self, role: &RedisRole) -> bool {
        matches!(role, RedisRole::Sentinel(_))
    }

    fn look(&mut self, look: &Look<'_, RedisNode>) -> Result<(), Violation> {
        if look.moment == Moment::Boot {
            slot(&mut self.agreeing, look.node).clear();
            self.replies.forget(look.node);
        }
        for (event, fact) in look.facts() {
            match fact {
                Fact::Sentinel(SentinelEvent::ObjectivelyDown { of, .. }) => {
                    self.check(look, event, *of)?;
                }
                Fact::Sentinel(SentinelEvent::Reply { command, reply })
                    if *command == Admin::Sentinel(SentinelAdmin::Ckquorum).to_string() =>
                {
                    check_ckquorum(look, event, reply)?;
                }
                _ => {}
            }
        }
        check_answers(look)
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
