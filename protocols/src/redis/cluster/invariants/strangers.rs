//! Which nodes must know each other: commands and lost disks are the only reasons why they do not.

use sim_engine::{Instant, Moment, NodeId, Recovery, Violation};

use super::recovery::Times;
use crate::redis::RedisNode;
use crate::redis::admin::Admin;
use crate::redis::cluster::evidence::{NodeSet, Step, member, subcommand, table, views};
use crate::redis::cluster::layout::settings;
use crate::redis::cluster::node::Member;
use crate::redis::roles::servers;
use crate::redis::state::cluster::{ClusterCommand, Identity, NodesConf};

/// The commands and crashes that change which nodes know each other.
#[derive(Clone, Debug, Default)]
pub(super) struct Strangers {
    meetings: Vec<Order>,
    removals: Vec<Order>,
    /// The nodes that were sent `CLUSTER RESET`, or have crashed without `nodes.conf` on disk.
    emptied: NodeSet,
}

/// A command that names another node.
#[derive(Clone, Debug)]
struct Order {
    at: Instant,
    node: NodeId,
    peer: String,
}

/// Returns `true` if a table has a running node with its present ID and address.
pub(super) fn reaches(view: &Member, peer: NodeId, recovery: &Recovery<'_, RedisNode>) -> bool {
    let address = Some(recovery.node_list().address(peer));
    let is_current = |other: &Member| {
        view.conf().identity(peer) == Identity { address, ..other.conf().identity(peer) }
    };
    view.conf().knows(peer) && member(recovery.memory(peer)).is_some_and(is_current)
}

/// Returns `true` for a server that begins outside the cluster.
pub(super) fn joins(node: NodeId, recovery: &Recovery<'_, RedisNode>) -> bool {
    settings(recovery.node_list(), node).is_some_and(|it| it.cluster.joins)
}

impl Strangers {
    pub(super) fn commanded(&mut self, at: Instant, node: NodeId, admin: &Admin) {
        let order = |peer: &str| Order { at, node, peer: peer.to_owned() };
        match subcommand(admin) {
            Some(ClusterCommand::Meet(peer)) => self.meetings.push(order(peer)),
            Some(ClusterCommand::Forget(peer)) => self.removals.push(order(peer)),
            Some(ClusterCommand::Reset(_)) => self.emptied.insert(node),
            _ => {}
        }
    }

    pub(super) fn look(&mut self, look: &Step<'_>) {
        if look.moment == Moment::Crash && !look.durable(look.node).nodes.exists() {
            self.emptied.insert(look.node);
        }
    }

    /// Returns why some nodes need an administrator to reach each other. A command can be refused,
    /// and gossip can undo `FORGET`, so each cause counts only together with its effect.
    pub(super) fn suspension(&self, recovery: &Recovery<'_, RedisNode>) -> Option<String> {
        let node_list = recovery.node_list();
        let is_emptied = |id: &NodeId| {
            let has_cause = self.emptied.contains(*id)
                || node_list.wipes(*id) > 0
                || node_list.has_lost_synced_writes(*id);
            let is_new = |conf: &NodesConf| conf.has_removals || conf.identity(*id).id != 0;
            has_cause && table(*id, recovery).is_some_and(is_new)
        };
        let is_in_effect = |order: &&Order| {
            let conf = member(recovery.memory(order.node)).map(Member::conf);
            conf.zip(node_list.find(&order.peer)).is_some_and(|(conf, peer)| !conf.knows(peer))
        };
        let forgetful = self.removals.iter().find(is_in_effect).map(|order| order.node);
        let node = servers(node_list).find(is_emptied).or(forgetful)?;
        Some(format!("{} has forgotten nodes", node_list.name(node)))
    }

    /// The first nodes keep each other, `MEET` without faults introduces two nodes, and gossip
    /// passes on each node with its address.
    pub(super) fn check(&self, recovery: &Recovery<'_, RedisNode>) -> Result<(), Violation> {
        let node_list = recovery.node_list();
        let times = Times::of(recovery);
        let since = recovery.window.since;
        let last_meeting = self.meetings.last().map_or(since, |order| order.at.max(since));
        if recovery.at.since(last_meeting) < times.spreading() {
            return Ok(());
        }
        // An earlier command can find its node loading, or a handshake that is about to expire.
        let has_met = |node: NodeId, peer: NodeId| {
            let mut late = self.meetings.iter().filter(|it| it.at >= since + times.gossip());
            late.any(|order| order.node == node && order.peer == node_list.name(peer))
        };
        let views = views(recovery);
        for (id, view) in views.iter() {
            let is_known = |peer: NodeId| peer == *id || reaches(view, peer, recovery);
            let contacts: Vec<&Member> =
                views.iter().filter(|(peer, _)| is_known(**peer)).map(|(_, it)| *it).collect();
            let is_due = |peer: NodeId| {
                !joins(*id, recovery) && !joins(peer, recovery)
                    || has_met(*id, peer)
                    || contacts.iter().any(|contact| reaches(contact, peer, recovery))
            };
            if let Some(peer) = views.keys().find(|peer| !is_known(**peer) && is_due(**peer)) {
                let [node, peer] = [*id, *peer].map(|id| node_list.name(id));
                return Err(Violation::new(format!("{node} lacks the address of {peer}"), []));
            }
        }
        Ok(())
    }
}
