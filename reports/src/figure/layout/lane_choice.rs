//! Selects the nodes that get a lane, and brings those together that belong together.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use sim_engine::{FaultView, NodeId, RoleClass, VecMap};

use super::lane_order::{are_apart, node_order};
use crate::figure::choose::{Chosen, PanelKind, decisive};
use crate::preset::Detail;
use crate::sort::{IntoSet, Sort};
use crate::story::{Condition, Scene, Story, sides};

/// The maximum number of node lanes.
const LANES_MAX: usize = 12;
/// A script with at most so many servers hides none: an idle survivor is often its point.
const SMALL_SCRIPT: usize = 6;
/// A lesson with more nodes than this is large, and shows fewer lanes.
const LARGE_LESSON: usize = 9;
const LARGE_LESSON_LANES: usize = 7;

/// What makes a node worth its lane: a step, a crash, a role beyond following, and messages.
const STEP_SCORE: usize = 1_000;
const CRASH_SCORE: usize = 500;
const ROLE_SCORE: usize = 50;
const SENT_SCORE: usize = 2;
const RECEIVED_SCORE: usize = 1;

/// The nodes that get a lane, from top to bottom, and the number of the others.
pub(super) fn select(
    scene: &Scene<'_>,
    story: &Story,
    chosen: &Chosen,
    partition: Option<&Vec<Vec<NodeId>>>,
) -> (Vec<NodeId>, usize) {
    let mut nodes = node_order(scene, partition);
    let all = nodes.len();
    if chosen.panel != PanelKind::Single {
        join_leaders(scene, partition, &mut nodes);
    }
    if shares_places(scene) {
        join_places(scene, partition, &mut nodes);
    }

    // A lens shows only the nodes that act in it.
    if chosen.panel == PanelKind::Lens {
        nodes.retain(|node| takes_part(scene, story, chosen, *node));
    }
    if let (PanelKind::Detection, Some(detection)) = (chosen.panel, &scene.detection) {
        nodes.retain(|node| {
            *node != detection.suspect && !scene.is_down(*node, detection.verdict.at)
        });
    }

    // The lanes that a scenario lists replace any other choice.
    let listed = scene.lesson.lanes;
    if listed.is_empty() {
        reduce(scene, story, chosen, &mut nodes, all);
    } else {
        nodes.retain(|node| {
            listed.contains(node) || has_step(story, *node) || decisive::involves(scene, *node)
        });
        nodes.order_by(|node| listed.iter().position(|other| other == node).unwrap_or(usize::MAX));
    }

    // Beside another run, the lanes follow the order of that one.
    if nodes.iter().all(|node| chosen.lane_order.contains(node)) {
        nodes.order_by(|node| chosen.lane_order.iter().position(|other| other == node));
    }
    let others = all - nodes.len();
    (nodes, others)
}

/// Removes the nodes for which there is no room, and those to which nothing happens.
fn reduce(scene: &Scene<'_>, story: &Story, chosen: &Chosen, nodes: &mut Vec<NodeId>, all: usize) {
    let is_brief = chosen.detail == Detail::Lesson;
    let most = if is_brief && all > LARGE_LESSON { LARGE_LESSON_LANES } else { LANES_MAX };
    let most = most.max(nodes.iter().filter(|node| has_step(story, **node)).count());
    if nodes.len() > most {
        keep_most_active(scene, story, chosen, nodes, most);
    }

    let keeps_idle = scene.lesson.is_declared() || (scene.script.is_some() && all <= SMALL_SCRIPT);
    let hides_idle = chosen.panel == PanelKind::Single && is_brief && !keeps_idle;
    if hides_idle && nodes.iter().any(|node| !is_idle(scene, story, chosen, *node)) {
        nodes.retain(|node| {
            chosen.lane_order.contains(node) || !is_idle(scene, story, chosen, *node)
        });
    }
}

pub(super) fn has_step(story: &Story, node: NodeId) -> bool {
    story.steps.iter().any(|step| step.node == Some(node))
}

pub(super) fn place<'a>(scene: &Scene<'a>, node: NodeId) -> Option<&'a String> {
    scene.trace.node_list.node_spec(node).place.as_ref()
}

/// True if there are several places, and nodes share one. A failure detection has its own order.
pub(super) fn shares_places(scene: &Scene<'_>) -> bool {
    let nodes = scene.trace.node_list.ids().filter(|id| !scene.is_client(*id));
    // Wrapping each place in `Some` reuses a type of set that is compiled anyway, for `has_frames`.
    let placed: Vec<_> = nodes.filter_map(|node| place(scene, node)).map(Some).collect();
    scene.detection.is_none() && (2..placed.len()).contains(&placed.iter().into_set().len())
}

/// Makes the nodes of a place neighbors, on each side of a partition.
fn join_places(scene: &Scene<'_>, groups: Option<&Vec<Vec<NodeId>>>, nodes: &mut [NodeId]) {
    for side in nodes.chunk_by_mut(|a, b| groups.is_none_or(|groups| !are_apart(groups, *a, *b))) {
        let order = side.to_vec();
        side.order_by(|node| order.iter().position(|it| place(scene, *it) == place(scene, *node)));
    }
}

