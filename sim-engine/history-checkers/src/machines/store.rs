//! The combined store: all client operations of the engine.

use std::collections::BTreeMap;
use std::hash::BuildHasherDefault;

use indexmap::IndexMap;

use super::records::Rules;
use crate::hash::WordHasher;
use crate::history::{Answer, Call, ClientHistory, ClientOperation, KeyId, Value, ValueId};

/// The fixed numbers of a key, followed by its list: whether the register is set, its value, the
/// lock owner plus one, and the list length plus one (0 without a list).
const FIXED: usize = 4;

/// The keys of one partition.
#[derive(Debug)]
pub(crate) struct Store {
    indices: BTreeMap<KeyId, usize>,
    /// Never iterated.
    values: IndexMap<ValueId, Content, BuildHasherDefault<WordHasher>>,
}

/// The content of a value.
#[derive(Debug)]
enum Content {
    Nil,
    Number(i64),
    List(Vec<i64>),
    /// A value that the store cannot hold.
    Unsupported,
}

/// The decoded state of one key.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Entry {
    register: Option<i64>,
    /// The process number plus one; 0 if the lock is free.
    owner: i64,
    list: Option<Vec<i64>>,
}

impl Store {
    pub(crate) fn new(history: &ClientHistory, operations: &[ClientOperation]) -> Self {
        let mut store = Self { indices: BTreeMap::new(), values: IndexMap::default() };
        for operation in operations {
            store.add_key(operation.key);
            operation.call.target().into_iter().for_each(|to| store.add_key(to));
            for value in operation.call.values() {
                store.add_value(history, value);
            }
            if let Answer::Ok(value) = operation.answer {
                store.add_value(history, value);
            }
        }
        store
    }

    fn add_key(&mut self, key: KeyId) {
        let next = self.indices.len();
        self.indices.entry(key).or_insert(next);
    }

    fn add_value(&mut self, history: &ClientHistory, id: ValueId) {
        if self.values.contains_key(&id) {
            return;
        }
        let content = match history.value_of(id) {
            Value::Nil => Content::Nil,
            Value::Int(n) => Content::Number(*n),
            Value::List(values) => {
                let list: Option<Vec<i64>> = values.iter().map(Value::as_int).collect();
                list.map_or(Content::Unsupported, Content::List)
            }
            Value::Bool(_) | Value::Text(_) | Value::Map(_) => Content::Unsupported,
        };
        self.values.insert(id, content);
    }

    fn number(&self, id: ValueId) -> Option<i64> {
        match self.values.get(&id) {
            Some(Content::Number(n)) => Some(*n),
            Some(Content::Nil | Content::List(_) | Content::Unsupported) | None => None,
        }
    }

    /// The start of the numbers of a key.
    fn start(&self, numbers: &[i64], key: KeyId) -> usize {
        let index = self.indices.get(&key).copied().unwrap_or(0);
        (0..index).fold(0, |at, _| at + FIXED + length(numbers, at).unwrap_or(0))
    }

    fn entry(&self, numbers: &[i64], key: KeyId) -> Entry {
        let at = self.start(numbers, key);
        Entry {
            register: (numbers[at] == 1).then_some(numbers[at + 1]),
            owner: numbers[at + 2],
            list: length(numbers, at).map(|n| numbers[at + FIXED..at + FIXED + n].to_vec()),
        }
    }

    fn put(&self, numbers: &mut Vec<i64>, key: KeyId, entry: &Entry) {
        let at = self.start(numbers, key);
        let end = at + FIXED + length(numbers, at).unwrap_or(0);
        let length = entry.list.as_ref().map_or(0, |list| list.len() + 1);
        let fixed = [
            i64::from(entry.register.is_some()),
            entry.register.unwrap_or(0),
            entry.owner,
            i64::try_from(length).unwrap_or(0),
        ];
        let list = entry.list.iter().flatten().copied();
        numbers.splice(at..end, fixed.into_iter().chain(list));
    }

