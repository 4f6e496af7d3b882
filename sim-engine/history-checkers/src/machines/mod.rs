//! The state machine of one partition: numbered states and the transitions of the operations.

mod arena;
mod bank;
mod prefixes;
mod queue;
mod records;
mod set;
mod store;
mod sums;
mod text;
mod tree;

pub(crate) use arena::{first_slot, mix};

use std::fmt::Debug;

use crate::history::{Answer, Call, ClientHistory, ClientOperation, Model, Value, ValueId};
use queue::Queue;
use records::Records;
use set::Set;
use sums::Sums;
use text::Text;

/// The id of a state, valid only for the machine that returned it.
pub(crate) type State = u32;

/// The effect of an operation on the state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    /// None. The operation can be linearized in any state that allows its response.
    ReadOnly,
    /// The resulting state and the response do not depend on the previous state. Only for machines
    /// without lookahead.
    Overwrites,
    /// Any other effect.
    Modifies,
}

/// The state machine of one partition. Operations are identified by their index in it.
pub(crate) trait Machine: Debug {
    /// The initial state.
    fn initial(&mut self) -> State;

    /// The state after an operation, or `None` if its response is impossible in `state`.
    fn step(&mut self, state: State, index: usize) -> Option<State>;

    /// The effect of an operation that has a response or changes the state.
    fn effect(&self, _index: usize) -> Effect {
        Effect::Modifies
    }

    /// True if [`can_reach`](Self::can_reach) can return false.
    fn has_lookahead(&self) -> bool {
        false
    }

    /// True if the resulting state of an operation does not depend on the previous one.
    fn overwrites(&self, _index: usize) -> bool {
        false
    }

    /// False if `next_read` is impossible in all states reachable from `state` without an operation
    /// that [overwrites](Self::overwrites) it. May return true in any case.
    fn can_reach(&self, _state: State, _next_read: usize) -> bool {
        true
    }

    /// The only state that allows the response of an operation, if there is one.
    fn required_state(&self, _index: usize) -> Option<State> {
        None
    }

    /// The resulting state of an operation, if it is always the same.
    fn resulting_state(&self, _index: usize) -> Option<State> {
        None
    }

    /// What each operation reveals about the order, if every read identifies the writes before it.
    fn observations(&self) -> Option<Vec<Observation>> {
        None
    }

    /// The result, if the responses determine it in a way that is special to the machine.
    fn direct(&self, _operations: &[ClientOperation]) -> Option<Direct> {
        None
    }

    /// The work so far that depends on the size of the states.
    fn work(&self) -> u64 {
        0
    }

    /// The memory use of the states in bytes.
    fn bytes(&self) -> usize {
        0
    }

    /// A state as text.
    fn describe(&self, history: &ClientHistory, state: State) -> String;
}

/// A result that needed no search.
#[derive(Debug)]
pub(crate) enum Direct {
    /// Indices into the partition.
    Order(Vec<u32>),
    NoOrder,
}

/// The ids of the elements of a list; nil has none. `None` for any other value, and for a list with
/// an element that no operation names.
fn elements(history: &ClientHistory, list: ValueId) -> Option<Vec<u32>> {
    match history.value_of(list) {
        Value::Nil => Some(Vec::new()),
        Value::List(values) => {
            values.iter().map(|value| Some(history.find_value(value)?.0)).collect()
        }
        Value::Bool(_) | Value::Int(_) | Value::Text(_) | Value::Map(_) => None,
    }
}

fn describe_list(history: &ClientHistory, ids: impl Iterator<Item = u32>) -> String {
    Value::List(ids.map(|id| history.value_of(ValueId(id)).clone()).collect()).to_string()
}

/// Creates the state machine of a model for the operations of one partition.
pub(crate) fn machine(
    model: Model,
    history: &ClientHistory,
    operations: &[ClientOperation],
) -> Box<dyn Machine> {
    match model {
        Model::Register | Model::CasRegister => {
            let initial = history.initial().0;
            Box::new(Register { initial, ..Register::new(operations, |value| value.0) })
        }
        Model::Kv | Model::Log => Box::new(Text::new(model, history, operations)),
        Model::Set => Box::new(Set::new(history, operations)),
        Model::Queue => Box::new(Queue::new(history, operations)),
        // A store whose keys are only used as registers needs no more than a register.
        Model::Store if operations.iter().all(is_of_register) => {
            Box::new(Register::new(operations, |value| value.0))
        }
        Model::Store if operations.iter().all(|op| is_of_register(op) || is_addition(op)) => {
            Box::new(Sums::new(history, operations))
        }
        Model::Lock | Model::Counter | Model::Bank | Model::Store => {
            Box::new(Records::new(model, history, operations))
        }
    }
}

