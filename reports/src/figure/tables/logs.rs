//! Snapshots as tables of logs, with one column for each index.

use std::collections::BTreeSet;

use sim_engine::{Cell, Meaning, NodeId};

use super::replaced::{count_lost, first_lost, is_no_op, replaced};
use super::snapshots::{Entry, Shot, entry, is_tangled};
use super::statement::name_of_removed;
use crate::figure::layout::{Snapshot, SnapshotCell, SnapshotRow, entry_sign};
use crate::lang::{fragment, translate};
use crate::sort::IntoSet;
use crate::story::{Positions, Scene, facts, words};
use crate::svg::{Font, Px, cut};

pub(crate) const CELL_GAP: Px = 40;
/// The font of an entry's epoch.
pub(crate) const SIGN: Font = Font::new(110, 500);
/// The maximum number of entries of a log that is shown in full.
const WHOLE_MAX: usize = 14;
/// The maximum width of a value, and of a row's name.
const VALUE_MAX: Px = 1_800;
const NAME_MAX: Px = 1_000;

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
        let parts = (1..=6).rev().map(move |entries| Self { entries, ..whole });
        let short = [700, 350].map(|value| Self { entries: 1, value, ..whole });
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
    let shot = &shots[which];
    let first_replaced = |(id, _): &(NodeId, _)| Some(replaced(shots, which, *id).first()?.0);
    let indices =
        indices(shot, &shot.nodes.iter().filter_map(first_replaced).into_set(), size.entries);
    let indices = without_no_ops(scene, shot, indices);
    let simple = shots.iter().filter(|shot| !is_tangled(&shot.logs()));
    let mentioned: Vec<u64> = simple.filter_map(|shot| shot.difference).collect();
    let has_versions = has_versions(scene);
    let has_epoch = scene.is_declared(&Meaning::EntriesShowEpoch);
    let shown = |cell: &Cell| {
        let has_value = has_epoch || !size.is_terse || mentioned.contains(&cell.index);
        let is_inherited = !has_versions && shot.inherited.contains(&entry(cell));
        SnapshotCell::Entry {
            index: cell.index,
            value: if has_value && !is_omitted(scene, cell) {
                cut(&cell.value, Font::CELL, Font::CELL.scaled(size.value))
            } else {
                String::new()
            },
            epoch: cell.epoch,
            sign: if has_epoch { String::new() } else { entry_sign(scene, cell.epoch) },
            committed: (cell.committed && !is_inherited) || committed.contains(&entry(cell)),
        }
    };
    let rows = shot.nodes.iter().enumerate().map(|(line, (id, log))| {
        let gone = if has_versions { Vec::new() } else { replaced(shots, which, *id) };
        let lost = first_lost(scene, &gone, committed);
        let note = match (lost, gone.as_slice()) {
            (Some(lost), _) => match count_lost(scene, &gone, committed) {
                0 | 1 => format!("lost {}", lost.1),
                count => format!("lost {} and {} more", lost.1, count - 1),
            },
            _ if scene.is_down(*id, shot.at) => scene.absence(*id, shot.at).to_owned(),
            // A lesson says in its heading what matters.
            (None, []) if scene.lesson.is_declared() || has_versions => String::new(),
            (None, []) => commit_note(scene, shot, line, committed).to_owned(),
            (None, [one]) if !size.is_terse => {
                format!("removed {}", name_of_removed(scene, shot, one))
            }
            (None, [_]) => "1 entry removed".to_owned(),
            (None, several) => format!("{} entries removed", several.len()),
        };
        let snapshot = shot.snapshots.get(id).copied().unwrap_or(0);
        let mut parts: Vec<String> = named_values(scene, *id, shot).collect();
        let note = if parts.is_empty() {
            note
        } else {
            parts.extend((!note.is_empty()).then(|| translate(&note).into_owned()));
            fragment(parts.join(", "))
        };
        let name = words::name(&scene.trace.node_list, *id);
        SnapshotRow {
            name: cut(&name, Font::OP, Font::OP.scaled(NAME_MAX)),
            cells: row(log.as_deref().unwrap_or_default(), snapshot, &indices, shown),
            commit_line: scene.commit_line().and_then(|_| commit_line(log.as_deref()?, &indices)),
            note,
            is_loss: lost.is_some(),
        }
    });
    table.rows = rows.collect();
    let names = table.rows.iter().map(|row| Font::OP.width(&row.name));
    let positions = Positions::of(scene.trace);
    table.position = positions.name;
    table.name_width = names.fold(Font::KIND.width(positions.name), Px::max);
    let column = |(column, index): (usize, &Option<u64>)| {
        let head = index.map(|index| positions.number(index).to_string()).unwrap_or_default();
        let cells = table.rows.iter().filter_map(|row| row.cells.get(column));
        let width = cells.map(cell_width).fold(Font::KIND.width(&head), Px::max);
        (head, width)
    };
    table.columns = indices.iter().enumerate().map(column).collect();
}

