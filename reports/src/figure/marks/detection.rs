//! A failure detection: the opinion of each node as a bar, and what a node counts as ballots.

use sim_engine::{Instant, Meaning, NodeId};

use super::{bars, majorities, messages, timers};
use crate::figure::choose::waits::Wait;
use crate::figure::layout::{
    Ballot, Bar, BarStyle, Frame, Head, Home, Label, Lane, Line, Mark, Movable, Rank, Shape, Tag,
    beside,
};
use crate::story::detection::{Detection, Election};
use crate::story::{Fate, Message, Window, words};
use crate::svg::{Font, Px, Rect, Segment, Token};

/// The width of the block that says FAIL.
const BLOCK: Px = 480;
/// Half the height of all bars.
const HALF: Px = BarStyle::Black.half();

/// All marks of the lens but the numbers of steps.
pub(super) fn marks(frame: &Frame<'_>) -> Vec<Mark> {
    let Some(detection) = &frame.scene.detection else { return Vec::new() };
    let opinions = frame.lanes.list.iter().flat_map(|lane| opinion(frame, detection, lane));
    let election = detection.election.iter().flat_map(|it| election(frame, detection, it));
    opinions.chain(count(frame, detection)).chain(election).collect()
}

/// PFAIL as a hollow bar; FAIL as a block with a thin tail.
fn opinion(frame: &Frame<'_>, detection: &Detection<'_>, lane: &Lane) -> Vec<Mark> {
    let [suspicion, verdict] = [&detection.suspicions, &detection.verdicts]
        .map(|facts| facts.iter().find(|it| it.of == lane.node && it.at < frame.chosen.to));
    let bar = |(word, style, ink): (&str, _, _), at: Instant, to: Px| {
        let from = frame.axis.x(at);
        let suspect = frame.name(detection.suspect);
        let rect = Rect::new(from, lane.y - HALF, to - from, 2 * HALF);
        let title = format!("{} marks {suspect} {word} at {}", lane.name, words::moment(at));
        let tag = Tag::new(word, Font::LABEL, ink).on(Home::Bar);
        let spot = (tag.rect.w + 80 <= rect.w).then_some((from + 80, lane.y, 0));
        let bar = Bar { id: format!("{word}-{}", lane.name), rect, style, epoch: 0, title };
        [Mark::Bar(bar), Label::new(Rank::Interval).form(tag, spot, 1_000).into()]
    };
    let mut marks = Vec::new();
    if let Some(suspicion) = suspicion {
        let (_, to) = frame.across(suspicion.at, verdict.map(|it| it.at));
        marks.extend(bar(("PFAIL", BarStyle::Hollow, Token::Ink), suspicion.at, to));
    }
    if let Some(verdict) = verdict {
        let own = detection.election.as_ref().filter(|it| it.won.of == lane.node);
        let (from, to) = frame.across(verdict.at, own.map(|it| it.started));
        let end = to.min(from + BLOCK);
        marks.extend(bar(("FAIL", BarStyle::Black, Token::Bg), verdict.at, end));
        let tail = Segment::new((end, lane.y), (to, lane.y));
        marks.push(Mark::Shape(Shape::Line(tail, Token::Ink, 30)));
        if verdict.view.mark == sim_engine::Mark::Majority {
            marks.extend(majorities::diamond(frame, *verdict).map(Mark::Diamond));
        }
    }
    marks
}

/// The reports that lead to the first FAIL, the count after each, and the message to all nodes.
fn count(frame: &Frame<'_>, detection: &Detection<'_>) -> Vec<Mark> {
    let verdict = detection.verdict;
    let mut marks = Vec::new();
    let own = detection.suspicions.iter().find(|it| it.of == verdict.of).map(|it| (it.at, it.of));
    let reports = detection.reports.iter().map(|report| (report.sent_at, report.from));
    let changes: Vec<(Instant, NodeId)> = reports.chain(own).collect();
    for (at, _) in &changes {
        let known: Vec<_> = changes.iter().filter(|it| it.0 <= *at).map(|it| it.1).collect();
        let next = changes.iter().map(|it| it.0).filter(|next| next > at).min();
        let span = Window { from: *at, to: next.unwrap_or(verdict.at) };
        marks.extend(ballot(frame, detection, (verdict.of, span), &known, Token::Ink));
    }
    for report in &detection.reports {
        marks.extend(vertical(
            frame,
            &[report],
            frame.axis.x(report.sent_at),
            (report.label, Head::Filled),
        ));
    }
    let sent = frame.scene.messages.iter().filter(|it| {
        it.cause == verdict.event.cause
            && it.means(&Meaning::FailureNotice)
            && matches!(it.fate, Fate::Arrived { .. })
    });
    marks.extend(vertical(
        frame,
        &sent.collect::<Vec<_>>(),
        frame.axis.x(verdict.at),
        ("FAIL to all", Head::Filled),
    ));
    marks
}

