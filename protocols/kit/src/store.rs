//! A replicated state machine: a key-value store, and the sessions that make commands take effect
//! once.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};

use sim_engine::{DigestHasher, Key, Operation, Reply};

use super::request::{Answer, Request};

const ANOTHER_VALUE: &str = "the value differs";
const ANOTHER_HOLDER: &str = "the lock is held by another client";
const NOT_THE_HOLDER: &str = "the client does not hold the lock";
const NOT_ENOUGH: &str = "insufficient balance";
/// The reasons for which a [`Store`] refuses an operation because of its state.
pub const REFUSALS: &[&str] = &[ANOTHER_VALUE, ANOTHER_HOLDER, NOT_THE_HOLDER, NOT_ENOUGH];

/// One record of the state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Record {
    /// A register and its value.
    Register(Key, i64),
    /// A list and its values.
    List(Key, Vec<i64>),
    /// A lock and the session that holds it.
    Lock(Key, u64),
    /// A session, with the number and the result of its last command.
    Session(u64, u64, Answer),
}

/// A digest of a whole state: the sum of its records' digests. The cost of a change does not depend
/// on the size of the state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct StateDigest(pub u64);

/// The kinds of records, for their digests.
#[derive(Clone, Copy, Hash)]
enum Kind {
    Register,
    Element,
    Lock,
    Session,
}

impl StateDigest {
    /// Adds a record.
    pub fn add(&mut self, record: impl Hash) {
        self.0 = self.0.wrapping_add(Self::of(record));
    }

    /// Removes a record.
    pub fn remove(&mut self, record: impl Hash) {
        self.0 = self.0.wrapping_sub(Self::of(record));
    }

    fn of(record: impl Hash) -> u64 {
        let mut hasher = DigestHasher::default();
        record.hash(&mut hasher);
        hasher.digest().0
    }
}

/// Registers, lists and locks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Store {
    registers: BTreeMap<Key, i64>,
    lists: BTreeMap<Key, Vec<i64>>,
    locks: BTreeMap<Key, u64>,
    state: StateDigest,
}

impl Store {
    /// Executes an operation of a session. The session owns the locks that it acquires. Of the
    /// custom operations, it executes `delete KEY` and refuses the others.
    pub fn execute(&mut self, session: u64, operation: &Operation) -> Answer {
        match *operation {
            Operation::Read { key } => return Answer::Applied(self.read(key)),
            Operation::Write { key, value } => self.set_register(key, value),
            Operation::Cas { key, old, new } => {
                if self.registers.get(&key) != Some(&old) {
                    return Answer::Refused(ANOTHER_VALUE);
                }
                self.set_register(key, new);
            }
            Operation::Append { key, value } => self.push(key, value),
            Operation::Increment { key } => {
                let value = self.register(key).wrapping_add(1);
                self.set_register(key, value);
                return Answer::Applied(Reply::Value(Some(value)));
            }
            Operation::Acquire { lock } => match self.locks.get(&lock) {
                Some(owner) if *owner != session => return Answer::Refused(ANOTHER_HOLDER),
                _ => self.set_owner(lock, Some(session)),
            },
            Operation::Release { lock } => {
                if self.locks.get(&lock) != Some(&session) {
                    return Answer::Refused(NOT_THE_HOLDER);
                }
                self.set_owner(lock, None);
            }
            Operation::Custom(_) => match operation.deleted_key() {
                Some(key) => self.delete(key),
                None => return Answer::Refused("the store has no such operation"),
            },
            Operation::Transfer { from, to, amount } => {
                let funds = self.register(from);
                if amount < 0 || funds < amount {
                    return Answer::Refused(NOT_ENOUGH);
                }
                self.set_register(from, funds - amount);
                self.set_register(to, self.register(to).wrapping_add(amount));
            }
        }
        Answer::Applied(Reply::Done)
    }

    /// Returns the result of a read of `key`.
    pub fn read(&self, key: Key) -> Reply {
        match self.lists.get(&key) {
            Some(list) => Reply::List(list.clone()),
            None => Reply::Value(self.registers.get(&key).copied()),
        }
    }

