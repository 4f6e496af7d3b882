//! Selects the timers to draw.

use std::collections::BTreeSet;

use sim_engine::{Duration, EventId, How, Meaning, NodeId, VecMap};

use super::pick;
use crate::sort::{IntoSet, Sort};
use crate::story::{Fired, Scene, Story};

/// Fired timers that led to a step of the story or to the violation.
pub(super) fn timers_of(scene: &Scene<'_>, story: &Story) -> Vec<usize> {
    const TIMERS_MAX: usize = 3;
    let causes = |most: usize| -> BTreeSet<EventId> {
        let steps = story.steps.iter().filter(|step| !step.is_ending());
        let causes =
            steps.flat_map(|step| pick::causes_of(scene, step.event).into_iter().take(most));
        causes.map(|(id, _)| id).into_set()
    };
    let direct = causes(1);
    let indirect = causes(usize::MAX);
    let clocks = clocks_of(scene);
    let fired = scene.fired.iter().enumerate().filter(|(i, _)| !clocks.contains(i));
    let fired =
        fired.filter(|(_, fired)| !scene.meanings(fired.event).contains(&Meaning::Workload));
    // A timer that the scenario fires immediately has no length.
    let has_length = |fired: &Fired| fired.waited >= Duration::millis(1);
    let on_chain = |fired: &Fired| {
        scene.chain.links.iter().any(|link| link.how == How::Timer && link.to == fired.event)
    };
    let is_shown = |fired: &Fired, causes: &BTreeSet<EventId>| {
        has_length(fired) && causes.contains(&fired.event) && !scene.is_client(fired.node)
    };
    let mut shown: Vec<usize> = fired
        .clone()
        .filter(|(_, fired)| has_length(fired) && on_chain(fired))
        .map(|(i, _)| i)
        .collect();
    // Direct causes of steps first, then timers that changed the state of their node.
    let has_changed_state = |fired: &Fired| {
        scene.states.iter().any(|state| state.node == fired.node && state.from == fired.at)
    };
    for (causes, is_direct) in [(&direct, true), (&indirect, false)] {
        let more = fired.clone().filter(|(i, fired)| {
            is_shown(fired, causes) && !shown.contains(i) && (is_direct || has_changed_state(fired))
        });
        let more = more.map(|(i, _)| i).take(TIMERS_MAX.saturating_sub(shown.len()));
        let more: Vec<usize> = more.collect();
        shown.extend(more);
    }
    shown.order();
    shown
}

/// Periodic timers: those that are set again for the same length whenever they fire, and those
/// that fire very often.
fn clocks_of(scene: &Scene<'_>) -> BTreeSet<usize> {
    const TICKS_MIN: usize = 4;
    const OFTEN: usize = 20;
    let mut by_timer: VecMap<(NodeId, &str), Vec<usize>> = VecMap::new();
    for (i, fired) in scene.fired.iter().enumerate() {
        by_timer.entry((fired.node, fired.timer)).or_default().push(i);
    }
    let follows = |a: &usize, b: &usize| {
        let a = &scene.fired[*a];
        let b = &scene.fired[*b];
        a.waited == b.waited && b.at - a.at == b.waited
    };
    let mut clocks = BTreeSet::new();
    for all in by_timer.into_values() {
        let runs = all.chunk_by(follows).filter(|run| run.len() >= TICKS_MIN || all.len() >= OFTEN);
        clocks.extend(runs.flatten());
    }
    clocks
}
