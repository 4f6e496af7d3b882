//! The next cluster state, as a pure function of the last one and of the tasks of the master
//! (`AllocationService`, `IndexMetadataUpdater`).

use sim_engine::{Duration, NodeId};

use crate::elasticsearch::config::ElasticsearchConfig;
use crate::elasticsearch::message::CopyReport;
use crate::elasticsearch::roles::{Nodes, data_nodes};
use crate::elasticsearch::routing::ShardId;
use crate::elasticsearch::state::{AllocationId, Assignment, ClusterState, Shard};

/// A reason for another cluster state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Task {
    Join { node: NodeId, incarnation: u32 },
    Leave(NodeId),
    Started(CopyReport),
    Failed(CopyReport),
    EndDelay(NodeId),
    ForcePrimary { shard: ShardId, id: AllocationId },
    RetryFailed,
    Reroute,
}

/// The copies on the disks of the nodes, for the shards without a primary.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Findings {
    pub(super) inquiries: Vec<Inquiry>,
    /// Set by a mutant.
    pub(super) accepts_stale_copies: bool,
}

/// A node that was asked for its copy of a shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Inquiry {
    pub(super) shard: ShardId,
    pub(super) node: NodeId,
    pub(super) copy: Option<AllocationId>,
}

impl Findings {
    pub(super) fn forget(&mut self, node: NodeId) {
        self.inquiries.retain(|inquiry| inquiry.node != node);
    }

    pub(super) fn position(&self, shard: ShardId, node: NodeId) -> Option<usize> {
        self.inquiries.iter().position(|inquiry| inquiry.shard == shard && inquiry.node == node)
    }
}

/// Executes the tasks, and assigns what can be assigned. New allocation ids get the `number`.
pub(super) fn next_state(
    config: &ElasticsearchConfig,
    nodes: &Nodes,
    parent: &ClusterState,
    tasks: &[Task],
    findings: &Findings,
    number: u64,
) -> ClusterState {
    let mut state = parent.clone();
    // Zen can elect a node with an empty disk.
    state.shards.resize_with(usize::from(config.number_of_shards), Shard::default);
    for task in tasks {
        execute(config, &mut state, *task);
    }
    let holders: Vec<NodeId> =
        data_nodes(nodes).filter(|node| state.nodes.contains_key(node)).collect();
    for shard in 0..config.number_of_shards {
        let may_hold = |node: &NodeId| !state.shard(shard).has_failed_too_often(config, *node);
        let mut holders: Vec<NodeId> = holders.iter().copied().filter(may_hold).collect();
        let load = |node| state.shards.iter().filter_map(|shard| shard.copy_on(node)).count();
        holders.sort_unstable_by_key(|node| (load(*node), *node));
        let routing = state.shard_mut(shard);
        if routing.primary().is_none() {
            let copy_on = |node: &NodeId| findings.inquiries[findings.position(shard, *node)?].copy;
            let stores = holders.iter().filter_map(copy_on);
            reopen_primary(routing, stores, findings.accepts_stale_copies);
        }
        if routing.started_primary().is_some() {
            assign_replicas(routing, &holders, config.copies(), number);
        }
    }
    state
}

fn execute(config: &ElasticsearchConfig, state: &mut ClusterState, task: Task) {
    match task {
        Task::Join { node, incarnation } => {
            if !state.has_member(node, incarnation) {
                execute(config, state, Task::Leave(node));
                state.nodes.insert(node, incarnation);
            }
        }
        Task::Leave(node) => {
            state.nodes.remove(&node);
            for shard in &mut state.shards {
                let Some(&Assignment { id, .. }) = shard.copy_on(node) else { continue };
                // The copy stays in the in-sync set until it misses a write.
                unassign(shard, id);
                if config.delayed_timeout > Duration::ZERO && !shard.delayed.contains(&node) {
                    shard.delayed.push(node);
                }
            }
        }
        Task::Started(report) => start(state.shard_mut(report.shard), report, config.copies()),
        Task::Failed(report) => fail(state.shard_mut(report.shard), report),
        Task::EndDelay(node) => {
            for shard in &mut state.shards {
                shard.delayed.retain(|delayed| *delayed != node);
            }
        }
        Task::ForcePrimary { shard, id } => {
            if state.nodes.contains_key(&id.node) && state.shard(shard).primary().is_none() {
                let shard = state.shard_mut(shard);
                assign_primary(shard, id);
                shard.in_sync = vec![id];
                shard.history = shard.primary_term;
            }
        }
        Task::RetryFailed => state.shards.iter_mut().for_each(|shard| shard.failures.clear()),
        Task::Reroute => {}
    }
}

/// Removes a copy from the routing table. A started replica succeeds a primary.
fn unassign(shard: &mut Shard, id: AllocationId) {
    let was_primary = shard.primary().is_some_and(|primary| primary.id == id);
    shard.copies.retain(|copy| copy.id != id);
    if was_primary {
        // Recoveries end with their source.
        shard.copies.retain(|copy| copy.is_started);
        shard.primary_term += 1;
        if let Some(successor) = shard.copies.first_mut() {
            assert!(shard.in_sync.contains(&successor.id), "started copies are in sync");
            successor.is_primary = true;
        }
    }
}

