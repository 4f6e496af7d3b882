//! What the story of an incident adds to its captions: the effects of steps, and the settings
//! behind decisions.

use std::collections::BTreeSet;

use sim_engine::{EventId, EventKind, Meaning, NodeId, TraceEvent, WaitKind};

use crate::story::{Scene, words};

/// The effect of an event that is no fault of its own, but is described as one: a step that drops
/// messages, or what a command or a failed sync leaves behind.
pub(super) fn effect(scene: &Scene<'_>, event: &TraceEvent) -> Option<String> {
    if matches!(event.what, EventKind::FaultBegan(_) | EventKind::FaultEnded { .. }) {
        return None;
    }
    let caption = scene.trace.meanings(event).iter().find_map(|meaning| match meaning {
        Meaning::Fault { begins, .. } => Some(begins),
        _ => None,
    })?;
    // A step has no node, and its clause names those that it is about.
    let speaker = event.node.unwrap_or(NodeId::new(0));
    let clause = words::fill(caption, speaker, &scene.trace.node_list);
    let begins_with_name = words::subject_of(caption, speaker).is_some();
    Some(words::full_stop(&if begins_with_name { clause } else { words::capital(&clause) }))
}

/// The settings that a report has named so far.
pub(super) struct Settings(BTreeSet<String>);

impl Settings {
    pub(super) fn of_outages(scene: &Scene<'_>) -> Self {
        let parts = scene.outages().iter().flat_map(|outage| &outage.parts);
        Self(parts.filter_map(|part| part.reason.setting_text()).collect())
    }

    /// Names those of the timeouts that have led to a fact, unless they are named already.
    pub(super) fn behind(&mut self, scene: &Scene<'_>, id: EventId) -> Option<String> {
        let fact = scene.causes.get(&id).filter(|it| matches!(it.what, EventKind::Fact(_)))?;
        let settings = scene.meanings(fact.cause?).iter().filter_map(|meaning| {
            let Meaning::Waited(wait) = meaning else { return None };
            let (name, value) = wait.setting.as_ref()?;
            let is_timeout = matches!(wait.kind, WaitKind::Deadline | WaitKind::Attempt);
            is_timeout.then(|| format!("{name} {value}"))
        });
        let new: Vec<String> = settings.filter(|setting| self.0.insert(setting.clone())).collect();
        (!new.is_empty()).then(|| format!("This follows a wait for {}.", new.join(", ")))
    }
}
