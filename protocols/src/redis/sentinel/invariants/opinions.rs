//! SDOWN, ODOWN and TILT.

use sim_engine::{
    Duration, EventId, Instant, Invariant, InvariantInfo, InvariantKind, Look, Moment, Reads,
    Violation,
};

use super::{emitter, stepped};
use crate::kit::{Checked, FactInvariant};
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::events::{OPINIONS, SentinelEvent};
use crate::redis::facts::Fact;
use crate::redis::invariants::{has_waited, slot};
use crate::redis::message::Message;
use crate::redis::sentinel::Peer;
use crate::redis::state::{Reply, SubjectKind};

/// The time for which an answer counts.
const VALIDITY: Duration = Duration::secs(5);
/// The longest time between two ticks without TILT.
const TILT_TRIGGER: Duration = Duration::secs(2);
const TILT_PERIOD: Duration = Duration::secs(30);

/// ODOWN is no opinion of one Sentinel, unless the quorum is 1.
#[derive(Debug, Default)]
pub struct OdownNeedsQuorum;

impl FactInvariant<RedisNode> for OdownNeedsQuorum {
    const INFO: InvariantInfo = InvariantInfo {
        name: "odown-needs-quorum",
        kind: InvariantKind::Safety,
        statement: "ODOWN requires that the quorum of Sentinels considered the master down in the \
                    last 5 s",
        short: "ODOWN needs recent answers",
    };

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
        let Some(sentinel) = emitter(look, event).filter(|_| !has_tilt_ended) else {
            return Ok(false);
        };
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
        let why = format!("ODOWN at {name}, but {agree} Sentinels agree; the quorum is {quorum}");
        Err(Violation::new(why, [event]))
    }
}

/// A Sentinel whose clock jumped, or that was paused, does not trust its measurements.
#[derive(Clone, Debug, Default)]
pub struct TiltDecidesNothing {
    /// The last tick of each Sentinel, and the end of the time without decisions.
    clocks: Vec<Option<(Instant, Instant)>>,
    exercised: u64,
}

impl Invariant<RedisNode> for TiltDecidesNothing {
    fn name(&self) -> &'static str {
        "tilt-decides-nothing"
    }

    fn look(&mut self, look: &Look<'_, RedisNode>) -> Result<(), Violation> {
        let Some(sentinel) = stepped(look) else { return Ok(()) };
        let clock = slot(&mut self.clocks, look.node);
        let now = sentinel.last_tick();
        let (last, mut until) =
            clock.filter(|_| look.moment == Moment::Step).unwrap_or((now, Instant::default()));
        if now < last || now.since(last) > TILT_TRIGGER {
            until = now + TILT_PERIOD;
        }
        *clock = Some((now, until));
        if now >= until {
            return Ok(());
        }
        self.exercised += 1;
        let is_new = |(event, decides): &(EventId, bool)| *decides && !has_waited(look, *event);
        let facts = look.facts().map(|(event, fact)| (event, is_decision(fact)));
        let answers = look.sent().map(|(event, _, message)| (event, says_down(message)));
        let Some((event, _)) = facts.chain(answers).find(is_new) else {
            return Ok(());
        };
        let name = look.node_list().name(look.node);
        Err(Violation::new(format!("{name} decides although its clock has just jumped"), [event]))
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

const fn is_decision(fact: &Fact) -> bool {
    matches!(
        fact,
        Fact::Sentinel(
            SentinelEvent::SubjectivelyDown { .. }
                | SentinelEvent::ObjectivelyDown { .. }
                | SentinelEvent::TryFailover { is_forced: false, .. }
                | SentinelEvent::ConvertToSlave { .. }
        )
    )
}

const fn says_down(message: &Message) -> bool {
    matches!(message, Message::Reply { reply: Reply::MasterDown { is_down: true, .. }, .. })
}
