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
    clocks: Vec<Clock>,
    exercised: u64,
}

/// What the clock of a Sentinel has shown at its last tick, by the record of the engine.
#[derive(Clone, Copy, Debug, Default)]
struct Clock {
    tick: Instant,
    /// The end of the time without decisions.
    until: Instant,
    /// The Sentinel's own time of that tick. It only tells which steps are ticks.
    mark: Instant,
}

impl Clock {
    /// Notes a step. Returns `true` if it is a tick.
    fn advance(&mut self, look: &Look<'_, RedisNode>, mark: Instant) -> bool {
        let is_start = look.moment != Moment::Step;
        if !is_start && mark == self.mark {
            return false;
        }
        let now = look.machine(look.node).time_of_day;
        if is_start {
            self.until = Instant::default();
        } else if now < self.tick || now.since(self.tick) > TILT_TRIGGER {
            self.until = now + TILT_PERIOD;
        }
        self.tick = now;
        self.mark = mark;
        !is_start
    }
}

/// Returns `true` if an instance becomes SDOWN in this step, which happens only in a tick.
fn forms_opinion(look: &Look<'_, RedisNode>) -> bool {
    look.facts().any(|(event, fact)| {
        matches!(fact, Fact::Sentinel(SentinelEvent::SubjectivelyDown { .. }))
            && !has_waited(look, event)
    })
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
        let is_tick = clock.advance(look, sentinel.last_tick());
        let is_due = clock.tick < clock.until;
        let name = || look.node_list().name(look.node);
        if is_tick && is_due != sentinel.tilt_since.is_some() {
            let why = if is_due {
                format!("{} is not in TILT although its clock has just jumped", name())
            } else {
                format!("{} is in TILT although its clock has not jumped for 30 s", name())
            };
            return Err(Violation::new(why, [look.event]));
        }
        if forms_opinion(look) && look.machine(look.node).time_of_day != clock.tick {
            let why = format!("{} decides without a check of its clock", name());
            return Err(Violation::new(why, [look.event]));
        }
        if !is_due {
            return Ok(());
        }
        self.exercised += 1;
        let is_new = |(event, decides): &(EventId, bool)| *decides && !has_waited(look, *event);
        let facts = look.facts().map(|(event, fact)| (event, is_decision(fact)));
        let answers = look.sent().map(|(event, _, message)| (event, says_down(message)));
        let Some((event, _)) = facts.chain(answers).find(is_new) else {
            return Ok(());
        };
        let name = name();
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

pub(super) const fn says_down(message: &Message) -> bool {
    matches!(message, Message::Reply { reply: Reply::MasterDown { is_down: true, .. }, .. })
}
