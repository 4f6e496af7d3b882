//! A history of client operations as plain data.

use std::collections::BTreeMap;
use std::fmt;
use std::hash::BuildHasherDefault;

use indexmap::IndexSet;

use super::value::{KeyId, Value, ValueId, to_u32};
use crate::hash::WordHasher;

/// The call of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Call {
    /// Read the whole value of the key.
    Read,
    /// Replace the value.
    Write(ValueId),
    /// Replace `from` with `to`; refused if the value is another one.
    Cas {
        /// The expected value.
        from: ValueId,
        /// The new value.
        to: ValueId,
    },
    /// Append to a text or list.
    Append(ValueId),
    /// Add to a number. The response may be the sum.
    Add(i64),
    /// Insert an element into a set.
    Insert(ValueId),
    /// Remove an element from a set.
    Remove(ValueId),
    /// Test whether a set has an element.
    Contains(ValueId),
    /// Append a value to a queue.
    Enqueue(ValueId),
    /// Remove the first value of a queue; nil or refused if the queue is empty.
    Dequeue,
    /// Acquire a lock. The lock is reentrant.
    Acquire,
    /// Release a lock.
    Release,
    /// Transfer an amount from this key to another; refused if the balance is too low.
    Transfer {
        /// The target account.
        to: KeyId,
        /// The amount.
        amount: i64,
    },
}

impl Call {
    /// The name of the operation: `read`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::Write(_) => "write",
            Self::Cas { .. } => "cas",
            Self::Append(_) => "append",
            Self::Add(_) => "add",
            Self::Insert(_) => "insert",
            Self::Remove(_) => "remove",
            Self::Contains(_) => "contains",
            Self::Enqueue(_) => "enqueue",
            Self::Dequeue => "dequeue",
            Self::Acquire => "acquire",
            Self::Release => "release",
            Self::Transfer { .. } => "transfer",
        }
    }

    /// The second key of a transfer.
    pub const fn target(self) -> Option<KeyId> {
        if let Self::Transfer { to, .. } = self { Some(to) } else { None }
    }

    /// The arguments, padded with nil.
    pub const fn values(self) -> [ValueId; 2] {
        match self {
            Self::Write(value)
            | Self::Append(value)
            | Self::Insert(value)
            | Self::Remove(value)
            | Self::Contains(value)
            | Self::Enqueue(value) => [value, ValueId::NIL],
            Self::Cas { from, to } => [from, to],
            Self::Read
            | Self::Add(_)
            | Self::Dequeue
            | Self::Acquire
            | Self::Release
            | Self::Transfer { .. } => [ValueId::NIL; 2],
        }
    }

    /// True if it never changes the state.
    pub const fn only_looks(self) -> bool {
        matches!(self, Self::Read | Self::Contains(_))
    }
}

/// The outcome of an operation, as far as its client knows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Answer {
    /// It took effect and returned this value; nil if it returns none.
    Ok(ValueId),
    /// It was refused because of the state: a failed compare-and-set, a lock held by another
    /// process.
    Refused,
    /// It took no effect and never will, for a reason that does not depend on the state.
    Failed,
    /// The outcome is unknown (`:info` in Jepsen): it takes effect at any time after its
    /// invocation, or never.
    Unknown,
}

/// An operation as observed by its client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ClientOperation {
    /// The client process. It has at most one operation in progress.
    pub process: u64,
    /// The key.
    pub key: KeyId,
    /// The call.
    pub call: Call,
    /// The time of the invocation, in any unit.
    pub invoked: u64,
    /// The time of the response, in the same unit; ignored if the outcome is unknown. An operation
    /// that ends at the time at which another begins is concurrent with it.
    pub ended: u64,
    /// The outcome.
    pub answer: Answer,
}

/// Keys or values. The id of one is its position.
type Numbered<T> = IndexSet<T, BuildHasherDefault<WordHasher>>;