/// True if a register and a store treat the operation alike.
fn is_of_register(operation: &ClientOperation) -> bool {
    match operation.call {
        Call::Read | Call::Cas { .. } => true,
        Call::Write(_) => operation.answer != Answer::Refused,
        Call::Append(_)
        | Call::Add(_)
        | Call::Insert(_)
        | Call::Remove(_)
        | Call::Contains(_)
        | Call::Enqueue(_)
        | Call::Dequeue
        | Call::Acquire
        | Call::Release
        | Call::Transfer { .. } => false,
    }
}

fn is_addition(operation: &ClientOperation) -> bool {
    matches!(operation.call, Call::Add(_))
}

/// A register. The state is the id of its value.
#[derive(Debug)]
pub(crate) struct Register {
    steps: Vec<RegisterStep>,
    initial: State,
}

/// The precondition and effect of an operation.
#[derive(Clone, Copy, Debug)]
enum RegisterStep {
    Equals(State),
    Differs(State),
    Set(State),
    Swap { from: State, to: State },
}

impl Register {
    /// `state_of` maps a value to the state that holds it.
    pub(crate) fn new(
        operations: &[ClientOperation],
        mut state_of: impl FnMut(ValueId) -> State,
    ) -> Self {
        let step = |operation: &ClientOperation| match (operation.call, operation.answer) {
            (Call::Write(value), _) => RegisterStep::Set(state_of(value)),
            (Call::Cas { from, .. }, Answer::Refused) => RegisterStep::Differs(state_of(from)),
            (Call::Cas { from, to }, _) if from == to => RegisterStep::Equals(state_of(from)),
            (Call::Cas { from, to }, _) => {
                RegisterStep::Swap { from: state_of(from), to: state_of(to) }
            }
            (_, Answer::Ok(value)) => RegisterStep::Equals(state_of(value)),
            // No state allows a read without a result.
            (_, Answer::Refused | Answer::Failed | Answer::Unknown) => {
                RegisterStep::Equals(State::MAX)
            }
        };
        Self { steps: operations.iter().map(step).collect(), initial: ValueId::NIL.0 }
    }
}

impl Machine for Register {
    fn initial(&mut self) -> State {
        self.initial
    }

    #[inline]
    fn step(&mut self, state: State, index: usize) -> Option<State> {
        match self.steps[index] {
            RegisterStep::Equals(value) => (state == value).then_some(state),
            RegisterStep::Differs(value) => (state != value).then_some(state),
            RegisterStep::Set(value) => Some(value),
            RegisterStep::Swap { from, to } => (state == from).then_some(to),
        }
    }

    fn effect(&self, index: usize) -> Effect {
        match self.steps[index] {
            RegisterStep::Equals(_) | RegisterStep::Differs(_) => Effect::ReadOnly,
            RegisterStep::Set(_) => Effect::Overwrites,
            RegisterStep::Swap { .. } => Effect::Modifies,
        }
    }

    fn required_state(&self, index: usize) -> Option<State> {
        match self.steps[index] {
            RegisterStep::Equals(value) | RegisterStep::Swap { from: value, .. } => Some(value),
            RegisterStep::Differs(_) | RegisterStep::Set(_) => None,
        }
    }

    fn resulting_state(&self, index: usize) -> Option<State> {
        match self.steps[index] {
            RegisterStep::Set(value) | RegisterStep::Swap { to: value, .. } => Some(value),
            RegisterStep::Equals(_) | RegisterStep::Differs(_) => None,
        }
    }

    fn describe(&self, history: &ClientHistory, state: State) -> String {
        history.value_of(ValueId(state)).to_string()
    }
}

/// What an operation reveals about the order. Operations are identified by their index in the
/// partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Observation {
    /// It overwrites the state.
    Overwrites,
    /// It appends to the state.
    Appends,
    /// It read the result of these operations in this order. Only the first can be an overwrite.
    Read(Vec<u32>),
    /// No operations lead to its response.
    Impossible,
    /// Nothing, because its outcome is unknown.
    Unknown,
}
