//! What the story of an incident adds to its captions: the effects of steps, the settings behind
//! decisions, and what stays wrong at the end.

use std::collections::{BTreeMap, BTreeSet};

use sim_engine::{EventId, EventKind, Instant, Meaning, NodeId, TraceEvent, WaitKind};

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

/// What is still wrong when the run ends, although no operation may have failed.
pub(super) fn at_end(scene: &Scene<'_>) -> Vec<String> {
    two_leaders(scene).into_iter().chain(stale_lists(scene)).collect()
}

fn two_leaders(scene: &Scene<'_>) -> Option<String> {
    let trace = scene.trace;
    let overlap = trace.two_leaders()?.last().filter(|time| time.end >= trace.end)?;
    let running = trace.node_list.ids().filter(|node| !scene.is_down(*node, trace.end));
    let last_states = running.filter_map(|node| scene.states.iter().rfind(|it| it.node == node));
    let leaders: Vec<_> = last_states.filter(|state| state.standing.leads).collect();
    let since = format!("This has lasted since {}.", words::moment(overlap.start));
    let first =
        scene.states.iter().filter(|state| state.standing.leads && state.from == Instant::ZERO);
    if first.count() > 1 || scene.first_epochs.is_some() || leaders.len() < 2 {
        return Some(format!("At the end, a shard has several leaders. {since}"));
    }
    // A deposed one can have another word for its role.
    let role = leaders.iter().max_by_key(|state| state.standing.epoch)?.standing.role;
    let nodes: Vec<NodeId> = leaders.iter().map(|state| state.node).collect();
    let names = words::and_list(&words::names(&trace.node_list, &nodes));
    Some(format!("At the end, {names} each act as {role}. {since}"))
}

/// The clients whose last list has instances that are down.
fn stale_lists(scene: &Scene<'_>) -> Vec<String> {
    let trace = scene.trace;
    let mut lists: BTreeMap<NodeId, &[NodeId]> = BTreeMap::new();
    for event in scene.events() {
        let Some(client) = event.node.filter(|node| scene.is_client(*node)) else { continue };
        if matches!(event.what, EventKind::Crashed { .. }) {
            lists.remove(&client);
        }
        for meaning in trace.meanings(event) {
            if let Meaning::Lists { instances } = meaning
                && trace.has_all_like(event)
            {
                lists.insert(client, instances);
            }
        }
    }
    let name = |node| words::name(&trace.node_list, node);
    let mut sentences = Vec::new();
    for (client, instances) in lists {
        let is_arrival = |event: &&TraceEvent| {
            event.node == Some(client) && matches!(event.what, EventKind::Delivered { .. })
        };
        let heard_at = scene.events_back_from(trace.end).find(is_arrival).map(|event| event.at);
        let for_good = scene.downs.iter().filter(|down| down.to.is_none());
        for down in for_good.filter(|down| instances.contains(&down.node)) {
            let client = name(client);
            let dead = name(down.node);
            let since = words::moment(down.from);
            let stale = format!("At the end, {client} still lists {dead}, down since {since}.");
            sentences.push(match heard_at.filter(|at| *at < down.from).map(words::moment) {
                Some(time) => format!("{stale} {client} has received nothing since {time}."),
                None => stale,
            });
        }
    }
    sentences
}
