//! Faults of single nodes: pauses, clocks, disks and CPUs.

use sim_engine::{FaultView, NodePart};

use crate::figure::layout::{Frame, Home, Label, Mark, NodeFault, Rank, Spot, Tag};
use crate::svg::{Font, Px, Rect, Token};
use crate::words;

/// The distance of the dotted line from the center of the lane.
const BELOW: Px = 140;
/// The size of the area that a fault covers on its lane.
const HEIGHT: Px = 220;
const WIDTH_MIN: Px = 10;

/// The faults of the nodes that have a lane, with their labels.
pub(super) fn marks(frame: &Frame<'_>) -> Vec<Mark> {
    let mut marks = Vec::new();
    let scene = frame.scene;
    let chosen = frame.chosen;
    for (i, condition) in scene.conditions.iter().enumerate() {
        let FaultView::Node { node, part, words } = condition.view else { continue };
        let Some(y) = frame.lanes.y(*node) else { continue };
        if !chosen.shows_span(condition.from, condition.to) {
            continue;
        }

        let (left, right) = frame.across(condition.from, condition.to);
        let rect = Rect::new(left, y - HEIGHT / 2, (right - left).max(WIDTH_MIN), HEIGHT);
        let name = words::name(&scene.trace.node_list, *node);
        let statement =
            statement(*part, words, condition.to.map(|to| (to - condition.from).as_nanos()));
        let title = format!("{name}: {statement}, from {}", words::moment(condition.from));

        let id = format!("fault-{}-{name}-{}", part.word(), i + 1);
        let fault = NodeFault { id, part: *part, rect, line: y + BELOW, words: statement, title };
        marks.extend([label(&fault).into(), Mark::NodeFault(fault)]);
    }
    marks
}

/// The label of a fault; a pause has its length.
fn statement(part: NodePart, words: &str, lasted: Option<u64>) -> String {
    match (part, lasted) {
        (NodePart::Pause, Some(nanos)) => format!("paused {}", words::length(nanos)),
        (NodePart::Pause, None) => "paused".to_owned(),
        (NodePart::Disk | NodePart::Clock | NodePart::Processor, _) => words::rounded(words),
    }
}

/// Names a fault near its start. The label falls back on the text before the first comma.
fn label(fault: &NodeFault) -> Label {
    const COST_MAX: i64 = 600;
    let mut label = Label::new(Rank::Fault).needed_by([]);
    if fault.part == NodePart::Pause {
        label = with_form_on_bar(label, fault);
    }

    for text in [&fault.words, fault.words.split(',').next().unwrap_or_default()] {
        let tag = Tag { ground: Some(Token::Bg), ..Tag::new(text, Font::SMALL, Token::Fault) };
        let spots = spots_near(fault.rect, tag.rect.w);
        label = label.form(tag, spots, COST_MAX);
    }
    label
}

/// A pause covers its node's bar, so its label can stand there if no line crosses it.
fn with_form_on_bar(label: Label, pause: &NodeFault) -> Label {
    const AFTER_ICON: Px = 160;
    const BEFORE_END: Px = 40;
    const STEP: usize = 150;
    const COST_MAX: i64 = 100;

    let tag = Tag::new(&pause.words, Font::SMALL, Token::Fault).outlined().on(Home::Bar);
    let lefts = pause.rect.x + AFTER_ICON..pause.rect.right() - BEFORE_END - tag.rect.w;
    label.form(tag, lefts.step_by(STEP).map(|left| (left, pause.rect.mid_y(), 0)), COST_MAX)
}

/// The spots for a label of this width, around the start of a fault.
fn spots_near(fault: Rect, width: Px) -> impl Iterator<Item = Spot> {
    /// The gap between the start of the fault and the label, the best one first. A negative gap
    /// puts the label before the fault.
    const GAPS: [Px; 8] = [90, 20, 300, 600, -90, 900, -300, 1_300];
    /// Each later gap costs this much more, so covering an arrow soon becomes the better choice.
    const COST_PER_GAP: usize = 40;
    /// How far below (or above) the lane the label may stand, and what that costs.
    const ROWS: [(Px, i64); 4] = [(225, 0), (320, 3), (-220, 5), (-390, 20)];

    GAPS.into_iter().zip((0..).step_by(COST_PER_GAP)).flat_map(move |(gap, gap_cost)| {
        let left = fault.x + if gap < 0 { gap - width } else { gap };
        ROWS.map(|(dy, row_cost)| (left, fault.mid_y() + dy, gap_cost + row_cost))
    })
}
