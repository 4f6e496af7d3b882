//! Snapshots as tables of logs, with one column for each index.

use std::collections::BTreeSet;

use sim_engine::{Cell, Meaning, NodeId};

use super::entries::{Entry, entry};
use super::replaced::{count_lost, first_lost, is_no_op, replaced};
use super::snapshots::{Shot, is_tangled};
use super::statement::name_of_removed;
use crate::figure::layout::{Snapshot, SnapshotCell, SnapshotRow, entry_sign};
use crate::lang::{fragment, translate};
use crate::sort::IntoSet;
use crate::story::{Positions, Scene, facts};
use crate::svg::{Font, Px, cut};
use crate::words;

pub(crate) const CELL_GAP: Px = 40;
/// The font of an entry's epoch.
pub(crate) const SIGN: Font = Font::new(110, 500);
/// The maximum number of entries of a log that is shown in full.
const WHOLE_MAX: usize = 14;
/// The maximum width of a value, and of a row's name.
const VALUE_MAX: Px = 1_800;
const NAME_MAX: Px = 1_000;
/// A log that is too wide shows at most this many entries, and finally one with a shorter value.
const PART_MAX: usize = 6;
const SHORT_VALUES: [Px; 2] = [700, 350];
/// A part with room for this many entries includes the first one.
const WITH_FIRST_MIN: usize = 5;
/// The most entries that a part shows besides the first one.
const FOCUS_MAX: usize = 4;

/// The padding of a cell with an entry, and between its value and its epoch.
const ENTRY_PADDING: Px = 115;
const SIGN_GAP: Px = 50;
const SNAPSHOT_PADDING: Px = 80;
/// The width of a cell with an ellipsis, or without anything.
const EMPTY_WIDTH: Px = 180;

/// How much a table shows.
#[derive(Clone, Copy, Debug)]
pub(super) struct Size {
    /// The maximum number of entries in a row.
    entries: usize,
    /// The maximum width of a value.
    value: Px,
    /// True if only entries that the text mentions have a value beside their epoch.
    is_terse: bool,
}

impl Size {
    /// Whole logs, whole logs with fewer values, fewer entries, shorter values.
    pub(super) fn descending() -> impl Iterator<Item = Self> {
        let whole = Self { entries: WHOLE_MAX, value: VALUE_MAX, is_terse: false };
        let parts = (1..=PART_MAX).rev().map(move |entries| Self { entries, ..whole });
        let short = SHORT_VALUES.map(|value| Self { entries: 1, value, ..whole });
        [whole, Self { is_terse: true, ..whole }].into_iter().chain(parts).chain(short)
    }
}

/// Fills the table of one of the snapshots.
pub(super) fn fill(
    table: &mut Snapshot,
    scene: &Scene<'_>,
    (shots, which): (&[Shot], usize),
    committed: &BTreeSet<Entry>,
    size: Size,
) {
    let logs = Logs::new(scene, (shots, which), committed, size);
    table.rows = (0..logs.shot.nodes.len()).map(|line| logs.row(line)).collect();

    let positions = Positions::of(scene.trace);
    let names = table.rows.iter().map(|row| Font::OP.width(&row.name));
    table.position = positions.name;
    table.name_width = names.fold(Font::KIND.width(positions.name), Px::max);

    // A column is as wide as its heading and its widest cell.
    table.columns.clear();
    for (column, index) in logs.indices.iter().enumerate() {
        let heading = index.map(|index| positions.number(index).to_string()).unwrap_or_default();
        let cells = table.rows.iter().filter_map(|row| row.cells.get(column));
        let width = cells.map(cell_width).fold(Font::KIND.width(&heading), Px::max);
        table.columns.push((heading, width));
    }
}

/// What the rows of one table share.
struct Logs<'t> {
    scene: &'t Scene<'t>,
    shots: &'t [Shot],
    /// The snapshot of this table, and its position in `shots`.
    shot: &'t Shot,
    which: usize,
    committed: &'t BTreeSet<Entry>,
    size: Size,
    /// The index of each column. `None` stands for an ellipsis.
    indices: Vec<Option<u64>>,
    /// The indices that the sentence below some table describes.
    mentioned: Vec<u64>,
    has_versions: bool,
}

