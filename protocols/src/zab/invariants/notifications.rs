//! While a connection lasts, its watches of all kinds report each change that they cover, before
//! the next reply, and nothing else (ZooKeeper Programmer's Guide, "Semantics of Watches").

use std::collections::BTreeSet;

use sim_engine::{Delivery, EventId, Look, NodeId, VecMap, Violation};

use crate::zab::ZabNode;
use crate::zab::facts::Fact;
use crate::zab::message::Message;
use crate::zab::state::{Call, Change, Path, Watch, WatchKind, Watched};

/// Compares the events that servers send with the changes that they apply.
#[derive(Debug, Default)]
pub(super) struct Notifications {
    /// By server and client, from the handshake on. One that has ended gets no further message.
    connections: VecMap<(NodeId, NodeId), Connection>,
}

#[derive(Debug, Default)]
struct Connection {
    /// The reads without a reply, with their numbers. The reply determines the kind of the watch.
    reads: Vec<(u64, Call)>,
    watches: BTreeSet<Watch>,
    /// The watches that were set again since the last change. They may report an earlier one.
    restored: Vec<Watch>,
    /// The events that the server has yet to send, with their causes.
    due: Vec<(Notice, EventId)>,
}

/// The content of an event.
type Notice = (Watch, Watched);

/// The event by which a watch reports what has happened to `path`, if it covers that.
fn notice_of(watch: Watch, path: Path, what: Watched) -> Option<Notice> {
    let (kind, watched) = watch;
    let is_same = watched == path;
    let mut ancestors = std::iter::successors(Some(path), |below| below.parent());
    let covers_node = match kind {
        WatchKind::Data => is_same && what != Watched::Created,
        WatchKind::Exists => is_same && what == Watched::Created,
        WatchKind::Children => is_same && what == Watched::Deleted,
        WatchKind::Persistent => is_same,
        WatchKind::Recursive => ancestors.any(|above| above == watched),
    };
    if covers_node {
        return Some(((kind, path), what));
    }
    let covers_list =
        kind != WatchKind::Data && what != Watched::Changed && path.parent() == Some(watched);
    covers_list.then_some((watch, Watched::Children))
}

impl Connection {
    fn note_change(&mut self, path: Path, what: Watched, cause: EventId) {
        self.watches.extend(self.restored.drain(..));
        self.watches.retain(|&(kind, watched)| {
            let Some(notice) = notice_of((kind, watched), path, what) else { return true };
            // Nested recursive watches share one event.
            if self.due.last() != Some(&(notice, cause)) {
                self.due.push((notice, cause));
            }
            kind.stays()
        });
    }

    /// Returns `false` if the event has no cause.
    fn note_event(&mut self, watch: Watch, what: Watched) -> bool {
        if let Some(position) = self.due.iter().position(|(notice, _)| *notice == (watch, what)) {
            self.due.remove(position);
            return true;
        }
        let Some(position) = self.restored.iter().position(|it| *it == watch) else { return false };
        let (kind, _) = self.restored.swap_remove(position);
        !kind.stays()
    }
}

impl Notifications {
    pub(super) fn note_delivery(&mut self, delivery: &Delivery<'_, ZabNode>) {
        let ends = (delivery.to, delivery.from);
        match delivery.message {
            Message::Connect { .. } => {
                self.connections.insert(ends, Connection::default());
            }
            Message::ClientRequest { seq, call } if !call.is_write() => {
                let Some(connection) = self.connections.get_mut(&ends) else { return };
                connection.reads.push((*seq, *call));
            }
            Message::SetWatches { watches, .. } => {
                let Some(connection) = self.connections.get_mut(&ends) else { return };
                connection.restored.extend_from_slice(watches);
            }
            _ => {}
        }
    }

    /// One step can apply a change, set a watch and apply another change, so the order matters.
    pub(super) fn check(&mut self, look: &Look<'_, ZabNode>) -> Result<(), Violation> {
        let mut facts = look.facts().peekable();
        for (sent, client, message) in look.sent() {
            while let Some((event, fact)) = facts.next_if(|(event, _)| *event < sent) {
                self.note_fact(fact, event, look);
            }
            self.check_message(message, client, sent, look)?;
        }
        for (event, fact) in facts {
            self.note_fact(fact, event, look);
        }
        Ok(())
    }

    fn note_fact(&mut self, fact: &Fact, event: EventId, look: &Look<'_, ZabNode>) {
        let change = match *fact {
            Fact::EphemeralRemoved { path, .. } => Some(Change::Delete { path }),
            Fact::Applied { index, .. } => logged_change(index, look),
            _ => return,
        };
        let (path, what) = match change {
            Some(Change::Create { path, .. }) => (path, Watched::Created),
            Some(Change::Set { path, .. }) => (path, Watched::Changed),
            Some(Change::Delete { path }) => (path, Watched::Deleted),
            Some(_) => return,
            // The server has failed in this step, which ends its connections.
            None => return self.connections.retain(|(server, _), _| *server != look.node),
        };
        for ((server, _), connection) in self.connections.iter_mut() {
            if *server == look.node {
                connection.note_change(path, what, event);
            }
        }
    }

    fn check_message(
        &mut self,
        message: &Message,
        client: NodeId,
        event: EventId,
        look: &Look<'_, ZabNode>,
    ) -> Result<(), Violation> {
        let Some(connection) = self.connections.get_mut(&(look.node, client)) else {
            return Ok(());
        };
        let name = look.node_list().name(look.node);
        let client = look.node_list().name(client);
        if let Message::WatchEvent { watch, what, .. } = *message
            && !connection.note_event(watch, what)
        {
            let (_, key) = watch;
            let why = format!("{name} sent {client} an event of {key} without a watched change");
            return Err(Violation::new(why, [event]));
        }
        let Message::ClientReply { seq, answer, .. } = message else { return Ok(()) };
        if let Some(position) = connection.reads.iter().position(|(number, _)| number == seq) {
            let (_, call) = connection.reads.remove(position);
            connection.watches.extend(call.watch(answer));
        }
        let Some((((_, key), _), cause)) = connection.due.pop() else { return Ok(()) };
        let why = format!("{name} replied to {client} without reporting a watched change of {key}");
        Err(Violation::new(why, [cause, event]))
    }
}

fn logged_change(index: u64, look: &Look<'_, ZabNode>) -> Option<Change> {
    let server = look.memory(look.node)?.server()?;
    Some(server.durable.log.entry(index)?.payload().change)
}
