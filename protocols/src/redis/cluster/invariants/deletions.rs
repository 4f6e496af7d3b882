//! The slots that an administrator has left without an owner. No message spreads that, so the other
//! nodes keep the former owner (`clusterUpdateSlotsConfigWith`).

use sim_engine::{NodeId, Recovery};

use super::Step;
use super::strangers::{subcommand, table};
use crate::redis::RedisNode;
use crate::redis::admin::Admin;
use crate::redis::cluster::facts::ClusterFact;
use crate::redis::facts::Fact;
use crate::redis::state::Reply;
use crate::redis::state::cluster::{ClusterCommand, Slots};

#[derive(Debug, Default)]
pub(super) struct Deletions(Vec<Deletion>);

/// A `CLUSTER DELSLOTS`.
#[derive(Debug)]
struct Deletion {
    node: NodeId,
    slots: Slots,
    /// The later `CLUSTER ADDSLOTS` at this node, with their texts. Each can be lost or refused.
    additions: Vec<(String, Slots)>,
}

impl Deletions {
    pub(super) fn commanded(&mut self, node: NodeId, admin: &Admin) {
        match subcommand(admin) {
            Some(ClusterCommand::DelSlots(slots)) => {
                self.0.push(Deletion { node, slots: slots.clone(), additions: Vec::new() });
            }
            Some(ClusterCommand::AddSlots(slots)) => {
                for deletion in self.0.iter_mut().filter(|it| it.node == node) {
                    deletion.additions.push((admin.to_string(), slots.clone()));
                }
            }
            _ => {}
        }
    }

    pub(super) fn look(&mut self, look: &Step<'_>) {
        for deletion in self.0.iter_mut().filter(|it| it.node == look.node) {
            for (_, fact) in look.facts() {
                if let Fact::Cluster(ClusterFact::Reply { command, reply }) = fact
                    && let Some((_, added)) = deletion.additions.iter().find(|it| it.0 == *command)
                    && *reply == Reply::Ok.as_json()
                {
                    deletion.slots = deletion.slots.without(added);
                }
            }
        }
    }

    /// The command counts only with its effect: a claim or a restart can fill the gap again.
    pub(super) fn contains(&self, slot: u16, recovery: &Recovery<'_, RedisNode>) -> bool {
        let has_gap = |node| table(node, recovery).is_some_and(|it| it.map.owner(slot).is_none());
        self.0.iter().any(|it| it.slots.contains(slot) && has_gap(it.node))
    }
}
