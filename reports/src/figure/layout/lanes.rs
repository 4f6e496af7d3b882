//! Arranges the lanes: the clients above and below, and the nodes between them.
//!
//! `lane_choice` selects the nodes, and `lane_order` sorts them.

use sim_engine::{Duration, FaultView, Meaning, NodeId};

use super::lane_choice::{has_step, place, select, shares_places};
use super::lane_order::{are_apart, client_order};
use crate::figure::choose::{Chosen, PanelKind};
use crate::sort::IntoSet;
use crate::story::{Scene, Story, sides};
use crate::svg::{Font, Px};
use crate::words;

/// The usual distance of lanes, by their number. Any further ones have the least distance.
const PITCHES: [Px; 9] = [800, 800, 800, 800, 740, 660, 600, 560, 520];
const PITCH_MIN: Px = 480;
const OVERVIEW_PITCH: Px = 560;
/// The distance of a lane that plays no part from an ordinary one above it, and from its like.
const SMALL_PITCH: Px = 440;
const BETWEEN_SMALL: Px = 300;
/// Additional room between lanes on different sides of a partition.
const WALL_ROOM: Px = 200;
/// The minimum distance of lanes in different frames of places.
const PLACES_APART: Px = 740;

/// From the top to the first lane, and from the last lane to the bottom, by the kind of that lane.
const CLIENT_MARGIN: Px = 260;
const NODE_TOP_MARGIN: Px = 500;
const NODE_BOTTOM_MARGIN: Px = 360;
/// The distance of two clients, from a client down to a node, and from a node down to a client.
const CLIENT_PITCH: Px = 420;
const CLIENT_TO_NODE: Px = 680;
const NODE_TO_CLIENT: Px = 640;

/// The left edge of the plot, unless names are long.
pub(crate) const LEFT: Px = 1_120;
/// The margins beside the names of lanes.
pub(crate) const BESIDE_NAMES: Px = 380;
/// The maximum width of a name.
const NAME_MAX: Px = 1_500;

/// The lane of a node.
#[derive(Clone, Debug)]
pub(crate) struct Lane {
    pub(crate) node: NodeId,
    pub(crate) name: String,
    /// The text below the name.
    pub(crate) kind: String,
    /// The machine or room, if a frame shows it.
    pub(crate) place: Option<String>,
    pub(crate) is_client: bool,
    /// True if the node plays no part: its lane is close to its neighbors.
    pub(crate) is_small: bool,
    pub(crate) y: Px,
}

/// The lanes and their extent.
#[derive(Clone, Debug)]
pub(crate) struct Lanes {
    pub(crate) list: Vec<Lane>,
    /// The bottom of the last lane.
    pub(crate) bottom: Px,
    /// The number of nodes without a lane.
    pub(crate) without_lane: usize,
}

/// Orders the lanes, with `air` added to their usual distance.
pub(crate) fn arrange(scene: &Scene<'_>, story: &Story, chosen: &Chosen, air: Px) -> Lanes {
    let main = longest_partition(scene, chosen);
    let main = main.as_ref();
    let (nodes, folded) = select(scene, story, chosen, main);
    let (above, below) = client_order(scene, story, chosen, &nodes, main);
    let is_overview = matches!(chosen.panel, PanelKind::Overview(_));
    let usual = PITCHES.get(nodes.len()).copied().unwrap_or(PITCH_MIN);
    let pitch = (if is_overview { OVERVIEW_PITCH } else { usual } + air).max(PITCH_MIN);
    let spacing = Spacing { pitch, partition: main };

    let mut lanes: Vec<Lane> = Vec::new();
    let mut y = 0;
    for client in above {
        y += if lanes.is_empty() { CLIENT_MARGIN } else { CLIENT_PITCH };
        lanes.push(lane(scene, client, y));
    }

    let has_frames = has_frames(scene, chosen, &nodes);
    for node in nodes {
        let lane = node_lane(scene, node, has_frames, is_bystander(scene, story, chosen, node));
        y += spacing.between(lanes.last(), &lane);
        lanes.push(Lane { y, ..lane });
    }

    for (index, client) in below.iter().enumerate() {
        y += if index == 0 { NODE_TO_CLIENT } else { CLIENT_PITCH };
        lanes.push(lane(scene, *client, y));
    }

    // In a failure detection, the role decides whose opinion counts.
    if chosen.panel == PanelKind::Detection {
        for lane in lanes.iter_mut().filter(|lane| !lane.is_small) {
            lane.kind = scene.standing(lane.node, chosen.from).map_or("", |it| it.role).into();
        }
    }

    let bottom = y + if below.is_empty() { NODE_BOTTOM_MARGIN } else { CLIENT_MARGIN };
    Lanes { list: lanes, bottom, without_lane: folded }
}

/// What decides the distances between the lanes of nodes.
struct Spacing<'s> {
    pitch: Px,
    /// The sides of the partition that gets room for its wall.
    partition: Option<&'s Vec<Vec<NodeId>>>,
}

