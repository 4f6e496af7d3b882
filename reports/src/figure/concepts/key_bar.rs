//! A few keys in a row, with their holders: one bar for each phase.

use super::placement::{Hues, Phase, Stored, listed};
use super::{HEADING, HEADING_WIDTH, REMARK, explain};
use crate::sort::Sort;
use crate::story::Scene;
use crate::svg::sketch::{Sketch, Style};
use crate::svg::{Font, Px, Rect, Token, count_px, cut};

/// Among more positions, the keys are too sparse to stand for them.
const POSITIONS_MAX: u64 = 64;
const CELL_MAX: Px = 1_000;
const BAR_HEIGHT: Px = 500;
const BAR_PITCH: Px = 640;
const NAME: Font = Font::CELL;

/// What all bars share.
struct Bars<'b> {
    scene: &'b Scene<'b>,
    hues: Hues,
    /// The keys of all phases, in the order of their columns.
    columns: Vec<&'b str>,
    cell: Px,
}

/// The keys of one bar.
struct Keys<'k> {
    stored: Vec<Stored<'k>>,
    moved: Vec<Stored<'k>>,
    /// Those that were created during the phase.
    created: Vec<Stored<'k>>,
}

pub(super) fn sketch(scene: &Scene<'_>, phases: &[Phase<'_>], width: Px) -> Option<Sketch> {
    let keys = phases.iter().flat_map(|phase| phase.at_end.keys());
    let mut columns: Vec<&str> = keys.map(|key| key.key).collect();
    columns.order_by(|key| (key.len(), *key));
    columns.dedup();
    let least = columns.iter().map(|key| NAME.width(key)).max()? + 80;
    let cell = ((width - HEADING_WIDTH) / count_px(columns.len())).min(CELL_MAX);
    if cell < least || phases.iter().any(|phase| phase.at_end.last() >= POSITIONS_MAX) {
        return None;
    }
    let bars = Bars { scene, hues: Hues::of(phases), columns, cell };
    let mut sketch = Sketch::default();
    let mut all: Vec<Keys<'_>> = Vec::new();
    for (phase, n) in phases.iter().zip(0..) {
        let keys = Keys::of(phase, all.last());
        sketch.insert(bars.bar(phase, &keys), (0, n * BAR_PITCH));
        all.push(keys);
    }
    let y = sketch.height + 200;
    let mut x = HEADING_WIDTH;
    if all.iter().any(|keys| !keys.created.is_empty()) {
        x = explain(&mut sketch, (x, y), [Token::Ink; 2], "newly written key");
    }
    if all.iter().any(|keys| !keys.moved.is_empty()) {
        let words = match &all[..] {
            [old, new] => format!("{} of {} keys move", new.moved.len(), old.stored.len()),
            _ => "key that has moved".to_owned(),
        };
        explain(&mut sketch, (x, y), [Token::Highlight, Token::Warn], &words);
    }
    sketch.height = y + 80;
    Some(sketch.of_class("concept key-bar"))
}

impl<'k> Keys<'k> {
    fn of(phase: &Phase<'k>, previous: Option<&Self>) -> Self {
        let stored = phase.at_end.keys();
        let earlier = previous.map_or(&[][..], |keys| &keys.stored);
        let at_begin = phase.at_begin.keys();
        let moved = stored.iter().filter(|key| key.has_moved(earlier)).cloned().collect();
        let created = stored.iter().filter(|key| key.among(&at_begin).is_none()).cloned().collect();
        Self { stored, moved, created }
    }
}

impl Bars<'_> {
    fn left(&self, key: &Stored<'_>) -> Px {
        let column = self.columns.iter().position(|name| *name == key.key).unwrap_or(0);
        HEADING_WIDTH + self.cell * count_px(column)
    }

    fn bar(&self, phase: &Phase<'_>, keys: &Keys<'_>) -> Sketch {
        let mut sketch = Sketch::default();
        sketch.height = BAR_HEIGHT;
        sketch.write(&phase.heading(), (0, 160), HEADING);
        let label = cut(phase.at_end.label(), REMARK.font, HEADING_WIDTH - 50);
        sketch.write(&label, (0, 350), REMARK);
        // Neighbors at one position are a range, and share a box.
        let ranges = keys
            .stored
            .chunk_by(|one, next| one.position == next.position && one.holders == next.holders);
        for range in ranges {
            let holders = &range[0].holders;
            let left = self.left(&range[0]);
            let width = self.left(&range[range.len() - 1]) + self.cell - 40 - left;
            let area = Rect::new(left, 0, width, BAR_HEIGHT);
            let hue = self.hues.ink(holders[0]);
            sketch.tile(area, self.hues.tint(holders[0]), hue);
            let names = cut(&listed(self.scene, holders), NAME, width);
            sketch.write(&names, (area.mid_x(), 380), Style::new(NAME, hue).centered());
        }
        for key in &keys.stored {
            let x = self.left(key) + self.cell / 2 - 20;
            let area = Rect::around(x, 150, (self.cell - 100).min(NAME.width(key.key) + 200), 200);
            let mut style = Style::new(Font::NOTE, Token::Ink);
            if keys.created.contains(key) {
                sketch.tile(area, Token::Ink, Token::Ink);
                style = Style::new(NAME, Token::Bg);
            } else if keys.moved.contains(key) {
                sketch.tile(area, Token::Highlight, Token::Warn);
                style = Style::new(NAME, Token::Ink);
            }
            sketch.write(key.key, (x, 150), style.centered());
        }
        sketch
    }
}
