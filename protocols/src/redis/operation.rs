//! The operations of clients: those of all protocols with registers, and `delete`.

use sim_engine::{ClientCommand, Operation};

use crate::kit::{CAS, INCREMENT, LOCKS, Only, READ, WRITE};

/// An operation that Redis serves.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct ClientOperation(Operation);

impl ClientCommand for ClientOperation {
    fn from_operation(operation: &Operation) -> Option<Self> {
        let common = Only::<{ READ | WRITE | CAS | INCREMENT | LOCKS }>::from_operation(operation);
        (common.is_some() || operation.deleted_key().is_some()).then_some(Self(*operation))
    }
}

impl From<ClientOperation> for Operation {
    fn from(ClientOperation(operation): ClientOperation) -> Self {
        operation
    }
}