/// The wait of the candidate, its votes, and its new role.
fn election(frame: &Frame<'_>, detection: &Detection<'_>, election: &Election<'_>) -> Vec<Mark> {
    let node = election.won.of;
    let mut marks = Vec::new();
    let Some(y) = frame.lanes.y(node) else { return marks };
    let span = Window { from: election.started, to: election.won.at };
    let states = frame.scene.states.iter().filter(|it| it.node == node && span.holds(it.from));
    for (state, number) in states.zip(1..) {
        let bar = bars::bar(frame, state, y, number);
        if bar.style == BarStyle::Solid {
            marks.extend(bars::inscriptions(frame, state, bar.rect));
        }
        marks.push(Mark::Bar(bar));
    }
    let voters: Vec<NodeId> = election.votes.iter().map(|vote| vote.from).collect();
    marks.extend(ballot(frame, detection, (node, span), &voters, frame.hue(node, span.to)));
    marks.extend(majorities::diamond(frame, election.won).map(Mark::Diamond));
    for (vote, n) in election.votes.iter().zip(0..) {
        marks.extend(vertical(
            frame,
            &[vote],
            frame.axis.x(span.from) + 260 + 140 * n,
            ("vote", Head::Both),
        ));
    }
    let span = Window { from: detection.verdict.at, to: span.from };
    let short = words::length(span.nanos());
    let wait = Wait { is_decisive: false, node, span, words: format!("{short} wait"), short };
    marks.extend(timers::wait_label(frame, &wait).map(Mark::Label));
    marks
}

/// The masters that a node has counted during an interval: in its bar, or else below it.
fn ballot(
    frame: &Frame<'_>,
    detection: &Detection<'_>,
    (node, span): (NodeId, Window),
    counted: &[NodeId],
    token: Token,
) -> Option<Mark> {
    let (from, to) = frame.across(span.from, Some(span.to));
    let y = frame.lanes.y(node)?;
    let ballot =
        majorities::ballot(frame, &detection.masters, counted, |id| id == detection.suspect);
    let forms = [ballot.words.clone(), String::new()].map(|words| Ballot {
        words,
        token,
        ..ballot.clone()
    });
    let label = forms.into_iter().fold(Label::new(Rank::Ballot), |label, ballot| {
        let lefts = (from + 40..to - ballot.rect().w).step_by(40).take(16);
        let spots = lefts.flat_map(|x| [(x, y, 0), (x, y + 200, 50)]);
        label.form(Movable::Ballot(ballot, Home::Bar), spots, 1_000)
    });
    Some(label.into())
}

/// Messages of one sender as vertical arrows with one label.
fn vertical(
    frame: &Frame<'_>,
    all: &[&Message<'_>],
    x: Px,
    (text, head): (&str, Head),
) -> Vec<Mark> {
    let arrows = all.iter().filter_map(|message| {
        let from = frame.lanes.y(message.from)?;
        let to = frame.lanes.y(message.to)?;
        // A vote comes from a thin tail.
        let start = if head == Head::Both { 20 } else { HALF };
        let sign = (to - from).signum();
        let line = Segment::new((x, from + sign * start), (x, to - sign * HALF));
        Some(messages::arrow(frame, message, (line, Line::Solid, head), &[message]))
    });
    let arrows: Vec<_> = arrows.collect();
    let label = arrows.first().map(|first| {
        let tag = Tag::new(text, Font::LABEL, first.token);
        let spots = arrows.iter().flat_map(|arrow| beside(arrow.line, &tag));
        Label::new(Rank::Message).form(tag.clone(), spots, 500).into()
    });
    arrows.into_iter().map(Mark::Arrow).chain(label).collect()
}
