//! Bank accounts. The initial balances are not part of a history, so a balance is unknown until it
//! is written or read.

use std::collections::BTreeMap;

use super::records::Rules;
use crate::history::{Answer, Call, ClientHistory, ClientOperation, KeyId, Value, ValueId};

/// The accounts of one partition.
#[derive(Debug)]
pub(crate) struct Accounts {
    indices: BTreeMap<KeyId, usize>,
    /// The balances in each value that is a map of whole numbers.
    balances: BTreeMap<ValueId, BTreeMap<KeyId, i64>>,
    /// The number in each value that is one.
    amounts: BTreeMap<ValueId, i64>,
    /// The initial balance of each account, or a map of them; nil if they are unknown.
    initial: ValueId,
    initial_min: i64,
    allows_overdrafts: bool,
}

/// The numbers per account in a state.
const NUMBERS: usize = 4;

/// A decoded account.
#[derive(Clone, Copy, Debug)]
struct Account {
    is_known: bool,
    /// The balance, or the sum of all changes if the balance is unknown.
    n: i64,
    /// The lower and upper bound of the initial balance, if it is unknown.
    least: i64,
    most: i64,
}

impl Account {
    const fn holding(n: i64) -> Self {
        Self { is_known: true, n, least: 0, most: 0 }
    }

    fn of(numbers: &[i64], index: usize) -> Self {
        let at = |n| numbers[NUMBERS * index + n];
        Self { is_known: at(0) == 1, n: at(1), least: at(2), most: at(3) }
    }

    fn put(self, numbers: &mut [i64], index: usize) {
        let new = [i64::from(self.is_known), self.n, self.least, self.most];
        numbers[NUMBERS * index..NUMBERS * (index + 1)].copy_from_slice(&new);
    }

    /// Sets the balance to a returned value. False if that value is impossible.
    fn observe(&mut self, balance: i64) -> bool {
        let before = *self;
        *self = Self::holding(balance);
        if before.is_known {
            return before.n == balance;
        }
        (before.least..=before.most).contains(&balance.saturating_sub(before.n))
    }

    /// Applies the information that the balance covers an amount or not. False if that is
    /// impossible.
    fn constrain(&mut self, amount: i64, is_covered: bool) -> bool {
        if self.is_known {
            return (self.n >= amount) == is_covered;
        }
        let needed = amount.saturating_sub(self.n);
        if is_covered {
            self.least = self.least.max(needed);
        } else {
            self.most = self.most.min(needed.saturating_sub(1));
        }
        self.least <= self.most
    }
}

impl Accounts {
    pub(crate) fn new(history: &ClientHistory, operations: &[ClientOperation]) -> Self {
        let mut accounts = Self {
            indices: BTreeMap::new(),
            balances: BTreeMap::new(),
            amounts: BTreeMap::new(),
            initial: history.initial(),
            initial_min: history.initial_balance_min(),
            allows_overdrafts: history.allows_overdrafts(),
        };
        if accounts.initial != ValueId::NIL {
            accounts.add_value(history, history.initial());
        }
        for operation in operations {
            accounts.add_key(operation.key);
            operation.call.target().into_iter().for_each(|to| accounts.add_key(to));
            for value in operation.call.values() {
                accounts.add_value(history, value);
            }
            if let Answer::Ok(value) = operation.answer {
                accounts.add_value(history, value);
            }
        }
        accounts
    }

    fn add_key(&mut self, key: KeyId) {
        let next = self.indices.len();
        if key != KeyId::ALL {
            self.indices.entry(key).or_insert(next);
        }
    }

    fn add_value(&mut self, history: &ClientHistory, value: ValueId) {
        match history.value_of(value) {
            Value::Int(amount) => {
                self.amounts.insert(value, *amount);
            }
            Value::Map(pairs) => {
                let accounts = pairs.iter().filter_map(|(name, balance)| {
                    Some((history.find_key(name)?, balance.as_int()))
                });
                for (key, _) in accounts.clone() {
                    self.add_key(key);
                }
                let balances = accounts.map(|(key, balance)| Some((key, balance?)));
                if let Some(balances) = balances.collect() {
                    self.balances.insert(value, balances);
                }
            }
            // An account without a value is empty.
            Value::Nil => {
                self.amounts.insert(value, 0);
            }
            Value::Bool(_) | Value::Text(_) | Value::List(_) => {}
        }
    }

    fn read(&self, numbers: &mut [i64], operation: &ClientOperation) -> bool {
        let Answer::Ok(value) = operation.answer else { return false };
        if operation.key != KeyId::ALL {
            let amount = self.amounts.get(&value).copied();
            return amount.is_some_and(|amount| self.observe(numbers, operation.key, amount));
        }
        let Some(balances) = self.balances.get(&value) else { return false };
        // An account that a read of all accounts lacks is empty.
        let balance = |key| balances.get(key).copied().unwrap_or(0);
        self.indices.keys().all(|key| self.observe(numbers, *key, balance(key)))
    }

