//! Tables of named values, for protocols whose nodes have no common log to show.
//!
//! A node's view lists its values as `Row`s. The table turns that around: each name becomes a
//! column, and each node gets one *line*.

use sim_engine::{Action, Instant, NodeId, Row, Tone};

use super::counts;
use super::owners;
use super::snapshots::Shot;
use super::titles::{during, end_words, is_in_fault};
use crate::figure::choose::Chosen;
use crate::figure::layout::{BoxKey, RowCell, RowLine, RowTable, Snapshot};
use crate::lang::{fragment, translate};
use crate::story::Scene;
use crate::svg::{Font, Px, cut};
use crate::words;

/// The maximum width of a value.
const VALUE_MAX: Px = 1_900;
/// The maximum width of a node's name.
const NAME_MAX: Px = 1_000;
/// A column is this much wider than its widest value, and than its heading.
const VALUE_PADDING: Px = 160;
const HEADING_PADDING: Px = 40;
/// The gap between two columns.
pub(crate) const COLUMN_GAP: Px = 120;
/// Shown in place of a missing value.
const NOTHING: &str = "–";

/// Returns `true` if the tables of a run show named values instead of logs.
pub(crate) fn shows_named_values(scene: &Scene<'_>) -> bool {
    let has_cells = scene.views.iter().any(|(_, _, view)| !view.cells.is_empty());
    !has_cells || scene.trace.lexicon.epoch_sign.is_empty()
}

/// Takes the shots for the tables of a figure: usually one during a fault, and one at the end.
pub(super) fn take(scene: &Scene<'_>, chosen: &Chosen) -> Vec<Shot> {
    let views = scene.views.iter().filter(|(node, at, view)| {
        !scene.is_client(*node) && chosen.shows(*at) && !view.rows.is_empty()
    });
    let changes: Vec<Instant> = views.map(|(_, at, _)| *at).collect();
    if changes.is_empty() {
        return Vec::new();
    }

    // If keys are lost, counting them says most. Keys that move with their slots aren't lost.
    let end = chosen.last_table_at;
    if let Some(at) = counts::before_loss(scene, chosen)
        && owners::claims(scene, at).is_empty()
    {
        return vec![key_counts(scene, at, "before"), key_counts(scene, end, "after")];
    }

    let last_change_in_fault = changes.into_iter().filter(|at| is_in_fault(scene, *at)).max();
    let earlier_time = last_change_in_fault
        .or_else(|| middle_of_fault(scene, chosen))
        .or_else(|| first_look(scene, chosen))
        .filter(|at| *at < end);
    let earlier = earlier_time.map(|at| shot(scene, at, words::capital(&during(scene, at))));
    let last = shot(scene, end, words::capital(&end_words(scene, chosen)));

    // Two equal tables would say no more than one.
    let earlier = earlier.filter(|earlier| earlier.rows != last.rows);
    earlier.into_iter().chain([last]).collect()
}

/// A shot with nothing but the number of keys at each node.
fn key_counts(scene: &Scene<'_>, at: Instant, when: &str) -> Shot {
    let mut shot = shot(scene, at, format!("Keys {when} the loss"));
    shot.rows.retain_mut(|(node, rows)| {
        let Some(keys) = counts::count(scene, *node, at) else { return false };
        let is_up = !scene.is_down(*node, at);
        *rows = is_up.then(|| vec![Row::plain("keys", keys.to_string())]);
        shot.keys.extend(is_up.then_some((*node, keys)));
        true
    });
    shot
}

/// The first `look` step of the scenario.
fn first_look(scene: &Scene<'_>, chosen: &Chosen) -> Option<Instant> {
    scene.steps_with(&Action::Mark).map(|step| step.at).find(|at| chosen.shows(*at))
}

/// The middle of the first fault in the figure.
fn middle_of_fault(scene: &Scene<'_>, chosen: &Chosen) -> Option<Instant> {
    let downs = scene.downs.iter().filter(|down| down.is_crash).map(|down| (down.from, down.to));
    let conditions = scene.conditions.iter().map(|condition| (condition.from, condition.to));
    let (from, to) = downs.chain(conditions).filter(|(from, _)| chosen.shows(*from)).min()?;

    let to = to.unwrap_or(chosen.to).min(chosen.to);
    Some(Instant::from_nanos(from.nanos().midpoint(to.nanos())))
}

