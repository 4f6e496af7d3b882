//! Replicas have the data of their masters.

use sim_engine::{EventId, Invariant, Look, NodeId, Reads, Violation};

use super::{slot, stepped};
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::roles::RedisRole;
use crate::redis::state::{Position, ReplicationId};
use crate::vec_map::VecMap;

/// Servers at the same position have the same data.
#[derive(Clone, Debug, Default)]
pub struct EqualData {
    /// The digest of the data at each position, with the server and the event.
    known: VecMap<ReplicationId, VecMap<u64, (u64, NodeId, EventId)>>,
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
        let name = look.node_list().name(look.node);
        let other = look.node_list().name(other);
        let why = format!("{name} has other data than {other} at offset {}", position.offset);
        Err(Violation::new(why, [earlier, look.event]))
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
