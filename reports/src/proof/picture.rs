//! The rows as a figure: time runs down, with a lane for each node at the left.

use std::cmp::Reverse;
use std::ops::Range;

use sim_engine::{EventId, NodeId, VecMap};

use super::outage::page_size;
use super::{Account, Row, Tone};
use crate::lang::fragment;
use crate::preset::Preset;
use crate::report::{Report, main_clause, violations};
use crate::sort::Sort;
use crate::svg::shapes::{rect, scaled_page};
use crate::svg::sketch::{Point, Sketch, Style};
use crate::svg::{Font, HUES, Px, Rect, Segment, Svg, Token, count_px, cut, wrap};
use crate::words;

const MARGIN: Px = 240;
/// The right edge of the numbers, and of the times.
const NUMBERS: Px = MARGIN + 190;
const TIMES: Px = NUMBERS + 700;
/// The least and the greatest distance of lanes.
const PITCH_MIN: Px = 380;
const PITCH_MAX: Px = 760;
/// The least room for the words. With many lanes, the page is wider than its preset.
const WORDS_MIN: Px = 7_000;
/// From the top of a row to the middle of its first line.
const FIRST_LINE: Px = 125;
const ROWS_ON_STEP: usize = 5;
const ROWS_ON_SLIDE: usize = 8;
const LINES_MAX: usize = 3;
const SUMMARY: Font = Font::new(130, 600);
const NOTE: Font = Font::LEGEND;

/// One picture. For [`Preset::Steps`], a slide has a few rows, and the last one the ending.
pub(super) fn pages(report: &Report, account: &Account, preset: Preset) -> Vec<String> {
    let page = Page::of(report, account, preset);
    let mut positions: Vec<usize> = (0..account.rows.len()).collect();
    if preset == Preset::Steps {
        let slides = positions.chunks(ROWS_ON_STEP).map(|rows| page.draw(rows, false));
        return slides.chain([page.draw(&[], true)]).collect();
    }
    if preset == Preset::Slide {
        // One slide has room for the rows that are wrong, and for the last ones before them.
        positions.order_by(|position| Reverse((account.rows[*position].is_wrong(), *position)));
        positions.truncate(ROWS_ON_SLIDE);
        positions.order();
    }
    vec![page.draw(&positions, true)]
}

struct Page<'p> {
    report: &'p Report,
    account: &'p Account,
    preset: Preset,
    lanes: VecMap<NodeId, Px>,
    pitch: Px,
    /// The left edge of the words.
    left: Px,
    width: Px,
}

const fn ink(tone: Tone) -> Token {
    match tone {
        Tone::Step | Tone::Caption => Token::Ink,
        Tone::Fault => Token::Warn,
        Tone::Wrong => Token::Fault,
        Tone::Values => Token::Muted,
        Tone::Change => Token::Epoch(0),
    }
}

impl<'p> Page<'p> {
    fn of(report: &'p Report, account: &'p Account, preset: Preset) -> Self {
        let list = &report.trace.node_list;
        let mut nodes: Vec<NodeId> = account.rows.iter().filter_map(|row| row.node).collect();
        nodes.order_by(|node| (!list.node_spec(*node).is_client, *node));
        nodes.dedup();
        let names = nodes.iter().map(|node| Font::LABEL.width(&words::name(list, *node)) + 70);
        let pitch = names.fold(PITCH_MIN, Px::max).min(PITCH_MAX);
        let lane = |(position, node): (usize, &NodeId)| {
            (*node, TIMES + 60 + pitch * count_px(position) + pitch / 2)
        };
        let lanes = nodes.iter().enumerate().map(lane).collect();
        let left = TIMES + 160 + pitch * count_px(nodes.len());
        let width = preset.width().max(left + WORDS_MIN + MARGIN);
        Self { report, account, preset, lanes, pitch, left, width }
    }

    fn draw(&self, rows: &[usize], has_ending: bool) -> String {
        let mut sketch = Sketch::default();
        let mut y = self.head(&mut sketch);
        if !rows.is_empty() {
            y = self.rows(&mut sketch, rows, y);
        }
        if has_ending {
            y = self.ending(&mut sketch, y);
        }
        let height = self.foot(&mut sketch, y);
        let mut body = Svg::default();
        sketch.of_class("rows").draw(&mut body);
        let about = fragment(self.account.texts().join(". "));
        let content = (self.width, height);
        let size = page_size(self.preset, content);
        scaled_page(size, content, &self.title(), &about, &body.finish())
    }

    /// False for the expected violation of a scenario, which has a title of its own.
    fn is_failure(&self) -> bool {
        self.report.subject.is_some() || !self.report.is_met()
    }

    fn title(&self) -> String {
        let why = &self.account.why;
        if self.is_failure() {
            format!("Violation: {}", main_clause(why).unwrap_or(why))
        } else {
            self.report.headline()
        }
    }