/// The values of all nodes at one time. A node that is down shows what is on its disk, if anything.
pub(super) fn shot(scene: &Scene<'_>, at: Instant, title: String) -> Shot {
    let nodes = scene.trace.node_list.ids();
    let rows = nodes.filter(|id| !scene.is_client(*id) || has_result(scene, *id, at)).map(|id| {
        if scene.is_down(id, at) {
            return (id, scene.disk_view(id, at).map(|view| view.rows.clone()));
        }
        (id, Some(scene.view(id, at).map_or_else(Vec::new, |view| view.rows.clone())))
    });
    Shot { at, title, rows: rows.collect(), ..Shot::default() }
}

/// True if the table includes a client: it has a value in a box.
fn has_result(scene: &Scene<'_>, client: NodeId, at: Instant) -> bool {
    let view = scene.view(client, at);
    view.is_some_and(|view| view.rows.iter().any(|row| row.tone != Tone::Plain))
}

/// Fills a table from one of the `shots`. The others are needed to highlight what has changed.
pub(super) fn fill(table: &mut Snapshot, scene: &Scene<'_>, (shots, which): (&[Shot], usize)) {
    let (corner, key, (heads, lines)) = if shots[which].of_owners {
        let key = BoxKey { solid: "serves", dashed: "refuses commands" };
        ("slots", key, owners::table(scene, shots[which].at))
    } else {
        let key = BoxKey { solid: "final", dashed: "not known to be final" };
        ("node", key, headings_and_lines(scene, shots, which))
    };

    let widths = heads.iter().enumerate().map(|(column, head)| {
        let cells = lines.iter().filter_map(|line| line.cells.as_ref()?.get(column));
        cells.map(cell_width).fold(Font::LEGEND.width(head) + HEADING_PADDING, Px::max)
    });
    let widths = widths.collect();

    table.name_width = lines.iter().map(|line| Font::OP.width(&line.name)).max().unwrap_or(0);
    table.table = Some(RowTable { corner, key, heads, widths, lines });
}

fn cell_width(cell: &RowCell) -> Px {
    let bar = cell.bar.map_or(0, |(kept, lost)| kept + lost);
    bar + Font::CELL.width(&cell.text) + VALUE_PADDING
}

fn headings_and_lines(
    scene: &Scene<'_>,
    shots: &[Shot],
    which: usize,
) -> (Vec<String>, Vec<RowLine>) {
    let shot = &shots[which];
    let heads = headings(scene, shot);

    let mut lines = Vec::new();
    for (node, rows) in &shot.rows {
        // A lesson leaves out a running node that has no value in any of its tables.
        let mut all_rows = shots.iter().filter_map(|shot| rows_of(shot, *node)).flatten();
        let has_any_value = all_rows.any(|row| heads.contains(&row.name) && is_value(row));
        if scene.lesson.is_declared() && rows.is_some() && !has_any_value {
            continue;
        }

        let cells = heads.iter().map(|head| cell(scene, shots, which, *node, head));
        lines.push(RowLine {
            absence: scene.absence(*node, shot.at),
            name: line_name(scene, *node, shot.at, rows.as_deref(), &heads),
            cells: rows.is_some().then(|| cells.collect()),
        });
    }
    (heads.into_iter().map(str::to_owned).collect(), lines)
}

