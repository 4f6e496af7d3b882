//! The facts of a run, with their meanings.

use sim_engine::{EventKind, FactView, Instant, Meaning, NodeId, TraceEvent};

use super::scene::Scene;

/// A fact with its event.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Fact<'a> {
    pub(crate) event: &'a TraceEvent,
    pub(crate) view: &'a FactView,
    pub(crate) at: Instant,
    /// The node that reports it.
    pub(crate) of: NodeId,
    pub(crate) meanings: &'a [Meaning],
}

pub(crate) fn all<'a>(scene: &Scene<'a>) -> impl Iterator<Item = Fact<'a>> + use<'a> {
    let trace = scene.trace;
    scene.events().filter_map(|event| {
        let EventKind::Fact(view) = &event.what else { return None };
        Some(Fact { event, view, at: event.at, of: event.node?, meanings: trace.meanings(event) })
    })
}

/// The facts with this meaning.
pub(crate) fn meaning<'a>(
    scene: &Scene<'a>,
    meaning: Meaning,
) -> impl Iterator<Item = Fact<'a>> + use<'a> {
    all(scene).filter(move |fact| fact.meanings.contains(&meaning))
}