    /// Writes the title, the settings and the rule that is violated. Returns where they end.
    fn head(&self, sketch: &mut Sketch) -> Px {
        let report = self.report;
        let room = self.width - 2 * MARGIN;
        let title = wrap(&self.title(), Font::TITLE, room, 3);
        let y = sketch.paragraph(&title, (MARGIN, 300), Style::new(Font::TITLE, Token::Ink));
        let invariant = self.account.invariant;
        let violated = format!("`{invariant}` is violated at {}", words::moment(self.account.at));
        let mut parts = if self.is_failure() {
            vec![violated, format!("it requires: {}", report.short(invariant))]
        } else {
            vec![format!("{violated}: {}", words::first_clauses(&self.account.why))]
        };
        let result = report.outcome.invariants.iter().find(|result| result.name == invariant);
        let exemption = result.and_then(|result| result.violation.as_ref()?.exemption);
        let setting = report.finding_on(invariant).and_then(|finding| finding.setting.clone());
        parts.extend(setting.or_else(|| Some(format!("known limit: {}", exemption?))));
        let mut settings = report.subtitle.clone();
        settings.extend(report.mutant.iter().map(|name| format!("mutant {name}")));
        let mut lines = wrap(&parts.join(" · "), Font::SUBTITLE, room, 3);
        lines.extend(wrap(&settings.join(" · "), Font::SUBTITLE, room, 2));
        sketch.paragraph(&lines, (MARGIN, y), Style::new(Font::SUBTITLE, Token::Muted))
    }

    /// Draws rows below the names of the lanes. Returns where they end.
    fn rows(&self, sketch: &mut Sketch, positions: &[usize], top: Px) -> Px {
        for (node, x) in &self.lanes {
            let name = words::name(&self.report.trace.node_list, *node);
            let name = cut(&fragment(name), Font::LABEL, self.pitch - 30);
            sketch.write(&name, (*x, top + 60), Style::new(Font::LABEL, Token::Ink).centered());
        }
        let mut y = top + 170;
        let mut marks = Sketch::default();
        let mut dots: VecMap<EventId, Point> = VecMap::new();
        for &position in positions {
            let row = &self.account.rows[position];
            let mut words = Sketch::default();
            let bottom = self.words(&mut words, position, y);
            self.ground(sketch, position, y..bottom);
            sketch.insert(words.of_class("row"), (0, 0));
            if let Some(x) = row.node.and_then(|node| self.lanes.get(&node)) {
                let dot = (*x, y + FIRST_LINE);
                dots.insert(row.event, dot);
                self.messages(&mut marks, row, dot, &dots);
                marks.disc(dot, 38, ink(row.tone()), Token::Bg);
            }
            y = bottom;
        }
        sketch.insert(marks, (0, 0));
        y
    }

    /// Writes the number, the time and the lines of a row. Returns where it ends.
    fn words(&self, sketch: &mut Sketch, position: usize, top: Px) -> Px {
        let row = &self.account.rows[position];
        let mut y = top + FIRST_LINE;
        self.margin(sketch, position, y);
        let room = self.width - MARGIN - self.left;
        let summary = wrap(&fragment(row.summary()), SUMMARY, room, LINES_MAX);
        y = sketch.paragraph(&summary, (self.left, y), Style::new(SUMMARY, ink(row.tone())));
        // One slide has no room for all values.
        let is_brief = self.preset == Preset::Slide && !row.is_wrong();
        if !is_brief {
            for note in &row.notes {
                let font = if note.tone == Tone::Wrong { SUMMARY } else { NOTE };
                let lines = wrap(&note.text, font, room, LINES_MAX);
                y = sketch.paragraph(&lines, (self.left, y), Style::new(font, ink(note.tone)));
            }
        }
        y - 40
    }

    fn margin(&self, sketch: &mut Sketch, position: usize, y: Px) {
        let style = Style::new(Font::AXIS, Token::Muted).ending();
        sketch.write(&(position + 1).to_string(), (NUMBERS, y), style);
        sketch.write(&words::moment(self.account.rows[position].at), (TIMES, y), style);
    }

    /// Draws the ground of a row and its part of the lanes. A leader has a bar from its step on.
    fn ground(&self, sketch: &mut Sketch, position: usize, ys: Range<Px>) {
        let row = &self.account.rows[position];
        let fill = match row.tone() {
            Tone::Wrong => Token::FaultTint,
            Tone::Fault => Token::Neutral,
            _ => Token::Surf,
        };
        // A thin gap separates the rows.
        let height = ys.end - ys.start - 12;
        let area = Rect::new(MARGIN - 80, ys.start, self.width - 2 * MARGIN + 160, height);
        sketch.put(rect(area).fill(fill));
        let middle = ys.start + FIRST_LINE;
        let before = position.checked_sub(1).map(|earlier| &self.account.rows[earlier]);
        for (state, from, to) in [(before, ys.start, middle), (Some(row), middle, ys.end)] {
            let standings = state.iter().flat_map(|row| &row.standings);
            for (node, standing) in standings.filter(|(_, standing)| standing.leads) {
                let Some(x) = self.lanes.get(node) else { continue };
                let hue = u8::try_from(standing.epoch % u64::from(HUES)).unwrap_or(0);
                sketch.line((*x, from), (*x, to), Token::Epoch(hue), 50);
            }
        }
        for x in self.lanes.values() {
            sketch.line((*x, ys.start), (*x, ys.end), Token::Lane, 8);
        }
    }

