//! Replica migration: a master that has lost its replicas gets one from another master.

use sim_engine::{Duration, NodeId, VecMap};

use super::Member;
use crate::redis::cluster::facts::ClusterFact;
use crate::redis::cluster::layout::node_id;
use crate::redis::{Cx, Out};

/// The time in which the replicas of a failed master find its successor.
const DELAY: Duration = Duration::secs(5);

impl Member {
    /// Of the replicas of the masters with the most replicas, the one with the smallest ID moves.
    pub(super) fn migrate_to_orphan(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let config = &cx.config().cluster;
        let conf = &self.disk.nodes;
        let now = cx.monotonic();
        // The check reads all nodes, so a large cluster does it only once a second.
        let is_due = self.is_small() || self.ticks.is_multiple_of(10);
        let is_allowed = is_due && self.is_ok && config.allow_replica_migration;
        if !is_allowed {
            return;
        }
        let Some(master) = self.master() else { return };
        let healthy = self.replicas_of(master).filter(|it| !self.is_failing(*it)).count();
        if healthy <= usize::from(config.migration_barrier) || self.fail.contains_key(&master) {
            return;
        }
        let mut replicas = vec![0; cx.node_list().len()];
        let running = || self.nodes.iter().copied().filter(|node| !self.fail.contains_key(node));
        for master in running().filter_map(|node| conf.master(node)) {
            replicas[master.index()] += 1;
        }
        let is_orphan = |it: &NodeId| {
            conf.has_slots(*it) && conf.is_replicated(*it) && replicas[it.index()] == 0
        };
        let since = |node| (node, self.orphans.get(&node).copied().unwrap_or(now));
        let orphans: VecMap<_, _> = running().filter(is_orphan).map(since).collect();
        let most = running().map(|node| replicas[node.index()]).max().unwrap_or(0);
        // Redis updates the times only then, so a second migration to a master need not wait.
        if orphans.is_empty() || most < 2 || replicas[master.index()] < most {
            return;
        }
        self.orphans = orphans;
        let Some((&to, _)) = self.orphans.iter().find(|it| now.since(*it.1) > DELAY) else {
            return;
        };
        let is_richest = |it: NodeId| replicas[it.index()] == most && !self.fail.contains_key(&it);
        let spare = self.nodes.iter().filter(|node| conf.master(**node).is_some_and(is_richest));
        // There is no agreement: replicas with the same table choose the same one
        // (`clusterHandleSlaveMigration`).
        if spare.min_by_key(|node| node_id(cx, **node)) == Some(&self.id) {
            ClusterFact::ReplicaMigration { to }.emit(out);
            self.follow(cx, to, out);
        }
    }
}
