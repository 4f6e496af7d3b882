//! One value per client, for its last transaction: a client runs one transaction at a time.

use sim_engine::NodeId;

use super::txn::Txn;

/// A value for the last transaction of each client.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct LastPerClient<T>(Vec<Option<(Txn, T)>>);

impl<T> Default for LastPerClient<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<T: Copy> LastPerClient<T> {
    /// The last transaction of `client` and its value.
    pub fn of(&self, client: NodeId) -> Option<(Txn, T)> {
        self.0.get(client.index()).copied().flatten()
    }

    /// Stores the value for `txn`, unless the client has already started a later transaction.
    pub(in crate::atomic_commit) fn note(&mut self, client: NodeId, txn: Txn, value: T) {
        if self.0.len() <= client.index() {
            self.0.resize(client.index() + 1, None);
        }
        let last = &mut self.0[client.index()];
        if last.is_none_or(|(last, _)| last <= txn) {
            *last = Some((txn, value));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_earlier_transaction_does_not_replace_a_later_one() {
        let mut latest = LastPerClient::default();
        let one = NodeId::new(1);
        let two = NodeId::new(2);
        latest.note(two, Txn(4), 'a');
        latest.note(two, Txn(3), 'b');
        assert_eq!((latest.of(two), latest.of(one)), (Some((Txn(4), 'a')), None));
        latest.note(two, Txn(4), 'c');
        assert_eq!(latest.of(two), Some((Txn(4), 'c')));
    }
}
