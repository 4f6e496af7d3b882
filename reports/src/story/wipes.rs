//! The disks that were erased. A wipe is no lasting fault: only its step is in the trace.

use sim_engine::faults::DiskCondition;
use sim_engine::{EventKind, Instant, NodeId, TraceEvent};

use super::scene::Scene;

/// The nodes whose disks an event erases. A wipe has no effect on a node that runs.
pub(super) fn erased_by(event: &TraceEvent, scene: &Scene<'_>) -> Vec<NodeId> {
    let EventKind::Step { did, meant, .. } = &event.what else { return Vec::new() };
    if did != DiskCondition::Wipe.kind() {
        return Vec::new();
    }
    let has_crashed = |node: &NodeId| {
        let earlier = scene.events().filter(|other| other.id < event.id);
        let last = earlier.filter(|other| begins_or_ends(other, *node)).last();
        last.is_some_and(|other| matches!(other.what, EventKind::Crashed { .. }))
    };
    meant.iter().flat_map(|found| &found.node_specs).copied().filter(has_crashed).collect()
}

/// True if the disk of a node is erased between this crash and its restart.
pub(super) fn follows(crash: &TraceEvent, node: NodeId, scene: &Scene<'_>) -> bool {
    let later = scene.events_between(crash.at, Instant::NEVER).filter(|other| other.id > crash.id);
    let mut while_down = later.take_while(|other| !begins_or_ends(other, node));
    while_down.any(|other| erased_by(other, scene).contains(&node))
}

fn begins_or_ends(event: &TraceEvent, node: NodeId) -> bool {
    event.node == Some(node)
        && matches!(event.what, EventKind::Started { .. } | EventKind::Crashed { .. })
}