/// Makes the old and the new leader neighbors, so that a lens of their lanes stays small.
fn join_leaders(scene: &Scene<'_>, groups: Option<&Vec<Vec<NodeId>>>, nodes: &mut [NodeId]) {
    let Some((fault, top)) = scene.first_fault().zip(nodes.first().copied()) else { return };
    let leaders = scene.states.iter().filter(|state| state.standing.leads && state.to >= fault);

    // In a partition, the leaders go next to the wall: last on the upper side, first on the others.
    if let Some(groups) = groups {
        for side in nodes.chunk_by_mut(|a, b| !are_apart(groups, *a, *b)) {
            let is_upper_side = side.contains(&top);
            side.order_by(|node| leaders.clone().any(|state| state.node == *node) == is_upper_side);
        }
        return;
    }

    // After a crash, the new leader moves directly below the old one.
    let old = leaders.clone().find(|state| state.to == fault);
    let new =
        leaders.clone().find(|it| scene.standing(it.node, fault).is_some_and(|then| !then.leads));
    if let Some((old, new)) = old.zip(new)
        && old.node.index().abs_diff(new.node.index()) > 1
    {
        nodes.order_by(|node| if *node == new.node { (old.node, 1) } else { (*node, 0) });
    }
}

/// True if a node has a step, a drawn message or a change of state.
fn takes_part(scene: &Scene<'_>, story: &Story, chosen: &Chosen, node: NodeId) -> bool {
    let mut messages = chosen.messages.iter().map(|i| &scene.messages[*i]);
    messages.any(|message| message.from == node || message.to == node)
        || story.steps.iter().any(|step| step.node == Some(node) && chosen.shows(step.at))
        || scene.states.iter().any(|state| state.node == node && chosen.shows(state.from))
}

/// True if nothing would be drawn on the lane of a node but its first, plain state.
fn is_idle(scene: &Scene<'_>, story: &Story, chosen: &Chosen, node: NodeId) -> bool {
    let mut messages = chosen.messages.iter().map(|index| &scene.messages[*index]);
    let has_message = messages.any(|message| message.from == node || message.to == node);
    let has_timer = chosen.timers.iter().any(|index| scene.fired[*index].node == node);
    let is_told =
        has_step(story, node) || story.steps.iter().any(|it| it.subject(scene) == Some(node));

    let states = scene.states.iter().filter(|state| state.node == node);
    let mut shown = states.filter(|state| chosen.shows_span(state.from, Some(state.to)));
    let has_notable_state = shown.any(|state| state.from > chosen.from || state.standing.leads);

    let mut downs = scene.downs.iter().filter(|down| down.node == node);
    let mut faults = scene.conditions.iter().filter(|it| chosen.shows_span(it.from, it.to));
    let has_fault = downs.any(|down| chosen.shows_span(down.from, down.to))
        || faults.any(|fault| is_drawn_at(scene, fault, node));

    !(has_message || has_timer || is_told || has_notable_state || has_fault)
}

/// True if a fault needs the lane of a node. A wall needs the lanes on both of its sides.
fn is_drawn_at(scene: &Scene<'_>, fault: &Condition<'_>, node: NodeId) -> bool {
    match fault.view {
        FaultView::Node { node: own, .. } => *own == node,
        FaultView::Cut { from, to, .. } if from.iter().chain(to).any(|it| it.contains(&node)) => {
            true
        }
        view => sides(scene, view).is_some(),
    }
}

/// Keeps the nodes with the highest scores.
fn keep_most_active(
    scene: &Scene<'_>,
    story: &Story,
    chosen: &Chosen,
    nodes: &mut Vec<NodeId>,
    most: usize,
) {
    let mut scores: VecMap<NodeId, usize> = VecMap::new();
    for node in story.steps.iter().filter_map(|step| step.node) {
        *scores.entry(node).or_default() += STEP_SCORE;
    }
    for down in scene.downs.iter().filter(|down| chosen.shows_span(down.from, down.to)) {
        *scores.entry(down.node).or_default() += CRASH_SCORE;
    }

    for state in scene.states.iter().filter(|it| chosen.shows_span(it.from, Some(it.to))) {
        if !matches!(state.standing.class, RoleClass::Follower | RoleClass::Observer) {
            *scores.entry(state.node).or_default() += ROLE_SCORE;
        }
    }

    let messages = chosen.messages.iter().map(|index| &scene.messages[*index]);
    for message in messages.filter(|message| !message.routine) {
        *scores.entry(message.from).or_default() += SENT_SCORE;
        *scores.entry(message.to).or_default() += RECEIVED_SCORE;
    }

    let mut order = nodes.clone();
    order.order_by(|node| Reverse(scores.get(node).copied().unwrap_or(0)));
    let kept: BTreeSet<NodeId> = order.into_iter().take(most).into_set();
    nodes.retain(|node| kept.contains(node));
}
