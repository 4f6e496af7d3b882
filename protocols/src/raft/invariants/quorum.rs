//! The invariant of CheckQuorum: an isolated leader steps down (dissertation 6.2).

use std::sync::Arc;

use sim_engine::{Delivery, Duration, Instant, Invariant, Look, Moment, Reads, Violation};

use super::{entry_mut, server};
use crate::raft::config::RaftConfig;
use crate::raft::facts::{Fact, StepDown};
use crate::raft::server::Server;
use crate::raft::state::Membership;
use crate::raft::{RaftNode, topics};

/// Time limit for an isolated leader in minimum election timeouts. The second check after the last
/// reply deposes it; the third timeout allows for a clock that changes its rate.
const TIMEOUTS: u64 = 3;

/// With CheckQuorum, a leader that receives no replies from a majority stops sending as leader.
#[derive(Clone, Debug, Default)]
pub(super) struct IsolatedLeaderStepsDown {
    /// The latest term that each server has led.
    leaders: Vec<Option<LedTerm>>,
    exercised: u64,
}

/// What a leader has received in its term. Times are those of its monotonic clock.
#[derive(Clone, Debug)]
struct LedTerm {
    term: u64,
    members: Arc<Membership>,
    /// The begin of the term, of the configuration, or of the time after a leadership transfer or
    /// a stalled disk. New members count as active, and the other two postpone the check (etcd).
    since: Instant,
    /// The last reply of each server.
    replies: Vec<Instant>,
}

impl LedTerm {
    /// The last time at which the leader had a reply of a majority.
    fn last_contact(&self, leader: &Server, now: Instant) -> Instant {
        let nanos = self.members.committed(|id| {
            let reply = if id == leader.id { Some(&now) } else { self.replies.get(id.index()) };
            reply.map_or(0, |at| at.nanos())
        });
        Instant::from_nanos(nanos).max(self.since)
    }
}

impl IsolatedLeaderStepsDown {
    /// Checks a step in which a server sends as leader of `term`.
    fn check(&mut self, term: u64, look: &Look<'_, RaftNode>) -> Result<(), Violation> {
        let Some(leader) = server(look, look.node) else { return Ok(()) };
        // The etcd server releases messages after a sync, when their term can be over.
        if leader.durable.term != term && look.config().etcd_server {
            return Ok(());
        }
        let machine = look.machine(look.node);
        let now = machine.monotonic;
        let latest = entry_mut(&mut self.leaders, look.node);
        latest.take_if(|led| led.term != term || !Arc::ptr_eq(&led.members, &leader.members));
        let led = latest.get_or_insert_with(|| LedTerm {
            term,
            members: Arc::clone(&leader.members),
            since: now,
            replies: Vec::new(),
        });
        if leader.is_transferring() {
            led.since = now;
        }
        led.since = led.since.max(leader.missed_tick_at().unwrap_or(led.since));
        let limit = look.config().election_timeout.min.times(TIMEOUTS);
        if now.since(led.since) < limit {
            return Ok(());
        }
        led.since = led.last_contact(leader, now);
        let length = now.since(led.since);
        // A process without CPU time cannot step down: the limit begins when it runs again.
        let limit_began = Instant::from_nanos(look.at.nanos().saturating_sub(limit.as_nanos()));
        if length < limit || machine.was_stalled(limit_began) {
            return Ok(());
        }
        self.exercised += 1;
        let name = look.node_list().name(look.node);
        let length = Duration::millis(length.as_millis());
        let why = format!("{name} is still leader after {length} without contact to a majority");
        Err(Violation::new(why, [look.event]))
    }
}

impl Invariant<RaftNode> for IsolatedLeaderStepsDown {
    fn name(&self) -> &'static str {
        "isolated-leader-steps-down"
    }

    fn reads(&self, config: &RaftConfig) -> Reads {
        if !config.check_quorum {
            return Reads::NOTHING;
        }
        Reads::messages(topics::TERMS).and(Reads::facts(topics::ROLES)).and(Reads::INCARNATIONS)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn deliveries(&self, config: &RaftConfig) -> Reads {
        if config.check_quorum { Reads::messages(topics::ANSWERS) } else { Reads::NOTHING }
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RaftNode>) {
        if let Some(Some(led)) = self.leaders.get_mut(delivery.to.index())
            && delivery.message.reply_term() == Some(led.term)
        {
            *entry_mut(&mut led.replies, delivery.from) = delivery.machine(delivery.to).monotonic;
        }
    }

    fn look(&mut self, look: &Look<'_, RaftNode>) -> Result<(), Violation> {
        if look.moment == Moment::Crash {
            *entry_mut(&mut self.leaders, look.node) = None;
            return Ok(());
        }
        let by_itself = |fact: &Fact| {
            matches!(fact, Fact::SteppedDown { why: StepDown::QuorumNotActive { .. } })
        };
        if look.facts().any(|(_, fact)| by_itself(fact)) {
            self.exercised += 1;
        }
        match look.sent().find_map(|(_, _, message)| message.leader_term()) {
            Some(term) => self.check(term, look),
            None => Ok(()),
        }
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
