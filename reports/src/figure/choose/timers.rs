//! Selects the timers to draw.

use std::collections::BTreeSet;

use sim_engine::{Duration, How, Meaning, NodeId, VecMap};

use super::scores::causes_of;
use crate::sort::{IntoSet, Sort};
use crate::story::{Fired, Scene, Story};

/// Timers that only lead to steps are added until the figure has this many.
const TIMERS_MAX: usize = 3;
/// A timer that a scenario fires at once is shorter than this, and has no length to draw.
const LENGTH_MIN: Duration = Duration::millis(1);

/// Returns the indices of the timers that have led to the violation or to a step of the story.
pub(super) fn relevant(scene: &Scene<'_>, story: &Story) -> Vec<usize> {
    let periodic = periodic_timers(scene);
    let candidates = scene.fired.iter().enumerate().filter(|(index, fired)| {
        let is_workload = scene.meanings(fired.event).contains(&Meaning::Workload);
        fired.waited >= LENGTH_MIN && !periodic.contains(index) && !is_workload
    });

    let on_chain = candidates.clone().filter(|(_, fired)| leads_to_violation(scene, fired));
    let mut shown: Vec<usize> = on_chain.map(|(index, _)| index).collect();

    // The direct causes of steps come next, and then the earlier ones that have changed a role.
    let steps = story.steps.iter().filter(|step| !step.is_ending());
    let direct = steps.clone().filter_map(|step| causes_of(scene, step.event).next()).into_set();
    let indirect = steps.flat_map(|step| causes_of(scene, step.event)).into_set();
    let of_servers = candidates.filter(|(_, fired)| !scene.is_client(fired.node));
    let first = of_servers.clone().filter(|(_, fired)| direct.contains(&fired.event));
    let second = of_servers
        .filter(|(_, fired)| indirect.contains(&fired.event) && changes_role(scene, fired));

    for (index, _) in first.chain(second) {
        if shown.len() < TIMERS_MAX && !shown.contains(&index) {
            shown.push(index);
        }
    }
    shown.order();
    shown
}

fn leads_to_violation(scene: &Scene<'_>, fired: &Fired) -> bool {
    scene.chain.links.iter().any(|link| link.how == How::Timer && link.to == fired.event)
}

fn changes_role(scene: &Scene<'_>, fired: &Fired) -> bool {
    scene.states.iter().any(|state| state.node == fired.node && state.from == fired.at)
}

/// The indices of the periodic timers: those that are set again for the same length whenever they
/// fire, and those that fire very often.
fn periodic_timers(scene: &Scene<'_>) -> BTreeSet<usize> {
    const IN_A_ROW_MIN: usize = 4;
    const OFTEN: usize = 20;

    let mut by_timer: VecMap<(NodeId, &str), Vec<usize>> = VecMap::new();
    for (index, fired) in scene.fired.iter().enumerate() {
        by_timer.entry((fired.node, fired.timer)).or_default().push(index);
    }

    let mut periodic = BTreeSet::new();
    for all in by_timer.into_values() {
        let series = all.chunk_by(|earlier, later| {
            let [earlier, later] = [earlier, later].map(|index| &scene.fired[*index]);
            earlier.waited == later.waited && later.at - earlier.at == later.waited
        });
        let long = series.filter(|series| series.len() >= IN_A_ROW_MIN || all.len() >= OFTEN);
        periodic.extend(long.flatten());
    }
    periodic
}