    /// Draws the message that a row receives, and those of its messages that are lost.
    fn messages(&self, sketch: &mut Sketch, row: &Row, dot: Point, dots: &VecMap<EventId, Point>) {
        if let Some(from) = row.source.and_then(|source| dots.get(&source)) {
            let tip = Segment::new(*from, dot).near_end(45, 0);
            sketch.line(*from, tip, Token::Ink, 11);
            sketch.tip(Segment::new(*from, tip), 85, Token::Ink);
        }
        for x in row.lost.iter().filter_map(|node| self.lanes.get(node)) {
            let reach = (x - dot.0).signum() * self.pitch * 45 / 100;
            let end = (dot.0 + reach, dot.1 + 50);
            sketch.line(dot, end, Token::Fault, 11);
            sketch.cross(end, 32);
        }
    }

    /// Writes the sides, the states and the remarks. Returns where they end.
    fn ending(&self, sketch: &mut Sketch, top: Px) -> Px {
        let account = self.account;
        let left = TIMES + 160;
        let room = self.width - MARGIN - left;
        let mut y = top + 220;
        sketch.write(account.ending(), (MARGIN, y), Style::new(Font::TABLE, Token::Ink));
        y += 220;
        for side in &account.sides {
            let mut line = Sketch::default();
            if let Some(text) = &side.text {
                self.margin(&mut line, side.row, y);
                let lines = wrap(text, SUMMARY, room, LINES_MAX);
                y = line.paragraph(&lines, (left, y), Style::new(SUMMARY, Token::Fault));
            }
            sketch.insert(line.of_class("side"), (0, 0));
        }
        y = self.states(sketch, (left, y + 40));
        for remark in &account.remarks {
            let lines = wrap(remark, SUMMARY, room, LINES_MAX);
            y = sketch.paragraph(&lines, (left, y), Style::new(SUMMARY, Token::Ink));
        }
        y - 100
    }

    fn states(&self, sketch: &mut Sketch, (left, top): Point) -> Px {
        let states = &self.account.states;
        let names = states.lines.iter().map(|line| line.name.as_str());
        let mut columns: Vec<Vec<&str>> = vec![[""].into_iter().chain(names).collect()];
        for (column, head) in states.heads.iter().enumerate() {
            let values = states.lines.iter().map(|line| line.values[column].as_str());
            columns.push([head.as_str()].into_iter().chain(values).collect());
        }
        let mut x = left;
        let mut y = top;
        for texts in columns {
            y = top;
            let mut width = 0;
            for (line, text) in texts.into_iter().enumerate() {
                let style = match line.checked_sub(1).map(|line| states.lines[line].differs) {
                    None => Style::new(SUMMARY, Token::Ink),
                    Some(true) => Style::new(SUMMARY, ink(Tone::Change)),
                    Some(false) => Style::new(NOTE, Token::Muted),
                };
                let text = fragment(text.to_owned());
                width = style.font.width(&text).max(width);
                sketch.write(&text, (x, y), style);
                y += SUMMARY.leading();
            }
            x += width + 300;
        }
        for (line, _) in states.lines.iter().enumerate().filter(|(_, line)| line.differs) {
            let at = (left - 160, top + SUMMARY.leading() * count_px(line + 1));
            sketch.write("≠", at, Style::new(SUMMARY, ink(Tone::Change)));
        }
        if states.lines.is_empty() { top } else { y + 40 }
    }

    /// Writes the legend, the other violations and the command. Returns the height of the page.
    fn foot(&self, sketch: &mut Sketch, top: Px) -> Px {
        let room = self.width - 2 * MARGIN;
        let y = top + 120;
        sketch.line((MARGIN, y), (self.width - MARGIN, y), Token::Grid, 10);
        let others = violations(&self.report.trace).map(|(_, name)| name);
        let others = others.filter(|name| *name != self.account.invariant);
        let others: Vec<String> = others.map(|name| format!("`{name}`")).collect();
        let mut note = "Time runs down. A bar is a leader, and ✕ a lost message.".to_owned();
        if !others.is_empty() {
            note = format!("{note} Also violated: {}", others.join(" · "));
        }
        let style = Style::new(Font::AXIS, Token::Muted);
        let y = sketch.paragraph(&wrap(&note, Font::AXIS, room, 2), (MARGIN, y + 170), style);
        let command = wrap(&fragment(self.report.full_command()), Font::AXIS, room, 3);
        let mut line = Sketch::default();
        let y = line.paragraph(&command, (MARGIN, y), style);
        sketch.insert(line.of_class("command"), (0, 0));
        y + 80
    }
}