/// A report with another primary term is that of a deposed primary, or will be repeated.
fn fail(shard: &mut Shard, report: CopyReport) {
    if report.term != shard.primary_term {
        return;
    }
    if shard.copies.iter().any(|copy| copy.id == report.id && !copy.is_started) {
        *shard.failures.entry(report.id.node).or_default() += 1;
    }
    unassign(shard, report.id);
    // Without a primary, the failed copy can be the only one with all writes.
    if shard.primary().is_some() {
        shard.in_sync.retain(|id| *id != report.id);
    }
}

fn start(shard: &mut Shard, report: CopyReport, copies: usize) {
    let is_reported = |copy: &&mut Assignment| copy.id == report.id;
    let copy = shard.copies.iter_mut().find(is_reported);
    let Some(copy) = copy.filter(|_| report.term == shard.primary_term) else { return };
    copy.is_started = true;
    shard.failures.remove(&report.id.node);
    if !shard.in_sync.contains(&report.id) {
        shard.in_sync.push(report.id);
    }
    while shard.in_sync.len() > copies {
        let Some(replaced) = shard.in_sync.iter().position(|id| !shard.is_assigned(*id)) else {
            unreachable!("a shard has at most {copies} assigned copies");
        };
        shard.in_sync.remove(replaced);
    }
}

/// Makes a copy on a disk the primary, if it is in the in-sync set.
fn reopen_primary(
    shard: &mut Shard,
    mut stores: impl Iterator<Item = AllocationId>,
    accepts_stale_copies: bool,
) {
    if accepts_stale_copies {
        if let Some(id) = stores.next() {
            assign_primary(shard, id);
            shard.in_sync = vec![id];
        }
    } else if let Some(id) = stores.find(|id| shard.in_sync.contains(id)) {
        assign_primary(shard, id);
    }
}

fn assign_primary(shard: &mut Shard, id: AllocationId) {
    assert!(shard.copies.is_empty(), "a shard without a primary has no replicas");
    shard.copies.push(Assignment { id, is_primary: true, is_started: false });
    shard.primary_term += 1;
    shard.delayed.retain(|node| *node != id.node);
}

/// Returns replicas to the nodes that have come back, and replaces those that are not delayed.
fn assign_replicas(shard: &mut Shard, holders: &[NodeId], copies: usize, number: u64) {
    let returned = holders.iter().filter(|node| shard.delayed.contains(node));
    let candidates: Vec<NodeId> = returned.chain(holders).copied().collect();
    for node in candidates {
        let has_returned = shard.delayed.contains(&node);
        shard.delayed.retain(|delayed| *delayed != node);
        let reserved = if has_returned { 0 } else { shard.delayed.len() };
        if shard.copy_on(node).is_none() && shard.copies.len() + reserved < copies {
            let id = AllocationId { node, number };
            shard.copies.push(Assignment { id, is_primary: false, is_started: false });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id(node: u16) -> AllocationId {
        AllocationId { node: NodeId::new(node), number: 0 }
    }

    fn report(node: u16, term: u64) -> CopyReport {
        CopyReport { shard: 0, id: id(node), term }
    }

    /// A primary on node 0 and a replica on node 1.
    fn pair() -> Shard {
        let copy = |node| Assignment { id: id(node), is_primary: node == 0, is_started: true };
        let copies = vec![copy(0), copy(1)];
        Shard { primary_term: 1, in_sync: vec![id(0), id(1)], copies, ..Shard::default() }
    }

    #[test]
    fn deposed_primary_cannot_fail_its_successor() {
        let mut shard = pair();
        unassign(&mut shard, id(0));
        fail(&mut shard, report(1, 1));
        assert_eq!(shard.started_primary(), Some(NodeId::new(1)));
        assert_eq!(shard.in_sync, [id(0), id(1)]);
    }

    #[test]
    fn last_copy_stays_in_sync_and_a_stale_one_is_not_reopened() {
        let mut shard = pair();
        fail(&mut shard, report(1, 1));
        fail(&mut shard, report(0, 1));
        assert_eq!(shard.in_sync, [id(0)]);
        reopen_primary(&mut shard, [id(1)].into_iter(), false);
        assert_eq!(shard.primary(), None);
        reopen_primary(&mut shard, [id(1), id(0)].into_iter(), false);
        assert_eq!(shard.primary().map(|primary| primary.id), Some(id(0)));
    }

    #[test]
    fn replacement_removes_a_departed_copy_from_a_full_set() {
        let mut shard = pair();
        unassign(&mut shard, id(1));
        assign_replicas(&mut shard, &[NodeId::new(2)], 2, 0);
        start(&mut shard, report(2, 1), 2);
        assert_eq!(shard.in_sync, [id(0), id(2)]);
    }
}