    fn observe(&self, numbers: &mut [i64], key: KeyId, balance: i64) -> bool {
        let Some(index) = self.indices.get(&key) else { return false };
        let mut account = Account::of(numbers, *index);
        let is_consistent = account.observe(balance);
        account.put(numbers, *index);
        is_consistent
    }

    fn write(&self, numbers: &mut [i64], operation: &ClientOperation, value: ValueId) -> bool {
        let index = self.indices.get(&operation.key);
        let (Some(index), Some(amount)) = (index, self.amounts.get(&value)) else { return false };
        Account::holding(*amount).put(numbers, *index);
        operation.answer != Answer::Refused
    }

    /// Compare-and-set of a balance. A refusal does not restrict an unknown balance.
    fn compare_and_set(
        &self,
        numbers: &mut [i64],
        operation: &ClientOperation,
        (from, to): (ValueId, ValueId),
    ) -> bool {
        let amounts = (self.amounts.get(&from).copied(), self.amounts.get(&to));
        let (Some(from), Some(to)) = amounts else { return false };
        let Some(index) = self.indices.get(&operation.key) else { return false };
        if operation.answer == Answer::Refused {
            let account = Account::of(numbers, *index);
            return !account.is_known || account.n != from;
        }
        let is_consistent = self.observe(numbers, operation.key, from);
        Account::holding(*to).put(numbers, *index);
        is_consistent
    }

    /// Adds to an account. The response may contain the new balance.
    fn add(&self, numbers: &mut [i64], operation: &ClientOperation, amount: i64) -> bool {
        let Some(index) = self.indices.get(&operation.key) else { return false };
        let mut account = Account::of(numbers, *index);
        account.n = account.n.wrapping_add(amount);
        account.put(numbers, *index);
        match operation.answer {
            Answer::Ok(ValueId::NIL) | Answer::Failed | Answer::Unknown => true,
            Answer::Ok(value) => {
                let balance = self.amounts.get(&value).copied();
                balance.is_some_and(|balance| self.observe(numbers, operation.key, balance))
            }
            Answer::Refused => false,
        }
    }

    fn transfer(&self, numbers: &mut [i64], operation: &ClientOperation) -> bool {
        let Call::Transfer { to, amount } = operation.call else { return false };
        let indices = (self.indices.get(&operation.key), self.indices.get(&to));
        let (Some(from), Some(to)) = indices else { return false };
        let is_done = operation.answer != Answer::Refused;
        let mut source = Account::of(numbers, *from);
        if amount < 0 {
            return !is_done;
        }
        let is_possible = self.allows_overdrafts || source.constrain(amount, is_done);
        if is_done {
            source.n = source.n.wrapping_sub(amount);
        }
        source.put(numbers, *from);
        if is_done {
            let mut target = Account::of(numbers, *to);
            target.n = target.n.wrapping_add(amount);
            target.put(numbers, *to);
        }
        is_possible
    }
}

impl Rules for Accounts {
    fn initial(&self) -> Vec<i64> {
        let mut numbers = [0, 0, self.initial_min, i64::MAX].repeat(self.indices.len());
        let each =
            if self.initial == ValueId::NIL { None } else { self.amounts.get(&self.initial) };
        let listed = self.balances.get(&self.initial);
        for (key, index) in &self.indices {
            if let Some(balance) = each.or_else(|| Some(listed?.get(key).unwrap_or(&0))) {
                Account::holding(*balance).put(&mut numbers, *index);
            }
        }
        numbers
    }

    fn apply(&self, numbers: &mut Vec<i64>, operation: &ClientOperation) -> bool {
        match operation.call {
            Call::Read => self.read(numbers, operation),
            Call::Write(value) => self.write(numbers, operation, value),
            Call::Cas { from, to } => self.compare_and_set(numbers, operation, (from, to)),
            Call::Add(amount) => self.add(numbers, operation, amount),
            Call::Transfer { .. } => self.transfer(numbers, operation),
            // The model has no other operations.
            Call::Append(_)
            | Call::Insert(_)
            | Call::Remove(_)
            | Call::Contains(_)
            | Call::Enqueue(_)
            | Call::Dequeue
            | Call::Acquire
            | Call::Release => false,
        }
    }

    fn describe(&self, history: &ClientHistory, numbers: &[i64]) -> String {
        let account = |(key, index): (&KeyId, &usize)| {
            let Account { is_known, n, .. } = Account::of(numbers, *index);
            let unknown = if is_known { "" } else { "?+" };
            format!("{} {unknown}{n}", history.key_name(*key))
        };
        let words: Vec<String> = self.indices.iter().map(account).collect();
        format!("{{{}}}", words.join(", "))
    }
}
