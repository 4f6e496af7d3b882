//! The sentence under a table.

use std::collections::BTreeSet;

use super::replaced::{first_lost, replaced, replaced_before};
use super::snapshots::{Entry, Shot, entry, is_tangled};
use super::{owners, rows};
use crate::figure::layout::entry_sign;
use crate::sort::{IntoSet, Sort};
use crate::story::{Positions, Scene, words};
use sim_engine::NodeId;

/// Summarizes a snapshot in one sentence.
pub(super) fn sentence(
    scene: &Scene<'_>,
    shots: &[Shot],
    which: usize,
    committed: &BTreeSet<Entry>,
) -> String {
    let shot = &shots[which];
    if shot.of_owners {
        return owners::sentence(scene, shot.at);
    }
    if !shot.rows.is_empty() {
        return rows::sentence(scene, shot);
    }
    let logs = shot.logs();
    let word = scene.trace.lexicon.cells.to_lowercase();
    let positions = Positions::of(scene.trace);
    let gone = replaced_before(shots, which);
    if let Some(lost) = first_lost(scene, &gone, committed) {
        let holders =
            shot.nodes.iter().filter(|(id, _)| replaced(shots, which, *id).contains(lost));
        let holders: Vec<NodeId> = holders.map(|(id, _)| *id).collect();
        let names = words::and_list(&words::names(&scene.trace.node_list, &holders));
        return format!("{} was committed and is lost on {names}.", lost.1);
    }
    let Some(index) = shot.difference else { return agreement(scene, shot, &gone) };
    if is_tangled(&logs) {
        return format!("The {word} conflict from {} on.", positions.words(index));
    }
    // A long log shows only its end, which a short one may not reach.
    let ends = logs.iter().filter_map(|log| log.last().map(|cell| cell.index));
    if let Some(end) = ends.min().filter(|end| end + 1 < index && shot.snapshots.is_empty()) {
        return format!("The shortest of the {word} ends at {}.", positions.words(end));
    }
    let mut groups: Vec<(Option<Entry>, usize)> = Vec::new();
    for (node, log) in shot.nodes.iter().filter_map(|(node, log)| Some((*node, log.as_ref()?))) {
        let here = log.iter().find(|cell| cell.index == index).map(entry);
        let here = here.or_else(|| shot.in_snapshot(node, index).cloned());
        match groups.iter_mut().find(|(content, _)| *content == here) {
            Some((_, n)) => *n += 1,
            None => groups.push((here, 1)),
        }
    }
    let n = logs.len();
    groups.order_by(|(content, _)| content.is_none());
    // Equal values with different epochs are different entries.
    let values: BTreeSet<&str> =
        groups.iter().flat_map(|(content, _)| content).map(|entry| entry.1.as_str()).into_set();
    let is_clear = values.len() == groups.iter().filter(|(content, _)| content.is_some()).count();
    let named = |entry: &Entry| match entry_sign(scene, entry.2) {
        sign if is_clear || sign.is_empty() => entry.1.clone(),
        sign => format!("{} of {sign}", entry.1),
    };
    let parts = groups.iter().map(|(content, k)| match content {
        Some(here) if committed.contains(here) => {
            format!("{} committed on {k} of {n}", named(here))
        }
        Some(here) => format!("{} on {k} of {n}", named(here)),
        None => format!("missing on {k} of {n}"),
    });
    let parts = parts.collect::<Vec<_>>().join(", ");
    format!("{} differs: {parts}.", words::capital(&positions.words(index)))
}

/// The sentence about logs without a difference. `gone` are the entries that they have removed.
fn agreement(scene: &Scene<'_>, shot: &Shot, gone: &[Entry]) -> String {
    let logs = shot.logs();
    let word = scene.trace.lexicon.cells.to_lowercase();
    let positions = Positions::of(scene.trace);
    let ends = shot.nodes.iter().filter_map(|(node, log)| {
        let last = log.as_ref()?.last().map(|cell| cell.index);
        Some(last.max(shot.snapshots.get(node).copied()).unwrap_or(0))
    });
    // Only entries in snapshots can be missing here: those in logs would be a difference.
    let shortest = ends.clone().min().filter(|shortest| Some(*shortest) < ends.max());
    if gone.is_empty()
        && let Some(index) = shortest
    {
        return format!("The {word} agree up to {}.", positions.words(index));
    }
    let is_empty = logs.iter().all(|log| log.is_empty()) && shot.snapshots.is_empty();
    match (gone, logs.len()) {
        ([], 2..) if is_empty => format!("The {word} are empty."),
        ([], 1) => format!("Only one of the {word} is available."),
        ([], 2) => format!("Both {word} agree."),
        ([], n) => format!("All {} {word} agree.", words::number(n)),
        ([one], _) => {
            let one = name_of_removed(scene, shot, one);
            format!("{one} was never committed: no committed entry is lost.")
        }
        _ => format!("The {word} agree. None of the removed entries was committed."),
    }
}

/// The value of a removed entry, with its epoch if the logs have another entry with that value.
pub(super) fn name_of_removed(scene: &Scene<'_>, shot: &Shot, (_, value, epoch): &Entry) -> String {
    let has_namesake = shot.logs().into_iter().flatten().any(|cell| cell.value == *value);
    match entry_sign(scene, *epoch) {
        sign if has_namesake && !sign.is_empty() => format!("{value} of {sign}"),
        _ => value.clone(),
    }
}
