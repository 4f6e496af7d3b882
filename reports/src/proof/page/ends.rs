//! The ends of the lanes: the contradiction, or the states in which the nodes stay.

use std::collections::BTreeMap;

use sim_engine::{EventId, NodeId};

use super::{ink, tint};
use crate::proof::Proof;
use crate::proof::claim::Side;
use crate::proof::phrases::{differences, differing_entry};
use crate::svg::shapes::rect;
use crate::svg::sketch::{Sketch, Style};
use crate::svg::{Font, Px, Rect, Token, count_px, cut, wrap};

pub(super) const WIDTH: Px = 2_300;
const PADDING: Px = 100;
/// The parts of a state that stand at the end of a lane.
const STATE_MAX: usize = 3;

/// The height that the texts at the end of a lane need.
pub(super) fn height(proof: &Proof<'_>, node: NodeId, lanes: &[NodeId]) -> Px {
    of_lane(proof, node, lanes).height
}

pub(super) fn draw(proof: &Proof<'_>, lanes: &BTreeMap<NodeId, Px>, area: Rect) -> Sketch {
    let mut sketch = Sketch::default();
    sketch.put(rect(area).attr("rx", "5").fill(Token::Surf));
    let heading = match proof.sides.len() {
        _ if proof.is_liveness => "At the time limit",
        1 => "The violation",
        _ => "The contradiction",
    };
    sketch.write(heading, (area.x + PADDING, area.y + 170), Style::new(Font::LABEL, Token::Muted));
    let nodes: Vec<NodeId> = lanes.keys().copied().collect();
    for (node, y) in lanes {
        let texts = of_lane(proof, *node, &nodes);
        let top = y - texts.height / 2;
        sketch.insert(texts, (area.x + PADDING, top));
    }
    sketch
}

/// A box for each side of the node, and below them what its state adds.
fn of_lane(proof: &Proof<'_>, node: NodeId, lanes: &[NodeId]) -> Sketch {
    let width = WIDTH - 2 * PADDING;
    let mut sketch = Sketch::default();
    let mut y = 0;
    let sides = proof.sides.iter().zip(&proof.paths.hues).enumerate();
    for (position, (side, hue)) in sides.filter(|(_, (side, _))| side.node == node) {
        let value = wrap(&side.value, Font::CELL, width - 160, 6);
        let area = Rect::new(0, y, width, Font::CELL.leading() * count_px(value.len()) + 110);
        let is_last = position + 1 == proof.sides.len();
        let mut tile = Sketch::default();
        tile.tile(area, tint(*hue), ink(*hue));
        if is_last {
            let frame = rect(area.grown(30, 30)).attr("rx", "5").attr("fill", "none");
            tile.put(frame.stroke(Token::Fault, 22));
        }
        let first = (80, y + 55 + Font::CELL.leading() / 2);
        tile.paragraph(&value, first, Style::new(Font::CELL, ink(*hue)));
        sketch.insert(tile.of_class("side"), (0, 0));
        y = area.bottom() + 80;
    }
    let state = state(proof, node, lanes).into_iter().take(STATE_MAX);
    let parts: Vec<String> = state.map(|text| cut(&text, Font::SMALL, width)).collect();
    let style = Style::new(Font::SMALL, Token::Ink);
    let half = Font::SMALL.leading() / 2;
    sketch.height = sketch.paragraph(&parts, (0, y + half), style) - half;
    if parts.is_empty() {
        sketch.height = (y - 80).max(0);
    }
    sketch
}

/// The first entry in which the logs of two sides on different nodes differ, as `node` has it.
fn other_entry(proof: &Proof<'_>, node: NodeId) -> Option<String> {
    let index = &proof.index;
    let [one, other] = proof.sides.as_slice() else { return None };
    let own = [one, other].iter().position(|side| side.node == node)?;
    let view = |side: &Side<'_>| {
        let view = index.view(side.node, EventId(index.step_of(side.event).id.0 + 1));
        view.filter(|view| !view.cells.is_empty() && one.node != other.node)
    };
    let difference = differing_entry(view(one)?, view(other)?)?;
    Some(format!("{}: {}", difference.name, difference.values[own]))
}

/// For liveness, how a server differs from the other ones of its kind. Otherwise, how the logs of
/// the sides differ, or else what the last step changes.
fn state(proof: &Proof<'_>, node: NodeId, lanes: &[NodeId]) -> Vec<String> {
    let index = &proof.index;
    let Some(last) = proof.sides.last().filter(|_| !index.is_client(node)) else {
        return Vec::new();
    };
    if !proof.is_liveness {
        if let Some(entry) = other_entry(proof, node) {
            return vec![entry];
        }
        let step = index.step_of(last.event).id;
        let changes = index.changes(node, step, EventId(step.0 + 1));
        return if last.node == node { changes } else { Vec::new() };
    }
    let view = |node: NodeId| index.view(node, proof.violated.id);
    let kind = |node: NodeId| &index.trace.node_list.node_spec(node).kind;
    let peers = lanes.iter().copied().filter(|other| kind(*other) == kind(node));
    let Some(own) = view(node).filter(|_| !index.is_down(node)) else { return Vec::new() };
    let mut parts: Vec<String> = Vec::new();
    for other in peers.filter_map(view) {
        for difference in differences(own, other) {
            let part = format!("{}: {}", difference.name, difference.values[0]);
            if !parts.contains(&part) {
                parts.push(part);
            }
        }
    }
    parts
}
