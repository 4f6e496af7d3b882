//! The positions of snapshots: their lines in the plot, and their tables below it.

use super::logs::{self, CELL_GAP, Size};
use super::rows::{self, COLUMN_GAP};
use super::snapshots::{Shot, committed, sentence};
use crate::figure::layout::{Canvas, Snapshot};
use crate::svg::{Font, Px, Rect, count_px, wrap};

const ROW: Px = 250;
/// The minimum and the maximum distance of tables.
const GAP: (Px, Px) = (260, 1_200);
/// The minimum distance of the rings.
const RINGS_APART: Px = 220;

/// Places the vertical lines and rings of the snapshots, so that other marks avoid them.
pub(crate) fn place_lines(canvas: &mut Canvas<'_, '_>, shots: &[Shot]) {
    let bottom = canvas.lanes.bottom;
    let (axis_y, right) = (canvas.layout.axis.y, canvas.layout.axis.right);
    for (shot, letter) in shots.iter().zip('A'..='Z') {
        let line_x = canvas.axis.x(shot.at).min(right - 60);
        canvas.layout.snapshots.push(Snapshot {
            letter,
            line_x,
            line_top: axis_y + 60,
            line_bottom: bottom + 30,
            ring: (line_x, bottom + 130),
            x: 0,
            y: 0,
            title: shot.title.clone(),
            rows: Vec::new(),
            table: None,
            sentence: Vec::new(),
            name_width: 0,
            columns: Vec::new(),
        });
    }
    part_rings(canvas);
}

/// Separates overlapping rings; their lines do not move. Labels avoid the rings.
fn part_rings(canvas: &mut Canvas<'_, '_>) {
    let shots = &mut canvas.layout.snapshots;
    for i in 1..shots.len() {
        let lack = RINGS_APART - (shots[i].ring.0 - shots[i - 1].ring.0);
        if lack > 0 {
            shots[i - 1].ring.0 -= lack / 2;
            shots[i].ring.0 += lack - lack / 2;
        }
    }
    let rings = shots.iter().map(|shot| Rect::around(shot.ring.0, shot.ring.1, 200, 200));
    canvas.obstacles.boxes.extend(rings);
}

/// Fills the tables and places them below `top`, between two edges: side by side, or one below the
/// other if they are too wide. Returns where they end.
pub(crate) fn place_tables(
    canvas: &mut Canvas<'_, '_>,
    shots: &[Shot],
    (left, right): (Px, Px),
    top: Px,
) -> Px {
    let shots = &with_lanes(canvas, shots);
    let (scene, tables) = (canvas.scene, &mut canvas.layout.snapshots);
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
    let (mut x, mut y, mut bottom) = (left, top, top);
    for (which, table) in tables.iter_mut().enumerate() {
        let room = if spare < 0 { right - left } else { width(table) + spare / count };
        let words = sentence(scene, shots, which, &committed[which]);
        table.sentence = wrap(&words, Font::NOTE, room, 3);
        (table.x, table.y) = (x, y);
        let rows = count_px(table.table.as_ref().map_or(table.rows.len(), |it| it.lines.len()));
        bottom = bottom.max(y + 450 + ROW * rows + 170 * count_px(table.sentence.len()));
        if spare < 0 {
            y = bottom + GAP.0;
        } else {
            x += (room + GAP.0).min(width(table) + GAP.1);
        }
    }
    bottom
}

/// The snapshots without the values of nodes that have no lane.
fn with_lanes(canvas: &Canvas<'_, '_>, shots: &[Shot]) -> Vec<Shot> {
    let mut shots = shots.to_vec();
    let has_lane = |node| canvas.lanes.y(node).is_some() || canvas.scene.is_client(node);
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
