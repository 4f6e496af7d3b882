//! Draws network faults other than partitions, such as delays and losses. Each one gets a *bracket*
//! below the axis, which spans its time.

use sim_engine::FaultView;

use crate::figure::layout::{Bracket, Frame, Home, Label, Mark, Rank, Tag, along};
use crate::story::{Condition, Scene, sides};
use crate::svg::{Font, Px, Rect, Token};
use crate::words;
use crate::words::fault_words;

/// From the axis down to each row of brackets. A bracket takes the first row that is free.
const ROW_DROPS: [Px; 3] = [260, 430, 600];
const HEIGHT: Px = 80;
const WIDTH_MIN: Px = 10;
/// The space that two brackets leave between them.
const GAP_X: Px = 10;
const GAP_Y: Px = 20;

/// From the end of a bracket to its label, if that is on the bracket, and if it is beside it.
const LABEL_INSET: Px = 60;
const LABEL_GAP: Px = 30;
const LABEL_COST_MAX: i64 = 300;

/// The brackets, each with its description on it or beside it.
pub(super) fn marks(frame: &Frame<'_>) -> Vec<Mark> {
    let marks = brackets(frame).into_iter().flat_map(|(bracket, text)| {
        let tag = Tag::new(text, Font::SMALL, Token::Fault);
        let (rect, width) = (bracket.rect, tag.rect.w);
        let y = rect.mid_y();

        let on = along((rect.x + LABEL_INSET, rect.right() - LABEL_INSET), y, width);
        let beside = [(rect.right() + LABEL_GAP, y, 0), (rect.x - LABEL_GAP - width, y, 1)];
        let label = Label::new(Rank::Interval)
            .form(tag.clone().on(Home::Rule), on, LABEL_COST_MAX)
            .form(tag, beside, LABEL_COST_MAX);
        [Mark::Bracket(bracket), label.into()]
    });
    marks.collect()
}

/// The brackets of the visible faults, with their descriptions.
pub(super) fn brackets(frame: &Frame<'_>) -> Vec<(Bracket, String)> {
    let mut brackets: Vec<(Bracket, String)> = Vec::new();
    let shown = frame.scene.conditions.iter().filter(|it| frame.chosen.shows_span(it.from, it.to));

    for (condition, number) in shown.zip(1..) {
        let Some(short_text) = words_of(frame.scene, condition) else { continue };
        let (left, right) = frame.across(condition.from, condition.to);
        let text = in_full(frame.scene, condition, right - left).unwrap_or(short_text);

        let width = (right - left).max(WIDTH_MIN);
        let rows = ROW_DROPS.map(|drop| Rect::new(left, frame.top + drop, width, HEIGHT));
        let free = rows.into_iter().find(|row| {
            brackets.iter().all(|(other, _)| !other.rect.grown(GAP_X, GAP_Y).overlaps(*row))
        });
        let [.., last_row] = rows;
        let rect = free.unwrap_or(last_row);

        let title = format!("{text} from {}", words::moment(condition.from));
        let id = format!("fault-network-{number}");
        brackets.push((Bracket { id, rect, is_open: frame.is_open(condition.to), title }, text));
    }
    brackets
}

/// The y of the lowest bracket.
pub(crate) fn last_bracket(frame: &Frame<'_>) -> Option<Px> {
    brackets(frame).iter().map(|(bracket, _)| bracket.rect.y).max()
}

/// The full description of a fault, if it takes at most half of a bracket of this width.
fn in_full(scene: &Scene<'_>, condition: &Condition<'_>, width: Px) -> Option<String> {
    let FaultView::Network { .. } = condition.view else { return None };
    let mut events = scene.events_between(condition.from, condition.from);
    let event = events.find(|event| event.id == condition.event)?;
    let text = fault_words::declared(scene.trace, event, condition.view, false)?.text;
    Some(text).filter(|text| 2 * Font::SMALL.width(text) <= width)
}

/// The description of a fault that is not drawn between lanes.
fn words_of(scene: &Scene<'_>, condition: &Condition<'_>) -> Option<String> {
    match condition.view {
        FaultView::Network { words } => Some(words::rounded(words)),
        FaultView::Cut { from, to, both } if sides(scene, condition.view).is_none() => {
            let node_list = &scene.trace.node_list;
            let links = words::cut(node_list, from.as_deref(), to.as_deref(), *both);
            Some(format!("link cut: {links}"))
        }
        FaultView::Cut { .. } | FaultView::Partition { .. } | FaultView::Node { .. } => None,
    }
}