impl Spacing<'_> {
    /// The distance of a node's lane from the one above it, or else from the top.
    fn between(&self, above: Option<&Lane>, lane: &Lane) -> Px {
        let Some(above) = above else { return NODE_TOP_MARGIN };
        if above.is_client {
            return CLIENT_TO_NODE;
        }

        let has_wall = self.partition.is_some_and(|sides| are_apart(sides, above.node, lane.node));
        let usual = if has_wall { self.pitch + WALL_ROOM } else { self.pitch };
        if above.place != lane.place {
            usual.max(PLACES_APART)
        } else if has_wall || !lane.is_small {
            usual
        } else if above.is_small {
            BETWEEN_SMALL
        } else {
            SMALL_PITCH
        }
    }
}

/// The lane of a node, without its height. What its frame says is not repeated below its name.
fn node_lane(scene: &Scene<'_>, node: NodeId, has_frame: bool, is_small: bool) -> Lane {
    let mut lane = lane(scene, node, 0);
    lane.place = place(scene, node).filter(|_| has_frame).cloned();
    lane.is_small = is_small;

    if is_small || Some(&lane.kind) == lane.place.as_ref() {
        lane.kind.clear();
    }
    lane
}

/// True if frames show the places: the lanes of each one are neighbors.
fn has_frames(scene: &Scene<'_>, chosen: &Chosen, nodes: &[NodeId]) -> bool {
    let mut runs: Vec<_> = nodes.iter().map(|node| place(scene, *node)).collect();
    runs.dedup();
    shares_places(scene) && !chosen.is_lens() && runs.iter().into_set().len() == runs.len()
}

/// True for a replica of another shard in the figure of a failure detection.
fn is_bystander(scene: &Scene<'_>, story: &Story, chosen: &Chosen, node: NodeId) -> bool {
    let mut faults = scene.conditions.iter();
    matches!(chosen.panel, PanelKind::Overview(_) | PanelKind::Detection)
        && scene.detection.as_ref().is_some_and(|detection| !detection.involves(node))
        && !has_step(story, node)
        && scene.downs.iter().all(|down| down.node != node)
        && !faults.any(|it| matches!(it.view, FaultView::Node { node: of, .. } if *of == node))
}

fn lane(scene: &Scene<'_>, node: NodeId, y: Px) -> Lane {
    let node_spec = scene.trace.node_list.node_spec(node);
    let name = words::name(&scene.trace.node_list, node);
    let is_client = node_spec.is_client;
    Lane { node, name, kind: kind(scene, node), place: None, is_client, is_small: false, y }
}

/// The text below a name: the role, or the location if all nodes have the same role.
fn kind(scene: &Scene<'_>, node: NodeId) -> String {
    if let Some(membership) = scene.joint.and_then(|joint| joint.membership(node)) {
        return membership.to_owned();
    }

    let first = scene.states.iter().find(|state| state.node == node);
    for meaning in first.into_iter().flat_map(|state| &state.meanings) {
        if let Meaning::Part(part) = meaning {
            return (*part).to_owned();
        }
    }

    let node_spec = scene.trace.node_list.node_spec(node);
    let is_plain = !node_spec.is_client
        && scene
            .trace
            .node_list
            .iter()
            .all(|(_, other)| other.is_client || other.kind == node_spec.kind);
    let is_in_name = scene.trace.node_list.name(node).starts_with(&node_spec.kind);
    if is_plain || is_in_name {
        node_spec.place.clone().unwrap_or_default()
    } else {
        node_spec.kind.clone()
    }
}

/// The width of the names and of the text below them, at the smallest font size.
pub(crate) fn names_width(scene: &Scene<'_>) -> Px {
    let widths = scene.trace.node_list.ids().map(|node| {
        let name = Font::LANE_LEAST.width(&words::name(&scene.trace.node_list, node));
        name.max(Font::KIND.width(&kind(scene, node)))
    });
    widths.max().unwrap_or(0).min(Font::KIND.scaled(NAME_MAX))
}

/// The partition that lasts longest within the figure.
pub(crate) fn longest_partition(scene: &Scene<'_>, chosen: &Chosen) -> Option<Vec<Vec<NodeId>>> {
    let mut best: Option<(Duration, Vec<Vec<NodeId>>)> = None;
    for condition in scene.conditions.iter().filter(|it| chosen.shows_span(it.from, it.to)) {
        let to = condition.to.unwrap_or(chosen.to).min(chosen.to);
        let length = to.since(condition.from.max(chosen.from));

        if let Some(sides) = sides(scene, condition.view)
            && best.as_ref().is_none_or(|(longest, _)| *longest < length)
        {
            best = Some((length, sides.groups));
        }
    }
    best.map(|(_, groups)| groups)
}

impl Lanes {
    /// The height of a node's lane, if it has one.
    pub(crate) fn y(&self, node: NodeId) -> Option<Px> {
        self.list.iter().find(|lane| lane.node == node).map(|lane| lane.y)
    }

    /// The heights of the first and the last node lane.
    pub(crate) fn node_span(&self) -> Option<(Px, Px)> {
        let mut ys = self.list.iter().filter(|lane| !lane.is_client).map(|lane| lane.y);
        let first = ys.next()?;
        Some((first, ys.next_back().unwrap_or(first)))
    }
}
