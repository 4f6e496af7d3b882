//! Finds the equal messages that one arrow can stand for, with a count such as "×4".
//!
//! A *burst* is a number of equal messages that one node sends to another at the same time, for
//! example after a pause. The retries of a request after timeouts are drawn in the same way.

use std::collections::{BTreeMap, BTreeSet};

use sim_engine::{EventId, EventKind, NodeId, VecMap};

use super::scores::causes_of;
use crate::preset::Detail;
use crate::sort::{IntoSet, Sort};
use crate::story::{Fate, Message, Scene, Story, Window};

/// Fewer equal messages than this get an arrow each.
const BURST_MIN: usize = 3;
/// A retry keeps its own arrow if it is one of this many nearest causes of a step.
const NEAR_CAUSES: usize = 4;
/// The count of a message that the arrow of another one stands for.
pub(super) const HIDDEN: usize = 0;

/// How many messages an arrow stands for, or [`HIDDEN`]. Messages without an entry stand alone.
type Counts = BTreeMap<EventId, usize>;

/// What equal messages have in common.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Content<'a> {
    from: NodeId,
    to: NodeId,
    kind: &'a str,
    label: &'a str,
}

impl<'a> Content<'a> {
    const fn of(message: &Message<'a>) -> Self {
        Self { from: message.from, to: message.to, kind: message.kind, label: message.label }
    }
}

/// Returns the counts for the messages in a window. The `decisive` ones are never hidden.
pub(super) fn find(
    scene: &Scene<'_>,
    story: &Story,
    window: Window,
    detail: Detail,
    decisive: &[usize],
) -> Counts {
    let mut counts = simultaneous(scene, window);
    if detail == Detail::Lesson {
        // A count of retries at a decisive arrow would read as that many messages at its time.
        let retries = retries(scene, story, window).into_iter();
        counts.extend(retries.filter(|(id, _)| !scene.lesson.has_message(*id)));
    }
    counts.retain(|id, count| *count != HIDDEN || !scene.lesson.has_message(*id));

    // In a script, a decisive arrow is the one attempt that its caption describes.
    if scene.script.is_some() {
        counts.retain(|id, _| decisive.iter().all(|index| scene.messages[*index].id != *id));
    }
    counts
}

/// Counts the equal messages that are sent at the same time. The first to arrive gets the arrow.
fn simultaneous(scene: &Scene<'_>, window: Window) -> Counts {
    // Lost messages and duplicates have their own marks.
    let shown = scene.messages.iter().filter(|message| window.holds(message.sent_at));
    let mut messages: Vec<_> = shown.filter(|it| it.copy_of.is_none() && arrives(it)).collect();
    messages.order_by(|message| message.sent_at);

    let mut counts = Counts::new();
    let groups = messages.chunk_by_mut(|a, b| a.sent_at == b.sent_at);
    for together in groups.filter(|together| together.len() >= BURST_MIN) {
        together.order_by(|message| Content::of(message));
        let bursts = together.chunk_by(|a, b| Content::of(a) == Content::of(b));
        for burst in bursts.filter(|burst| burst.len() >= BURST_MIN) {
            let first = burst.iter().min_by_key(|message| message.fate.at());
            counts.extend(burst.iter().map(|message| (message.id, HIDDEN)));
            counts.extend(first.map(|message| (message.id, burst.len())));
        }
    }
    counts
}

/// Counts the equal messages that timers cause. The first attempt gets the arrow.
fn retries(scene: &Scene<'_>, story: &Story, window: Window) -> Counts {
    let ordinary = scene.messages.iter().filter(|it| !it.routine && window.holds(it.sent_at));
    let ordinary: Vec<_> = ordinary.collect();
    let steps = story.steps.iter();
    let told = steps.flat_map(|step| causes_of(scene, step.event).take(NEAR_CAUSES)).into_set();

    // If several nodes repeat the same request, the first one with a step stands for them all.
    let senders = senders_at_steps(story, &ordinary);
    let mut counts = Counts::new();
    for (content, attempts) in group_retries(scene, &ordinary, &told) {
        counts.extend(attempts.iter().map(|id| (*id, HIDDEN)));
        if senders.get(&(content.kind, content.label)).is_none_or(|node| *node == content.from) {
            counts.insert(attempts[0], attempts.len());
        }
    }
    if counts.is_empty() {
        return counts;
    }

    // The reply to a hidden request is hidden as well.
    for reply in ordinary.iter().filter(|message| !told.contains(&message.id)) {
        if scene.request_of(reply).is_some_and(|it| counts.get(&it.id) == Some(&HIDDEN)) {
            counts.insert(reply.id, HIDDEN);
        }
    }
    counts
}

/// Groups the messages that timers cause. Those in a group either all arrive or all don't.
fn group_retries<'a>(
    scene: &Scene<'_>,
    messages: &[&Message<'a>],
    told: &BTreeSet<EventId>,
) -> Vec<(Content<'a>, Vec<EventId>)> {
    let mut groups: BTreeMap<_, Vec<EventId>> = BTreeMap::new();
    for message in messages.iter().filter(|it| it.copy_of.is_none() && !told.contains(&it.id)) {
        let cause = message.cause.and_then(|cause| scene.causes.get(&cause));
        if cause.is_some_and(|cause| matches!(cause.what, EventKind::TimerFired { .. })) {
            let key = (Content::of(message), message.epoch, arrives(message));
            groups.entry(key).or_default().push(message.id);
        }
    }

    let large = groups.into_iter().filter(|(_, attempts)| attempts.len() >= BURST_MIN);
    large.map(|((content, ..), attempts)| (content, attempts)).collect()
}

/// For each kind and label, the first node that sends such a message at one of its steps.
fn senders_at_steps<'a>(
    story: &Story,
    messages: &[&Message<'a>],
) -> VecMap<(&'a str, &'a str), NodeId> {
    let mut senders = VecMap::new();
    for step in &story.steps {
        let sent = messages.iter().filter(|it| Some(it.from) == step.node && it.sent_at == step.at);
        for message in sent {
            senders.entry((message.kind, message.label)).or_insert(message.from);
        }
    }
    senders
}

const fn arrives(message: &Message<'_>) -> bool {
    matches!(message.fate, Fate::Arrived { .. })
}
