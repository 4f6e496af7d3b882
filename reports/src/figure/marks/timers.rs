//! Timers and waits: labeled intervals beside a lane.

use sim_engine::{FaultView, NodePart};

use crate::figure::choose::waits::{self, Wait};
use crate::figure::layout::{Frame, Home, Label, Mark, Movable, Rank, Tag, TimerLine, along};
use crate::story::{Fired, Scene, before, words};
use crate::svg::{Font, Px, Token};

/// The maximum number of waits in a panel.
const WAITS_MAX: usize = 4;
/// The distance of a timer from its lane.
const TIMER_DROP: Px = 200;

/// The selected timers, and the waits that do not end with one of them.
pub(super) fn marks(frame: &Frame<'_>) -> Vec<Mark> {
    let mut lines = Vec::<TimerLine>::new();
    let mut labels = Vec::new();
    for fired in frame.chosen.timers.iter().map(|i| &frame.scene.fired[*i]) {
        if !frame.shows(fired.at) {
            continue;
        }
        let Some(lane) = frame.lanes.y(fired.node) else {
            continue;
        };
        let set = before(fired.at, fired.waited);
        let (from, to) = frame.across(set, Some(fired.at));
        let y = lane + TIMER_DROP;
        // Concurrent timers of a lane are drawn below each other.
        let is_taken = lines.iter().any(|it| it.y == y && it.from + 20 < to && from + 20 < it.to);
        let y = if is_taken { y + 150 } else { y };
        let text = timer_words(frame.scene, fired);
        let title = format!("{text}: fires at {}", words::moment(fired.at));
        let id = timer_id(frame, fired);
        let is_cut = set < frame.chosen.from;
        lines.push(TimerLine { id, from, to, y, is_cut, title });
        let texts = [text, length_words(frame.scene, fired)];
        labels.push(timer_label(texts, (from, to), y).needed_by([fired.event]));
    }
    let mut waits = waits::find(frame.scene, frame.chosen);
    let is_new = |wait: &Wait| lines.iter().all(|timer| timer.to != frame.axis.x(wait.span.to));
    waits.retain(|wait| wait.is_decisive || is_new(wait));
    let most = WAITS_MAX.max(frame.scene.lesson.measures.len());
    labels.extend(waits.iter().filter_map(|wait| wait_label(frame, wait)).take(most));
    lines.into_iter().map(Mark::Timer).chain(labels.into_iter().map(Mark::Label)).collect()
}

/// The first text that fits on, below or beside the line of a timer.
fn timer_label(texts: [String; 2], (from, to): (Px, Px), y: Px) -> Label {
    texts.into_iter().fold(Label::new(Rank::Timer), |label, text| {
        let tag = Tag::new(text, Font::SMALL, Token::Muted).on(Home::Rule);
        let w = tag.rect.w;
        let below = [to - w - 60, to - w - 400, from].map(|left| (left, y + 140, 18));
        let beside = [from - w - 40, to + 70].map(|left| (left, y, 20));
        label.form(tag, along((from, to - 60), y, w).chain(below).chain(beside), 200)
    })
}

/// A wait above or below its lane; `None` if it is too short for its text.
pub(super) fn wait_label(frame: &Frame<'_>, wait: &Wait) -> Option<Label> {
    let lane = frame.lanes.y(wait.node)?;
    let (from, to) = frame.across(wait.span.from, Some(wait.span.to));
    let [long, short] = [&wait.words, &wait.short]
        .map(|text| Tag::new(text, Font::SMALL, Token::Ink).filled(Token::Bg));
    let tag = if long.rect.w + 240 <= to - from { long } else { short };
    let w = tag.rect.w;
    let spots = [-210, 210, -390, -540]
        .into_iter()
        .flat_map(|dy| along((from + 60, to - 60), lane + dy, w));
    let mark = Movable::Wait(tag, (from, to));
    if wait.is_decisive {
        let rows = [(-210, 30), (210, 31), (-390, 40)];
        let beside = rows.map(|(dy, cost)| [to + 50, from - 50 - w].map(|x| (x, lane + dy, cost)));
        let label = Label::new(Rank::DecisiveMessage).form(mark, spots.chain(beside.concat()), 500);
        // An overview leaves a short measure to its lens.
        let is_enlarged =
            ![wait.span.from, wait.span.to].iter().any(|at| frame.chosen.explains(*at));
        return (!is_enlarged).then(|| label.needed_by([]));
    }
    (w + 120 <= to - from).then(|| Label::new(Rank::Wait).form(mark, spots, 200))
}

/// The id of a timer's line.
pub(super) fn timer_id(frame: &Frame<'_>, fired: &Fired) -> String {
    format!("timer-{}-{}", frame.name(fired.node), fired.event)
}

/// `n3 election timer, 150 ms`.
pub(crate) fn timer_words(scene: &Scene<'_>, fired: &Fired) -> String {
    if let Some(label) = scene.lesson.label_of(fired.event) {
        return label.to_owned();
    }
    let name = words::name(&scene.trace.node_list, fired.node);
    let what = fired.timer.replace('-', " ");
    let noun = if what.contains("time") { "" } else { " timer" };
    // A step has fired it just after it was set.
    if fired.waited == sim_engine::Duration::ZERO {
        return format!("{name} {what}{noun}");
    }
    format!("{name} {what}{noun}, {}", length_words(scene, fired))
}

/// The wait of a timer, unless a pause has made it longer than the timer was set for.
fn length_words(scene: &Scene<'_>, fired: &Fired) -> String {
    let mut ended = scene.conditions.iter().filter(|it| it.to == Some(fired.at));
    let is_overdue = ended.any(|it| {
        let FaultView::Node { node, part, .. } = it.view else { return false };
        (*node, *part) == (fired.node, NodePart::Pause)
    });
    if is_overdue { "overdue".to_owned() } else { words::length(fired.waited.as_nanos()) }
}
