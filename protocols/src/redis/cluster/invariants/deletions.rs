//! The slots that an administrator has left without an owner. No message spreads that, so the other
//! nodes keep the former owner (`clusterUpdateSlotsConfigWith`).
//!
//! `views-converge` accepts that for the slots that a `CLUSTER DELSLOTS` names, while they have no
//! owner in the table of its node, and until that node accepts `CLUSTER ADDSLOTS` for them.

use sim_engine::{NodeId, Recovery};

use crate::redis::RedisNode;
use crate::redis::admin::Admin;
use crate::redis::cluster::evidence::{Step, subcommand, table};
use crate::redis::cluster::facts::ClusterFact;
use crate::redis::facts::Fact;
use crate::redis::state::Reply;
use crate::redis::state::cluster::{ClusterCommand, NodesConf, Slots};

#[derive(Debug, Default)]
pub(super) struct Deletions(Vec<Deletion>);

/// A `CLUSTER DELSLOTS` that was not refused. It counts without a reply, too, because a crash can
/// discard the reply and keep the effect.
#[derive(Debug)]
struct Deletion {
    node: NodeId,
    slots: Slots,
    /// Its text, until the node has accepted it.
    unanswered: Option<String>,
    /// The later `CLUSTER ADDSLOTS` at this node, with their texts. Each can be lost or refused.
    additions: Vec<(String, Slots)>,
}

impl Deletions {
    pub(super) fn commanded(&mut self, node: NodeId, admin: &Admin) {
        match subcommand(admin) {
            Some(ClusterCommand::DelSlots(slots)) => {
                self.0.push(Deletion {
                    node,
                    slots: slots.clone(),
                    unanswered: Some(admin.to_string()),
                    additions: Vec::new(),
                });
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
        if self.0.is_empty() {
            return;
        }
        for (_, fact) in look.facts() {
            if let Fact::Cluster(ClusterFact::Reply { command, reply }) = fact {
                self.note_reply(look.node, command, *reply == Reply::Ok.as_json());
            }
        }
    }

    fn note_reply(&mut self, node: NodeId, command: &str, is_accepted: bool) {
        let awaits = |it: &Deletion| it.node == node && it.unanswered.as_deref() == Some(command);
        if let Some(oldest) = self.0.iter().position(awaits) {
            if is_accepted {
                self.0[oldest].unanswered = None;
            } else {
                self.0.remove(oldest);
            }
        } else if is_accepted {
            for deletion in self.0.iter_mut().filter(|it| it.node == node) {
                if let Some((_, added)) = deletion.additions.iter().find(|it| it.0 == command) {
                    deletion.slots = deletion.slots.without(added);
                }
            }
        }
    }

    pub(super) fn forget(&mut self, node: NodeId) {
        self.0.retain(|it| it.node != node);
    }

    pub(super) fn has_any(&self, node: NodeId) -> bool {
        self.0.iter().any(|it| it.node == node)
    }

    /// Returns `true` if a command at this node has named the slot, and `conf` has no owner for it.
    pub(super) fn is_unassigned(&self, node: NodeId, slot: u16, conf: &NodesConf) -> bool {
        let is_named = self.0.iter().any(|it| it.node == node && it.slots.contains(slot));
        is_named && conf.map.owner(slot).is_none()
    }

    /// The command counts only with its effect: a claim or a restart can fill the gap again.
    pub(super) fn contains(&self, slot: u16, recovery: &Recovery<'_, RedisNode>) -> bool {
        let has_gap = |node| table(node, recovery).is_some_and(|it| it.map.owner(slot).is_none());
        self.0.iter().any(|it| it.slots.contains(slot) && has_gap(it.node))
    }
}
