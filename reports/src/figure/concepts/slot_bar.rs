//! The ranges of slots with their owners: one bar for each phase.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use sim_engine::NodeId;

use super::placement::{Phase, Placement, listed};
use super::{HEADING, HEADING_WIDTH, REMARK};
use crate::sort::IntoSet;
use crate::story::Scene;
use crate::svg::sketch::{Sketch, Style};
use crate::svg::{Font, Px, Rect, Token, clamp_px, cut};

const TOP: Px = 220;
const BAR_HEIGHT: Px = 320;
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

pub(super) fn sketch(scene: &Scene<'_>, phases: &[Phase<'_>], width: Px) -> Option<Sketch> {
    let space = &phases[0].at_end;
    if phases.iter().any(|phase| phase.at_end.last() != space.last()) || !is_recut(scene, phases) {
        return None;
    }
    let columns = columns(scene, phases, width)?;
    let mut sketch = Sketch::default();
    sketch.write(&cut(space.label(), REMARK.font, HEADING_WIDTH - 50), (0, 80), REMARK);
    for column in &columns {
        let style = if column.changes() { Style::new(NAME, Token::Ink) } else { REMARK };
        sketch.write(&column.heading(), (column.left + column.width / 2, 80), style.centered());
    }
    let mut y = TOP;
    for (index, phase) in phases.iter().enumerate() {
        sketch.write(&phase.heading(), (0, y + BAR_HEIGHT / 2), HEADING);
        for column in &columns {
            let area = Rect::new(column.left, y, column.width - 30, BAR_HEIGHT);
            column.cells[index].draw(&mut sketch, scene, area, column.changes());
        }
        y += BAR_HEIGHT + 120;
        // Keys are named if they belong to the only range that changes.
        if let [column] = columns.iter().filter(|column| column.changes()).collect::<Vec<_>>()[..] {
            let keys = column.keys(scene, &phase.at_end);
            let half = REMARK.font.width(&keys).min(width) / 2;
            let x = (column.left + column.width / 2).clamp(half, width - half);
            let style = Style::new(REMARK.font, Token::Ink).centered();
            sketch.write(&cut(&keys, REMARK.font, width), (x, y), style);
            y += if keys.is_empty() { 0 } else { 170 };
        }
    }
    sketch.height = y - 80;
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
fn is_recut(scene: &Scene<'_>, phases: &[Phase<'_>]) -> bool {
    let first = edges(&phases[0].at_end);
    let is_recut = |phase: &Phase<'_>| {
        let edges = edges(&phase.at_end);
        // The edge between two owners that are down is unknown.
        !edges.is_subset(&first) || (edges != first && scene.downs.is_empty())
    };
    let has_gap = |phase: &Phase<'_>| {
        first.iter().any(|edge| Cell::of(&phase.at_end, *edge).owners.is_empty())
    };
    phases.iter().any(is_recut) || has_gap(&phases[0])
}

/// The columns: as wide as their words need, and the rest in proportion to their positions.
fn columns(scene: &Scene<'_>, phases: &[Phase<'_>], width: Px) -> Option<Vec<Column>> {
    let last = phases[0].at_end.last();
    let edges = phases.iter().flat_map(|phase| edges(&phase.at_end)).into_set();
    let ends = edges.iter().skip(1).map(|next| next - 1).chain([last]);
    let mut spare = width - HEADING_WIDTH + 30;
    let mut columns = Vec::new();
    for (first, end) in edges.iter().zip(ends) {
        let cells = phases.iter().map(|phase| Cell::of(&phase.at_end, *first)).collect();
        let mut column = Column { positions: *first..=end, cells, left: 0, width: 0 };
        let texts = column.cells.iter().map(|cell| cell.words(scene)).chain([column.heading()]);
        column.width = texts.map(|text| NAME.width(&text)).max()? + 160;
        spare = Some(spare - column.width).filter(|spare| *spare >= 0)?;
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
