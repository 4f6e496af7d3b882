//! When a restarted node has caught up.

use sim_engine::{EventKind, Instant, NodeId, NodeView, RoleClass, TraceEvent};

use super::scene::Scene;
use super::window::Window;

/// Each restarted node with the time until its next crash.
fn restarts(scene: &Scene<'_>) -> impl Iterator<Item = (NodeId, Window)> {
    scene.downs.iter().enumerate().filter(|(_, down)| down.is_crash).filter_map(|(i, down)| {
        let next = scene.downs[i + 1..].iter().find(|next| next.node == down.node);
        let to = next.map_or(scene.trace.end, |next| next.from);
        Some((down.node, Window { from: down.to?, to }))
    })
}

/// The time at which a node has the last entry that was committed elsewhere before its restart.
fn has_entries(scene: &Scene<'_>, node: NodeId, up: Window) -> Option<Instant> {
    let others = scene.trace.node_list.ids().filter(|id| *id != node);
    let cells = others.filter_map(|id| scene.view(id, up.from)).flat_map(|view| &view.cells);
    let last = cells.filter(|cell| cell.committed).max_by_key(|cell| cell.index)?;
    let has_it = |view: &NodeView| {
        view.cells.iter().any(|cell| {
            (cell.index, &cell.value, cell.epoch) == (last.index, &last.value, last.epoch)
        })
    };
    if scene.view(node, up.from).is_some_and(has_it) {
        return None;
    }
    let later = scene.views_by_node.onward_from(node, up.from).map(|i| &scene.views[i]);
    let mut views = later.take_while(|(_, at, _)| up.holds(*at));
    views.find(|(.., view)| has_it(view)).map(|(_, at, _)| *at)
}

/// The deliveries that give restarted nodes the entries that they missed.
pub(super) fn catch_ups<'a>(scene: &Scene<'a>) -> Vec<(&'a TraceEvent, NodeId)> {
    let delivery = |(node, up)| {
        let at = has_entries(scene, node, up)?;
        let mut events = scene.events_at(at).filter(|event| event.node == Some(node));
        Some((events.find(|event| matches!(event.what, EventKind::Delivered { .. }))?, node))
    };
    // In a commit protocol, the entries are a node's own records instead of a replicated log.
    let is_commit = scene.states.iter().any(|state| state.standing.class == RoleClass::Decided);
    if is_commit {
        return Vec::new();
    }
    restarts(scene).filter_map(delivery).collect()
}

/// The time at which all nodes that restart in `window` have their entries and a settled role.
pub(crate) fn end(scene: &Scene<'_>, window: Window) -> Option<Instant> {
    let ends = restarts(scene).filter(|(_, up)| window.holds(up.from)).flat_map(|(node, up)| {
        let states = scene.states.iter().filter(|state| state.node == node && up.holds(state.from));
        let mut settled = states.filter(|state| {
            !matches!(state.standing.class, RoleClass::Candidate | RoleClass::Observer)
        });
        [settled.next().map(|state| state.from), has_entries(scene, node, up)]
    });
    ends.flatten().max()
}
