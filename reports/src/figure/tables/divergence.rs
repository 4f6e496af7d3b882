//! Finds the moment at which the logs of the nodes differ most.

use std::collections::BTreeMap;

use sim_engine::{Duration, Instant, NodeId, NodeView};

use super::snapshots::is_late_start;
use super::titles::is_in_fault;
use crate::figure::choose::Chosen;
use crate::story::Scene;

/// A long run is only sampled at this many of its changes.
const LOOKS_MAX: usize = 600;
/// The moment lies at most this long after the change that causes the divergence.
const DELAY_MAX: Duration = Duration::millis(15);

/// The score of an index with conflicting entries. One that some logs only lack scores 1.
const CONFLICT: usize = 1_000;
/// What a conflict gains for each node outside its largest group, and if an entry is committed.
const DISSENTER_BONUS: usize = 10;
const COMMITTED_BONUS: usize = 30;
/// What any difference gains during a fault. It gains 1 more while most servers are down.
const FAULT_BONUS: usize = 9;

/// The latest view of each node.
type Views<'v> = BTreeMap<NodeId, &'v NodeView>;

/// A time during which no log changes.
struct Interval {
    from: Instant,
    until: Instant,
    score: usize,
}

/// The middle of the last interval with the greatest divergence.
pub(super) fn greatest_divergence(scene: &Scene<'_>, chosen: &Chosen) -> Option<Instant> {
    let stride = scene.views.len() / LOOKS_MAX + 1;
    let mut current = Views::new();
    let mut best: Option<Interval> = None;

    for (index, &(node, at, view)) in scene.views.iter().enumerate() {
        current.insert(node, view);
        let next = scene.views.get(index + 1).map_or(chosen.last_table_at, |(_, next, _)| *next);
        if next == at || !(chosen.from..=chosen.last_table_at).contains(&at) || index % stride != 0
        {
            continue;
        }

        // Without a conflict, only differences during a fault or at a late start are relevant.
        let score = score_at(scene, &current, at);
        let starts = !view.cells.is_empty() && is_late_start(scene, at);
        let matters = score >= CONFLICT || (score > 0 && (starts || is_in_fault(scene, at)));
        if matters && best.as_ref().is_none_or(|best| score >= best.score) {
            best = Some(Interval { from: at, until: next.min(chosen.last_table_at), score });
        }
    }

    let Interval { from, until, .. } = best?;
    Some(from + Duration::nanos((until - from).as_nanos() / 2).min(DELAY_MAX))
}

/// The divergence of the logs, with a bonus for a fault that explains it.
fn score_at(scene: &Scene<'_>, views: &Views<'_>, at: Instant) -> usize {
    let divergence = divergence(views);
    if divergence == 0 || !is_in_fault(scene, at) {
        return divergence;
    }

    let down = views.keys().filter(|node| scene.is_down(**node, at)).count();
    let servers = views.keys().filter(|node| !scene.is_client(**node)).count();
    divergence + FAULT_BONUS + usize::from(2 * down > servers)
}

/// Adds up the scores of all indices.
fn divergence(views: &Views<'_>) -> usize {
    // For each index, how many nodes have each value and epoch.
    let mut indices: BTreeMap<u64, BTreeMap<(&str, u64), usize>> = BTreeMap::new();
    for cell in views.values().flat_map(|view| &view.cells) {
        *indices.entry(cell.index).or_default().entry((&cell.value, cell.epoch)).or_default() += 1;
    }

    let mut total = 0;
    for (&index, groups) in &indices {
        if groups.len() == 1 {
            // The number of nodes that lack an entry does not matter: the latest time wins.
            let mut ends = views.values().map(|view| view.cells.last().map_or(0, |it| it.index));
            total += usize::from(ends.any(|end| end < index));
            continue;
        }

        let holders: usize = groups.values().sum();
        let dissenters = holders - groups.values().max().copied().unwrap_or(0);
        let mut cells = views.values().flat_map(|view| &view.cells);
        let is_committed = cells.any(|cell| cell.index == index && cell.committed);
        total += CONFLICT + DISSENTER_BONUS * dissenters;
        total += if is_committed { COMMITTED_BONUS } else { 0 };
    }
    total
}
