//! The contact between leaders and followers, from the messages that were delivered.

use sim_engine::{Duration, Instant, MachineTimes, NodeId};

use super::entry_mut;
use crate::raft::config::RaftConfig;
use crate::raft::message::Message;

/// The contacts in one Raft group.
#[derive(Clone, Debug, Default)]
pub(crate) struct Contacts(Vec<Contact>);

/// The contact of a follower with the leader of the highest term that has reached it.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Contact {
    term: u64,
    /// The leader's messages at the follower.
    requests: Stream,
    /// The follower's replies at the leader.
    replies: Stream,
}

/// The deliveries in one direction.
#[derive(Clone, Copy, Debug, Default)]
struct Stream {
    last: Instant,
    /// The end of the last gap in which a timeout can have elapsed.
    steady_since: Instant,
}

impl Stream {
    fn record(&mut self, at: Instant, config: &RaftConfig) {
        if self.last == Instant::ZERO || at.since(self.last) >= config.shortest_timeout() {
            self.steady_since = at;
        }
        self.last = at;
    }

    fn is_steady(self, since: Instant, now: Instant, config: &RaftConfig) -> bool {
        self.steady_since < since && now.since(self.last) < config.shortest_timeout()
    }
}

impl Contacts {
    /// Records a delivered message.
    pub(crate) fn record(
        &mut self,
        (from, to): (NodeId, NodeId),
        message: &Message,
        at: Instant,
        config: &RaftConfig,
    ) {
        if let Some(term) = message.leader_term() {
            let contact = entry_mut(&mut self.0, to);
            if term >= contact.term {
                contact.term = term;
                contact.requests.record(at, config);
            }
        } else if let Some(term) = message.accepted_term() {
            let contact = entry_mut(&mut self.0, from);
            if term == contact.term {
                contact.replies.record(at, config);
            }
        }
    }

    /// Records a delivered message as contact of its sender with itself, if that is a leader. A
    /// deposed leader then has no gap before it follows its successor.
    pub(crate) fn record_leader(
        &mut self,
        from: NodeId,
        message: &Message,
        at: Instant,
        config: &RaftConfig,
    ) {
        if message.leader_term().is_some() {
            self.record((from, from), message, at, config);
        }
    }

    /// Records a crash, with which a follower forgets its leader.
    pub(crate) fn interrupt(&mut self, id: NodeId) {
        *entry_mut(&mut self.0, id) = Contact::default();
    }

    /// The contact of a follower with the leader of `term`.
    pub(crate) fn of(&self, id: NodeId, term: u64) -> Option<Contact> {
        self.0.get(id.index()).copied().filter(|contact| contact.term == term)
    }
}

impl Contact {
    /// Returns true if the follower has heard from a leader without a gap since `since`.
    pub(crate) fn has_heard(&self, since: Instant, now: Instant, config: &RaftConfig) -> bool {
        self.requests.is_steady(since, now, config)
    }

    /// The time since the follower has heard from the leader.
    pub(crate) const fn silence(&self, now: Instant) -> Duration {
        now.since(self.requests.last)
    }

    /// Returns true if the leader has had replies of the follower without a gap since `since`.
    pub(crate) fn has_replied(&self, since: Instant, now: Instant, config: &RaftConfig) -> bool {
        self.replies.is_steady(since, now, config)
    }
}

/// The time that lies this number of maximum election timeouts before `at`.
pub(crate) fn timeouts_before(at: Instant, timeouts: u64, config: &RaftConfig) -> Instant {
    let length = config.election_timeout.max.times(timeouts);
    Instant::from_nanos(at.nanos().saturating_sub(length.as_nanos()))
}

/// Returns true if the timeouts of a server have had their true length since then.
pub(crate) fn keeps_time(machine: MachineTimes, since: Instant) -> bool {
    !machine.was_stalled(since) && !machine.had_clock_fault(since)
}
