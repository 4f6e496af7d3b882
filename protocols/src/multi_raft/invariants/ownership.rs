//! The invariant of the partition map.

use sim_engine::{EventId, InvariantInfo, Look, Violation};

use crate::kit::{Checked, FactInvariant, safety};
use crate::multi_raft::MultiRaftNode;
use crate::multi_raft::facts::Fact;
use crate::multi_raft::map::key_of;
use crate::raft;

/// A group executes only commands on keys that the map assigns to it. Otherwise two groups could
/// have different values for the same key.
#[derive(Clone, Copy, Debug, Default)]
pub struct KeyOwnership;

impl FactInvariant<MultiRaftNode> for KeyOwnership {
    const INFO: InvariantInfo = safety(
        "key-ownership",
        "commands run only in the key's group",
        "a group executes only commands on keys that the map assigns to it",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, MultiRaftNode>) -> Checked {
        let Fact::Raft { group, fact: raft::Fact::Applied { index, executed: Some(_), .. } } = fact
        else {
            return Ok(false);
        };
        let Some(MultiRaftNode::Server(server)) = look.memory(look.node) else { return Ok(false) };
        // The command may already be part of a snapshot.
        let command = server.raft(*group).and_then(|raft| raft.command_at(*index));
        let Some(key) = command.and_then(|command| key_of(&command)) else { return Ok(false) };
        let owner = look.config().map.group_of(key);
        if owner != *group {
            let name = look.node_list().name(look.node);
            let epoch = look.config().map.epoch;
            let why = format!(
                "{name} executed a command on {key} in {group}; by map {epoch} {owner} has \
                 that key"
            );
            return Err(Violation::new(why, [event]));
        }
        Ok(true)
    }
}
