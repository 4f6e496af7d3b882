//! Shows who owns each range of slots, with one bar for each phase of a run.
//!
//! ```text
//! slots     0–5460     5461–8191    8192–16383
//! before  [ redis1 ] [  redis2  ] [   redis2   ]
//! after   [ redis1 ] [  redis3  ] [   redis2   ]
//! ```

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use sim_engine::NodeId;

use super::placement::{Phase, Placement, listed};
use super::{HEADING, HEADING_WIDTH, REMARK};
use crate::sort::IntoSet;
use crate::story::Scene;
use crate::svg::sketch::{Sketch, Style};
use crate::svg::{Font, Px, Rect, Token, clamp_px, cut};

/// The middle of the headings of the columns, and the top of the first bar.
const HEADINGS_Y: Px = 80;
const TOP: Px = 220;
const BAR_HEIGHT: Px = 320;
const BAR_GAP: Px = 120;
/// The room for the line below a bar that says where the keys are.
const KEYS_HEIGHT: Px = 170;
/// The part of the gap below the last bar that the sketch doesn't need.
const UNUSED_BELOW: Px = 80;

const COLUMN_GAP: Px = 30;
/// A column is at least this much wider than its widest text.
const COLUMN_PADDING: Px = 160;
const CORNER_WIDTH: Px = HEADING_WIDTH - 50;
/// Of more keys, the nodes may have named only some.
const KEYS_MAX: usize = 32;
const NAME: Font = Font::CELL;

/// Positions that have the same owners in each phase.
struct Column {
    positions: RangeInclusive<u64>,
    /// One for each phase.
    cells: Vec<Cell>,
    left: Px,
    width: Px,
}

/// The positions of a column in one phase.
#[derive(PartialEq, Eq)]
struct Cell {
    owners: Vec<NodeId>,
    /// The node to which they are being handed over.
    target: Option<NodeId>,
}

/// Draws the bars. Returns `None` if the ranges never change, or if they don't fit the width.
pub(super) fn sketch(scene: &Scene<'_>, phases: &[Phase<'_>], width: Px) -> Option<Sketch> {
    let first = &phases[0].at_end;
    let is_one_space = phases.iter().all(|phase| phase.at_end.last() == first.last());
    if !is_one_space || !(do_ranges_change(scene, phases) || has_unowned_range(first)) {
        return None;
    }
    let columns = columns(scene, phases, width)?;
    let changing: Vec<_> = columns.iter().filter(|column| column.changes()).collect();

    let mut sketch = Sketch::default();
    sketch.write(&cut(first.label(), REMARK.font, CORNER_WIDTH), (0, HEADINGS_Y), REMARK);
    for column in &columns {
        let style = if column.changes() { Style::new(NAME, Token::Ink) } else { REMARK };
        sketch.write(&column.heading(), (column.middle(), HEADINGS_Y), style.centered());
    }

    let mut y = TOP;
    for (index, phase) in phases.iter().enumerate() {
        sketch.write(&phase.heading(), (0, y + BAR_HEIGHT / 2), HEADING);
        for column in &columns {
            let area = Rect::new(column.left, y, column.width - COLUMN_GAP, BAR_HEIGHT);
            column.cells[index].draw(&mut sketch, scene, area, column.changes());
        }
        y += BAR_HEIGHT + BAR_GAP;

        // If only one range changes, there is room to name its keys.
        if let [column] = changing[..] {
            let keys = column.keys(scene, &phase.at_end);
            let half = REMARK.font.width(&keys).min(width) / 2;
            let x = column.middle().clamp(half, width - half);
            let style = Style::new(REMARK.font, Token::Ink).centered();
            sketch.write(&cut(&keys, REMARK.font, width), (x, y), style);
            y += if keys.is_empty() { 0 } else { KEYS_HEIGHT };
        }
    }

    sketch.height = y - UNUSED_BELOW;
    Some(sketch.of_class("concept slot-bar"))
}

/// The first positions of the ranges that nodes own, hand over or leave out.
fn edges(placement: &Placement<'_>) -> BTreeSet<u64> {
    let claims = placement.claims().into_iter().map(|claim| claim.positions);
    let handovers = placement.migrations().into_iter().map(|open| open.position..=open.position);
    let edges = claims.chain(handovers);
    let edges = edges.flat_map(|range| [*range.start(), range.end().saturating_add(1)]);
    edges.chain([0]).filter(|edge| *edge <= placement.last()).into_set()
}

