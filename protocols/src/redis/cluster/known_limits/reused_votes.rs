//! Recognizes a node that promotes itself with the votes of an election that it has won before.
//!
//! Redis never clears these votes. The promotion keeps the old epoch, so the other nodes can ignore
//! the new master's claim. That is the known limit `old-votes-count-again`.

use sim_engine::{Delivery, NodeId, Recovery, VecMap};

use crate::redis::RedisNode;
use crate::redis::cluster::evidence::views;
use crate::redis::cluster::facts::BUMP;
use crate::redis::cluster::facts::ClusterFact::{ConfigEpoch, ElectionWon, EpochCollision};
use crate::redis::cluster::node::Member;
use crate::redis::facts::Fact;
use crate::redis::invariants::slot;
use crate::redis::message::Message;
use crate::redis::state::cluster::NodesConf;

/// The elections of each node, as its requests, its facts and its `nodes.conf` show them.
#[derive(Debug, Default)]
pub(crate) struct ReusedVotes {
    /// Whether each node that has won an epoch has used its votes again.
    wins: VecMap<(NodeId, u32), bool>,
    /// The last epoch in which each node has asked for votes.
    candidacies: Vec<u32>,
    /// The own `configEpoch` on the disk of each replica.
    replica_epochs: Vec<Option<u32>>,
    /// The same for each master.
    master_epochs: Vec<Option<u32>>,
    /// For each epoch that a node has taken in a collision, the one that it had before all of them.
    raised: VecMap<(NodeId, u32), u32>,
}

impl ReusedVotes {
    /// Notes the epoch of a request for votes.
    #[inline]
    pub(crate) fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        if let Message::AuthRequest(request) = delivery.message {
            let last = slot(&mut self.candidacies, delivery.from);
            *last = request.current_epoch.max(*last);
        }
    }

    /// Notes a win or a change of epoch. Pass the files of a step to [`Self::note_file`] first.
    pub(crate) fn note_fact(&mut self, node: NodeId, fact: &Fact) {
        match fact {
            Fact::Cluster(ElectionWon { epoch, .. }) => {
                let win = (node, *epoch);
                let is_reused = self.wins.contains_key(&win);
                self.wins.insert(win, is_reused);
            }
            Fact::Cluster(EpochCollision { old, epoch, .. }) => {
                let first = self.before_collisions(node, *old);
                self.raised.insert((node, *epoch), first);
            }
            // The disk does not tell a command from a collision.
            Fact::Cluster(ConfigEpoch { epoch, cause: BUMP }) => {
                self.raised.remove(&(node, *epoch));
            }
            _ => {}
        }
    }

    /// Notes a `nodes.conf` that has reached the disk. The facts alone aren't enough, because a
    /// crash can discard a fact and leave the file.
    pub(crate) fn note_file(&mut self, node: NodeId, file: &NodesConf) {
        self.note_raise(node, file);
        self.note_promotion(node, file);
    }

    /// The epoch that a node had before the collisions that have raised it to this one.
    fn before_collisions(&self, node: NodeId, epoch: u32) -> u32 {
        self.raised.get(&(node, epoch)).copied().unwrap_or(epoch)
    }

    /// Notes a master that raises its epoch.
    fn note_raise(&mut self, node: NodeId, file: &NodesConf) {
        let as_master = file.master(node).is_none().then(|| file.config_epoch(node));
        let before = std::mem::replace(slot(&mut self.master_epochs, node), as_master);
        if let Some((old, epoch)) = before.zip(as_master)
            && old < epoch
        {
            let first = self.before_collisions(node, old);
            self.raised.insert((node, epoch), first);
        }
    }

    /// Notes a promotion that keeps the epoch of the node's last election. `TAKEOVER` isn't
    /// mistaken for one, because it ends with the `currentEpoch`.
    fn note_promotion(&mut self, node: NodeId, file: &NodesConf) {
        let epoch = file.config_epoch(node);
        let as_replica = file.master(node).map(|_| epoch);
        let before = std::mem::replace(slot(&mut self.replica_epochs, node), as_replica);

        let keeps_old_epoch = before == Some(epoch) && epoch < file.current_epoch;
        let is_master = as_replica.is_none();
        if !(keeps_old_epoch && is_master && file.has_slots(node)) {
            return;
        }

        let won = self.before_collisions(node, epoch);
        let is_last_candidacy = self.candidacies.get(node.index()) == Some(&won);
        if is_last_candidacy && let Some(is_reused) = self.wins.get_mut(&(node, won)) {
            *is_reused = true;
        }
    }

    /// Returns `true` for a master whose epoch comes from an election that it has won twice.
    pub(crate) fn is_old_winner(&self, id: NodeId, node: &Member) -> bool {
        let won = self.before_collisions(id, node.conf().config_epoch(id));
        node.master().is_none() && self.wins.get(&(id, won)) == Some(&true)
    }

    /// Returns `true` if a master has promoted itself again with the votes of an old epoch, and
    /// another node still names the master that it has replaced. Only that one can correct it.
    pub(crate) fn has_old_winner(&self, recovery: &Recovery<'_, RedisNode>) -> bool {
        let views = views(recovery);
        views.iter().any(|(id, node)| {
            let slots = node.conf().map.slots(*id);
            let is_disputed = views.values().any(|other| other.conf().map.slots(*id) != slots);
            is_disputed && self.is_old_winner(*id, node)
        })
    }
}
