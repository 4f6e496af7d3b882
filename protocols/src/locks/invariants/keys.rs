//! How the key or the row of each client has left each server.

use std::collections::BTreeSet;

use sim_engine::{Duration, Instant, NodeId, VecMap};

use super::{Delivery, Look, server};
use crate::locks::config::Design;
use crate::locks::durable::LockRow;
use crate::locks::message::Message;
use crate::locks::roles::LockRole;
use crate::locks::server::Server;
use crate::locks::state::{Asked, Owner, Request, StoredKey};
use crate::redis;

/// The reason why a server no longer has a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Removal {
    /// The time of day of the server has passed its expiry.
    /// The lifetime is unknown if no command has set the expiry at this server.
    Expired(Option<Lifetime>),
    /// The command of a client has deleted it.
    Deleted,
    /// A Redis server has crashed at this time of its monotonic clock.
    Crashed(Instant),
    /// The data of a master has replaced it.
    Replaced,
    /// Nothing in the run explains it.
    Unexplained,
}

/// The time since a command last changed a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Lifetime {
    /// The true time of the command.
    pub(super) began: Instant,
    /// How far the time of day of the server has advanced.
    pub(super) shown: Duration,
}

/// When a command changed a key.
#[derive(Clone, Copy, Debug)]
struct Change {
    at: Instant,
    time_of_day: Instant,
}

#[derive(Clone, Copy, Debug)]
struct Removed {
    owner: Owner,
    how: Removal,
}

#[derive(Debug, Default)]
pub(super) struct Keys {
    /// The last change of each server's key, if a command made it.
    changes: VecMap<NodeId, Option<Change>>,
    /// The key of each server after its latest step.
    stored: VecMap<NodeId, Option<StoredKey>>,
    /// By server and client, the removals since a command of that client changed the key. A
    /// snapshot can bring back the key of an earlier attempt, which is then removed, too.
    removed: VecMap<(NodeId, NodeId), Vec<Removed>>,
    /// The command of the step that is about to be checked.
    command: Option<Command>,
    /// The servers that have received data of a master since a command last changed their key.
    replicas: BTreeSet<NodeId>,
}

#[derive(Clone, Copy, Debug)]
struct Command {
    client: NodeId,
    server: NodeId,
    asked: Asked,
}

impl Keys {
    /// The first removal of the key of an attempt.
    pub(super) fn removal(&self, server: NodeId, client: NodeId, owner: Owner) -> Option<Removal> {
        let all = self.removed.get(&(server, client))?;
        all.iter().find(|removed| removed.owner == owner).map(|removed| removed.how)
    }

    pub(super) fn note_command(&mut self, delivery: &Delivery<'_>) {
        if is_replication(delivery.message) {
            self.replicas.insert(delivery.to);
        }
        self.command = delivery.message.asked().map(|asked| Command {
            client: delivery.from,
            server: delivery.to,
            asked,
        });
    }

    pub(super) fn note_step(&mut self, look: &Look<'_>) {
        let id = look.node;
        let command = self.command.take().filter(|command| command.server == id);
        if !matches!(
            look.node_list().node_spec(id).role,
            LockRole::Redis(_) | LockRole::Database {}
        ) {
            return;
        }
        // A step that a crash interrupts can have granted a key that it never stored.
        if has_lost_keys(look)
            && let Some(Command { client, asked, .. }) = command
            && let (Request::Create(_), Some(owner)) = (asked.request, asked.owner)
        {
            let how = Removal::Crashed(look.machine(id).monotonic);
            self.removed.insert((id, client), vec![Removed { owner, how }]);
        }
        // An interrupted statement can have removed an expired row that is not yet synced.
        let is_kept = |row: &StoredKey| command.is_none() || !has_expired(*row, look);
        let on_disk = || look.durable(id).row.map(LockRow::key).filter(is_kept);
        let new = server(look.memory(id)).map_or_else(on_disk, Server::key);
        let old = std::mem::replace(self.stored.entry(id).or_default(), new);
        if old == new {
            return;
        }
        let change =
            command.map(|_| Change { at: look.at, time_of_day: look.machine(id).time_of_day });
        let previous = std::mem::replace(self.changes.entry(id).or_default(), change);
        if let Some(old) = old
            && new.is_none_or(|new| (new.client, new.owner) != (old.client, old.owner))
        {
            let request = command.map(|command| command.asked.request);
            let how = removal(old, previous, request, self.replicas.contains(&id), look);
            self.removed
                .entry((id, old.client))
                .or_default()
                .push(Removed { owner: old.owner, how });
        }
        if command.is_some() {
            self.replicas.remove(&id);
        }
        if let Some(command) = command
            && new.is_some_and(|new| new.client == command.client)
        {
            self.removed.remove(&(id, command.client));
        }
    }
}

fn is_replication(message: &Message) -> bool {
    use redis::Message::{Backlog, FullResync, Rdb, Stream};
    matches!(message, Message::Redis(FullResync(_) | Rdb(_) | Stream(_) | Backlog(_)))
}

/// Returns `true` if a Redis server has crashed, also within this step. A database keeps its row.
fn has_lost_keys(look: &Look<'_>) -> bool {
    look.memory(look.node).is_none() && look.config().design != Design::Database
}

fn has_expired(key: StoredKey, look: &Look<'_>) -> bool {
    key.expires.is_some_and(|at| at <= look.machine(look.node).time_of_day)
}

fn removal(
    key: StoredKey,
    change: Option<Change>,
    request: Option<Request>,
    is_replica: bool,
    look: &Look<'_>,
) -> Removal {
    let machine = look.machine(look.node);
    // A key that has expired before a crash was not lost in it.
    if has_expired(key, look) {
        Removal::Expired(change.map(|change| Lifetime {
            began: change.at,
            shown: machine.time_of_day.since(change.time_of_day),
        }))
    } else if has_lost_keys(look) {
        Removal::Crashed(machine.monotonic)
    } else if matches!(request, Some(Request::Delete | Request::DeleteOwn)) {
        Removal::Deleted
    } else if is_replica {
        Removal::Replaced
    } else {
        Removal::Unexplained
    }
}
