//! The imports that a target has forgotten, as the files `nodes.conf` show them.
//!
//! A master that becomes a replica closes its open slots. If it is promoted again, `CLUSTER SETSLOT
//! NODE` ends no import, and so gives it the slot without a new epoch (`clusterCommand`).

use std::collections::BTreeSet;

use sim_engine::NodeId;

use crate::redis::state::cluster::{Migration, NodesConf};

#[derive(Debug, Default)]
pub(crate) struct Imports {
    /// The slots that each node imports.
    open: BTreeSet<(NodeId, u16)>,
    /// The slots that a node imported until it became a replica, and has not opened again.
    forgotten: BTreeSet<(NodeId, u16)>,
}

impl Imports {
    /// Notes a file that has reached the disk of `node`.
    pub(crate) fn note(&mut self, node: NodeId, file: &NodesConf) {
        let is_replica = file.master(node).is_some();
        if is_replica {
            self.forgotten.extend(self.open.iter().filter(|(target, _)| *target == node));
        }

        self.open.retain(|(target, _)| *target != node);
        for (&slot, migration) in &file.open {
            if *migration == Migration::Importing {
                self.open.insert((node, slot));
                self.forgotten.remove(&(node, slot));
            }
        }
    }

    pub(crate) fn has_forgotten(&self, target: NodeId, slot: u16) -> bool {
        self.forgotten.contains(&(target, slot))
    }
}