    /// The registers and their values.
    pub fn registers(&self) -> impl Iterator<Item = (&Key, &i64)> {
        self.registers.iter()
    }

    /// Releases the locks of a session that has expired.
    pub fn expire(&mut self, session: u64) {
        let held = self.locks.iter().filter(|(_, owner)| **owner == session);
        for lock in held.map(|(lock, _)| *lock).collect::<Vec<_>>() {
            self.set_owner(lock, None);
        }
    }

    fn register(&self, key: Key) -> i64 {
        self.registers.get(&key).copied().unwrap_or(0)
    }

    fn set_register(&mut self, key: Key, value: i64) {
        self.state.add((Kind::Register, key, value));
        if let Some(old) = self.registers.insert(key, value) {
            self.state.remove((Kind::Register, key, old));
        }
    }

    fn delete(&mut self, key: Key) {
        if let Some(old) = self.registers.remove(&key) {
            self.state.remove((Kind::Register, key, old));
        }
        for (index, value) in self.lists.remove(&key).into_iter().flatten().enumerate() {
            self.state.remove((Kind::Element, key, index, value));
        }
    }

    fn push(&mut self, key: Key, value: i64) {
        let list = self.lists.entry(key).or_default();
        self.state.add((Kind::Element, key, list.len(), value));
        list.push(value);
    }

    fn set_owner(&mut self, lock: Key, owner: Option<u64>) {
        let old = match owner {
            Some(owner) => self.locks.insert(lock, owner),
            None => self.locks.remove(&lock),
        };
        if let Some(old) = old {
            self.state.remove((Kind::Lock, lock, old));
        }
        if let Some(owner) = owner {
            self.state.add((Kind::Lock, lock, owner));
        }
    }
}

/// The last command of each session, with its result.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Sessions {
    /// Sorted by session.
    last: Vec<LastCommand>,
    state: StateDigest,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct LastCommand {
    session: u64,
    seq: u64,
    answer: Answer,
    /// The digest of the other fields, kept for its removal from that of the state.
    digest: u64,
}

impl Hash for LastCommand {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.session, self.seq, &self.answer).hash(state);
    }
}

impl Sessions {
    /// Returns the stored result of a command that was already applied.
    #[inline]
    pub fn answered(&self, session: u64, seq: u64) -> Option<&Answer> {
        let last = &self.last[self.position(session).ok()?];
        (seq <= last.seq).then_some(&last.answer)
    }

    /// Stores the result of the last command of a session.
    #[inline]
    pub fn record(&mut self, session: u64, seq: u64, answer: Answer) -> &Answer {
        let digest = StateDigest::of((Kind::Session, session, seq, &answer));
        self.state.0 = self.state.0.wrapping_add(digest);
        let command = LastCommand { session, seq, answer, digest };
        match self.position(session) {
            Ok(position) => {
                let last = &mut self.last[position];
                self.state.0 = self.state.0.wrapping_sub(last.digest);
                *last = command;
                &last.answer
            }
            Err(position) => {
                self.last.insert(position, command);
                &self.last[position].answer
            }
        }
    }

    /// Removes a session that has expired.
    pub fn expire(&mut self, session: u64) {
        if let Ok(position) = self.position(session) {
            let last = self.last.remove(position);
            self.state.0 = self.state.0.wrapping_sub(last.digest);
        }
    }

    /// The position of a session, or that at which to insert it.
    #[inline]
    fn position(&self, session: u64) -> Result<usize, usize> {
        self.last.binary_search_by_key(&session, |last| last.session)
    }
}

/// A store with sessions: the state after the last applied entry of a log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Machine {
    /// The keys and values.
    pub store: Store,
    /// The last command of each session.
    pub sessions: Sessions,
}

impl Machine {
    /// Returns a digest of the whole state. Equal states have equal digests.
    pub fn state_digest(&self) -> u64 {
        self.store.state.0.wrapping_add(self.sessions.state.0)
    }

