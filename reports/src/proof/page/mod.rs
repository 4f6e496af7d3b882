//! The page of a proof: title, lanes, the contradiction at their ends, the twin and the command.

mod columns;
mod ends;
mod placer;
mod plot;

pub(super) use columns::column_events;

use std::collections::BTreeMap;

use sim_engine::{EventId, EventKind, Instant, NodeId};

use super::Proof;
use super::paths::Hue;
use crate::preset::{Preset, SLIDE};
use crate::report::{Report, main_clause, violations};
use crate::story::words;
use crate::svg::shapes::scaled_page;
use crate::svg::sketch::{Sketch, Style};
use crate::svg::{Font, HUES, Px, Rect, Svg, Token, count_px, cut, wrap};
use columns::Column;
use plot::{Layers, Plot};

const MARGIN: Px = 280;
/// The least width at which a proof is laid out. It is then scaled to its page.
const WIDTH_MIN: Px = 10_000;
/// The distances of lanes, tried in this order until all texts have room.
const PITCHES: [Px; 4] = [950, 1_200, 1_450, 1_750];
/// The room for sentences above the first lane and below the last one.
const MARGIN_MAX: Px = 850;
const NAME_WIDTH_MAX: Px = 1_700;

/// A drawn proof.
#[derive(Debug)]
pub(crate) struct Picture {
    pub(crate) svg: String,
    /// The texts that overlap others.
    pub(crate) collisions: Vec<String>,
}

fn ink(hue: Hue) -> Token {
    hue.map_or(Token::Muted, |hue| Token::Epoch(hue % HUES))
}

fn tint(hue: Hue) -> Token {
    hue.map_or(Token::Neutral, |hue| Token::Tint(hue % HUES))
}

/// One picture; for [`Preset::Steps`] one more for each sentence, which it adds. The last is whole.
pub(crate) fn pictures(report: &Report, proof: &Proof<'_>, preset: Preset) -> Vec<Picture> {
    let (mut columns, tight) = columns::tight(proof);
    let lanes = proof.lanes();
    let names = lanes.iter().flat_map(|node| {
        let (name, role) = lane_head(proof, *node);
        [Font::LANE.width(&name), Font::KIND.width(&role)]
    });
    let left = MARGIN + names.max().unwrap_or(0) + 140;
    let beside = left + ends::WIDTH + MARGIN;
    let usual = if preset == Preset::Figure { preset.width() } else { WIDTH_MIN };
    let width = usual.max(beside + tight);
    columns::spread(&mut columns, left, width - beside - tight);
    let page = Page { report, proof, columns, lanes, left, width };
    let mut attempts = PITCHES.into_iter().map(|pitch| page.lay_out(pitch));
    let first = attempts.next().expect("there is a pitch");
    let (frame, layers) = attempts
        .fold(first, |best, wider| if wider.1.flaws() < best.1.flaws() { wider } else { best });
    let all = layers.sentences.len();
    let counts = if preset == Preset::Steps { 0..=all } else { all..=all };
    counts.map(|count| page.picture(&frame, &layers, count, preset)).collect()
}

/// `97 ms`, `14.25 s`.
fn time(at: Instant) -> String {
    let millis = at.nanos() / 1_000_000;
    if millis < 10_000 {
        words::moment(at)
    } else {
        format!("{}.{:02} s", millis / 1_000, millis % 1_000 / 10)
    }
}

/// The name of a node, and its role when the proof ends.
fn lane_head(proof: &Proof<'_>, node: NodeId) -> (String, String) {
    let index = &proof.index;
    let mut own = index.events.iter().rev().filter(|event| event.node == Some(node));
    let role = own.find_map(|event| match event.what {
        EventKind::StateChanged(standing) => Some(standing.role),
        _ => None,
    });
    let has_boxes = proof.paths.steps.values().any(|(step, _)| {
        let mut effects = index.effects(step);
        step.node == Some(node) && effects.any(|it| matches!(it.what, EventKind::StateChanged(_)))
    });
    // A role that changes stands on the lane.
    let kind = &index.trace.node_list.node_spec(node).kind;
    let role = role.filter(|_| !has_boxes && !index.is_client(node)).unwrap_or(kind);
    (cut(&index.name(node), Font::LANE, NAME_WIDTH_MAX), cut(role, Font::KIND, NAME_WIDTH_MAX))
}

