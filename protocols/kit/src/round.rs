//! The replies to one phase of an operation that contacts several servers.

use sim_engine::{Data, NodeId};

/// One phase: a request to several servers, and their replies.
///
/// The number identifies the phase in requests and replies, so that replies to earlier phases do
/// not count. [`StepContext::nonce`](sim_engine::StepContext::nonce) returns a suitable one, also
/// after a restart.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Round<T> {
    number: u64,
    replies: Vec<(NodeId, T)>,
}

impl<T: Data> Round<T> {
    /// Begins a phase.
    pub const fn new(number: u64) -> Self {
        Self { number, replies: Vec::new() }
    }

    /// The number of the phase.
    pub const fn number(&self) -> u64 {
        self.number
    }

    /// Returns `true` if the server has replied.
    pub fn has_reply(&self, from: NodeId) -> bool {
        self.replies.iter().any(|(server, _)| *server == from)
    }

    /// Records a reply. Returns `false` for a duplicate and for a reply to another phase.
    pub fn record(&mut self, number: u64, from: NodeId, reply: T) -> bool {
        let counts = number == self.number && !self.has_reply(from);
        if counts {
            self.replies.push((from, reply));
        }
        counts
    }

    /// The servers that have replied, with their replies, in the order of arrival.
    pub fn replies(&self) -> &[(NodeId, T)] {
        &self.replies
    }

    /// Returns the number of replies for which `is_counted` is true.
    pub fn count(&self, is_counted: impl Fn(&T) -> bool) -> u64 {
        let counted = self.replies.iter().filter(|(_, reply)| is_counted(reply));
        u64::try_from(counted.count()).unwrap_or(u64::MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_server_counts_once_in_a_phase() {
        let one = NodeId::new(1);
        let two = NodeId::new(2);
        let mut round = Round::new(7);
        assert!(round.record(7, one, 'a') && !round.record(7, one, 'b'));
        assert!(!round.record(6, two, 'b') && round.record(7, two, 'b'));
        assert_eq!((round.count(|_| true), round.count(|reply| *reply == 'a')), (2, 1));
    }
}
