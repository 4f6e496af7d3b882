//! Two elections that decide about a log entry: the common beginning once, then each run over an
//! axis of phases, with its logs at the end.
//!
//! ```text
//!                                 CANDIDATE    LEADER     LOGS
//! The same in both runs ---+--> Run 1: ...
//!  n1 ======x  [x=1]       |     n2 ////////=========     [x=1]
//!  n2 -------              |
//!                          +--> Run 2: ...
//! The lesson.              ^     n3 ////////=========     [ - ]
//!                         stem
//! ```

use std::collections::BTreeSet;

use sim_engine::{Duration, Ending, Instant, Meaning, NodeId, Operation};

use super::fan::Fan;
use super::histories::Histories;
use super::page::{self, HEADING, LINE_WIDTH, NAME_GAP, NOTE, text};
use super::panel::{Knot, Panel, PlacedFan, Row};
use super::phases::{self, Election, Phase};
use super::runs::Pair;
use crate::figure::distances::MARGIN;
use crate::figure::layout::{
    Anchor, BarStyle, Head, Home, Layout, LegendMark, Shape, Tag, group_of, pill,
};
use crate::figure::legend::hues;
use crate::figure::marks::clients::{Outcome, ending};
use crate::sort::{IntoSet, Sort};
use crate::story::{Op, Scene, StoryStep, before, sides};
use crate::svg::{Font, Px, Segment, Token, count_px, wrap};
use crate::words;

/// The distance of lanes, and what a partition between them adds.
const LANE_PITCH: Px = 400;
const WALL: Px = 140;
/// From the title of a panel to its first lane, and from its last lane to the next title.
const TITLE_TO_LANE: Px = 520;
const PANEL_GAP: Px = 520;

/// The width of the lanes of the common beginning.
const COMMON_WIDTH: Px = 1_500;
/// From the left end of these lanes to the first fault, and to the message that replicates.
const FAULT_INDENT: Px = 150;
const REPLICATION_INDENT: Px = 560;
/// From the last crash to the right end of these lanes, and from there to their logs.
const AFTER_CRASH: Px = 200;
const COMMON_LOGS_GAP: Px = 140;
/// The line to the stem begins after the title of the common beginning.
const COMMON_TITLE_WIDTH: Px = 1_600;

/// From the common logs to the stem, and from the stem to the tip of a branch and to a run.
const STEM_GAP: Px = 300;
const BRANCH_LENGTH: Px = 320;
const RUN_INDENT: Px = 400;

/// The first and the last phase have labels on their bars, which need this much room.
const OUTER_PHASE_MIN: Px = 1_650;
const PHASE_PADDING: Px = 100;
const LABEL_PADDING: Px = 140;
/// The votes end this far before the second phase, so that they read as its cause.
const VOTE_LEAD: Px = 200;
/// The space before the logs at the end of a run, and their least width.
const LOGS_GAP: Px = 200;
const LOGS_WIDTH_MIN: Px = 1_500;

/// The names of the phases are above the content, and the first panel is below it.
const PHASE_RISE: Px = 60;
const FIRST_PANEL_DROP: Px = 300;
/// The line below the name of a phase, which ends before the next phase begins.
const UNDERLINE_DROP: Px = 120;
const UNDERLINE_GAP: Px = 50;
const UNDERLINE_WIDTH: Px = 20;
const PHASE_FONT: Font = Font::PILL;
const PHASE: (Font, Token) = (PHASE_FONT, Token::Muted);

/// From the times above a panel to its lanes, and the space that a time needs beside it.
const TIME_RISE: Px = 110;
const TIME_CLEARANCE: Px = 20;
/// From the result of a run to the read that shows it.
const READ_DROP: Px = 240;
/// From the sending of a vote to its label on the bar.
const VOTE_INDENT: Px = 60;

/// The lesson stands below the common beginning, and keeps clear of the stem.
const LESSON_DROP: Px = 450;
const LESSON_CLEARANCE: Px = 200;
const LESSON_PITCH: Px = 190;
const LESSON_LINES_MAX: usize = 12;
/// The captions begin this far above where a third run would.
const CAPTIONS_RISE: Px = 200;

const TICK: Duration = Duration::nanos(1);

/// What the three panels share.
struct Fork<'s> {
    pair: &'s Pair<'s>,
    histories: Histories,
    /// The width of the names of lanes.
    names_width: Px,
    stem_x: Px,
    /// The left edge of each phase, and the right edge of the last one.
    borders: Vec<Px>,
}

