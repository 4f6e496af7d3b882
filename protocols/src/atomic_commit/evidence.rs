//! What the invariants and the known limits read from a run: the messages and facts of each step,
//! and the state of the nodes.

use sim_engine::{Effect, End, EventId, Look, NodeId};

use super::{CommitNode, Server};
use crate::atomic_commit::coordinator::Phase;
use crate::atomic_commit::facts::Fact;
use crate::atomic_commit::message::Message;
use crate::atomic_commit::participant::Participant;
use crate::atomic_commit::state::{Decision, Log, Txn};

/// A message or fact that a step has released.
pub(crate) enum Output<'a> {
    /// A sent message, with its receiver.
    Sent(NodeId, &'a Message),
    /// An emitted fact.
    Emitted(&'a Fact),
}

/// The messages and facts that a step has released, in order, with their events.
pub(crate) fn outputs<'a>(
    look: &Look<'a, CommitNode>,
) -> impl Iterator<Item = (EventId, Output<'a>)> + use<'a> {
    look.released.iter().filter_map(|released| match &released.effect {
        Effect::Send { to, message } | Effect::SendNow { to, message } => {
            Some((released.id, Output::Sent(*to, message)))
        }
        Effect::Emit(fact) | Effect::EmitNow(fact) => Some((released.id, Output::Emitted(fact))),
        _ => None,
    })
}

/// The decision that a fact contains.
pub(crate) fn decision(fact: &Fact) -> Option<(Txn, Decision)> {
    match fact {
        Fact::Decided { txn, decision, .. }
        | Fact::Done { txn, decision, .. }
        | Fact::FoundInLog { txn, decision: Some(decision) } => Some((*txn, *decision)),
        _ => None,
    }
}

/// The decision that a fact or a message states.
pub(crate) fn stated(output: &Output<'_>) -> Option<(Txn, Decision)> {
    match output {
        Output::Emitted(fact) => decision(fact),
        Output::Sent(_, Message::Commit(txn)) => Some((*txn, Decision::Commit)),
        Output::Sent(_, Message::Abort(txn)) => Some((*txn, Decision::Abort)),
        Output::Sent(_, Message::Decided { txn, decision, .. }) => Some((*txn, *decision)),
        Output::Sent(..) => None,
    }
}

/// The participant in the memory of a node, if that is up.
pub(crate) fn participant(memory: Option<&CommitNode>) -> Option<&Participant> {
    match memory?.server()? {
        Server::Participant(participant) => Some(participant),
        Server::Coordinator(_) => None,
    }
}

/// The phase of a transaction in the memory of a node, if that is a coordinator and knows it.
pub(crate) fn phase(memory: Option<&CommitNode>, txn: Txn) -> Option<Phase> {
    match memory?.server()? {
        Server::Coordinator(coordinator) => Some(coordinator.active.get(txn)?.phase),
        Server::Participant(_) => None,
    }
}

/// The log in the memory of a node, if that is up. It includes writes that are not yet on disk.
pub(crate) fn log_of(memory: Option<&CommitNode>) -> Option<&Log> {
    match memory?.server()? {
        Server::Participant(participant) => Some(&participant.log),
        Server::Coordinator(coordinator) => Some(&coordinator.log),
    }
}

/// The log of a node at the end: in memory while the node is up, else on its disk.
pub(crate) fn final_log<'a>(end: &End<'a, CommitNode>, id: NodeId) -> &'a Log {
    log_of(end.memory(id)).unwrap_or_else(|| end.durable(id))
}

/// The entry of `table` for `txn`; grows the table as needed. Transactions are numbered without
/// gaps.
pub(crate) fn slot<T: Default>(table: &mut Vec<T>, txn: Txn) -> &mut T {
    let index = usize::try_from(txn.0).unwrap_or(usize::MAX);
    if table.len() <= index {
        // Doubles the size, so that most calls need not grow it.
        table.resize_with((index + 1).next_power_of_two(), T::default);
    }
    &mut table[index]
}

/// A value for each node and transaction: one list per node, so that a transaction allocates
/// nothing.
#[derive(Clone, Debug)]
pub(crate) struct Table<T>(Vec<Vec<T>>);

impl<T> Default for Table<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<T: Default> Table<T> {
    pub(crate) fn at(&mut self, node: NodeId, txn: Txn) -> &mut T {
        if self.0.len() <= node.index() {
            self.0.resize_with(node.index() + 1, Vec::new);
        }
        slot(&mut self.0[node.index()], txn)
    }

    pub(crate) fn clear(&mut self, node: NodeId) {
        if let Some(row) = self.0.get_mut(node.index()) {
            row.clear();
        }
    }
}
