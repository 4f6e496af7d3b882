//! The positions of snapshots: their lines in the plot, and their tables below it.

use std::collections::BTreeSet;

use super::entries::{Entry, committed};
use super::logs::{self, CELL_GAP, Size};
use super::rows::{self, COLUMN_GAP};
use super::snapshots::Shot;
use super::statement::sentence;
use crate::figure::distances::{ROW_PITCH, TABLE_TITLE_INDENT, TEXT_PITCH};
use crate::figure::layout::{Frame, Snapshot, SnapshotLine};
use crate::story::Scene;
use crate::svg::{Font, Px, Segment, count_px, wrap};

/// The least and the most space between two tables.
const GAP_MIN: Px = 260;
const GAP_MAX: Px = 1_200;
/// The height of a table without its rows and its sentence.
const HEAD_HEIGHT: Px = 450;
/// The space beside the cells of a row: after its name and before its note.
const ROW_PADDING: Px = 120;
const SENTENCE_LINES_MAX: usize = 3;

/// The line of a snapshot keeps this far from the right edge of the plot.
const LINE_INSET: Px = 60;
/// It begins below the axis, and ends below the lanes, above the center of its ring.
const BELOW_AXIS: Px = 60;
const BELOW_LANES: Px = 30;
const RING_DROP: Px = 130;
/// The minimum distance of the rings.
const RINGS_APART: Px = 220;

/// The names of the tables. If the nodes are called A, B and C, these start at X instead.
fn letters(frame: &Frame<'_>) -> impl Iterator<Item = char> + use<> {
    let is_taken = frame.scene.trace.node_list.find("A").is_some();
    let instead = is_taken.then_some('X'..='Z').into_iter().flatten();
    instead.chain('A'..='W')
}

/// The vertical lines of the snapshots. Rings that would overlap are moved apart.
pub(crate) fn lines(frame: &Frame<'_>, shots: &[Shot]) -> Vec<SnapshotLine> {
    let bottom = frame.lanes.bottom;
    let (_, right) = frame.axis.edges();

    let mut lines = Vec::<SnapshotLine>::new();
    for (shot, letter) in shots.iter().zip(letters(frame)) {
        let x = frame.axis.x(shot.at).min(right - LINE_INSET);
        let line = Segment::new((x, frame.top + BELOW_AXIS), (x, bottom + BELOW_LANES));

        let mut ring_x = x;
        if let Some(SnapshotLine { ring: (previous_x, _), .. }) = lines.last_mut() {
            let lack = (RINGS_APART - (x - *previous_x)).max(0);
            *previous_x -= lack / 2;
            ring_x += lack - lack / 2;
        }
        lines.push(SnapshotLine { letter, line, ring: (ring_x, bottom + RING_DROP) });
    }
    lines
}

/// Fills the tables and places them below `top`, between two edges: side by side, in several
/// rows if they are too wide. Also returns where they end.
pub(crate) fn tables(
    frame: &Frame<'_>,
    shots: &[Shot],
    (left, right): (Px, Px),
    top: Px,
) -> (Vec<Snapshot>, Px) {
    let scene = frame.scene;
    let shots = &with_lanes(frame, shots);
    let committed: Vec<_> = shots.iter().map(|shot| committed(scene, shot.at)).collect();
    let mut tables = Vec::new();
    for (shot, letter) in shots.iter().zip(letters(frame)) {
        tables.push(Snapshot { letter, title: shot.title.clone(), ..Snapshot::default() });
    }

    // The sentences share whatever width the tables leave.
    let spare = fill(&mut tables, scene, shots, &committed, right - left);
    let spare_each = spare.max(0) / count_px(shots.len()).max(1);
    // A lesson can omit them, and a table of versions needs none.
    let has_sentences = !scene.lesson.omits("summaries") && !logs::has_versions(scene);

    let (mut x, mut y) = (left, top);
    let mut bottom = top;
    for (which, table) in tables.iter_mut().enumerate() {
        if x > left && x + width(table) > right {
            (x, y) = (left, bottom + GAP_MIN);
        }
        (table.x, table.y) = (x, y);

        let room = width(table) + spare_each;
        if has_sentences {
            let words = sentence(scene, shots, which, &committed[which]);
            table.sentence = wrap(&words, Font::NOTE, room, SENTENCE_LINES_MAX);
        }

        // The sentence can have made the table wider, up to its `room`.
        bottom = bottom.max(y + height(table));
        x += (room + GAP_MIN).min(width(table) + GAP_MAX);
    }
    (tables, bottom)
}

/// Fills the tables with as much as fits side by side. Returns the width that is left, which is
/// negative if even the smallest tables are too wide.
fn fill(
    tables: &mut [Snapshot],
    scene: &Scene<'_>,
    shots: &[Shot],
    committed: &[BTreeSet<Entry>],
    room: Px,
) -> Px {
    let gaps = GAP_MIN * (count_px(shots.len()).max(1) - 1);
    let mut spare = 0;

    for size in Size::descending() {
        for (which, table) in tables.iter_mut().enumerate() {
            if shots[which].rows.is_empty() && !shots[which].of_owners {
                logs::fill(table, scene, (shots, which), &committed[which], size);
            } else {
                rows::fill(table, scene, (shots, which));
            }
        }

        spare = room - gaps - tables.iter().map(width).sum::<Px>();
        if spare >= 0 {
            break;
        }
    }
    spare
}

/// The snapshots without the values of nodes that have no lane, unless that leaves none.
fn with_lanes(frame: &Frame<'_>, shots: &[Shot]) -> Vec<Shot> {
    let mut shots = shots.to_vec();
    for shot in &mut shots {
        let mut rows = shot.rows.clone();
        rows.retain(|(node, _)| frame.lanes.y(*node).is_some() || frame.scene.is_client(*node));
        if !rows.is_empty() {
            shot.rows = rows;
        }
    }
    shots
}

fn height(table: &Snapshot) -> Px {
    let rows = ROW_PITCH * count_px(table.row_count());
    HEAD_HEIGHT + rows + TEXT_PITCH * count_px(table.sentence.len())
}

/// The width of a table with its title, notes and sentence.
pub(crate) fn width(table: &Snapshot) -> Px {
    // A table has either named values or logs, so one of these two is 0.
    let columns = table.table.iter().flat_map(|values| &values.widths);
    let of_values: Px = columns.map(|width| width + COLUMN_GAP).sum();
    let logs = table.rows.iter().map(|row| {
        let cells = table.columns.iter().take(row.cells.len()).map(|(_, width)| width + CELL_GAP);
        cells.sum::<Px>() + Font::AXIS.width(&row.note)
    });
    let of_logs = logs.max().unwrap_or(0);

    let body = table.name_width + ROW_PADDING + of_values.max(of_logs);
    let title = TABLE_TITLE_INDENT + Font::TABLE.width(&table.title);
    let sentence = table.sentence.iter().map(|line| Font::NOTE.width(line)).max().unwrap_or(0);
    body.max(title).max(sentence)
}
