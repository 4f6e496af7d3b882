//! The sentence under a table.

use std::collections::BTreeSet;

use sim_engine::NodeId;

use super::entries::{Entry, entry};
use super::replaced::{first_lost, replaced, replaced_before};
use super::snapshots::{Shot, is_tangled};
use super::{owners, rows};
use crate::figure::layout::entry_sign;
use crate::sort::{IntoSet, Sort};
use crate::story::{Positions, Scene};
use crate::words;

/// The nodes that have the same entry at an index, or none at all.
struct Group {
    entry: Option<Entry>,
    size: usize,
}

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

    // Nothing matters more than the loss of a committed entry.
    let gone = replaced_before(shots, which);
    if let Some(lost) = first_lost(scene, &gone, committed) {
        let mut losers: Vec<NodeId> = shot.nodes.iter().map(|(node, _)| *node).collect();
        losers.retain(|node| replaced(shots, which, *node).contains(lost));
        let names = words::and_list(&words::names(&scene.trace.node_list, &losers));
        return format!("{} was committed and is lost on {names}.", lost.value);
    }

    match shot.difference {
        Some(index) => disagreement(scene, shot, index, committed),
        None => agreement(scene, shot, &gone),
    }
}

/// The sentence about logs that differ at an index.
fn disagreement(scene: &Scene<'_>, shot: &Shot, index: u64, committed: &BTreeSet<Entry>) -> String {
    let logs = shot.logs();
    let word = scene.trace.lexicon.cells.to_lowercase();
    let positions = Positions::of(scene.trace);
    if is_tangled(&logs) {
        return format!("The {word} conflict from {} on.", positions.words(index));
    }

    // A long log shows only its end, which a short one may not reach.
    let ends = logs.iter().filter_map(|log| log.last().map(|cell| cell.index));
    if let Some(end) = ends.min().filter(|end| end + 1 < index && shot.compacted_until.is_empty()) {
        return format!("The shortest of the {word} ends at {}.", positions.words(end));
    }

    // Equal values with different epochs are different entries, which then need their epochs.
    let groups = groups_at(shot, index);
    let values = groups.iter().flat_map(|group| &group.entry).map(|entry| entry.value.as_str());
    let is_ambiguous = values.clone().into_set().len() < values.count();

    let mut parts = Vec::new();
    for Group { entry, size } in &groups {
        let what = match entry {
            Some(it) if committed.contains(it) => {
                format!("{} committed", name(scene, it, is_ambiguous))
            }
            Some(it) => name(scene, it, is_ambiguous),
            None => "missing".to_owned(),
        };
        parts.push(format!("{what} on {size} of {}", logs.len()));
    }
    format!("{} differs: {}.", words::capital(&positions.words(index)), parts.join(", "))
}

/// Groups the logs by what they have at an index. Those that have nothing come last.
fn groups_at(shot: &Shot, index: u64) -> Vec<Group> {
    let mut groups: Vec<Group> = Vec::new();
    for (node, log) in shot.known_logs() {
        let in_log = log.iter().find(|cell| cell.index == index).map(entry);
        let entry = in_log.or_else(|| shot.compacted_entry(node, index).cloned());
        match groups.iter_mut().find(|group| group.entry == entry) {
            Some(group) => group.size += 1,
            None => groups.push(Group { entry, size: 1 }),
        }
    }

    groups.order_by(|group| group.entry.is_none());
    groups
}

/// The sentence about logs without a difference. `gone` are the entries that they have removed.
fn agreement(scene: &Scene<'_>, shot: &Shot, gone: &[Entry]) -> String {
    let logs = shot.logs();
    let word = scene.trace.lexicon.cells.to_lowercase();
    let positions = Positions::of(scene.trace);
    let ends = shot.known_logs().map(|(node, log)| {
        let last = log.last().map(|cell| cell.index);
        last.max(shot.compacted_until.get(&node).copied()).unwrap_or(0)
    });
    let ends: Vec<u64> = ends.collect();

    // Only entries in snapshots can be missing here: those in logs would be a difference.
    let shortest = ends.iter().min().filter(|shortest| Some(*shortest) < ends.iter().max());
    if gone.is_empty()
        && let Some(index) = shortest
    {
        return format!("The {word} agree up to {}.", positions.words(*index));
    }

    let is_empty = logs.iter().all(|log| log.is_empty()) && shot.compacted_until.is_empty();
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
pub(super) fn name_of_removed(scene: &Scene<'_>, shot: &Shot, removed: &Entry) -> String {
    let has_namesake = shot.logs().into_iter().flatten().any(|cell| cell.value == removed.value);
    name(scene, removed, has_namesake)
}

/// The value of an entry, followed by its epoch if the value alone would be ambiguous.
fn name(scene: &Scene<'_>, entry: &Entry, is_ambiguous: bool) -> String {
    match entry_sign(scene, entry.epoch) {
        sign if is_ambiguous && !sign.is_empty() => format!("{} of {sign}", entry.value),
        _ => entry.value.clone(),
    }
}
