//! What `min-replicas-to-write` and `WAIT` guarantee.

use sim_engine::{
    Duration, EventId, Instant, Invariant, InvariantInfo, InvariantKind, Look, Reads, Violation,
};

use super::{emitter, slot, stepped};
use crate::kit::{Checked, FactInvariant};
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::facts::{Fact, WAIT};
use crate::redis::message::Message;
use crate::redis::state::Reply;

/// The time between two counts of the replicas, and the rounding of lags to whole seconds.
const COUNT_AGE: Duration = Duration::secs(2);

/// A master refuses writes some time after too few replicas reply. This bounds for how long it can
/// accept writes that no other server gets.
#[derive(Clone, Debug, Default)]
pub struct BoundedLag {
    activity: Vec<Activity>,
    exercised: u64,
}

/// The recent steps of a server.
#[derive(Clone, Copy, Debug, Default)]
struct Activity {
    /// Since when the process has run without a pause. After one, its count of replicas is old.
    since: Instant,
    last: Instant,
    data: u64,
}

impl Invariant<RedisNode> for BoundedLag {
    fn name(&self) -> &'static str {
        "bounded-replica-lag"
    }

    fn reads(&self, config: &RedisConfig) -> Reads {
        if config.min_replicas_to_write == 0 { Reads::NOTHING } else { Reads::STEPS }
    }

    fn look(&mut self, look: &Look<'_, RedisNode>) -> Result<(), Violation> {
        let Some(server) = stepped(look) else { return Ok(()) };
        let activity = slot(&mut self.activity, look.node);
        if look.at.since(activity.last) > Duration::millis(1100) {
            activity.since = look.at;
        }
        activity.last = look.at;
        let data = server.keyspace().digest();
        let has_changed = std::mem::replace(&mut activity.data, data) != data;
        let is_current = look.at.since(activity.since) > COUNT_AGE;
        let accepts = |message: &Message| {
            matches!(message, Message::Reply { reply: Reply::Ok | Reply::Number(_), .. })
        };
        let accepted = look.sent().find(|(_, _, message)| accepts(message));
        let Some((event, ..)) = accepted.filter(|_| has_changed && is_current) else {
            return Ok(());
        };
        self.exercised += 1;
        let config = look.config();
        let limit = config.min_replicas_max_lag + COUNT_AGE;
        let recent = server.replicas().iter().filter(|it| look.at.since(it.acked_at()) <= limit);
        let needed = usize::try_from(config.min_replicas_to_write).unwrap_or(usize::MAX);
        if recent.count() >= needed {
            return Ok(());
        }
        let name = look.node_list().name(look.node);
        let why = format!("{name} accepts a write, but too few replicas replied within {limit}");
        Err(Violation::new(why, [event]))
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

/// `WAIT` returns the number of replicas that have acknowledged the writes of the client. These
/// replicas may still lose them, or not be promoted.
#[derive(Debug, Default)]
pub struct WaitMeansExecuted;

impl FactInvariant<RedisNode> for WaitMeansExecuted {
    const INFO: InvariantInfo = InvariantInfo {
        name: "wait-means-executed",
        kind: InvariantKind::Safety,
        statement: "WAIT counts only replicas that have acknowledged the write",
        short: "WAIT counts replicas with the write",
    };

    fn reads(_: &RedisConfig) -> Reads {
        Reads::facts(WAIT)
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, RedisNode>) -> Checked {
        let (Fact::WaitReply { replicas, offset, .. }, Some(server)) = (fact, emitter(look, event))
        else {
            return Ok(false);
        };
        let having = server.replicas().iter().filter(|replica| replica.acked() >= *offset).count();
        if usize::try_from(*replicas).is_ok_and(|replicas| replicas <= having) {
            return Ok(*replicas > 0);
        }
        let why = format!("WAIT returned {replicas}, but {having} replicas have the write");
        Err(Violation::new(why, [event]))
    }
}