impl<'t> Logs<'t> {
    fn new(
        scene: &'t Scene<'t>,
        (shots, which): (&'t [Shot], usize),
        committed: &'t BTreeSet<Entry>,
        size: Size,
    ) -> Self {
        let shot = &shots[which];
        let losses = shot.nodes.iter().map(|(node, _)| replaced(shots, which, *node));
        let first_replaced = losses.filter_map(|gone| Some(gone.first()?.index)).into_set();
        let indices = without_no_ops(scene, shot, &indices(shot, &first_replaced, size.entries));

        let simple = shots.iter().filter(|shot| !is_tangled(&shot.logs()));
        let mentioned = simple.filter_map(|shot| shot.difference).collect();
        let has_versions = has_versions(scene);
        Self { scene, shots, shot, which, committed, size, indices, mentioned, has_versions }
    }

    fn row(&self, line: usize) -> SnapshotRow {
        let Self { scene, shot, .. } = *self;
        let (server, log) = &shot.nodes[line];
        let name = words::name(&scene.trace.node_list, *server);
        let snapshot = shot.compacted_until.get(server).copied().unwrap_or(0);
        let gone =
            if self.has_versions { Vec::new() } else { replaced(self.shots, self.which, *server) };

        // The values that the scenario asks for come before the note.
        let mut note = self.note(line, &gone);
        let mut parts: Vec<String> = named_values(scene, *server, shot).collect();
        if !parts.is_empty() {
            parts.extend((!note.is_empty()).then(|| translate(&note).into_owned()));
            note = fragment(parts.join(", "));
        }

        let log = log.as_deref();
        SnapshotRow {
            name: cut(&name, Font::OP, Font::OP.scaled(NAME_MAX)),
            cells: cells(log.unwrap_or_default(), snapshot, &self.indices, |it| {
                self.entry_cell(it)
            }),
            commit_line: scene.commit_line().and_then(|_| commit_line(log?, &self.indices)),
            note,
            is_loss: first_lost(scene, &gone, self.committed).is_some(),
        }
    }

    /// The words after a row. `gone` has the entries that it has lost since the previous table.
    fn note(&self, line: usize, gone: &[Entry]) -> String {
        let Self { scene, shot, committed, .. } = *self;
        if let Some(lost) = first_lost(scene, gone, committed) {
            return match count_lost(scene, gone, committed) {
                0 | 1 => format!("lost {}", lost.value),
                count => format!("lost {} and {} more", lost.value, count - 1),
            };
        }

        let (node, _) = shot.nodes[line];
        match gone {
            _ if scene.is_down(node, shot.at) => scene.absence(node, shot.at).to_owned(),
            // A lesson says in its heading what matters.
            [] if scene.lesson.is_declared() || self.has_versions => String::new(),
            [] => commit_note(scene, shot, line, committed).to_owned(),
            [_] if self.size.is_terse => "1 entry removed".to_owned(),
            [one] => format!("removed {}", name_of_removed(scene, shot, one)),
            several => format!("{} entries removed", several.len()),
        }
    }

    fn entry_cell(&self, cell: &Cell) -> SnapshotCell {
        let scene = self.scene;
        let shows_epoch = scene.is_declared(&Meaning::EntriesShowEpoch);
        let has_value = shows_epoch || !self.size.is_terse || self.mentioned.contains(&cell.index);
        let value = if has_value && !is_omitted(scene, cell) {
            cut(&cell.value, Font::CELL, Font::CELL.scaled(self.size.value))
        } else {
            String::new()
        };

        let is_inherited = !self.has_versions && self.shot.inherited.contains(&entry(cell));
        let committed = (cell.committed && !is_inherited) || self.committed.contains(&entry(cell));
        let sign = if shows_epoch { String::new() } else { entry_sign(scene, cell.epoch) };
        SnapshotCell::Entry { index: cell.index, value, epoch: cell.epoch, sign, committed }
    }
}

fn is_omitted(scene: &Scene<'_>, cell: &Cell) -> bool {
    scene.lesson.omits("no-ops") && is_no_op(scene, &entry(cell))
}

/// Removes the first columns if they have only omitted entries. A later one keeps its cells, or
/// the logs would seem to have gaps.
fn without_no_ops(scene: &Scene<'_>, shot: &Shot, indices: &[Option<u64>]) -> Vec<Option<u64>> {
    let logs = shot.logs();
    let first_kept = indices.iter().position(|index| {
        logs.is_empty()
            || !logs
                .iter()
                .all(|log| log.iter().any(|it| Some(it.index) == *index && is_omitted(scene, it)))
    });
    indices[first_kept.unwrap_or(0)..].to_vec()
}

/// True if clients read from snapshots. Cells are then versions: unlike the entries of a log they
/// change their places, and their removal is no loss.
pub(super) fn has_versions(scene: &Scene<'_>) -> bool {
    let mut meanings = facts::all(scene).flat_map(|fact| fact.meanings);
    meanings.any(|meaning| matches!(meaning, Meaning::Snapshot { .. } | Meaning::AddsVersions))
}

/// The values of a node that the scenario wants beside its log: `commit 2`.
fn named_values<'a>(
    scene: &Scene<'a>,
    node: NodeId,
    shot: &Shot,
) -> impl Iterator<Item = String> + use<'a> {
    let is_down = scene.is_down(node, shot.at);
    let view = if is_down { scene.disk_view(node, shot.at) } else { scene.view(node, shot.at) };
    scene.lesson.columns.iter().filter_map(move |name| {
        let row = view?.rows.iter().find(|row| row.name == name)?;
        Some(format!("{} {}", translate(row.name), row.value))
    })
}

/// The number of columns up to the last entry that a node knows as committed, if that or the next
/// one is shown.
fn commit_line(log: &[Cell], indices: &[Option<u64>]) -> Option<usize> {
    let last = log.iter().rfind(|cell| cell.committed).and_then(|cell| column_of(cell, indices));
    let next = log.iter().find(|cell| !cell.committed).and_then(|cell| column_of(cell, indices));
    last.map(|column| column + 1).or(next)
}