/// The layout, if both runs elect a leader in the same phases after a common fault.
pub(super) fn lay_out(pair: &Pair<'_>) -> Option<Layout> {
    let [first_scene, second_scene] = &pair.scenes;
    let fault = first_scene.first_fault().filter(|at| *at < pair.fork_at)?;
    let histories = Histories::of(pair)?;
    let first = phases::of(first_scene, pair.fork_at, &histories.holders)?;
    let second = phases::of(second_scene, pair.fork_at, &histories.holders)?;
    if !first.has_same_phases_as(&second) {
        return None;
    }

    let fork = Fork::new(pair, histories, [&first, &second])?;
    let epoch = first_scene.trace.lexicon.epoch;
    let how_to_read =
        format!("Hue = {epoch}. Columns are the states of the new leader, not to scale.");
    let (mut layout, top) = page::begin(pair, fork.page_width(), &how_to_read);
    let captions = pair.captions(|_, step| {
        step.at >= fault && step.node.is_none_or(|node| pair.servers.contains(&node))
    });
    let [common_captions, run_captions @ ..] = &captions;

    // The left column has the common beginning and the lesson.
    fork.place_phases(&mut layout, &first.phases, top - PHASE_RISE);
    let top = top + FIRST_PANEL_DROP;
    let common_bottom = fork.place_common(&mut layout, fault, top, common_captions);
    let lesson_bottom = fork.place_lesson(&mut layout, common_bottom + LESSON_DROP);

    // The two runs branch off the stem to its right.
    let runs_bottom = fork.place_branches(&mut layout, [&first, &second], run_captions, top);

    let marks = legend(pair, &layout);
    Some(page::finish(layout, pair, &captions, marks, lesson_bottom.max(runs_bottom)))
}