    /// Returns the stored result of a command that was already applied. Session 0 has no retries.
    #[inline]
    pub fn answered(&self, request: &Request) -> Option<&Answer> {
        let is_retry = request.session != 0;
        if is_retry { self.sessions.answered(request.session, request.seq) } else { None }
    }

    /// Executes a command and stores its result, even if it was already applied.
    pub fn execute(&mut self, request: &Request) -> &Answer {
        let answer = self.store.execute(request.session, &request.operation);
        self.sessions.record(request.session, request.seq, answer)
    }

    /// Returns the whole state as records of a snapshot.
    pub fn records(&self) -> Vec<Record> {
        let Store { registers, lists, locks, .. } = &self.store;
        let registers = registers.iter().map(|(key, value)| Record::Register(*key, *value));
        let lists = lists.iter().map(|(key, list)| Record::List(*key, list.clone()));
        let locks = locks.iter().map(|(lock, owner)| Record::Lock(*lock, *owner));
        let sessions = self.sessions.last.iter();
        let sessions = sessions.map(|it| Record::Session(it.session, it.seq, it.answer.clone()));
        registers.chain(lists).chain(locks).chain(sessions).collect()
    }

    /// Restores the state from the records of a snapshot.
    pub fn restore<'a>(records: impl IntoIterator<Item = &'a Record>) -> Self {
        let mut machine = Self::default();
        for record in records {
            match record {
                Record::Register(key, value) => machine.store.set_register(*key, *value),
                Record::List(key, list) => {
                    for value in list {
                        machine.store.push(*key, *value);
                    }
                }
                Record::Lock(lock, owner) => machine.store.set_owner(*lock, Some(*owner)),
                Record::Session(id, seq, answer) => {
                    machine.sessions.record(*id, *seq, answer.clone());
                }
            }
        }
        machine
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn result_of_a_command_is_kept_for_retries() {
        let key = "x".parse().unwrap();
        let request = Request { session: 7, seq: 1, operation: Operation::Increment { key } };
        let mut machine = Machine::default();
        assert_eq!(machine.answered(&request), None);
        let answer = machine.execute(&request).clone();
        assert_eq!(answer, Answer::Applied(Reply::Value(Some(1))));
        assert_eq!(machine.answered(&request), Some(&answer));
    }

    #[test]
    fn store_deletes_keys_and_refuses_other_custom_operations() {
        let custom = |words: &str| Operation::Custom(words.to_owned().try_into().unwrap());
        let [key, list] = ["x", "l"].map(|name| name.parse().unwrap());
        let mut store = Store::default();
        store.execute(7, &Operation::Write { key, value: 4 });
        store.execute(7, &Operation::Append { key: list, value: 1 });
        assert!(matches!(store.execute(7, &custom("touch x")), Answer::Refused(_)));
        assert_eq!(store.read(key), Reply::Value(Some(4)));
        for delete in ["delete x", "delete l"] {
            assert_eq!(store.execute(7, &custom(delete)), Answer::Applied(Reply::Done));
        }
        assert_eq!(store, Store::default());
    }

    #[test]
    fn snapshot_restores_the_whole_state() {
        let [key, list, lock] = ["x", "l", "m"].map(|name| name.parse().unwrap());
        let operations = [
            Operation::Write { key, value: 4 },
            Operation::Append { key: list, value: 1 },
            Operation::Append { key: list, value: 1 },
            Operation::Acquire { lock },
        ];
        let mut machine = Machine::default();
        for (seq, operation) in (1..).zip(operations) {
            machine.execute(&Request { session: 7, seq, operation });
        }
        let restored = Machine::restore(&machine.records());
        assert_eq!(restored, machine);
        assert_eq!(restored.state_digest(), machine.state_digest());
        machine.store.expire(7);
        assert_eq!(
            machine.store.execute(8, &Operation::Acquire { lock }),
            Answer::Applied(Reply::Done)
        );
    }
}
