//! The facts that describe a committed cluster state.

use sim_engine::{Meaning, NodeId};

use crate::elasticsearch::facts::Fact;
use crate::elasticsearch::io::Io;
use crate::elasticsearch::state::{ClusterState, Shard};

/// Emits a fact for each difference between a state and its parent.
pub(super) fn announce(io: &mut Io<'_, '_>, parent: &ClusterState, state: &ClusterState) {
    for (&member, &incarnation) in state.nodes.iter() {
        if !parent.has_member(member, incarnation) {
            io.emit(Fact::NodeJoin { member });
        }
    }
    if state.voters != parent.voters {
        let voters = state.voters.iter().map(|voter| voter.node).collect();
        io.emit(Fact::VotingConfiguration { voters });
    }
    if state.has_index() && !parent.has_index() {
        io.emit(Fact::IndexImported);
    }
    for ((shard, now), before) in state.numbered_shards().zip(&parent.shards) {
        for copy in &now.copies {
            let node = copy.id.node;
            if copy.is_primary && now.primary_term != before.primary_term {
                io.emit(Fact::PrimaryAssigned { shard, primary: node, term: now.primary_term });
            } else if !before.is_assigned(copy.id) {
                io.emit(Fact::ReplicaAssigned { shard, replica: node });
            }
        }
        if now.in_sync != before.in_sync {
            io.emit(Fact::InSyncChanged { shard, copies: now.in_sync_nodes() });
        }
    }
    // Figures show the first shard.
    if let Some((now, before)) = state.shards.first().zip(parent.shards.first()) {
        let members = |name, of: fn(&Shard) -> Vec<NodeId>| Meaning::Members {
            name,
            before: of(before),
            now: of(now),
        };
        let primary = |shard: &Shard| Vec::from_iter(shard.primary().map(|copy| copy.id.node));
        io.out.explain(|| members("primary", primary));
        io.out.explain(|| members("in sync", Shard::in_sync_nodes));
    }
}