fn is_omitted(scene: &Scene<'_>, cell: &Cell) -> bool {
    scene.lesson.omits("no-ops") && is_no_op(scene, &entry(cell))
}

/// Removes the first columns if they have only omitted entries. A later one keeps its cells, or
/// the logs would seem to have gaps.
fn without_no_ops(scene: &Scene<'_>, shot: &Shot, indices: Vec<Option<u64>>) -> Vec<Option<u64>> {
    let logs = shot.logs();
    let has_only_no_ops = |index: &Option<u64>| {
        let is_left_out = |cell: &Cell| Some(cell.index) == *index && is_omitted(scene, cell);
        !logs.is_empty() && logs.iter().all(|log| log.iter().any(is_left_out))
    };
    if indices.iter().all(has_only_no_ops) {
        return indices;
    }
    indices.into_iter().skip_while(has_only_no_ops).collect()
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
    let column = |cell: &Cell| indices.iter().position(|index| *index == Some(cell.index));
    let last = log.iter().rfind(|cell| cell.committed).and_then(column);
    last.map(|column| column + 1).or_else(|| column(log.iter().find(|cell| !cell.committed)?))
}

fn cell_width(cell: &SnapshotCell) -> Px {
    if matches!(cell, SnapshotCell::InSnapshot) {
        return SIGN.width("snapshot") + 80;
    }
    let SnapshotCell::Entry { value, sign, .. } = cell else { return 180 };
    let between = if value.is_empty() || sign.is_empty() { 0 } else { 50 };
    Font::CELL.width(value) + between + SIGN.width(sign) + 115
}

/// The indices to show: all, or the first one, those that a note mentions, and those from the
/// difference on.
fn indices(shot: &Shot, replaced: &BTreeSet<u64>, fit: usize) -> Vec<Option<u64>> {
    let mut all: BTreeSet<u64> =
        shot.logs().iter().flat_map(|log| log.iter().map(|cell| cell.index)).into_set();
    all.extend(shot.snapshots.values());
    let all: Vec<u64> = all.into_iter().collect();
    if all.len() <= fit {
        let mut shown = Vec::new();
        for index in all {
            let skips = shown.last().is_some_and(|last| *last != Some(index - 1));
            shown.extend(skips.then_some(None));
            shown.push(Some(index));
        }
        return shown;
    }
    // The ellipses take about the width of one entry.
    let with_first = fit >= 5;
    let keep = fit.saturating_sub(if with_first { 2 } else { 1 }).clamp(1, 4);
    let position = |index: u64| all.iter().position(|other| *other == index);
    let replaced: Vec<usize> = replaced.iter().filter_map(|index| position(*index)).collect();
    let differs = shot.difference.and_then(position);
    let last = all.len() - keep;
    let from = differs.or(replaced.first().copied()).map_or(last, |place| place.min(last)).max(1);
    let mut places: BTreeSet<usize> = replaced.into_iter().chain(differs).into_set();
    places.extend(with_first.then_some(0));
    let most = keep + usize::from(with_first);
    for place in from..all.len() {
        if places.len() < most {
            places.insert(place);
        }
    }
    let mut shown = Vec::new();
    let mut next = 0;
    for place in places {
        shown.extend((place > next).then_some(None));
        shown.push(Some(all[place]));
        next = place + 1;
    }
    shown.extend((next < all.len()).then_some(None));
    shown
}

/// No protocol shortens the view of a log to fewer cells.
const VIEW_CELLS_MIN: usize = 6;

/// The cells of a log, up to its last entry.
fn row(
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
    let logs = shot.logs();
    let index = if is_tangled(&logs) { None } else { shot.difference };
    let last = |row: usize| shot.nodes[row].1.as_ref()?.last().map(entry);
    let is_new = row.checked_sub(1).and_then(last) != last(row);
    match last(row).filter(|last| is_new && Some(last.0) == index) {
        Some(last) if committed.contains(&last) => "committed",
        Some(_) => "not committed",
        None => "",
    }
}