struct Page<'p, 't> {
    report: &'p Report,
    proof: &'p Proof<'t>,
    columns: BTreeMap<EventId, Column<'t>>,
    lanes: Vec<NodeId>,
    /// The begin of the lanes.
    left: Px,
    width: Px,
}

impl Page<'_, '_> {
    /// All but the plot, with the height of the page, and the plot.
    fn lay_out(&self, pitch: Px) -> (Sketch, Layers) {
        let mut frame = Sketch::default();
        let axis = self.head(&mut frame) + 150;
        self.times(&mut frame, axis);
        let top = axis + 130;
        let mut lanes = BTreeMap::new();
        let strips = self.proof.bands.iter().filter(|band| band.nodes.is_empty()).count();
        let mut y = top + plot::STRIP * count_px(strips);
        // The heading of the ends stands above the first lane.
        let mut below = 200;
        for node in &self.lanes {
            let half = ends::height(self.proof, *node, &self.lanes) / 2;
            y += if lanes.is_empty() { (pitch * 6 / 10).min(MARGIN_MAX) } else { pitch }
                .max(below + half + 100);
            below = half;
            lanes.insert(*node, y);
            let (name, role) = lane_head(self.proof, *node);
            let x = self.left - 120;
            frame.write(&name, (x, y - 30), Style::new(Font::LANE, Token::Ink).ending());
            frame.write(&role, (x, y + 130), Style::new(Font::KIND, Token::Muted).ending());
        }
        let bottom = y + (pitch * 6 / 10).min(MARGIN_MAX).max(below + 120);
        let right = self.width - MARGIN - ends::WIDTH;
        let area = Rect::new(self.left, top, right - self.left, bottom - top);
        let layers = Plot { proof: self.proof, columns: &self.columns, lanes: &lanes, area }.draw();
        let panel = Rect::new(right, axis - 130, ends::WIDTH, bottom - axis + 130);
        frame.insert(ends::draw(self.proof, &lanes, panel), (0, 0));
        frame.height = self.foot(&mut frame, bottom);
        (frame, layers)
    }

    fn title(&self) -> String {
        let report = self.report;
        let why = self.proof.why();
        if self.is_failure() {
            format!("Violation: {}", main_clause(why).unwrap_or(why))
        } else {
            report.headline()
        }
    }

    /// False for the expected violation of a scenario, which has a title of its own.
    fn is_failure(&self) -> bool {
        self.report.subject.is_some() || !self.report.is_met()
    }

