//! Two elections that decide about a log entry: the common beginning once, then each run over an
//! axis of phases, with its logs at the end.

use std::collections::BTreeSet;

use sim_engine::{Ending, Instant, Meaning, NodeId, Operation};

use super::fan::Fan;
use super::histories::Histories;
use super::page::{self, HEADING, NOTE, text};
use super::panel::Panel;
use super::phases::{self, Phase};
use super::runs::Pair;
use crate::figure::captions::MARGIN;
use crate::figure::layout::{
    Anchor, BarStyle, Head, Home, Layout, LegendMark, Shape, Tag, group_of, pill,
};
use crate::figure::legend::hues;
use crate::figure::marks::clients::ending;
use crate::sort::{IntoSet, Sort};
use crate::story::{Scene, StoryStep, sides, words};
use crate::svg::{Font, Px, Segment, Token, count_px, wrap};

/// The distance of lanes, and what a partition between them adds.
const PITCH: Px = 400;
const WALL: Px = 140;
/// The width of the lanes of the common beginning.
const COMMON: Px = 1_500;
/// The distance of a panel's title from its first lane.
const HEAD: Px = 520;
const PHASE: (Font, Token) = (Font::PILL, Token::Muted);

/// What the three panels share.
struct Fork<'s> {
    pair: &'s Pair<'s>,
    histories: Histories,
    /// The borders of the phases.
    borders: Vec<Px>,
    /// The width of the names of lanes.
    names: Px,
}

/// The layout, if both runs elect a leader in the same phases after a common fault.
pub(super) fn lay_out(pair: &Pair<'_>) -> Option<Layout> {
    let fault = pair.scenes[0].first_fault().filter(|at| *at < pair.fork.0)?;
    let histories = Histories::of(pair)?;
    let phases = |run: usize| phases::of(&pair.scenes[run], pair.fork.0, &histories.holders);
    let runs = [phases(0)?, phases(1)?];
    if !runs[0].1.iter().map(|it| it.name).eq(runs[1].1.iter().map(|it| it.name)) {
        return None;
    }
    let nodes = pair.scenes[0].trace.node_list.iter();
    let names = nodes.map(|(_, node)| Font::LANE.width(&node.name)).max()? + 110;
    let stem = MARGIN + names + COMMON + histories.common_width + 300;
    let mut right = stem + 400 + names;
    let mut fork = Fork { pair, histories, borders: vec![right], names };
    for (index, (first, second)) in runs[0].1.iter().zip(&runs[1].1).enumerate() {
        let is_inner = 0 < index && index + 1 < runs[0].1.len();
        right += fork.width(first).max(fork.width(second)).max(if is_inner { 0 } else { 1_650 });
        fork.borders.push(right);
    }
    let how = format!(
        "Hue = {}. Columns are the states of the new leader, not to scale.",
        pair.scenes[0].trace.lexicon.epoch
    );
    let width = right + 200 + fork.histories.width().max(1_500) + MARGIN;
    let (mut layout, top) = page::begin(pair, width, &how);
    let captions = pair.captions(|_, step| {
        step.at >= fault && step.node.is_none_or(|node| pair.servers.contains(&node))
    });
    fork.place_phases(&mut layout, &runs[0].1, top - 60);
    let mut y = top + 300;
    let below = fork.place_common(&mut layout, fault, y, &captions[0]);
    let below = place_lesson(&mut layout, pair, (stem - MARGIN - 200, below + 450));
    let mut corner = (MARGIN + 1_600, y);
    for (run, (leader, phases)) in runs.iter().enumerate() {
        layout.plot.shapes.push(Shape::Line(Segment::new(corner, (stem, y)), Token::Ink, 17));
        corner = (stem, y);
        let branch = Segment::new(corner, (stem + 320, y));
        page::arrow(&mut layout, branch, (Head::Filled, Token::Ink), &format!("Run {}", run + 1));
        let panel = fork.place_run(&mut layout, &pair.scenes[run], phases, y);
        let result = format!("{} wins the election", panel.name(*leader));
        page::name_run(&mut layout, pair, run, (stem + 400, y), &result);
        panel.place_discs(&mut layout, &captions[run + 1]);
        y = panel.area().bottom() + 520;
    }
    let marks = legend(pair, &layout);
    Some(page::finish(layout, pair, &captions, marks, below.max(y - 200)))
}

