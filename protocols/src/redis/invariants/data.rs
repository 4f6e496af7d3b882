//! Replicas have the data of their masters.

use sim_engine::{
    EventId, Evidence, Invariant, Key, Look, Meaning, NodeId, Reads, VecMap, Violation,
};

use super::{server, slot, stepped};
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::roles::RedisRole;
use crate::redis::server::Server;
use crate::redis::state::{Entry, Keyspace, Position, ReplicationId};

/// Servers at the same position have the same data.
#[derive(Clone, Debug, Default)]
pub struct EqualData {
    /// The digest of the data at each position, with the server and the event.
    known: VecMap<ReplicationId, VecMap<u64, (u64, NodeId, EventId)>>,
    /// The last position and digest of each server.
    last: Vec<Option<(Position, u64)>>,
    exercised: u64,
    evidence: Vec<Meaning>,
}

/// The data of a server without its writes after `offset`. A key whose earlier value is not in the
/// backlog gets that of `guess`.
fn rewound(server: &Server, offset: u64, guess: &Keyspace) -> Option<Keyspace> {
    let backlog = server.backlog()?;
    let mut data = server.keyspace().clone();
    for key in backlog.commands_after(offset).filter_map(|(_, entry)| entry.key()) {
        let earlier = backlog.commands_after(0).take_while(|(end, _)| *end <= offset);
        let item = match earlier.filter(|(_, entry)| entry.key() == Some(key)).last() {
            Some((_, Entry::Set { item, .. })) => Some(item),
            Some((_, Entry::Del(_))) => None,
            _ => guess.get(key),
        };
        data.delete(key);
        if let Some(item) = item {
            data.set(key, *item);
        }
    }
    Some(data)
}

/// Names a key that differs. Only the digest of the earlier data is kept, so the backlogs must
/// still lead back to that data.
fn different_data(
    (digest, first, earlier): (u64, NodeId, EventId),
    stepped: &Server,
    look: &Look<'_, RedisNode>,
) -> Vec<Meaning> {
    let offset = stepped.position().offset;
    let own = stepped.keyspace();
    let servers = look.node_list().ids().filter_map(|id| server(look.memory(id)));
    let mut candidates = servers.filter_map(|other| rewound(other, offset, own));
    let value_of = |data: &Keyspace, key: Key| data.get(key).map(|item| item.value);
    let difference = candidates.find(|data| data.digest() == digest).and_then(|known| {
        let mut keys = known.iter().chain(own.iter()).map(|(key, _)| key);
        let key = keys.find(|key| value_of(&known, *key) != value_of(own, *key))?;
        Some([(key, value_of(&known, key)), (key, value_of(own, key))])
    });
    let side = |position: usize, node, event, unnamed: &str| {
        let has = |what: &str| Evidence::new(node, event, format!("has {what} at offset {offset}"));
        Meaning::from(match difference.map(|values| values[position]) {
            Some((key, Some(value))) => {
                has(&format!("{key}={value}")).about_write(key, value.number)
            }
            Some((key, None)) => has(&format!("no {key}")),
            None => has(unnamed),
        })
    };
    vec![side(0, first, earlier, "its data"), side(1, look.node, look.event, "other data")]
}

impl Invariant<RedisNode> for EqualData {
    fn name(&self) -> &'static str {
        "equal-offset-equal-data"
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::STEPS
    }

    fn reads_role(&self, role: &RedisRole) -> bool {
        matches!(role, RedisRole::Server(_))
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
        let history = self.known.entry(position.id).or_default();
        let known = history.entry(position.offset).or_insert((digest, look.node, look.event));
        let (same, other, earlier) = *known;
        self.exercised += u64::from(other != look.node);
        if same == digest {
            return Ok(());
        }
        self.evidence = different_data((same, other, earlier), server, look);
        let name = look.node_list().name(look.node);
        let other = look.node_list().name(other);
        let why = format!("{name} has other data than {other} at offset {}", position.offset);
        Err(Violation::new(why, [earlier, look.event]))
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.evidence.clone()
    }
}
