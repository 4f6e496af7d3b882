//! The positions of snapshots: their lines in the plot, and their tables below it.

use super::logs::{self, CELL_GAP, Size};
use super::rows::{self, COLUMN_GAP};
use super::snapshots::{Shot, committed};
use super::statement::sentence;
use crate::figure::layout::{Frame, Snapshot, SnapshotLine};
use crate::svg::{Font, Px, Segment, count_px, wrap};

const ROW: Px = 250;
/// The minimum and the maximum distance of tables.
const GAP: (Px, Px) = (260, 1_200);
/// The minimum distance of the rings.
const RINGS_APART: Px = 220;

/// The names of the tables, which no node has.
fn letters(frame: &Frame<'_>) -> impl Iterator<Item = char> + use<> {
    let is_taken = frame.scene.trace.node_list.find("A").is_some();
    let instead = is_taken.then_some('X'..='Z').into_iter().flatten();
    instead.chain('A'..='W')
}

/// The vertical lines of the snapshots. Rings that would overlap are moved apart.
pub(crate) fn lines(frame: &Frame<'_>, shots: &[Shot]) -> Vec<SnapshotLine> {
    let bottom = frame.lanes.bottom;
    let mut lines = Vec::<SnapshotLine>::new();
    for (shot, letter) in shots.iter().zip(letters(frame)) {
        let x = frame.axis.x(shot.at).min(frame.axis.edges().1 - 60);
        let mut ring = (x, bottom + 130);
        if let Some(previous) = lines.last_mut() {
            let lack = (RINGS_APART - (x - previous.ring.0)).max(0);
            previous.ring.0 -= lack / 2;
            ring.0 += lack - lack / 2;
        }
        let line = Segment::new((x, frame.top + 60), (x, bottom + 30));
        lines.push(SnapshotLine { letter, line, ring });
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
    let shots = &with_lanes(frame, shots);
    let empty = |(shot, letter): (&Shot, char)| Snapshot {
        letter,
        title: shot.title.clone(),
        ..Snapshot::default()
    };
    let mut tables: Vec<Snapshot> = shots.iter().zip(letters(frame)).map(empty).collect();
    let scene = frame.scene;
    let committed: Vec<_> = shots.iter().map(|shot| committed(scene, shot.at)).collect();
    let count = count_px(shots.len()).max(1);
    let mut spare = 0;
    for size in Size::descending() {
        for (which, table) in tables.iter_mut().enumerate() {
            if shots[which].rows.is_empty() && !shots[which].of_owners {
                logs::fill(table, scene, (shots, which), &committed[which], size);
            } else {
                rows::fill(table, scene, (shots, which));
            }
        }
        spare = right - left - GAP.0 * (count - 1) - tables.iter().map(width).sum::<Px>();
        if spare >= 0 {
            break;
        }
    }
    let mut x = left;
    let mut y = top;
    let mut bottom = top;
    for (which, table) in tables.iter_mut().enumerate() {
        if x > left && x + width(table) > right {
            (x, y) = (left, bottom + GAP.0);
        }
        let room = width(table) + spare.max(0) / count;
        let words = sentence(scene, shots, which, &committed[which]);
        if !scene.lesson.omits("summaries") && !logs::has_versions(scene) {
            table.sentence = wrap(&words, Font::NOTE, room, 3);
        }
        (table.x, table.y) = (x, y);
        let rows = count_px(table.table.as_ref().map_or(table.rows.len(), |it| it.lines.len()));
        bottom = bottom.max(y + 450 + ROW * rows + 170 * count_px(table.sentence.len()));
        x += (room + GAP.0).min(width(table) + GAP.1);
    }
    (tables, bottom)
}

/// The snapshots without the values of nodes that have no lane.
fn with_lanes(frame: &Frame<'_>, shots: &[Shot]) -> Vec<Shot> {
    let mut shots = shots.to_vec();
    let has_lane = |node| frame.lanes.y(node).is_some() || frame.scene.is_client(node);
    for shot in shots.iter_mut().filter(|shot| shot.rows.iter().any(|row| has_lane(row.0))) {
        shot.rows.retain(|row| has_lane(row.0));
    }
    shots
}

/// The width of a table with its title, notes and sentence.
pub(crate) fn width(table: &Snapshot) -> Px {
    let values = table.table.iter().flat_map(|rows| &rows.widths).map(|width| width + COLUMN_GAP);
    let logs = table.rows.iter().map(|row| {
        let cells = table.columns.iter().take(row.cells.len()).map(|(_, width)| width + CELL_GAP);
        cells.sum::<Px>() + Font::AXIS.width(&row.note)
    });
    let rows = table.name_width + 120 + logs.fold(values.sum(), Px::max);
    let sentence = table.sentence.iter().map(|line| Font::NOTE.width(line));
    sentence.fold(rows.max(Font::TABLE.width(&table.title) + 300), Px::max)
}
