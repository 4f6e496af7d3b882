//! The elections whose votes have split because their requests were slow.

use sim_engine::{Delivery, Duration, Instant, NodeId, VecMap};

use crate::redis::RedisNode;
use crate::redis::message::Message;
use crate::redis::state::{Command, Query, Reply};

/// The shortest time between two ticks. Their random phases keep faster requests apart
/// (`sentinelTimer`).
const SLOW: Duration = Duration::millis(50);

/// The elections of a run, by epoch.
#[derive(Clone, Debug, Default)]
pub(crate) struct Splits(VecMap<u64, Election>);

#[derive(Clone, Debug, Default)]
struct Election {
    /// When the first candidate began.
    since: Instant,
    /// When the first request of each candidate arrived.
    requests: VecMap<NodeId, Instant>,
    /// The candidate in the reply of each voter.
    votes: VecMap<NodeId, NodeId>,
}

impl Election {
    /// Returns `true` if enough Sentinels have voted, but for different candidates.
    fn is_split(&self, needed: usize) -> bool {
        let votes_for = |candidate| self.votes.values().filter(|vote| *vote == candidate).count();
        let mut counts = self.requests.keys().map(votes_for);
        counts.clone().sum::<usize>() >= needed && counts.all(|count| count < needed)
    }

    fn is_slow(&self) -> bool {
        self.requests.values().all(|arrival| arrival.since(self.since) >= SLOW)
    }
}

impl Splits {
    pub(crate) fn begin(&mut self, epoch: u64, at: Instant) {
        self.0.entry(epoch).or_insert_with(|| Election { since: at, ..Election::default() });
    }

    #[inline]
    pub(crate) fn note(&mut self, delivery: &Delivery<'_, RedisNode>) {
        match delivery.message {
            Message::Command { command: Command::Sentinel(query), .. } => {
                if let Query::IsMasterDown { epoch, wants_vote: true, .. } = query
                    && let Some(election) = self.0.get_mut(epoch)
                {
                    election.requests.entry(delivery.from).or_insert(delivery.at);
                }
            }
            Message::Reply {
                reply: Reply::MasterDown { vote: Some((leader, epoch)), .. }, ..
            } => {
                if let Some(election) = self.0.get_mut(epoch) {
                    election.votes.insert(delivery.from, *leader);
                }
            }
            _ => {}
        }
    }

    /// When the last election began whose votes have split because of slow requests.
    pub(crate) fn last(&self, needed: usize) -> Option<Instant> {
        let last = self.0.values().rfind(|it| it.is_split(needed) && it.is_slow())?;
        Some(last.since)
    }
}
