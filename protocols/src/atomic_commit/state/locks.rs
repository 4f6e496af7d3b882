//! The locks of one participant: one holder per key and a queue.

use std::collections::VecDeque;

use sim_engine::{Key, NodeId, OpId};

use super::txn::Txn;

/// A transaction or a read that waits for a lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Waiter {
    /// A transaction that needs the lock.
    Writer(Txn),
    /// A read of one key, which needs no lock but waits for its release.
    Reader(NodeId, OpId),
}

impl Waiter {
    /// The number of the transaction; a read is numbered by its operation, too.
    pub(in crate::atomic_commit) const fn txn(self) -> Txn {
        match self {
            Self::Writer(txn) => txn,
            Self::Reader(_, op) => Txn::of(op),
        }
    }
}

/// A lock.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Lock {
    /// The transaction that may change the key.
    pub holder: Option<Txn>,
    /// The queue, first come first served.
    pub waiters: VecDeque<Waiter>,
}

/// The locks that are held, sorted by key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Locks {
    table: Vec<(Key, Lock)>,
}

impl Locks {
    /// Takes a lock, or joins its queue and returns the holder.
    pub(in crate::atomic_commit) fn take(&mut self, key: Key, txn: Txn) -> Result<(), Txn> {
        let lock = match self.index_of(key) {
            Ok(index) => &mut self.table[index].1,
            Err(index) => {
                let lock = Lock { holder: Some(txn), waiters: VecDeque::new() };
                self.table.insert(index, (key, lock));
                return Ok(());
            }
        };
        match lock.holder {
            Some(holder) if holder != txn => {
                if !lock.waiters.contains(&Waiter::Writer(txn)) {
                    lock.waiters.push_back(Waiter::Writer(txn));
                }
                Err(holder)
            }
            Some(_) | None => Ok(()),
        }
    }

    /// Returns `Ok` if the key is not locked; else the reader joins the queue.
    pub(in crate::atomic_commit) fn may_read(
        &mut self,
        key: Key,
        reader: (NodeId, OpId),
    ) -> Result<(), Txn> {
        let Ok(index) = self.index_of(key) else { return Ok(()) };
        let lock = &mut self.table[index].1;
        let Some(holder) = lock.holder else { return Ok(()) };
        let waiter = Waiter::Reader(reader.0, reader.1);
        if !lock.waiters.contains(&waiter) {
            lock.waiters.push_back(waiter);
        }
        Err(holder)
    }

    /// Releases a lock, or leaves its queue. Adds to `granted` the waiters that proceed: all
    /// readers at the head of the queue and the first writer behind them, which now holds the lock.
    pub(in crate::atomic_commit) fn release(
        &mut self,
        key: Key,
        txn: Txn,
        granted: &mut Vec<(Key, Waiter)>,
    ) {
        let Ok(index) = self.index_of(key) else { return };
        let lock = &mut self.table[index].1;
        lock.waiters.retain(|waiter| *waiter != Waiter::Writer(txn));
        if lock.holder == Some(txn) {
            lock.holder = None;
        }
        while lock.holder.is_none() {
            let Some(next) = lock.waiters.pop_front() else { break };
            if let Waiter::Writer(next) = next {
                lock.holder = Some(next);
            }
            granted.push((key, next));
        }
        if lock.holder.is_none() {
            self.table.remove(index);
        }
    }

    /// The index of the lock on `key`, or the index at which to insert it.
    fn index_of(&self, key: Key) -> Result<usize, usize> {
        self.table.binary_search_by(|(known, _)| known.cmp(&key))
    }

    /// The lock on `key`, if it is held.
    pub fn of(&self, key: Key) -> Option<&Lock> {
        self.index_of(key).ok().map(|index| &self.table[index].1)
    }

    /// True if `txn` holds the lock on `key`.
    pub fn holds(&self, key: Key, txn: Txn) -> bool {
        self.table.iter().any(|(known, lock)| lock.holder == Some(txn) && *known == key)
    }

    /// Every lock that is held.
    pub fn iter(&self) -> impl Iterator<Item = (Key, &Lock)> {
        self.table.iter().map(|(key, lock)| (*key, lock))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(name: &str) -> Key {
        name.parse().unwrap()
    }

    #[test]
    fn a_release_grants_all_leading_readers_and_one_writer() {
        let mut locks = Locks::default();
        let x = key("x");
        let reader = (NodeId::new(9), OpId(7));
        assert_eq!(locks.take(x, Txn(1)), Ok(()));
        assert_eq!(locks.take(x, Txn(1)), Ok(()), "it holds the lock already");
        assert_eq!(locks.may_read(x, reader), Err(Txn(1)));
        assert_eq!(locks.take(x, Txn(2)), Err(Txn(1)));
        assert_eq!(locks.take(x, Txn(2)), Err(Txn(1)), "it is queued once");
        assert_eq!(locks.take(x, Txn(3)), Err(Txn(1)));
        let mut granted = Vec::new();
        locks.release(x, Txn(1), &mut granted);
        assert_eq!(granted, [(x, Waiter::Reader(reader.0, reader.1)), (x, Waiter::Writer(Txn(2)))]);
        assert!(locks.holds(x, Txn(2)));
        granted.clear();
        locks.release(x, Txn(3), &mut granted);
        assert_eq!(granted, [], "a waiter leaves the queue");
        locks.release(x, Txn(2), &mut granted);
        assert_eq!(granted, []);
        assert_eq!(locks.iter().count(), 0);
    }
}
