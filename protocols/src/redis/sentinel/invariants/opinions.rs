//! The mode TILT, in which a Sentinel forms no opinion.

use sim_engine::{Duration, EventId, Instant, Invariant, Look, Moment, Violation};

use super::stepped;
use crate::redis::RedisNode;
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::invariants::{has_waited, slot};
use crate::redis::message::Message;
use crate::redis::roles::RedisRole;
use crate::redis::state::Reply;

/// The longest time between two ticks without TILT.
pub(super) const TILT_TRIGGER: Duration = Duration::secs(2);
const TILT_PERIOD: Duration = Duration::secs(30);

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

    fn reads_role(&self, role: &RedisRole) -> bool {
        matches!(role, RedisRole::Sentinel(_))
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