/// A history: operations with their keys and values.
///
/// ```
/// use history_checkers::{Answer, Call, ClientHistory, ValueId};
/// let mut history = ClientHistory::default();
/// let (x, two) = (history.key("x"), history.value(2));
/// history.push(1, x, Call::Write(two), (0, 3, Answer::Ok(ValueId::NIL)));
/// history.push(2, x, Call::Read, (4, 5, Answer::Ok(two)));
/// assert_eq!(history.describe(1), "read x -> 2");
/// ```
#[derive(Clone, Debug)]
pub struct ClientHistory {
    /// The operations, in any order.
    pub operations: Vec<ClientOperation>,
    keys: Numbered<String>,
    values: Numbered<Value>,
    processes: BTreeMap<u64, String>,
    call_names: BTreeMap<Call, &'static str>,
    initial: ValueId,
    allows_overdrafts: bool,
    allows_initial_debts: bool,
}

impl PartialEq for ClientHistory {
    fn eq(&self, other: &Self) -> bool {
        // As sets, the keys and values would be equal in any order, and so with other ids.
        self.operations == other.operations
            && self.keys.as_slice() == other.keys.as_slice()
            && self.values.as_slice() == other.values.as_slice()
            && self.processes == other.processes
            && self.call_names == other.call_names
            && self.initial == other.initial
            && self.allows_overdrafts == other.allows_overdrafts
            && self.allows_initial_debts == other.allows_initial_debts
    }
}

impl Eq for ClientHistory {}

impl Default for ClientHistory {
    fn default() -> Self {
        Self {
            operations: Vec::new(),
            keys: Numbered::default(),
            values: Numbered::from_iter([Value::Nil]),
            processes: BTreeMap::new(),
            call_names: BTreeMap::new(),
            initial: ValueId::NIL,
            allows_overdrafts: false,
            allows_initial_debts: false,
        }
    }
}

impl ClientHistory {
    /// Returns the id of a key; adds the key if it is new. The only object of a history can have
    /// the empty name, which its operations do not show.
    pub fn key(&mut self, name: &str) -> KeyId {
        let known = self.keys.get_index_of(name);
        KeyId(to_u32(known.unwrap_or_else(|| self.keys.insert_full(name.to_owned()).0)))
    }

    /// Returns the id of a value; adds the value if it is new.
    pub fn value(&mut self, value: impl Into<Value>) -> ValueId {
        ValueId(to_u32(self.values.insert_full(value.into()).0))
    }

    /// Sets the value that every key has at first: a list for a set, queue or log, and for a bank a
    /// balance or a map of balances. The models `lock` and `store` ignore it.
    pub fn set_initial(&mut self, value: Value) {
        if let Value::List(elements) = &value {
            for element in elements {
                self.value(element.clone());
            }
        }
        self.initial = self.value(value);
    }

    /// The value that every key has at first; nil stands for the default of the model.
    pub const fn initial(&self) -> ValueId {
        self.initial
    }

    /// Lets the balances of a bank be negative. A transfer then needs no funds.
    pub const fn allow_overdrafts(&mut self) {
        self.allows_overdrafts = true;
    }

    /// Lets the accounts of a bank begin below 0. A transfer still needs its funds.
    pub const fn allow_initial_debts(&mut self) {
        self.allows_initial_debts = true;
    }

    /// The lower bound of an initial balance that the history does not state.
    pub(crate) const fn initial_balance_min(&self) -> i64 {
        if self.allows_overdrafts || self.allows_initial_debts { i64::MIN } else { 0 }
    }

    /// True if the balances of a bank can be negative.
    pub const fn allows_overdrafts(&self) -> bool {
        self.allows_overdrafts
    }

    /// Sets the display name of a call that stands for another operation. Its arguments are not
    /// shown.
    pub fn name_call(&mut self, call: Call, name: &'static str) {
        self.call_names.insert(call, name);
    }

    /// Sets the display name of a process.
    pub fn name_process(&mut self, process: u64, name: impl Into<String>) {
        self.processes.insert(process, name.into());
    }

