//! Recognizes a table in which a node has an epoch that it only passed on for its master.
//!
//! The packets of a replica carry the epoch of its master, and a receiver takes that epoch for the
//! sender's own. That is the known limit `borrowed-epoch`.

use sim_engine::{Delivery, NodeId, Recovery};

use crate::redis::RedisNode;
use crate::redis::cluster::evidence::header;
use crate::redis::invariants::slot;
use crate::redis::state::cluster::NodesConf;

/// The epochs of masters that each node has sent as a replica, in ascending order.
#[derive(Debug, Default)]
pub(crate) struct BorrowedEpochs(Vec<Vec<u32>>);

impl BorrowedEpochs {
    #[inline]
    pub(crate) fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        if let Some(header) = header(delivery.message).filter(|header| !header.is_master) {
            let epochs = slot(&mut self.0, delivery.from);
            if let Err(index) = epochs.binary_search(&header.claim.epoch) {
                epochs.insert(index, header.claim.epoch);
            }
        }
    }

    /// Returns `true` if a view has a crashed node with an epoch that this node has sent as a
    /// replica, and never had. If it also has slots there, because its last packets overtook each
    /// other, the claim of their real owner is not newer. Only its restart corrects that.
    pub(crate) fn misleads(
        &self,
        view: &NodesConf,
        node: NodeId,
        recovery: &Recovery<'_, RedisNode>,
    ) -> bool {
        !recovery.is_up(node)
            && view.has_slots(node)
            && self.is_borrowed(node, view.config_epoch(node), recovery)
    }

    /// Returns `true` if a node has sent this epoch as a replica, and never had it.
    pub(crate) fn is_borrowed(
        &self,
        node: NodeId,
        epoch: u32,
        recovery: &Recovery<'_, RedisNode>,
    ) -> bool {
        let own = &recovery.durable(node).nodes;
        self.0.get(node.index()).is_some_and(|epochs| epochs.contains(&epoch))
            && (!own.exists() || own.config_epoch(node) < epoch)
    }
}
