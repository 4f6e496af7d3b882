//! The next cluster state, as a pure function of the last one and of the tasks of the master
//! (`AllocationService`, `IndexMetadataUpdater`).

use sim_engine::{Duration, NodeId};

use super::findings::Findings;
use crate::elasticsearch::config::ElasticsearchConfig;
use crate::elasticsearch::message::CopyReport;
use crate::elasticsearch::roles::{Nodes, data_nodes};
use crate::elasticsearch::routing::ShardId;
use crate::elasticsearch::state::{AllocationId, Assignment, ClusterState, Shard, Voter};

/// A reason for another cluster state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Task {
    Join { node: NodeId, incarnation: u32 },
    Leave(NodeId),
    Started(CopyReport),
    Failed(CopyReport),
    EndDelay(NodeId),
    ForcePrimary { shard: ShardId, id: AllocationId, is_empty: bool },
    Exclude(Voter),
    ClearExclusions,
    RetryFailed,
    Reroute,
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
    if let Some(shards) = findings.dangling.as_ref()
        && !state.has_index()
    {
        state.shards.clone_from(shards);
    }
    for task in tasks {
        execute(config, &mut state, *task);
    }
    let holders: Vec<NodeId> =
        data_nodes(nodes).filter(|node| state.nodes.contains_key(node)).collect();
    for shard in 0..config.number_of_shards {
        let is_free = |node: &NodeId| state.shard(shard).copy_on(*node).is_none();
        let mut free: Vec<NodeId> = holders.iter().copied().filter(is_free).collect();
        let load = |node| state.shards.iter().filter_map(|shard| shard.copy_on(node)).count();
        free.sort_unstable_by_key(|node| (load(*node), *node));
        let routing = state.shard_mut(shard);
        if routing.primary().is_none() && routing.primary_failures < config.allocation_max_retries {
            if routing.is_emptied
                && let Some(&node) = free.first()
            {
                assign_primary(routing, AllocationId { node, number });
            } else {
                let stores = free.iter().filter_map(|node| findings.copy_on(shard, *node));
                reopen_primary(routing, stores, findings.accepts_stale_copies);
            }
        }
        let is_informed = free.iter().all(|node| findings.has_answer(shard, *node));
        if routing.started_primary().is_some() && is_informed {
            let has_data = |node| findings.copy_on(shard, node).is_some();
            assign_replicas(config, routing, &free, has_data, number);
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
                let Some(&Assignment { id, is_started, .. }) = shard.copy_on(node) else {
                    continue;
                };
                // The copy stays in the in-sync set until it misses a write.
                unassign(shard, id);
                // A primary without a successor is assigned as soon as an in-sync copy is found.
                let is_delayed = is_started && shard.primary().is_some();
                if is_delayed && config.delayed_timeout > Duration::ZERO {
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
        Task::ForcePrimary { shard, id, is_empty } => {
            if state.nodes.contains_key(&id.node) && state.shard(shard).primary().is_none() {
                let shard = state.shard_mut(shard);
                assign_primary(shard, id);
                shard.is_emptied = is_empty;
                shard.in_sync = if is_empty { Vec::new() } else { vec![id] };
                shard.history = shard.primary_term;
            }
        }
        Task::Exclude(voter) => {
            if !state.exclusions.contains(&voter) {
                state.exclusions.push(voter);
            }
        }
        Task::ClearExclusions => state.exclusions.clear(),
        Task::RetryFailed => state.shards.iter_mut().for_each(Shard::forget_failures),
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
    if let Some(&copy) = shard.copies.iter().find(|copy| copy.id == report.id) {
        unassign(shard, copy.id);
        if shard.primary().is_none() {
            shard.primary_failures = copy.failures + 1;
        } else {
            shard.replica_failures.push(copy.failures + 1);
        }
    }
    // Without a primary, the failed copy can be the only one with all writes.
    if shard.primary().is_some() {
        shard.in_sync.retain(|id| *id != report.id);
    }
}

fn start(shard: &mut Shard, report: CopyReport, copies: usize) {
    if report.term != shard.primary_term {
        return;
    }
    let is_reported = |copy: &&mut Assignment| copy.id == report.id;
    let Some(copy) = shard.copies.iter_mut().find(is_reported) else { return };
    copy.is_started = true;
    copy.failures = 0;
    shard.is_emptied = false;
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
    let failures = std::mem::take(&mut shard.primary_failures);
    shard.copies.push(Assignment { is_primary: true, failures, ..Assignment::new(id) });
    shard.primary_term += 1;
}

/// Assigns replicas to the `free` nodes. Those with data of the shard come first, and only they can
/// get a delayed replica (`ReplicaShardAllocator`).
fn assign_replicas(
    config: &ElasticsearchConfig,
    shard: &mut Shard,
    free: &[NodeId],
    has_data: impl Fn(NodeId) -> bool,
    number: u64,
) {
    let mut candidates = free.to_vec();
    candidates.sort_by_key(|node| (!has_data(*node), !shard.delayed.contains(node)));
    for node in candidates {
        let unassigned = config.copies() - shard.copies.len();
        let is_retried = |count: &u16| *count < config.allocation_max_retries;
        let retried = shard.replica_failures.iter().position(is_retried);
        let delayed = shard.delayed.iter().position(|delayed| *delayed == node);
        let failures = match (delayed, retried) {
            (Some(own), _) if has_data(node) => {
                shard.delayed.remove(own);
                0
            }
            (_, Some(position)) => shard.replica_failures.remove(position),
            _ if unassigned > shard.delayed.len() + shard.replica_failures.len() => 0,
            _ if has_data(node) && shard.delayed.pop().is_some() => 0,
            _ => continue,
        };
        assert!(unassigned > 0, "each delayed or failed replica is an unassigned one");
        shard
            .copies
            .push(Assignment { failures, ..Assignment::new(AllocationId { node, number }) });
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
        let copy = |node| Assignment {
            is_primary: node == 0,
            is_started: true,
            ..Assignment::new(id(node))
        };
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
        offer(&mut shard, &[2], &[]);
        start(&mut shard, report(2, 1), 2);
        assert_eq!(shard.in_sync, [id(0), id(2)]);
    }

    /// Assigns the replica, and returns its node.
    fn offer(shard: &mut Shard, free: &[u16], with_data: &[u16]) -> Option<u16> {
        let free: Vec<NodeId> = free.iter().copied().map(NodeId::new).collect();
        let has_data = |node: NodeId| with_data.contains(&node.number());
        assign_replicas(&ElasticsearchConfig::default(), shard, &free, has_data, 0);
        shard.copies.get(1).map(|copy| copy.id.node.number())
    }

    #[test]
    fn delayed_replica_goes_only_to_a_node_with_data() {
        let mut shard = pair();
        unassign(&mut shard, id(1));
        shard.delayed.push(NodeId::new(1));
        assert_eq!(offer(&mut shard, &[1, 2], &[]), None);
        assert_eq!(offer(&mut shard, &[1, 2], &[2]), Some(2));
        assert_eq!(shard.delayed, []);
    }

    #[test]
    fn failures_of_a_copy_on_different_nodes_add_up() {
        let mut shard = pair();
        for node in 1..5 {
            fail(&mut shard, report(node, 1));
            assert_eq!(offer(&mut shard, &[node + 1], &[]), Some(node + 1));
        }
        fail(&mut shard, report(5, 1));
        assert_eq!(offer(&mut shard, &[6], &[]), None);
        shard.forget_failures();
        assert_eq!(offer(&mut shard, &[6], &[]), Some(6));
    }
}
