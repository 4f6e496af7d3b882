//! The router of a client: transactions go to a coordinator, single reads to a participant.

use sim_engine::{Ending, Event, Key, NodeId, Operation, Reply};

use super::config::RestartNotice;
use super::directory::Directory;
use super::message::{Message, TxnResult};
use super::mutants::KEEPS_INCARNATION;
use super::roles::CommitRole;
use super::{Cx, Out, Server};
use crate::kit::{ClientOptions, EventOf, Next, Pending, Router};

/// The nodes that a client contacts.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Contacts {
    coordinator: Option<NodeId>,
    reads_at: Option<NodeId>,
    directory: Directory,
    /// The latest incarnation of the coordinator that has replied.
    incarnation_known: u32,
    /// The incarnation to which the pending operation was first sent, once it has been.
    incarnation_at_send: Option<u32>,
}

impl Router<Server> for Contacts {
    fn boot(cx: &Cx<'_>, _: &ClientOptions) -> Self {
        let CommitRole::Client(settings) = &cx.node_spec().role else {
            unreachable!("only clients have a router")
        };
        let find =
            |name: &Option<String>| name.as_deref().and_then(|name| cx.node_list().find(name));
        let is_regular =
            |role: &CommitRole| matches!(role, CommitRole::Coordinator(it) if !it.backup);
        let mut coordinators =
            cx.node_list().iter().filter(|(_, node_spec)| is_regular(&node_spec.role));
        Self {
            coordinator: find(&settings.contact).or_else(|| coordinators.next().map(|(id, _)| id)),
            reads_at: find(&settings.reads_at),
            directory: Directory::of(cx.node_list()),
            incarnation_known: 0,
            incarnation_at_send: None,
        }
    }

    fn begin(&mut self, _: &Pending) {
        self.incarnation_at_send = None;
    }

    fn send(&mut self, cx: &mut Cx<'_>, pending: &Pending, out: &mut Out) {
        let op = pending.op;
        let operation = pending.request.operation;
        let (to, message) = match operation {
            Operation::Read { key } if !cx.config().reads_are_transactions => {
                (self.read_target(key), Message::Read { op, key })
            }
            _ => {
                let current = self.current_incarnation(cx);
                let incarnation = *self.incarnation_at_send.get_or_insert(current);
                (self.coordinator, Message::Begin { op, operation, incarnation })
            }
        };
        if let Some(to) = to {
            out.send(to, message);
        }
    }

    fn on_event(
        &mut self,
        _: &mut Cx<'_>,
        pending: Option<&Pending>,
        event: EventOf<Server>,
        _: &mut Out,
    ) -> Next {
        let Event::Message { message, .. } = event else { return Next::Wait };
        let (op, result) = match message {
            Message::Outcome { op, result, incarnation } => {
                self.incarnation_known = self.incarnation_known.max(incarnation);
                (op, result)
            }
            Message::Value { op, value } => (op, TxnResult::Committed(value)),
            _ => return Next::Wait,
        };
        let Some(pending) = pending.filter(|it| it.op == op) else { return Next::Wait };
        Next::Finish(match (result, pending.request.operation) {
            (TxnResult::Committed(value), Operation::Read { .. } | Operation::Increment { .. }) => {
                Ending::Ok(Reply::Value(value))
            }
            (TxnResult::Committed(_), _) => Ending::Ok(Reply::Done),
            (TxnResult::Aborted(why), _) => Ending::Failed(why),
        })
    }
}

impl Contacts {
    /// The incarnation of the coordinator for a new request. A restart closes the connection, so
    /// the request cannot reach an incarnation that has already ended.
    fn current_incarnation(&self, cx: &Cx<'_>) -> u32 {
        if cx.mutant(KEEPS_INCARNATION) {
            // Bug: the client stays with the first incarnation.
            return 0;
        }

        match self.coordinator {
            Some(_) if cx.config().restart_notice == RestartNotice::ByReply => {
                self.incarnation_known
            }
            Some(coordinator) => cx.node_list().incarnation(coordinator),
            None => 0,
        }
    }

    /// The participant that receives reads of `key`.
    fn read_target(&self, key: Key) -> Option<NodeId> {
        let owners = self.directory.owners(key);
        self.reads_at.filter(|id| owners.contains(id)).or_else(|| owners.first().copied())
    }
}