fn column_of(cell: &Cell, indices: &[Option<u64>]) -> Option<usize> {
    indices.iter().position(|index| *index == Some(cell.index))
}

fn cell_width(cell: &SnapshotCell) -> Px {
    match cell {
        SnapshotCell::Gap | SnapshotCell::Missing => EMPTY_WIDTH,
        SnapshotCell::InSnapshot => SIGN.width("snapshot") + SNAPSHOT_PADDING,
        SnapshotCell::Entry { value, sign, .. } => {
            let gap = if value.is_empty() || sign.is_empty() { 0 } else { SIGN_GAP };
            Font::CELL.width(value) + gap + SIGN.width(sign) + ENTRY_PADDING
        }
    }
}

/// The indices to show: all, or the first one, those that a note mentions, and those from the
/// difference on.
fn indices(shot: &Shot, replaced: &BTreeSet<u64>, fit: usize) -> Vec<Option<u64>> {
    let mut all: BTreeSet<u64> =
        shot.logs().iter().flat_map(|log| log.iter().map(|cell| cell.index)).into_set();
    all.extend(shot.compacted_until.values());
    let all: Vec<u64> = all.into_iter().collect();

    // Even a whole log has an ellipsis where its indices skip.
    let mut shown = Vec::new();
    if all.len() <= fit {
        for index in all {
            let skips = shown.last().is_some_and(|last| *last != Some(index - 1));
            shown.extend(skips.then_some(None));
            shown.push(Some(index));
        }
        return shown;
    }

    let mut next = 0;
    for position in telling_positions(&all, shot.difference, replaced, fit) {
        shown.extend((position > next).then_some(None));
        shown.push(Some(all[position]));
        next = position + 1;
    }
    shown.extend((next < all.len()).then_some(None));
    shown
}

/// Chooses the positions in `all` that a table with room for `fit` entries shows.
fn telling_positions(
    all: &[u64],
    difference: Option<u64>,
    replaced: &BTreeSet<u64>,
    fit: usize,
) -> BTreeSet<usize> {
    // The ellipses take about the width of one entry.
    let with_first = fit >= WITH_FIRST_MIN;
    let focus = fit.saturating_sub(if with_first { 2 } else { 1 }).clamp(1, FOCUS_MAX);

    // These are shown whether or not they fit.
    let differs = difference.and_then(|index| all.binary_search(&index).ok());
    let replaced: Vec<usize> =
        replaced.iter().filter_map(|it| all.binary_search(it).ok()).collect();
    let mut positions: BTreeSet<usize> = replaced.iter().copied().chain(differs).into_set();
    positions.extend(with_first.then_some(0));

    // The rest of the room goes to the entries after them, or else to the last ones.
    let tail = all.len() - focus;
    let from = differs.or(replaced.first().copied()).map_or(tail, |it| it.min(tail)).max(1);
    for position in from..all.len() {
        if positions.len() < focus + usize::from(with_first) {
            positions.insert(position);
        }
    }
    positions
}

/// No protocol shortens the view of a log to fewer cells.
const VIEW_CELLS_MIN: usize = 6;

/// The cells of a log, up to its last entry.
fn cells(
    log: &[Cell],
    snapshot: u64,
    indices: &[Option<u64>],
    shown: impl Fn(&Cell) -> SnapshotCell,
) -> Vec<SnapshotCell> {
    let last = log.last().map_or(0, |cell| cell.index).max(snapshot);
    let mut row = Vec::new();
    let mut previous = 0;

    for index in indices {
        if last < index.unwrap_or(previous + 1) {
            break;
        }
        row.push(match (index, log.iter().find(|cell| Some(cell.index) == *index)) {
            (None, _) => SnapshotCell::Gap,
            (Some(_), Some(cell)) => shown(cell),
            (Some(index), None) if *index <= snapshot => SnapshotCell::InSnapshot,
            // A long log shows only its end.
            (Some(index), None) if log.len() >= VIEW_CELLS_MIN && *index < log[1].index => {
                SnapshotCell::Gap
            }
            (Some(_), None) => SnapshotCell::Missing,
        });
        previous = index.unwrap_or(previous);
    }
    row
}

/// Whether the entry that differs is committed, beside the first of the rows that end with it.
fn commit_note(
    scene: &Scene<'_>,
    shot: &Shot,
    row: usize,
    committed: &BTreeSet<Entry>,
) -> &'static str {
    if scene.is_declared(&Meaning::EntriesAreFinalized) {
        return "";
    }

    let index = if is_tangled(&shot.logs()) { None } else { shot.difference };
    let last = last_entry(shot, row);
    let is_new = row.checked_sub(1).and_then(|above| last_entry(shot, above)) != last;
    match last.filter(|last| is_new && Some(last.index) == index) {
        Some(last) if committed.contains(&last) => "committed",
        Some(_) => "not committed",
        None => "",
    }
}

fn last_entry(shot: &Shot, row: usize) -> Option<Entry> {
    let (_, log) = &shot.nodes[row];
    log.as_ref()?.last().map(entry)
}
