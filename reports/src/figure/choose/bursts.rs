//! Bursts: equal messages that one node sends to another at the same time, for example after a
//! pause, or repeats after a timeout. One arrow stands for all of them.

use std::collections::{BTreeMap, BTreeSet};

use sim_engine::{EventId, EventKind, Instant, NodeId, VecMap};

use super::pick::causes_of;
use crate::sort::{IntoSet, Sort};
use crate::story::{Fate, Message, Scene, Story, Window};

/// The minimum number of messages in a burst.
const LEAST: usize = 3;

/// The common properties of a burst.
type Key<'a> = (Instant, NodeId, NodeId, &'a str, &'a str);

fn key<'a>(message: &Message<'a>) -> Key<'a> {
    (message.sent_at, message.from, message.to, message.kind, message.label)
}

/// The number of messages that each arrow stands for; 0 if a message is represented by another.
pub(super) fn find(scene: &Scene<'_>, window: Window) -> BTreeMap<EventId, usize> {
    // Lost messages and duplicates have their own marks.
    let is_plain = |message: &&Message<'_>| {
        message.copy_of.is_none() && matches!(message.fate, Fate::Arrived { .. })
    };
    let shown = scene.messages.iter().filter(|message| window.holds(message.sent_at));
    let mut messages: Vec<&Message<'_>> = shown.filter(is_plain).collect();
    messages.order_by(|message| message.sent_at);
    for together in messages.chunk_by_mut(|a, b| a.sent_at == b.sent_at) {
        if together.len() >= LEAST {
            together.order_by(|message| key(message));
        }
    }
    let mut found = BTreeMap::new();
    for burst in messages.chunk_by(|a, b| key(a) == key(b)).filter(|burst| burst.len() >= LEAST) {
        found.extend(burst.iter().map(|message| (message.id, 0)));
        // The arrow shows the first arrival.
        let first = burst.iter().min_by_key(|message| arrival(message));
        found.extend(first.map(|message| (message.id, burst.len())));
    }
    found
}

/// Like [`find`], for retries with the same end. Replies to the hidden ones are hidden, too.
pub(super) fn retries(
    scene: &Scene<'_>,
    story: &Story,
    window: Window,
) -> BTreeMap<EventId, usize> {
    let causes =
        story.steps.iter().flat_map(|step| causes_of(scene, step.event).into_iter().take(4));
    let told: BTreeSet<EventId> = causes.map(|(id, _)| id).into_set();
    let messages = scene.messages.iter().filter(|m| !m.routine && window.holds(m.sent_at));
    let mut retries: BTreeMap<_, Vec<EventId>> = BTreeMap::new();
    for m in messages.clone().filter(|m| m.copy_of.is_none() && !told.contains(&m.id)) {
        let cause = m.cause.and_then(|cause| scene.causes.get(&cause));
        if cause.is_some_and(|cause| matches!(cause.what, EventKind::TimerFired { .. })) {
            let key = (m.from, m.to, m.kind, m.label, m.epoch, arrival(m) == Instant::NEVER);
            retries.entry(key).or_default().push(m.id);
        }
    }
    let mut found = BTreeMap::new();
    // If several nodes repeat the same request, the first one with a step stands for them.
    let mut senders = VecMap::new();
    for node in story.steps.iter().filter_map(|step| step.node.zip(Some(step.at))) {
        for m in messages.clone().filter(|m| (m.from, m.sent_at) == node) {
            senders.entry((m.kind, m.label)).or_insert(m.from);
        }
    }
    for ((from, _, kind, label, ..), ids) in
        retries.into_iter().filter(|(_, ids)| ids.len() >= LEAST)
    {
        found.extend(ids.iter().map(|id| (*id, 0)));
        if senders.get(&(kind, label)).is_none_or(|sender| *sender == from) {
            found.insert(ids[0], ids.len());
        }
    }
    if found.is_empty() {
        return found;
    }
    for reply in messages.filter(|m| !told.contains(&m.id)) {
        if scene.request_of(reply).is_some_and(|request| found.get(&request.id) == Some(&0)) {
            found.insert(reply.id, 0);
        }
    }
    found
}

fn arrival(message: &Message<'_>) -> Instant {
    match message.fate {
        Fate::Arrived { at, .. } => at,
        Fate::Lost { .. } | Fate::InFlight => Instant::NEVER,
    }
}