impl<'s> Fork<'s> {
    /// Divides the width of the page. A phase is as wide as the run that needs more room for it.
    fn new(pair: &'s Pair<'s>, histories: Histories, runs: [&Election<'s>; 2]) -> Option<Self> {
        let nodes = pair.scenes[0].trace.node_list.iter();
        let names_width = nodes.map(|(_, node)| Font::LANE.width(&node.name)).max()? + NAME_GAP;
        let stem_x = MARGIN + names_width + COMMON_WIDTH + histories.common_width + STEM_GAP;

        let mut right = stem_x + RUN_INDENT + names_width;
        let mut fork = Self { pair, histories, names_width, stem_x, borders: vec![right] };

        let [first, second] = runs;
        let last = first.phases.len() - 1;
        for (index, (one, other)) in first.phases.iter().zip(&second.phases).enumerate() {
            let minimum = if index == 0 || index == last { OUTER_PHASE_MIN } else { 0 };
            right += fork.phase_width(one).max(fork.phase_width(other)).max(minimum);
            fork.borders.push(right);
        }
        Some(fork)
    }

    /// The left edge of the logs at the end of a run.
    fn logs_x(&self) -> Px {
        self.borders[self.borders.len() - 1] + LOGS_GAP
    }

    fn page_width(&self) -> Px {
        self.logs_x() + self.histories.width().max(LOGS_WIDTH_MIN) + MARGIN
    }

    fn phase_width(&self, phase: &Phase<'s>) -> Px {
        let labels: Px = phase.fans.iter().map(|fan| self.fan_width(fan)).sum();
        labels.max(PHASE_FONT.width(&phase.name.to_uppercase())) + PHASE_PADDING
    }

    /// The width of a message with its label.
    fn fan_width(&self, fan: &Fan<'s>) -> Px {
        Font::LABEL.width(self.label(fan)) + LABEL_PADDING
    }

    /// The label of a message; only its entry if it carries one.
    fn label(&self, fan: &Fan<'s>) -> &'s str {
        let entry = fan.first().meanings.iter().find_map(|meaning| match meaning {
            Meaning::Carries { entry } => Some(entry.as_str()),
            _ => None,
        });
        entry.filter(|value| self.histories.shows(value)).unwrap_or(fan.first().label)
    }

    /// The lanes of the servers, by the sides of the first partition, and then that of a client.
    fn lanes(&self, client: Option<NodeId>, title_y: Px) -> Vec<Row> {
        let scene = &self.pair.scenes[0];
        let sides = scene.conditions.iter().find_map(|fault| sides(scene, fault.view));
        let groups = sides.map(|sides| sides.groups).unwrap_or_default();

        let servers = &self.pair.servers;
        let mut nodes = servers.clone();
        nodes.order_by(|node| {
            servers.iter().position(|other| group_of(&groups, *other) == group_of(&groups, *node))
        });

        let mut lanes: Vec<Row> = Vec::new();
        for node in nodes.into_iter().chain(client) {
            let y = lanes.last().map_or(title_y + TITLE_TO_LANE, |above| {
                let is_same_side = group_of(&groups, above.node) == group_of(&groups, node);
                let is_apart = !is_same_side || Some(node) == client;
                above.y + LANE_PITCH + if is_apart { WALL } else { 0 }
            });
            lanes.push(Row { node, y });
        }
        lanes
    }

    /// Places the headings of the columns: the name of each phase, and then that of the logs.
    fn place_phases(&self, layout: &mut Layout, phases: &[Phase<'_>], y: Px) {
        let line_y = y + UNDERLINE_DROP;
        for ((phase, &left), &right) in phases.iter().zip(&self.borders).zip(&self.borders[1..]) {
            let name = phase.name.to_uppercase();
            layout.plot.tags.push(text(&name, (left, y), Anchor::Start, PHASE));

            let line = Segment::new((left, line_y), (right - UNDERLINE_GAP, line_y));
            layout.plot.shapes.push(Shape::Line(line, Token::Lane, UNDERLINE_WIDTH));
        }

        let logs = self.pair.scenes[0].trace.lexicon.cells.to_uppercase();
        layout.plot.tags.push(text(&logs, (self.logs_x(), y), Anchor::Start, PHASE));
    }

    /// Places the events from the first fault to the fork. Returns where the panel ends.
    fn place_common(&self, layout: &mut Layout, fault: Instant, y: Px, steps: &[StoryStep]) -> Px {
        let scene = &self.pair.scenes[0];
        let fork_at = self.pair.fork_at;
        let left = MARGIN + self.names_width;
        let right = left + COMMON_WIDTH;

        // The axis passes through the fault, the first replication and the last crash.
        let replication = phases::replication(scene, fault, fork_at).into_iter().take(1);
        let fans: Vec<_> =
            replication.map(|fan| PlacedFan { fan, x: left + REPLICATION_INDENT }).collect();
        let mut knots = vec![
            Knot { at: before(fault, TICK), x: left },
            Knot { at: fault, x: left + FAULT_INDENT },
            Knot { at: before(fork_at, TICK), x: right },
        ];
        let crash = scene.downs.iter().rfind(|down| fault < down.from && down.from < fork_at);
        knots.extend(crash.map(|down| Knot { at: down.from, x: right - AFTER_CRASH }));

        let op = scene.ops.iter().rfind(|op| (fault..fork_at).contains(&op.from));
        let panel = Panel::new(scene, self.lanes(op.map(|op| op.client), y), knots, &fans);
        layout.plot.tags.push(text("The same in both runs", (MARGIN, y), Anchor::Start, HEADING));
        panel.place_lanes(layout, None);
        place_times(layout, &panel, [fault, fork_at].into_iter());

        for PlacedFan { fan, x } in &fans {
            panel.place_fan(layout, fan, *x, self.label(fan));
        }
        if let Some(op) = op {
            self.place_common_op(layout, &panel, op, right + self.histories.common_width);
        }

        self.histories.place(layout, &panel, before(fork_at, TICK), right + COMMON_LOGS_GAP);
        panel.place_discs(layout, steps);
        panel.area().bottom()
    }

    /// Places an operation that begins before the fork. It has an outcome if both runs agree on it.
    fn place_common_op(&self, layout: &mut Layout, panel: &Panel<'_>, op: &Op<'_>, right: Px) {
        let Outcome { end, short: outcome, .. } = ending(op);
        let twin = self.pair.scenes[1].ops.iter().find(|other| other.id == op.id);
        let is_same = twin.is_some_and(|twin| ending(twin).short == outcome);

        let outcome = if is_same { outcome.as_str() } else { "" };
        panel.place_op(layout, op, (panel.x(op.from), right), (end, outcome));
    }

    /// Places the lesson of the scenario, if both runs are as expected. Returns where it ends.
    fn place_lesson(&self, layout: &mut Layout, top: Px) -> Px {
        if !self.pair.reports.iter().all(|report| report.is_met()) {
            return top;
        }

        let width = self.stem_x - MARGIN - LESSON_CLEARANCE;
        let lines = wrap(&self.pair.reports[0].lesson, Font::CAPTION, width, LESSON_LINES_MAX);
        for (line, row) in lines.iter().zip(0..) {
            let at = (MARGIN, top + LESSON_PITCH * row);
            layout.plot.tags.push(text(line, at, Anchor::Start, (Font::CAPTION, Token::Ink)));
        }
        top + LESSON_PITCH * count_px(lines.len())
    }

    /// Places the stem and both runs below each other. Returns where they end.
    fn place_branches(
        &self,
        layout: &mut Layout,
        elections: [&Election<'s>; 2],
        captions: &[Vec<StoryStep>; 2],
        top: Px,
    ) -> Px {
        let mut y = top;
        let mut stem_from = (MARGIN + COMMON_TITLE_WIDTH, top);

        for (run, election) in elections.into_iter().enumerate() {
            let corner = (self.stem_x, y);
            let stem = Segment::new(stem_from, corner);
            layout.plot.shapes.push(Shape::Line(stem, Token::Ink, LINE_WIDTH));
            let branch = Segment::new(corner, (self.stem_x + BRANCH_LENGTH, y));
            page::arrow(layout, branch, (Head::Filled, Token::Ink), &format!("Run {}", run + 1));

            let panel = self.place_run(layout, &self.pair.scenes[run], &election.phases, y);
            let result = format!("{} wins the election", panel.name(election.leader));
            page::name_run(layout, self.pair, run, (self.stem_x + RUN_INDENT, y), &result);
            panel.place_discs(layout, &captions[run]);

            stem_from = corner;
            y = panel.area().bottom() + PANEL_GAP;
        }
        y - CAPTIONS_RISE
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
        let times = starts.clone().chain([scene.trace.end]);
        let knots = times.zip(&self.borders).map(|(at, &x)| Knot { at, x }).collect();
        let fans = self.align_fans(phases);

        let panel = Panel::new(scene, self.lanes(None, y), knots, &fans);
        panel.place_lanes(layout, None);
        place_times(layout, &panel, starts.chain(fans.iter().map(|it| it.fan.first().sent_at)));

        // The votes of the first phase have their labels on the candidates' bars.
        for PlacedFan { fan, x } in &fans {
            let is_vote = *x < self.borders[1];
            panel.place_fan(layout, fan, *x, if is_vote { "" } else { self.label(fan) });
            if is_vote {
                place_votes(layout, &panel, fan, (phases[0].from, phases[1].from));
            }
        }

        self.place_result(layout, &panel, phases[0].from, y);
        panel
    }

    /// Places the messages of each phase next to each other, up to the right end of the phase.
    fn align_fans(&self, phases: &[Phase<'s>]) -> Vec<PlacedFan<'s>> {
        let mut placed = Vec::new();
        for (index, (phase, border)) in phases.iter().zip(&self.borders[1..]).enumerate() {
            let mut x = if index == 0 { border - VOTE_LEAD } else { *border };
            for fan in phase.fans.iter().rev() {
                x -= self.fan_width(fan);
                placed.push(PlacedFan { fan: fan.clone(), x });
            }
        }
        placed
    }

    /// Places the final logs with their heading, and the last read if it came after the election.
    fn place_result(&self, layout: &mut Layout, panel: &Panel<'_>, election: Instant, y: Px) {
        let scene = panel.scene;
        let left = panel.area().right() + LOGS_GAP;
        let result = self.histories.result(scene);
        layout.plot.tags.push(text(&result, (left, y), Anchor::Start, HEADING));
        self.histories.place(layout, panel, scene.trace.end, left);

        if let Some(op) = scene.ops.last().filter(|op| op.from > election)
            && let (Operation::Read { key }, Some((.., Ending::Ok(value)))) = (op.operation, op.end)
        {
            let read = format!("{} reads {key}={value}", panel.name(op.client));
            layout.plot.tags.push(text(&read, (left, y + READ_DROP), Anchor::Start, NOTE));
        }
    }
}

/// Places times above a panel, as far as they have room.
fn place_times(layout: &mut Layout, panel: &Panel<'_>, times: impl Iterator<Item = Instant>) {
    let area = panel.area();
    for at in times {
        let x = panel.x(at);
        let style = (Font::AXIS, Token::Muted);
        let time = text(&words::moment(at), (x, area.y - TIME_RISE), Anchor::Middle, style);

        let needed = time.rect.grown(TIME_CLEARANCE, 0);
        if layout.plot.tags.iter().all(|tag| !tag.rect.overlaps(needed)) {
            layout.plot.tags.push(time);
            layout.plot.shapes.push(Shape::Guide(Segment::new((x, area.y), (x, area.bottom()))));
        }
    }
}

/// Writes on the bar of each candidate what it sends in messages of the kind of `vote`. The last
/// vote is outlined.
fn place_votes(layout: &mut Layout, panel: &Panel<'_>, vote: &Fan<'_>, during: (Instant, Instant)) {
    for &Row { node, y } in &panel.lanes {
        let votes = Fan::all(panel.scene, |sent| {
            (sent.from, sent.kind) == (node, vote.first().kind)
                && phases::is_campaign(panel.scene, sent, during)
        });

        for (from_last, sent) in votes.iter().rev().map(Fan::first).enumerate() {
            let x = panel.x(sent.sent_at) + VOTE_INDENT;
            let tag = pill(sent.label.to_owned(), x, y, Font::PILL);

            let mut bars = layout.plot.bars.iter().filter(|bar| bar.style == BarStyle::Hatched);
            let is_free = layout.plot.tags.iter().all(|other| !other.rect.overlaps(tag.rect));
            if is_free && bars.any(|bar| bar.rect.holds(tag.rect)) {
                let edge = (from_last == 0).then_some(Token::Ink);
                layout.plot.tags.push(Tag { home: Home::Bar, edge, ..tag });
            }
        }
    }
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
