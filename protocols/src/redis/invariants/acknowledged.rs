//! Acknowledged writes, and what becomes of them. Redis does not guarantee that they survive.

use std::collections::BTreeMap;

use sim_engine::{
    Effect, End, Ending, EventId, Instant, Invariant, Look, Meaning, Moment, NodeId, Reads,
    Violation,
};

use super::{server, slot, stepped};
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::facts::Fact;
use crate::redis::message::Message;
use crate::redis::server::Server;
use crate::redis::state::{Backlog, Entry, Position, ReplicationId, Reply};
use crate::vec_map::VecMap;

/// The number of lost writes that a violation names for each cause.
const NAMED: usize = 3;

/// Every write that a client saw succeed is in the history of a running server at the end.
#[derive(Clone, Debug, Default)]
pub struct AcknowledgedWrites {
    /// Where each history began: the position in an earlier one.
    parents: VecMap<ReplicationId, Position>,
    /// The digest of the data of each server.
    data: Vec<u64>,
    /// The last write that a server confirmed to each client.
    confirmed: VecMap<NodeId, Write>,
    /// The number of the last command of each client. Replies to earlier ones are too late.
    awaited: VecMap<NodeId, u64>,
    /// The writes whose confirmation the clients received.
    acknowledged: Vec<Write>,
    lost: u64,
}

/// A write.
#[derive(Clone, Debug)]
struct Write {
    position: Position,
    /// The command; unknown if the server has no replication stream.
    entry: Option<Entry>,
    client: NodeId,
    event: EventId,
    at: Instant,
    /// Why no running server has the write.
    cause: Option<String>,
}

impl Invariant<RedisNode> for AcknowledgedWrites {
    fn name(&self) -> &'static str {
        "acknowledged-writes-survive"
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::STEPS
    }

    fn look(&mut self, look: &Look<'_, RedisNode>) -> Result<(), Violation> {
        if let Some(server) = stepped(look) {
            self.on_server(look, server);
        } else if look.node_list().node_spec(look.node).is_client {
            let is_ok = |effect| matches!(effect, &Effect::Finish { ending: Ending::Ok(_), .. });
            if look.released.iter().any(|released| is_ok(&released.effect)) {
                self.acknowledged.extend(self.confirmed.remove(&look.node));
            }
            for (_, _, message) in look.sent() {
                if let Message::Command { number: number @ 1.., .. } = message
                    && self.awaited.insert(look.node, *number) != Some(*number)
                {
                    self.confirmed.remove(&look.node);
                }
            }
        }
        if let Some(cause) = cause(look) {
            let servers: Vec<Position> =
                positions(|node| look.memory(node), look.node_list().ids());
            let has = |write: &Write| servers.iter().any(|at| self.contains(*at, write.position));
            let lost: Vec<bool> = self.acknowledged.iter().map(|write| !has(write)).collect();
            for (write, is_lost) in self.acknowledged.iter_mut().zip(lost) {
                let cause = || write.cause.clone().unwrap_or_else(|| cause.clone());
                write.cause = is_lost.then(cause);
            }
        }
        Ok(())
    }

    fn at_end(&mut self, end: &End<'_, RedisNode>) -> Result<(), Violation> {
        let lost: Vec<&Write> =
            self.acknowledged.iter().filter(|write| write.cause.is_some()).collect();
        self.lost = u64::try_from(lost.len()).unwrap_or(u64::MAX);
        if lost.is_empty() {
            return Ok(());
        }
        let mut by_cause: BTreeMap<&str, Vec<String>> = BTreeMap::new();
        for write in &lost {
            let client = end.node_list().name(write.client);
            let at = write.at.nanos() / 1_000_000;
            let cause = write.cause.as_deref().unwrap_or_default();
            by_cause
                .entry(cause)
                .or_default()
                .push(format!("{} of {client} at {at} ms", write.words()));
        }
        let causes = by_cause.into_iter().map(|(cause, writes)| {
            let more = writes.len().saturating_sub(NAMED);
            let named = writes[..writes.len() - more].join(", ");
            let more = if more > 0 { format!(" and {more} more") } else { String::new() };
            format!("{cause}: {named}{more}")
        });
        let causes: Vec<String> = causes.collect();
        let (n, all) = (lost.len(), self.acknowledged.len());
        let why = format!("{n} of {all} acknowledged writes are lost; {}", causes.join("; "));
        Err(Violation::new(why, lost.iter().take(NAMED).map(|write| write.event)))
    }

    fn meanings(&self) -> Vec<Meaning> {
        vec![Meaning::LostWrites(self.lost)]
    }

    fn measured(&self) -> Option<(&'static str, u64)> {
        Some(("acknowledged_writes_lost", self.lost))
    }

    fn exercised(&self) -> u64 {
        u64::try_from(self.acknowledged.len()).unwrap_or(u64::MAX)
    }
}

