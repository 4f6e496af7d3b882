//! The ends of the lanes: the contradiction, or the states in which the nodes stay.

use std::collections::BTreeMap;

use sim_engine::{EventId, NodeId};

use super::{ink, tint};
use crate::proof::Proof;
use crate::proof::phrases::differences;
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
        let lines = wrap(&side.value, Font::CELL, width - 160, 6);
        let area = Rect::new(0, y, width, Font::CELL.leading() * count_px(lines.len()) + 110);
        let is_last = position + 1 == proof.sides.len();
        let mut tile = Sketch::default();
        tile.tile(area, tint(*hue), ink(*hue));
        if is_last {
            let frame = rect(area.grown(30, 30)).attr("rx", "5").attr("fill", "none");
            tile.put(frame.stroke(Token::Fault, 22));
        }
        let first = (80, y + 55 + Font::CELL.leading() / 2);
        tile.paragraph(&lines, first, Style::new(Font::CELL, ink(*hue)));
        sketch.insert(tile.of_class("side"), (0, 0));
        y = area.bottom() + 80;
    }
    let state = state(proof, node, lanes).into_iter().take(STATE_MAX);
    let lines: Vec<String> = state.map(|text| cut(&text, Font::SMALL, width)).collect();
    let style = Style::new(Font::SMALL, Token::Muted);
    let half = Font::SMALL.leading() / 2;
    sketch.height = sketch.paragraph(&lines, (0, y + half), style) - half;
    if lines.is_empty() {
        sketch.height = (y - 80).max(0);
    }
    sketch
}

/// For liveness, how a server differs from the other ones. Otherwise, what the last step changes.
fn state(proof: &Proof<'_>, node: NodeId, lanes: &[NodeId]) -> Vec<String> {
    let index = &proof.index;
    let Some(last) = proof.sides.last().filter(|_| !index.is_client(node)) else {
        return Vec::new();
    };
    if !proof.is_liveness {
        let step = index.step_of(last.event).id;
        let changes = index.changes(node, step, EventId(step.0 + 1));
        return if last.node == node { changes } else { Vec::new() };
    }
    let view = |node: NodeId| index.view(node, proof.violated.id);
    let is_down = proof
        .bands
        .iter()
        .any(|band| band.is_crash() && band.ended.is_none() && band.nodes == [node]);
    let Some(own) = view(node).filter(|_| !is_down) else { return Vec::new() };
    let mut parts: Vec<String> = Vec::new();
    for other in lanes.iter().filter_map(|other| view(*other)) {
        for difference in differences(own, other) {
            let part = format!("{}: {}", difference.name, difference.values[0]);
            if !parts.contains(&part) {
                parts.push(part);
            }
        }
    }
    parts
}
