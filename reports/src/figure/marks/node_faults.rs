//! Faults of single nodes: pauses, clocks, disks and CPUs.

use sim_engine::{FaultView, NodePart};

use crate::figure::layout::{Anchor, Canvas, Home, NodeFault, Tag, pill};
use crate::story::words;
use crate::svg::{Font, Px, Rect, Token};

/// The distance of the dotted line from the center of the lane.
const BELOW: Px = 140;

/// Places the marks of node faults. [`name_node_faults`] adds the labels.
pub(crate) fn place_node_faults(canvas: &mut Canvas<'_, '_>) {
    let (scene, chosen) = (canvas.scene, canvas.chosen);
    for (i, condition) in scene.conditions.iter().enumerate() {
        let FaultView::Node { node, part, words } = condition.view else { continue };
        let Some(y) = canvas.lanes.y(*node) else { continue };
        if !chosen.shows_span(condition.from, condition.to) {
            continue;
        }
        let ended = condition.to.filter(|to| *to <= chosen.to);
        let to = ended.unwrap_or(chosen.to);
        let (x1, x2) = (canvas.axis.x(condition.from), canvas.axis.x(to));
        let rect = Rect::new(x1, y - 110, (x2 - x1).max(10), 220);
        let name = words::name(&scene.trace.node_list, *node);
        let statement =
            statement(*part, words, condition.to.map(|to| (to - condition.from).as_nanos()));
        let title = format!("{name}: {statement}, from {}", words::moment(condition.from));
        let id = format!("fault-{}-{name}-{}", part.word(), i + 1);
        if *part != NodePart::Pause {
            let glyph = Rect::around(x1, y + BELOW + 90, 120, 150);
            canvas.obstacles.boxes.push(glyph);
        }
        let line = y + BELOW;
        canvas.layout.node_faults.push(NodeFault {
            id,
            part: *part,
            rect,
            line,
            words: statement,
            title,
        });
    }
}

/// The label of a fault; a pause has its length.
fn statement(part: NodePart, words: &str, lasted: Option<u64>) -> String {
    match (part, lasted) {
        (NodePart::Pause, Some(nanos)) => format!("paused {}", words::length(nanos)),
        (NodePart::Pause, None) => "paused".to_owned(),
        (NodePart::Disk | NodePart::Clock | NodePart::Processor, _) => words::rounded(words),
    }
}

/// Labels each fault at its begin.
pub(crate) fn name_node_faults(canvas: &mut Canvas<'_, '_>) {
    for node_fault in canvas.layout.node_faults.clone() {
        let short = node_fault.words.split(',').next().unwrap_or_default().to_owned();
        let is_put = (node_fault.part == NodePart::Pause && put_inside(canvas, &node_fault))
            || [node_fault.words.clone(), short]
                .into_iter()
                .any(|text| put(canvas, &node_fault, text));
        if !is_put {
            canvas.layout.omitted.push(node_fault.words.clone());
        }
    }
}

/// Labels a pause on its bar, if there is room.
fn put_inside(canvas: &mut Canvas<'_, '_>, node_fault: &NodeFault) -> bool {
    let mut tag = pill(node_fault.words.clone(), 0, node_fault.rect.mid_y(), Font::SMALL);
    let is_free = |rect: Rect| {
        let on_tag = !canvas.layout.has_room_for(&Tag { rect, home: Home::Bar, ..tag.clone() });
        !on_tag && !canvas.obstacles.lines.iter().any(|line| line.crosses(rect))
    };
    let mut places = (0..40).map(|n| Rect { x: node_fault.rect.x + 160 + 150 * n, ..tag.rect });
    let found = places.find(|rect| rect.right() + 40 <= node_fault.rect.right() && is_free(*rect));
    let Some(rect) = found else { return false };
    tag.rect = rect;
    tag.home = Home::Bar;
    tag.ink = Token::Fault;
    tag.edge = Some(Token::Fault);
    canvas.put_tag(tag);
    true
}

fn put(canvas: &mut Canvas<'_, '_>, node_fault: &NodeFault, text: String) -> bool {
    let font = Font::SMALL;
    let (w, h) = (font.width(&text) + 60, 160);
    let (x, top, bottom) = (node_fault.rect.x, node_fault.rect.y, node_fault.rect.bottom());
    let mut places = Vec::new();
    for (n, shift) in [90, 20, 300, 600, -w - 90, 900, -w - 300, 1_300].into_iter().enumerate() {
        // Covering an arrow is better than a large distance.
        let cost = i64::try_from(n).unwrap_or(0) * 40;
        places.push((Rect::new(x + shift, bottom + 30, w, h), cost));
        places.push((Rect::new(x + shift, bottom + 130, w, h), cost + 3));
        places.push((Rect::new(x + shift, top - 30 - h, w, h), cost + 5));
        places.push((Rect::new(x + shift, top - 200 - h, w, h), cost + 20));
    }
    let found = canvas.obstacles.cheapest(&places).filter(|(_, cost)| *cost < 600);
    let Some((rect, _)) = found else { return false };
    canvas.put_tag(Tag {
        home: Home::Free,
        rect,
        text,
        font,
        ink: Token::Fault,
        ground: Some(Token::Bg),
        edge: None,
        anchor: Anchor::Middle,
    });
    true
}