    fn read(&self, entry: &Entry, answer: Answer) -> bool {
        let Answer::Ok(value) = answer else { return false };
        match (self.values.get(&value), &entry.list) {
            (Some(Content::List(reply)), Some(list)) => reply == list,
            (Some(Content::Nil), None) => entry.register.is_none(),
            (Some(Content::Number(reply)), None) => entry.register == Some(*reply),
            (_, _) => false,
        }
    }

    /// Changes an entry. Returns false if the response is impossible.
    fn change(&self, entry: &mut Entry, operation: &ClientOperation) -> bool {
        let answer = operation.answer;
        let owner = operation.process.cast_signed() + 1;
        let is_refused = answer == Answer::Refused;
        match operation.call {
            Call::Read => return self.read(entry, answer),
            Call::Write(value) => entry.register = self.number(value),
            Call::Cas { from, to } => {
                let is_equal = entry.register.is_some() && entry.register == self.number(from);
                if !is_equal || is_refused {
                    return is_refused && !is_equal;
                }
                entry.register = self.number(to);
            }
            Call::Append(value) => {
                entry.list.get_or_insert_default().push(self.number(value).unwrap_or(0));
            }
            Call::Add(by) => {
                let sum = entry.register.unwrap_or(0).wrapping_add(by);
                entry.register = Some(sum);
                if let Answer::Ok(value) = answer {
                    return value == ValueId::NIL || self.number(value) == Some(sum);
                }
            }
            // The lock may be held by an earlier incarnation of the same process.
            Call::Acquire if is_refused => return entry.owner != 0,
            Call::Release if is_refused => return true,
            Call::Acquire => {
                let is_free = entry.owner == 0 || entry.owner == owner;
                entry.owner = owner;
                return is_free;
            }
            Call::Release => return std::mem::take(&mut entry.owner) == owner,
            Call::Insert(_)
            | Call::Remove(_)
            | Call::Contains(_)
            | Call::Enqueue(_)
            | Call::Dequeue
            | Call::Transfer { .. } => return false,
        }
        !is_refused
    }

    fn transfer(&self, numbers: &mut Vec<i64>, operation: &ClientOperation) -> bool {
        let Call::Transfer { to, amount } = operation.call else { return false };
        let mut from = self.entry(numbers, operation.key);
        let funds = from.register.unwrap_or(0);
        let is_covered = amount >= 0 && funds >= amount;
        if operation.answer == Answer::Refused || !is_covered {
            return operation.answer == Answer::Refused && !is_covered;
        }
        from.register = Some(funds - amount);
        self.put(numbers, operation.key, &from);
        let mut target = self.entry(numbers, to);
        target.register = Some(target.register.unwrap_or(0).wrapping_add(amount));
        self.put(numbers, to, &target);
        true
    }
}

/// The list length of the key whose numbers start at `at`.
fn length(numbers: &[i64], at: usize) -> Option<usize> {
    usize::try_from(numbers[at + 3]).unwrap_or(0).checked_sub(1)
}

impl Rules for Store {
    fn initial(&self) -> Vec<i64> {
        vec![0; FIXED * self.indices.len()]
    }

    fn apply(&self, numbers: &mut Vec<i64>, operation: &ClientOperation) -> bool {
        if matches!(operation.call, Call::Transfer { .. }) {
            return self.transfer(numbers, operation);
        }
        let before = self.entry(numbers, operation.key);
        let mut entry = before.clone();
        let is_legal = self.change(&mut entry, operation);
        if is_legal && entry != before {
            self.put(numbers, operation.key, &entry);
        }
        is_legal
    }

    fn describe(&self, history: &ClientHistory, numbers: &[i64]) -> String {
        let key = |key: &KeyId| {
            let entry = self.entry(numbers, *key);
            let mut words = entry.register.map_or_else(|| "nil".to_owned(), |n| n.to_string());
            if let Some(list) = &entry.list {
                words = format!("{list:?}");
            }
            if let Some(owner) = u64::try_from(entry.owner).ok().and_then(|n| n.checked_sub(1)) {
                words = format!("{words}, held by {}", history.process_name(owner));
            }
            if self.indices.len() == 1 {
                words
            } else {
                format!("{} {words}", history.key_name(*key)).trim_start().to_owned()
            }
        };
        self.indices.keys().map(key).collect::<Vec<_>>().join(", ")
    }
}
