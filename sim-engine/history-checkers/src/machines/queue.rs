//! A first-in-first-out queue.

use super::arena::Arena;
use super::tree::{Trees, ZEROS};
use super::{Machine, State, describe_list, elements};
use crate::history::{Answer, Call, ClientHistory, ClientOperation, ValueId, index, to_u32};

/// A state is an array of value ids, the position of the first value and that after the last.
#[derive(Debug)]
pub(super) struct Queue {
    trees: Trees,
    states: Arena<u32>,
    initial: State,
    operations: Vec<ClientOperation>,
}

impl Queue {
    pub(super) fn new(history: &ClientHistory, operations: &[ClientOperation]) -> Self {
        let first = elements(history, history.initial()).unwrap_or_default();
        let mut trees = Trees::new(first.len() + operations.len());
        let mut states = Arena::new();
        let end = to_u32(first.len());
        let initial = states.intern(&[trees.of(first), 0, end]);
        Self { trees, states, initial, operations: operations.to_vec() }
    }
}

impl Machine for Queue {
    fn initial(&mut self) -> State {
        self.initial
    }

    fn step(&mut self, state: State, at: usize) -> Option<State> {
        let &[tree, start, end] = self.states.get(state) else { return None };
        let ClientOperation { call, answer, .. } = self.operations[at];
        if let Call::Enqueue(value) = call {
            let longer = [self.trees.with(tree, index(end), value.0), start, end + 1];
            return (answer != Answer::Refused).then(|| self.states.intern(&longer));
        }
        if start == end {
            return matches!(answer, Answer::Ok(ValueId::NIL) | Answer::Refused).then_some(state);
        }
        let head = ValueId(self.trees.get(tree, index(start)));
        if answer != Answer::Ok(head) && answer != Answer::Unknown {
            return None;
        }
        if start + 1 == end {
            return Some(self.states.intern(&[ZEROS, 0, 0]));
        }
        let shorter = [self.trees.with(tree, index(start), 0), start + 1, end];
        Some(self.states.intern(&shorter))
    }

    fn work(&self) -> u64 {
        self.states.work() + self.trees.nodes.work()
    }

    fn bytes(&self) -> usize {
        self.states.bytes() + self.trees.nodes.bytes()
    }

    fn describe(&self, history: &ClientHistory, state: State) -> String {
        let &[tree, start, end] = self.states.get(state) else { return String::new() };
        describe_list(history, (start..end).map(|at| self.trees.get(tree, index(at))))
    }
}
