//! What both the invariants and the known limits read from a run.

pub(super) mod catch_up;

use sim_engine::{Effect, LinkId, Look, NodeId};

use super::roles::Port;
use super::server::Server;
use super::{Fact, Instance, RedisNode};

/// Returns the server at a node; `None` for other nodes, and while it is down.
pub(crate) fn server(node: Option<&RedisNode>) -> Option<&Server> {
    match node?.server()? {
        Instance::Server(server) => Some(server),
        Instance::Sentinel(_) => None,
        Instance::Member(member) => Some(&member.server),
    }
}

/// Returns the replication links that a server closes in this step.
pub(crate) fn closed_links(look: &Look<'_, RedisNode>) -> impl Iterator<Item = LinkId<Port>> {
    look.released.iter().filter_map(|released| match released.effect {
        Effect::Close(link) if link.port == Port::Replication => Some(link),
        _ => None,
    })
}

/// Returns the replicas that a master drops in this step because their output buffers are full.
pub(crate) fn overflowed_replicas(look: &Look<'_, RedisNode>) -> impl Iterator<Item = NodeId> {
    let reported = look.facts().filter_map(|(_, fact)| match fact {
        Fact::BufferLimit { replica, .. } => Some(*replica),
        _ => None,
    });
    reported.filter(|replica| closed_links(look).any(|link| link.peer == *replica))
}