impl AcknowledgedWrites {
    /// Notes new histories, and the confirmation of a write.
    fn on_server(&mut self, look: &Look<'_, RedisNode>, server: &Server) {
        for (_, fact) in look.facts() {
            if let Fact::IdChange { replid, before, .. } | Fact::BacklogCreated { replid, before } =
                fact
            {
                self.parents.entry(*replid).or_insert(*before);
            }
        }
        let data = server.keyspace().digest();
        if std::mem::replace(slot(&mut self.data, look.node), data) == data {
            return;
        }
        let is_write = |client: &NodeId, message: &Message| {
            matches!(message, Message::Reply { reply: Reply::Ok | Reply::Number(_), number }
                if self.awaited.get(client) == Some(number))
        };
        for (event, client, _) in look.sent().filter(|(_, to, message)| is_write(to, message)) {
            let mut latest = server.backlog().into_iter().flat_map(Backlog::latest_writes);
            let entry = latest.next().map(|(_, entry)| entry.clone());
            let (position, at) = (server.position(), look.at);
            let write = Write { position, entry, client, event, at, cause: None };
            self.confirmed.insert(client, write);
        }
    }

    /// Returns `true` if a server at one position has executed the writes up to the other one.
    fn contains(&self, mut server: Position, wanted: Position) -> bool {
        loop {
            if server.id == wanted.id {
                return wanted.offset <= server.offset;
            }
            let Some(parent) = self.parents.get(&server.id).filter(|it| it.id != server.id) else {
                return false;
            };
            server = Position { id: parent.id, offset: parent.offset.min(server.offset) };
        }
    }
}

impl Write {
    fn words(&self) -> String {
        self.entry.as_ref().map_or_else(|| "a write".to_owned(), |entry| format!("`{entry}`"))
    }
}

/// The positions of all servers that run and have data.
fn positions<'a>(
    memory: impl Fn(NodeId) -> Option<&'a RedisNode>,
    nodes: impl Iterator<Item = NodeId>,
) -> Vec<Position> {
    let servers = nodes.filter_map(|node| server(memory(node)));
    servers.filter(|server| !server.is_loading()).map(Server::position).collect()
}

/// Returns what happened to the data of a server in this step, if others may lack it.
fn cause(look: &Look<'_, RedisNode>) -> Option<String> {
    let name = look.node_list().name(look.node);
    if look.moment == Moment::Crash {
        return Some(format!("{name}, the last server with them, failed"));
    }
    let has_loaded = look.facts().any(|(_, fact)| matches!(fact, Fact::RdbLoaded { .. }));
    let is_ready = || look.facts().any(|(_, fact)| *fact == Fact::Ready);
    if look.moment == Moment::Boot || has_loaded && is_ready() {
        // A snapshot on disk can bring writes back.
        return Some(format!("{name} started without them"));
    }
    let master = stepped(look).and_then(Server::master).filter(|_| has_loaded)?;
    let master = look.node_list().name(master.node());
    Some(format!("{name}, the last server with them, loaded a snapshot of {master}"))
}