/// The names for which at least one node has a value, unless a lesson selects only some of them.
fn headings(scene: &Scene<'_>, shot: &Shot) -> Vec<&'static str> {
    let selected = scene.lesson.columns;
    let mut rows = shot.rows.iter().filter_map(|(_, rows)| rows.as_ref()).flatten();

    let mut heads = Vec::new();
    for row in rows.clone() {
        let is_wanted = selected.is_empty() || selected.iter().any(|column| column == row.name);
        if is_wanted && !heads.contains(&row.name) && has_value(shot, row.name) {
            heads.push(row.name);
        }
    }

    // A table needs at least one column, even if that is empty.
    if heads.is_empty() {
        heads.extend(rows.next().map(|row| row.name));
    }
    heads
}

/// The cell of a node under one heading.
fn cell(scene: &Scene<'_>, shots: &[Shot], which: usize, node: NodeId, head: &str) -> RowCell {
    if let Some(count) = counts::cell(shots, which, node) {
        return count;
    }
    let shot = &shots[which];
    let mut rows = rows_of(shot, node).into_iter().flatten();
    let row = rows.find(|row| row.name == head && !row.value.is_empty());

    // A crashed node may still hold the value, so say that it is down instead of showing a dash.
    let value = if scene.is_down(node, shot.at) && !row.is_some_and(is_value) {
        scene.absence(node, shot.at)
    } else {
        row.map_or(NOTHING, |row| row.value.as_str())
    };

    let earlier = which.checked_sub(1).and_then(|earlier| rows_of(&shots[earlier], node));
    RowCell {
        text: cut(value, Font::CELL, Font::CELL.scaled(VALUE_MAX)),
        tone: row.map_or(Tone::Plain, |row| scene.tone(row.tone)),
        bar: None,
        is_changed: row.zip(earlier).is_some_and(|(row, earlier)| !earlier.contains(row)),
    }
}

/// The name of a node. It says that the node is down, unless a cell does.
fn line_name(
    scene: &Scene<'_>,
    node: NodeId,
    at: Instant,
    rows: Option<&[Row]>,
    heads: &[&str],
) -> String {
    let name =
        cut(&words::name(&scene.trace.node_list, node), Font::CELL, Font::CELL.scaled(NAME_MAX));
    let has_cell =
        |head: &&str| rows.into_iter().flatten().any(|row| row.name == *head && is_value(row));
    if scene.is_down(node, at) && heads.iter().all(has_cell) {
        fragment(format!("{name} ({})", translate(scene.absence(node, at))))
    } else {
        name
    }
}

/// True if a node has a value with this name.
fn has_value(shot: &Shot, head: &str) -> bool {
    let rows = shot.rows.iter().filter_map(|(_, rows)| rows.as_ref()).flatten();
    rows.filter(|row| row.name == head).any(is_value)
}

fn is_value(row: &Row) -> bool {
    !row.value.is_empty() && row.value != NOTHING
}

/// The values of a node, unless it is down without any.
fn rows_of(shot: &Shot, node: NodeId) -> Option<&Vec<Row>> {
    shot.rows.iter().find(|(other, _)| *other == node)?.1.as_ref()
}

/// The sentence below a table, which groups the servers by their roles: "n1: leader; n2: down."
pub(super) fn sentence(scene: &Scene<'_>, shot: &Shot) -> String {
    let mut groups: Vec<(&str, Vec<String>)> = Vec::new();
    for (node, rows) in shot.rows.iter().filter(|(node, _)| !scene.is_client(*node)) {
        let is_up = rows.is_some() && !scene.is_down(*node, shot.at);
        let standing = if is_up { scene.standing(*node, shot.at) } else { None };
        let role = standing.map_or_else(|| scene.absence(*node, shot.at), |standing| standing.role);

        // "Sentinel: sentinel" would say nothing. A leader is still news if it has ever changed.
        let repeats_kind = scene.trace.node_list.node_spec(*node).kind == role;
        let leads = standing.is_some_and(|standing| standing.leads);
        let has_always_led = scene.states.iter().all(|it| it.standing.leads == (it.node == *node));
        if repeats_kind && (!leads || has_always_led) {
            continue;
        }

        let name = words::name(&scene.trace.node_list, *node);
        match groups.iter_mut().find(|(known, _)| *known == role) {
            Some((_, names)) => names.push(name),
            None => groups.push((role, vec![name])),
        }
    }

    let parts: Vec<String> =
        groups.iter().map(|(role, names)| format!("{}: {role}", words::and_list(names))).collect();
    if parts.is_empty() { String::new() } else { format!("{}.", parts.join("; ")) }
}