    fn invariant(&self) -> &'static str {
        if let EventKind::Violated { invariant, .. } = self.proof.violated.what {
            invariant
        } else {
            ""
        }
    }

    /// Writes the title and the rule that is violated. Returns where they end.
    fn head(&self, sketch: &mut Sketch) -> Px {
        let report = self.report;
        let room = self.width - 2 * MARGIN;
        let title = wrap(&self.title(), Font::TITLE, room, 3);
        let y = sketch.paragraph(&title, (MARGIN, 330), Style::new(Font::TITLE, Token::Ink));
        let invariant = self.invariant();
        let result = report.outcome.invariants.iter().find(|result| result.name == invariant);
        let violation = result.and_then(|result| result.violation.as_ref());
        let at = words::moment(violation.map_or(self.proof.violated.at, |found| found.at));
        let system = report.subtitle.first().unwrap_or(&report.system);
        let mut parts = vec![system.clone()];
        if self.is_failure() {
            parts.push(format!("`{invariant}` is violated at {at}"));
            parts.push(format!("it requires: {}", report.short(invariant)));
        } else {
            let why = words::first_clauses(self.proof.why());
            parts.push(format!("`{invariant}` is violated at {at}: {why}"));
        }
        parts
            .extend(violation.and_then(|found| Some(format!("known limit: {}", found.exemption?))));
        let lines = wrap(&parts.join(" · "), Font::SUBTITLE, room, 3);
        sketch.paragraph(&lines, (MARGIN, y), Style::new(Font::SUBTITLE, Token::Muted))
    }

    /// Writes the times of the steps, as far as they have room; those of the sides first.
    fn times(&self, sketch: &mut Sketch, y: Px) {
        let proof = self.proof;
        let of_sides = proof.sides.iter().rev().map(|side| proof.index.step_of(side.event).id);
        let of_faults = proof.bands.iter().flat_map(|band| [Some(band.began), band.ended]);
        let of_faults = of_faults.flatten().map(|event| event.id);
        let mut written: Vec<(Rect, String)> = Vec::new();
        for id in of_sides.chain(of_faults).chain(self.columns.keys().copied()) {
            let Some(column) = self.columns.get(&id) else { continue };
            let text = time(column.event.at);
            let area = Rect::around(column.x, y, Font::AXIS.width(&text) + 450, 100);
            if written.iter().all(|(other, known)| !other.overlaps(area) && *known != text) {
                sketch.write(&text, (column.x, y), Style::new(Font::AXIS, Token::Muted).centered());
                sketch.line((column.x, y + 80), (column.x, y + 120), Token::Lane, 8);
                written.push((area, text));
            }
        }
    }

    /// Writes the twin, the other violations and the command. Returns the height of the page.
    fn foot(&self, sketch: &mut Sketch, mut y: Px) -> Px {
        let report = self.report;
        let room = self.width - 2 * MARGIN;
        y += 200;
        if let Some(twin) = self.proof.twin() {
            let mutant = report.mutant.iter().map(|name| format!("mutant {name}"));
            let ink = if twin.is_violated { Token::Muted } else { Token::Good };
            let text: Vec<String> = [twin.sentence.to_owned()].into_iter().chain(mutant).collect();
            let mut row = Sketch::default();
            let lines = wrap(&text.join(" · "), Font::TABLE, room, 2);
            y = row.paragraph(&lines, (MARGIN, y), Style::new(Font::TABLE, ink));
            sketch.insert(row.of_class("twin"), (0, 0));
        }
        sketch.line((MARGIN, y), (self.width - MARGIN, y), Token::Grid, 10);
        let others = violations(&report.trace).map(|(_, name)| name);
        let others = others.filter(|name| *name != self.invariant());
        let others: Vec<String> = others.map(|name| format!("`{name}`")).collect();
        let mut note = "Events in order, not to scale.".to_owned();
        if !others.is_empty() {
            note = format!("{note} Also violated: {}", others.join(" · "));
        }
        let style = Style::new(Font::AXIS, Token::Muted);
        let y = sketch.paragraph(&wrap(&note, Font::AXIS, room, 2), (MARGIN, y + 170), style);
        let command = crate::lang::fragment(report.full_command());
        let mut row = Sketch::default();
        let y = row.paragraph(&wrap(&command, Font::AXIS, room, 3), (MARGIN, y), style);
        sketch.insert(row.of_class("command"), (0, 0));
        y + 80
    }

    /// The page with its first sentences.
    fn picture(
        &self,
        frame: &Sketch,
        layers: &Layers,
        sentences: usize,
        preset: Preset,
    ) -> Picture {
        let mut body = Svg::default();
        for sketch in [frame, &layers.base].into_iter().chain(&layers.sentences[..sentences]) {
            sketch.clone().of_class("proof").draw(&mut body);
        }
        let size = match preset {
            Preset::Slide | Preset::Steps => SLIDE,
            Preset::Readme => {
                let height =
                    i64::from(frame.height) * i64::from(preset.width()) / i64::from(self.width);
                (preset.width(), crate::svg::clamp_px(height))
            }
            Preset::Figure | Preset::Poster => (self.width, frame.height),
        };
        let texts: Vec<String> = self.proof.lines().into_iter().map(|line| line.text).collect();
        let content = (self.width, frame.height);
        let svg = scaled_page(size, content, &self.title(), &texts.join(". "), &body.finish());
        Picture { svg, collisions: layers.collisions.clone() }
    }
}