impl<'s> Fork<'s> {
    /// The label of a message; only its entry if it carries one.
    fn label(&self, fan: &Fan<'s>) -> &'s str {
        let entry = fan.first().meanings.iter().find_map(|meaning| match meaning {
            Meaning::Carries { entry } => Some(entry.as_str()),
            _ => None,
        });
        let is_shown = |entry: &&str| self.histories.columns.iter().any(|shown| shown.1 == *entry);
        entry.filter(is_shown).unwrap_or(fan.first().label)
    }

    /// The width of a message with its label.
    fn room(&self, fan: &Fan<'s>) -> Px {
        Font::LABEL.width(self.label(fan)) + 140
    }

    fn width(&self, phase: &Phase<'s>) -> Px {
        let labels: Px = phase.fans.iter().map(|fan| self.room(fan)).sum();
        labels.max(PHASE.0.width(&phase.name.to_uppercase())) + 100
    }

    /// Places messages next to each other, so that the last label ends at `right`.
    fn align(&self, fans: &[Fan<'s>], mut right: Px) -> Vec<(Fan<'s>, Px)> {
        let place = |fan: &Fan<'s>| {
            right -= self.room(fan);
            (fan.clone(), right)
        };
        fans.iter().rev().map(place).collect()
    }

    /// The lanes of the servers and some clients, by the sides of the first partition.
    fn lanes(&self, client: Option<NodeId>, top: Px) -> Vec<(NodeId, Px)> {
        let scene = &self.pair.scenes[0];
        let sides = scene.conditions.iter().find_map(|fault| sides(scene, fault.view));
        let groups = sides.map(|sides| sides.groups).unwrap_or_default();
        let mut nodes = self.pair.servers.clone();
        let is_beside = |a: NodeId, b: NodeId| group_of(&groups, a) == group_of(&groups, b);
        nodes.order_by(|node| self.pair.servers.iter().position(|it| is_beside(*it, *node)));
        let mut lanes: Vec<(NodeId, Px)> = Vec::new();
        for node in nodes.into_iter().chain(client) {
            let is_close = |last: NodeId| is_beside(last, node) && Some(node) != client;
            let below = |&(last, y): &(NodeId, Px)| y + PITCH + WALL * Px::from(!is_close(last));
            lanes.push((node, lanes.last().map_or(top + HEAD, below)));
        }
        lanes
    }

    fn place_phases(&self, layout: &mut Layout, phases: &[Phase<'_>], y: Px) {
        for (phase, ends) in phases.iter().zip(self.borders.windows(2)) {
            layout.plot.tags.push(text(
                &phase.name.to_uppercase(),
                (ends[0], y),
                Anchor::Start,
                PHASE,
            ));
            let line = Segment::new((ends[0], y + 120), (ends[1] - 50, y + 120));
            layout.plot.shapes.push(Shape::Line(line, Token::Lane, 20));
        }
        let logs = self.pair.scenes[0].trace.lexicon.cells.to_uppercase();
        layout.plot.tags.push(text(
            &logs,
            (self.borders[phases.len()] + 200, y),
            Anchor::Start,
            PHASE,
        ));
    }

    /// Places the events from the first fault to the fork. Returns where the panel ends.
    fn place_common(&self, layout: &mut Layout, fault: Instant, y: Px, steps: &[StoryStep]) -> Px {
        let scene = &self.pair.scenes[0];
        let fork = self.pair.fork.0;
        let left = MARGIN + self.names;
        let right = MARGIN + self.names + COMMON;
        let op = scene.ops.iter().rfind(|op| (fault..fork).contains(&op.from));
        let replication = phases::replication(scene, fault, fork).into_iter().take(1);
        let fans: Vec<_> = replication.map(|fan| (fan, left + 560)).collect();
        let before = |at: Instant| Instant::from_nanos(at.nanos().saturating_sub(1));
        let mut knots = vec![(before(fault), left), (fault, left + 150), (before(fork), right)];
        let crash = scene.downs.iter().rfind(|down| fault < down.from && down.from < fork);
        knots.extend(crash.map(|down| (down.from, right - 200)));
        let panel = Panel::new(scene, self.lanes(op.map(|op| op.client), y), knots, &fans);
        layout.plot.tags.push(text("The same in both runs", (MARGIN, y), Anchor::Start, HEADING));
        panel.place_lanes(layout, None);
        place_times(layout, &panel, [fault, fork].into_iter());
        for (fan, x) in &fans {
            panel.place_fan(layout, fan, *x, self.label(fan));
        }
        if let Some(op) = op {
            let (end, _, outcome) = ending(op);
            let other = self.pair.scenes[1].ops.iter().find(|other| other.id == op.id);
            let is_same = other.is_some_and(|other| ending(other).2 == outcome);
            let across = (panel.x(op.from), right + self.histories.common_width);
            panel.place_op(layout, op, across, (end, if is_same { &outcome } else { "" }));
        }
        self.histories.place(layout, &panel, before(fork), right + 140);
        panel.place_discs(layout, steps);
        panel.area().bottom()
    }

    /// Places a run after the fork.
    fn place_run(
        &self,
        layout: &mut Layout,
        scene: &'s Scene<'s>,
        phases: &[Phase<'s>],
        y: Px,
    ) -> Panel<'s> {
        let starts = phases.iter().map(|phase| phase.from);
        let end = scene.trace.end;
        let knots = starts.clone().chain([end]).zip(self.borders.iter().copied()).collect();
        let ends = phases.iter().zip(&self.borders[1..]).enumerate();
        let fans = ends.flat_map(|(index, (phase, right))| {
            self.align(&phase.fans, right - if index == 0 { 200 } else { 0 })
        });
        let fans: Vec<_> = fans.collect();
        let panel = Panel::new(scene, self.lanes(None, y), knots, &fans);
        let area = panel.area();
        panel.place_lanes(layout, None);
        place_times(layout, &panel, starts.chain(fans.iter().map(|it| it.0.first().sent_at)));
        for (fan, x) in &fans {
            let is_vote = *x < self.borders[1];
            panel.place_fan(layout, fan, *x, if is_vote { "" } else { self.label(fan) });
            if is_vote {
                place_votes(layout, &panel, fan, (phases[0].from, phases[1].from));
            }
        }
        let left = area.right() + 200;
        layout.plot.tags.push(text(
            &self.histories.result(scene),
            (left, y),
            Anchor::Start,
            HEADING,
        ));
        self.histories.place(layout, &panel, end, left);
        if let Some(op) = scene.ops.last().filter(|op| op.from > phases[0].from)
            && let (Operation::Read { key }, Some((.., Ending::Ok(value)))) = (op.operation, op.end)
        {
            let read = format!("{} reads {key}={value}", panel.name(op.client));
            layout.plot.tags.push(text(&read, (left, y + 240), Anchor::Start, NOTE));
        }
        panel
    }
}

/// Places times above a panel, as far as they have room.
fn place_times(layout: &mut Layout, panel: &Panel<'_>, times: impl Iterator<Item = Instant>) {
    let area = panel.area();
    for at in times {
        let x = panel.x(at);
        let style = (Font::AXIS, Token::Muted);
        let time = text(&words::moment(at), (x, area.y - 110), Anchor::Middle, style);
        if layout.plot.tags.iter().all(|tag| !tag.rect.overlaps(time.rect.grown(20, 0))) {
            layout.plot.tags.push(time);
            layout.plot.shapes.push(Shape::Guide(Segment::new((x, area.y), (x, area.bottom()))));
        }
    }
}

/// Writes on the bar of each candidate what it sends in messages of the kind of `vote`. The last
/// vote is outlined.
fn place_votes(layout: &mut Layout, panel: &Panel<'_>, vote: &Fan<'_>, during: (Instant, Instant)) {
    for &(node, y) in &panel.lanes {
        let votes = Fan::all(panel.scene, |sent| {
            (sent.from, sent.kind) == (node, vote.first().kind)
                && phases::is_campaign(panel.scene, sent, during)
        });
        for (sent, n) in votes.iter().rev().map(Fan::first).zip(0..) {
            let tag = pill(sent.label.to_owned(), panel.x(sent.sent_at) + 60, y, Font::PILL);
            let mut bars = layout.plot.bars.iter().filter(|bar| bar.style == BarStyle::Hatched);
            let is_free = layout.plot.tags.iter().all(|other| !other.rect.overlaps(tag.rect));
            if is_free && bars.any(|bar| bar.rect.holds(tag.rect)) {
                let edge = (n == 0).then_some(Token::Ink);
                layout.plot.tags.push(Tag { home: Home::Bar, edge, ..tag });
            }
        }
    }
}

/// Places the lesson of the scenario, if both runs are as expected. Returns where it ends.
fn place_lesson(layout: &mut Layout, pair: &Pair<'_>, (width, top): (Px, Px)) -> Px {
    if !pair.reports.iter().all(|report| report.is_met()) {
        return top;
    }
    let lines = wrap(&pair.reports[0].lesson, Font::CAPTION, width, 12);
    for (line, n) in lines.iter().zip(0..) {
        let style = (Font::CAPTION, Token::Ink);
        layout.plot.tags.push(text(line, (MARGIN, top + 190 * n), Anchor::Start, style));
    }
    top + 190 * count_px(lines.len())
}

fn legend(pair: &Pair<'_>, layout: &Layout) -> Vec<(LegendMark, String)> {
    let scene = &pair.scenes[0];
    let mut marks = Vec::new();
    for bar in [BarStyle::Solid, BarStyle::Hatched, BarStyle::Thin] {
        let states = scene.states.iter().filter(|state| BarStyle::of(state) == bar);
        let roles: BTreeSet<&str> = states.map(|state| state.standing.role).into_set();
        marks.push((LegendMark::Bar(bar), Vec::from_iter(roles).join(", ")));
    }
    let epochs = layout.plot.bars.iter().map(|bar| bar.epoch).filter(|epoch| *epoch > 0).into_set();
    marks.push(hues(&epochs, scene.trace.lexicon.epoch));
    marks.push((LegendMark::Committed, "committed, uncommitted".to_owned()));
    marks.push((LegendMark::Removed, "removed".to_owned()));
    marks.push((LegendMark::Delivered, "message".to_owned()));
    marks
}
