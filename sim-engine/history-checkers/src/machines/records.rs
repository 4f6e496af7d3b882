//! Models whose states are lists of numbers: locks, counters, accounts and the combined store.

use std::collections::BTreeMap;

use super::arena::Arena;
use super::bank::Accounts;
use super::store::Store;
use super::{Machine, State};
use crate::history::{Answer, Call, ClientHistory, ClientOperation, Model, Value, ValueId, to_u32};

/// The transition function of a model.
pub(crate) trait Rules: std::fmt::Debug {
    /// The initial state.
    fn initial(&self) -> Vec<i64>;

    /// Applies an operation. Returns false if its response is impossible in this state.
    fn apply(&self, numbers: &mut Vec<i64>, operation: &ClientOperation) -> bool;

    /// The state as text.
    fn describe(&self, history: &ClientHistory, numbers: &[i64]) -> String;
}

/// A machine whose states are lists of numbers.
#[derive(Debug)]
pub(crate) struct Records {
    states: Arena<i64>,
    rules: Box<dyn Rules>,
    operations: Vec<ClientOperation>,
    scratch: Vec<i64>,
    copied: u64,
}

impl Records {
    pub(crate) fn new(
        model: Model,
        history: &ClientHistory,
        operations: &[ClientOperation],
    ) -> Self {
        let rules: Box<dyn Rules> = match model {
            Model::Bank => Box::new(Accounts::new(history, operations)),
            Model::Store => Box::new(Store::new(history, operations)),
            Model::Register
            | Model::CasRegister
            | Model::Kv
            | Model::Set
            | Model::Queue
            | Model::Lock
            | Model::Log
            | Model::Counter => Box::new(SingleObject::new(model, history, operations)),
        };
        let operations = operations.to_vec();
        Self { states: Arena::new(), rules, operations, scratch: Vec::new(), copied: 0 }
    }
}

impl Machine for Records {
    fn initial(&mut self) -> State {
        self.states.intern(&self.rules.initial())
    }

    fn step(&mut self, state: State, index: usize) -> Option<State> {
        self.scratch.clear();
        self.scratch.extend_from_slice(self.states.get(state));
        self.copied += 1 + u64::from(to_u32(self.scratch.len()));
        let is_legal = self.rules.apply(&mut self.scratch, &self.operations[index]);
        is_legal.then(|| self.states.intern(&self.scratch))
    }

    fn work(&self) -> u64 {
        self.copied + self.states.work()
    }

    fn bytes(&self) -> usize {
        self.states.bytes()
    }

    fn describe(&self, history: &ClientHistory, state: State) -> String {
        self.rules.describe(history, self.states.get(state))
    }
}

/// A single lock or counter.
#[derive(Debug)]
struct SingleObject {
    /// The initial number of a counter; `None` for a lock.
    initial: Option<i64>,
    /// The number in each returned value that is one; nil is 0.
    answers: BTreeMap<ValueId, i64>,
}

impl SingleObject {
    fn new(model: Model, history: &ClientHistory, operations: &[ClientOperation]) -> Self {
        let number = |id| match history.value_of(id) {
            Value::Nil => Some(0),
            value => value.as_int(),
        };
        let answers = operations.iter().filter_map(|operation| match operation.answer {
            Answer::Ok(value) => Some((value, number(value)?)),
            Answer::Refused | Answer::Failed | Answer::Unknown => None,
        });
        let initial = (model == Model::Counter).then(|| number(history.initial()).unwrap_or(0));
        Self { initial, answers: answers.collect() }
    }

    fn is_reply(&self, number: i64, answer: Answer) -> bool {
        matches!(answer, Answer::Ok(value) if self.answers.get(&value) == Some(&number))
    }
}

impl Rules for SingleObject {
    fn initial(&self) -> Vec<i64> {
        self.initial.into_iter().collect()
    }

    fn apply(&self, numbers: &mut Vec<i64>, operation: &ClientOperation) -> bool {
        let answer = operation.answer;
        match (operation.call, numbers.as_mut_slice()) {
            (Call::Read, [number]) => self.is_reply(*number, answer),
            (Call::Add(by), [number]) => {
                *number = number.wrapping_add(by);
                matches!(answer, Answer::Ok(ValueId::NIL) | Answer::Unknown)
                    || self.is_reply(*number, answer)
            }
            (Call::Acquire | Call::Release, _) => lock(numbers, operation),
            (_, _) => false,
        }
    }

    fn describe(&self, history: &ClientHistory, numbers: &[i64]) -> String {
        match numbers.first() {
            Some(number) if self.initial.is_some() => number.to_string(),
            Some(owner) => format!("held by {}", history.process_name(owner.cast_unsigned())),
            None => "free".to_owned(),
        }
    }
}

fn lock(numbers: &mut Vec<i64>, operation: &ClientOperation) -> bool {
    let process = operation.process.cast_signed();
    let is_holder = numbers.first() == Some(&process);
    let is_possible = is_holder || (operation.call == Call::Acquire && numbers.is_empty());
    if operation.answer == Answer::Refused {
        return !is_possible;
    }
    numbers.clear();
    if operation.call == Call::Acquire {
        numbers.push(process);
    }
    is_possible
}
