//! The one episode that the figure of a run with random faults shows.

use std::cmp::Reverse;

use sim_engine::{Duration, EventKind, Instant, VecMap};

use super::scene::Scene;
use super::window::{Window, before};
use crate::sort::Sort;

/// The maximum number of faults that begin in an episode, and of state changes in it.
const FAULTS_MAX: usize = 2;
const CHANGES_MAX: usize = 20;
/// The minimum weight of a fact that adds to the score of an episode, or that extends a window as
/// the consequence of a violation.
pub(super) const IMPORTANT_WEIGHT_MIN: u8 = 60;
/// The score of a new leader, and the cost of each active fault.
const LEADER_SCORE: usize = 150;
const FAULT_COST: usize = 50;

/// The intervals of all faults, in order.
fn faults(scene: &Scene<'_>) -> Vec<Window> {
    let crashes = scene.downs.iter().filter(|down| down.is_crash).map(|down| (down.from, down.to));
    let all = scene.conditions.iter().map(|fault| (fault.from, fault.to)).chain(crashes);
    let mut all: Vec<Window> =
        all.map(|(from, to)| Window { from, to: to.unwrap_or(scene.trace.end) }).collect();
    all.order_by(|fault| fault.from);
    all
}

/// True if a run has more faults than one figure can explain, and no captions of its own.
pub(crate) fn is_needed(scene: &Scene<'_>) -> bool {
    let mut begins: Vec<Instant> = faults(scene).iter().map(|fault| fault.from).collect();
    begins.dedup();
    begins.len() > 2 * FAULTS_MAX && !scene.has_captions() && scene.script.is_none()
}

/// The episode with the most kinds of important events and the fewest faults.
pub(super) fn best(scene: &Scene<'_>) -> Option<Window> {
    let faults = faults(scene);
    let episodes = faults.iter().map(|fault| {
        let mut later = faults.iter().map(|next| next.from).filter(|at| *at > fault.from);
        let mut changes = scene.states.iter().map(|state| state.from).filter(|at| *at > fault.from);
        let unrelated = later.clone().find(|at| *at > fault.to);
        let limits = [unrelated, later.nth(FAULTS_MAX - 1), changes.nth(CHANGES_MAX)];
        let limits = limits.into_iter().flatten().map(|at| before(at, Duration::nanos(1)));
        Window { from: fault.from, to: limits.fold(scene.trace.end.max(fault.from), Instant::min) }
    });
    let Window { from, to } = episodes.min_by_key(|episode| {
        let apart = faults.iter().filter(|f| f.to < episode.from || episode.to < f.from);
        (
            scene.is_outlined(episode.from, episode.to),
            Reverse(score(scene, *episode) + FAULT_COST * apart.count()),
        )
    })?;
    Some(Window { from: before(from, Duration::nanos((to - from).as_nanos() / 10)), to })
}

fn score(scene: &Scene<'_>, episode: Window) -> usize {
    let events = &scene.trace.events;
    let first = events.partition_point(|event| event.at < episode.from);
    let mut kinds = VecMap::new();
    for event in events[first..].iter().take_while(|event| event.at <= episode.to) {
        if let EventKind::Fact(fact) = &event.what
            && fact.weight >= IMPORTANT_WEIGHT_MIN
        {
            kinds.insert(Some(fact.name), usize::from(fact.weight));
        } else if matches!(event.what, EventKind::StateChanged(standing) if standing.leads) {
            kinds.insert(None, LEADER_SCORE);
        }
    }
    kinds.values().sum()
}
