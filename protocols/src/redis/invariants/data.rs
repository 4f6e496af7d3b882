//! Replicas have the data of their masters.

use std::collections::BTreeMap;

use sim_engine::{EventId, Invariant, Look, NodeId, Reads, Violation};

use super::{slot, stepped};
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::facts::Fact;
use crate::redis::message::Message;
use crate::redis::state::{Position, ReplicationId};
use crate::vec_map::VecMap;

/// Servers at the same position have the same data.
#[derive(Clone, Debug, Default)]
pub struct EqualData {
    /// The digest of the data at each position, with the server and the event.
    known: BTreeMap<Position, (u64, NodeId, EventId)>,
    /// The last position and digest of each server.
    last: Vec<Option<(Position, u64)>>,
    exercised: u64,
}

impl Invariant<RedisNode> for EqualData {
    fn name(&self) -> &'static str {
        "equal-offset-equal-data"
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::STEPS
    }

    fn look(&mut self, look: &Look<'_, RedisNode>) -> Result<(), Violation> {
        // Without a backlog the data is not described by the offset.
        let Some(server) = stepped(look).filter(|server| server.backlog().is_some()) else {
            return Ok(());
        };
        let now = (server.position(), server.keyspace().digest());
        if slot(&mut self.last, look.node).replace(now) == Some(now) {
            return Ok(());
        }
        let (position, digest) = now;
        let known = self.known.entry(position).or_insert((digest, look.node, look.event));
        let (same, other, earlier) = *known;
        self.exercised += u64::from(other != look.node);
        if same == digest {
            return Ok(());
        }
        let (name, other) = (look.node_list().name(look.node), look.node_list().name(other));
        let why = format!("{name} has other data than {other} at offset {}", position.offset);
        Err(Violation::new(why, [earlier, look.event]))
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

/// No replica is ahead of the master that wrote its history.
#[derive(Clone, Debug, Default)]
pub struct ReplicationPrefix {
    /// The last offset that a master wrote in each history.
    written: VecMap<ReplicationId, u64>,
    last: Vec<Option<(Position, bool)>>,
    exercised: u64,
}

impl ReplicationPrefix {
    /// A master that crashes within a step has written what it sent before the crash.
    fn note_interrupted_step(&mut self, look: &Look<'_, RedisNode>) {
        let Some((Position { id, offset }, true)) = *slot(&mut self.last, look.node) else {
            return;
        };
        let (written, mut sent) = (self.written.entry(id).or_default(), BTreeMap::new());
        for (_, replica, message) in look.sent() {
            if let Message::Stream(entry) = message {
                let end = sent.entry(replica).or_insert(offset);
                *end += entry.bytes();
                *written = (*written).max(*end);
            }
        }
    }
}

impl Invariant<RedisNode> for ReplicationPrefix {
    fn name(&self) -> &'static str {
        "replication-prefix"
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::STEPS
    }

    fn look(&mut self, look: &Look<'_, RedisNode>) -> Result<(), Violation> {
        let Some(server) = stepped(look) else {
            self.note_interrupted_step(look);
            return Ok(());
        };
        let now = (server.position(), server.master().is_none());
        if slot(&mut self.last, look.node).replace(now) == Some(now) {
            return Ok(());
        }
        let (Position { id, offset }, is_master) = now;
        if is_master {
            // A step can write to a history and then begin another one.
            let ended = look.facts().filter_map(|(_, fact)| match fact {
                Fact::IdChange { before, .. } | Fact::BacklogCreated { before, .. } => {
                    Some(*before)
                }
                _ => None,
            });
            for Position { id, offset } in ended.chain([Position { id, offset }]) {
                let written = self.written.entry(id).or_default();
                *written = offset.max(*written);
            }
            return Ok(());
        }
        let Some(written) = self.written.get(&id) else { return Ok(()) };
        self.exercised += 1;
        if offset <= *written {
            return Ok(());
        }
        let name = look.node_list().name(look.node);
        let why = format!("{name} is at offset {offset}, but its masters wrote only {written}");
        Err(Violation::new(why, [look.event]))
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
