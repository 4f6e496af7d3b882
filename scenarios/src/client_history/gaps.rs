//! Finds histories that every model allows, because the database has done nothing.

use std::collections::BTreeMap;

use history_checkers::{
    Answer, Call, ClientHistory, ClientOperation, Completion, MicroOp, Model, Transaction, Value,
    ValueId,
};

use super::{Reading, Workload};

/// Why a history without a contradiction shows nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Gap {
    /// No operation succeeded.
    NoSuccess,
    /// Clients tried updates, but none was acknowledged and no read shows one.
    NoUpdate,
    /// Clients have only read, so nothing supports the inferred model. Not even a contradiction
    /// counts then.
    OnlyReads,
}

impl Reading {
    /// What the history lacks for a pass. The checks of requests find a lack of updates themselves.
    pub(crate) fn gap(&self) -> Option<Gap> {
        let objects = &self.recorded.history;
        let transactions = &self.transactions.history;
        let mut requests = self.requests.history.iter();
        let has_success = objects.operations.iter().any(|operation| result(operation).is_some())
            || transactions.iter().any(is_committed)
            || requests.any(|request| matches!(request.completion, Completion::Ok(_)));
        if !has_success {
            return Some(Gap::NoSuccess);
        }
        let only_reads = objects.operations.iter().all(|operation| operation.call.only_looks())
            && !transactions.iter().flat_map(|transaction| &transaction.operations).any(is_write);
        if self.is_guessed && only_reads && self.requests.history.is_empty() {
            return Some(Gap::OnlyReads);
        }
        let lacks_update =
            objects_stay_unchanged(objects, self.workload) || keys_stay_unwritten(transactions);
        lacks_update.then_some(Gap::NoUpdate)
    }
}

const fn result(operation: &ClientOperation) -> Option<ValueId> {
    if let Answer::Ok(value) = operation.answer { Some(value) } else { None }
}

/// An empty transaction commits without the database.
const fn is_committed(transaction: &Transaction) -> bool {
    matches!(transaction.completion, Completion::Ok(_)) && !transaction.operations.is_empty()
}

/// True if there are updates, and neither an answer nor a read shows that one took effect.
fn objects_stay_unchanged(history: &ClientHistory, workload: Workload) -> bool {
    // A dequeue also succeeds on an empty queue, so only its result tells.
    let is_update = |call: Call| !call.only_looks() && call != Call::Dequeue;
    // The balances that a bank begins with are not in its history.
    let begins_empty = workload.model() != Some(Model::Bank);
    let mut first_reads = BTreeMap::new();
    for operation in &history.operations {
        let Some(value) = result(operation) else { continue };
        if is_update(operation.call) {
            return false;
        }
        let first_read = *first_reads.entry((operation.key, operation.call)).or_insert(value);
        let is_initial = value == history.initial() || is_empty(history.value_of(value));
        if value != first_read || (begins_empty && !is_initial) {
            return false;
        }
    }
    history.operations.iter().any(|operation| is_update(operation.call))
}

/// True for what a read returns of an object that was never updated.
const fn is_empty(value: &Value) -> bool {
    match value {
        Value::Nil | Value::Bool(false) | Value::Int(0) => true,
        Value::Text(text) => text.is_empty(),
        Value::List(elements) => elements.is_empty(),
        Value::Bool(true) | Value::Int(_) | Value::Map(_) => false,
    }
}

const fn is_write(step: &MicroOp) -> bool {
    matches!(step, MicroOp::Append(..) | MicroOp::Write(..))
}

/// True if transactions write, and no committed one writes or reads a value.
fn keys_stay_unwritten(transactions: &[Transaction]) -> bool {
    let shows_write = |step: &MicroOp| match step {
        MicroOp::Append(..) | MicroOp::Write(..) => true,
        MicroOp::Read(_, seen) => seen.is_some(),
        MicroOp::ReadList(_, seen) => !seen.is_empty(),
    };
    let mut committed = transactions.iter().filter(|transaction| is_committed(transaction));
    transactions.iter().any(|transaction| transaction.operations.iter().any(is_write))
        && !committed.any(|transaction| transaction.operations.iter().any(shows_write))
}