/// True if the ranges themselves change. A range that passes on whole after a failure is a
/// failover, which has its own table.
fn do_ranges_change(scene: &Scene<'_>, phases: &[Phase<'_>]) -> bool {
    let first = edges(&phases[0].at_end);
    phases.iter().map(|phase| edges(&phase.at_end)).any(|edges| {
        // An edge between two owners that are down only seems to disappear.
        !edges.is_subset(&first) || (edges != first && scene.downs.is_empty())
    })
}

fn has_unowned_range(placement: &Placement<'_>) -> bool {
    edges(placement).into_iter().any(|edge| Cell::of(placement, edge).owners.is_empty())
}

/// The columns: as wide as their words need, and the rest in proportion to their positions.
fn columns(scene: &Scene<'_>, phases: &[Phase<'_>], width: Px) -> Option<Vec<Column>> {
    let last = phases[0].at_end.last();
    let edges = phases.iter().flat_map(|phase| edges(&phase.at_end)).into_set();
    let ends = edges.iter().skip(1).map(|next| next - 1).chain([last]);

    let mut spare = width - HEADING_WIDTH + COLUMN_GAP;
    let mut columns = Vec::new();
    for (first, end) in edges.iter().zip(ends) {
        let cells = phases.iter().map(|phase| Cell::of(&phase.at_end, *first)).collect();
        let mut column = Column { positions: *first..=end, cells, left: 0, width: 0 };
        let texts = column.cells.iter().map(|cell| cell.words(scene)).chain([column.heading()]);
        column.width = texts.map(|text| NAME.width(&text)).max()? + COLUMN_PADDING;
        spare -= column.width;
        if spare < 0 {
            return None;
        }
        columns.push(column);
    }

    let mut left = HEADING_WIDTH;
    for column in &mut columns {
        let count = i128::from(column.positions.end() - column.positions.start()) + 1;
        let extra = i128::from(spare) * count / (i128::from(last) + 1);
        column.width += clamp_px(i64::try_from(extra).unwrap_or(0));
        column.left = left;
        left += column.width;
    }
    Some(columns)
}

impl Column {
    const fn middle(&self) -> Px {
        self.left + self.width / 2
    }

    fn changes(&self) -> bool {
        self.cells.iter().any(|cell| *cell != self.cells[0])
    }

    fn heading(&self) -> String {
        let first = self.positions.start();
        let last = self.positions.end();
        if first == last { first.to_string() } else { format!("{first}–{last}") }
    }

    /// The keys of the column, by their holders.
    fn keys(&self, scene: &Scene<'_>, placement: &Placement<'_>) -> String {
        let mut keys = placement.keys();
        if keys.len() > KEYS_MAX {
            return String::new();
        }
        keys.retain(|key| self.positions.contains(&key.position));
        let holders = keys.iter().flat_map(|key| key.holders.iter().copied()).into_set();
        let of_holder = |node| {
            let own = keys.iter().filter(|key| key.holders.contains(&node)).map(|key| key.key);
            format!("{} stores {}", listed(scene, &[node]), own.collect::<Vec<_>>().join(", "))
        };
        holders.into_iter().map(of_holder).collect::<Vec<_>>().join(" · ")
    }
}

impl Cell {
    fn of(placement: &Placement<'_>, position: u64) -> Self {
        let mut claims = placement.claims();
        claims.retain(|claim| claim.positions.contains(&position));
        let handover = placement.migrations().into_iter().find(|open| open.position == position);
        let owners = claims.into_iter().map(|claim| claim.owner).collect();
        Self { owners, target: handover.map(|open| open.to) }
    }

    fn words(&self, scene: &Scene<'_>) -> String {
        let owners = listed(scene, &self.owners);
        match self.target {
            _ if self.owners.is_empty() => "no owner".to_owned(),
            Some(target) => format!("{owners} → {}", listed(scene, &[target])),
            None => owners,
        }
    }

    /// Owners have no hues: in the timeline below, these stand for epochs.
    fn draw(&self, sketch: &mut Sketch, scene: &Scene<'_>, area: Rect, changes: bool) {
        let [ground, edge, ink] = match self.owners[..] {
            [_] if self.target.is_some() => [Token::Highlight, Token::Warn, Token::Ink],
            [_] if changes => [Token::Ink, Token::Ink, Token::Bg],
            [_] => [Token::Neutral, Token::Muted, Token::Ink],
            _ => [Token::Fault, Token::Fault, Token::Onfill],
        };
        sketch.tile(area, ground, edge);
        let middle = (area.mid_x(), area.mid_y());
        sketch.write(&self.words(scene), middle, Style::new(NAME, ink).centered());
    }
}