    /// Adds an operation. The last argument is its invocation time, response time and outcome.
    pub fn push(
        &mut self,
        process: u64,
        key: KeyId,
        call: Call,
        (invoked, ended, answer): (u64, u64, Answer),
    ) {
        self.operations.push(ClientOperation { process, key, call, invoked, ended, answer });
    }

    /// The number of keys.
    pub fn keys(&self) -> usize {
        self.keys.len()
    }

    /// The name of a key.
    pub fn key_name(&self, key: KeyId) -> &str {
        self.keys.get_index(key.index()).map_or("all", String::as_str)
    }

    /// The value with this id.
    pub fn value_of(&self, id: ValueId) -> &Value {
        self.values.get_index(id.index()).unwrap_or(&Value::Nil)
    }

    /// The id of a value, if it occurs in the history.
    pub fn find_value(&self, value: &Value) -> Option<ValueId> {
        self.values.get_index_of(value).map(|at| ValueId(to_u32(at)))
    }

    /// The id of the key with this name, if it occurs in the history.
    pub fn find_key(&self, name: &Value) -> Option<KeyId> {
        let at = match name {
            Value::Text(name) => self.keys.get_index_of(name),
            _ => self.keys.get_index_of(&name.to_string()),
        };
        at.map(|at| KeyId(to_u32(at)))
    }

    /// The display name of a process; by default its number.
    pub fn process_name(&self, process: u64) -> String {
        self.processes.get(&process).cloned().unwrap_or_else(|| process.to_string())
    }

    /// Returns a copy with only the operations at these indices.
    #[must_use]
    pub fn with_only(&self, operations: impl IntoIterator<Item = usize>) -> Self {
        let operations = operations.into_iter().filter_map(|i| self.operations.get(i).copied());
        Self { operations: operations.collect(), ..self.clone() }
    }

    /// The call as text: `write x 2`.
    pub fn asked(&self, operation: &ClientOperation) -> String {
        let own_name = self.call_names.get(&operation.call).copied();
        let name = own_name.unwrap_or(operation.call.name());
        let start = match self.key_name(operation.key) {
            "" => name.to_owned(),
            key => format!("{name} {key}"),
        };
        match operation.call {
            _ if own_name.is_some() => start,
            Call::Read | Call::Dequeue | Call::Acquire | Call::Release => start,
            Call::Write(value)
            | Call::Append(value)
            | Call::Insert(value)
            | Call::Remove(value)
            | Call::Contains(value)
            | Call::Enqueue(value) => format!("{start} {}", self.value_of(value)),
            Call::Cas { from, to } => {
                format!("{start} {} {}", self.value_of(from), self.value_of(to))
            }
            Call::Add(by) => format!("{start} {by}"),
            Call::Transfer { to, amount } => format!("{start} {} {amount}", self.key_name(to)),
        }
    }

    /// An operation with its outcome as text: `read x -> 2`.
    pub fn describe(&self, index: usize) -> String {
        self.operations.get(index).map(|op| Described(self, op).to_string()).unwrap_or_default()
    }
}

/// Formats an operation with its outcome.
struct Described<'a>(&'a ClientHistory, &'a ClientOperation);

impl fmt::Display for Described<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self(history, operation) = self;
        f.write_str(&history.asked(operation))?;
        match operation.answer {
            Answer::Ok(ValueId::NIL) if operation.call == Call::Dequeue => f.write_str(" -> empty"),
            Answer::Ok(ValueId::NIL) if !operation.call.only_looks() => f.write_str(" -> ok"),
            Answer::Ok(value) => write!(f, " -> {}", history.value_of(value)),
            Answer::Refused => f.write_str(" -> refused"),
            Answer::Failed => f.write_str(" -> failed"),
            Answer::Unknown => f.write_str(" -> unknown"),
        }
    }
}

/// The operation with an unknown outcome.
pub(crate) fn open(operation: ClientOperation) -> ClientOperation {
    ClientOperation { answer: Answer::Unknown, ..operation }
}
