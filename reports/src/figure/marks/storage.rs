//! Draws a small cylinder where a write reaches the disk, and a red one where a crash loses it.
//!
//! A run syncs far more often than a figure can show, so only the most relevant syncs get one.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use sim_engine::{EventId, EventKind, Instant, NodeId, TraceEvent, VecMap};

use crate::figure::layout::{Frame, Label, Mark, Movable, Rank, Stored, Tag};
use crate::preset::Detail;
use crate::sort::Sort;
use crate::story::Scene;
use crate::svg::{Font, Px, Token, cut};
use crate::words;

const CYLINDERS_MAX: usize = 8;
const HALF_WIDTH: Px = 65;
/// How far below (or above) its lane a cylinder may stand, and what each distance costs.
const OFFSETS: [(Px, i64); 4] = [(210, 0), (-310, 6), (330, 8), (-420, 9)];
/// A cylinder is left out if its best spot costs this much.
const COST_MAX: i64 = 800;
const LABEL_WIDTH_MAX: Px = 1_700;

/// A sync, or a crash that loses writes.
struct DiskEvent<'a> {
    event: EventId,
    node: NodeId,
    at: Instant,
    /// What was written. This can be empty.
    label: &'a str,
    relevance: Relevance,
}

/// Why an event gets a cylinder, from the weakest reason to the strongest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Relevance {
    ReleasesMessage,
    AtStep,
    LeadsToViolation,
    Lost,
}

/// The cylinders of the most relevant events, in the order of time.
pub(super) fn marks(frame: &Frame<'_>) -> Vec<Mark> {
    let mut events = disk_events(frame);
    events.order_by(|it| (Reverse(it.relevance), it.event));
    events.truncate(CYLINDERS_MAX);

    events.order_by(|it| it.event);
    events.iter().filter_map(|event| cylinder(frame, event)).collect()
}

fn disk_events<'a>(frame: &Frame<'a>) -> Vec<DiskEvent<'a>> {
    let scene = frame.scene;
    let mut last_writes = LastWrites::default();
    let mut found = Vec::new();

    for event in scene.events() {
        let Some(node) = event.node else { continue };
        last_writes.note(node, event);
        let Some(relevance) = relevance(frame, event) else { continue };

        // Of the writes that a crash loses, name the last forced one, or else the last one.
        let lost = lost_writes(scene, event).min_by_key(|write| !write.is_forced);
        let write = lost.or(last_writes.by_node.get(&node).copied());

        // A write that takes no time isn't worth a mark.
        if let Some(Write { label, .. }) = write.filter(|write| write.at < event.at) {
            found.push(DiskEvent { event: event.id, node, at: event.at, label, relevance });
        }
    }
    found
}

/// Returns why an event should get a cylinder, or `None` if it shouldn't.
fn relevance(frame: &Frame<'_>, event: &TraceEvent) -> Option<Relevance> {
    let scene = frame.scene;
    let is_full = frame.chosen.detail == Detail::Full;
    let is_loss = matches!(event.what, EventKind::Crashed { writes_lost: 1.., .. });
    let is_sync = matches!(event.what, EventKind::Synced { .. });
    if !(is_loss || is_sync) || !frame.chosen.explains(event.at) {
        return None;
    }

    let mut steps =
        frame.story.steps.iter().filter(|it| (it.node, it.at) == (event.node, event.at));
    let drawn = frame.chosen.messages.iter().map(|index| &scene.messages[*index]);
    let mut sent = drawn.filter(|it| (Some(it.from), it.sent_at) == (event.node, event.at));

    if is_loss {
        (is_full || !is_harmless_loss(scene, event)).then_some(Relevance::Lost)
    } else if scene.chain.events.contains(&event.id) {
        Some(Relevance::LeadsToViolation)
    } else if steps.any(|step| is_full || step.is_about_disk(scene)) {
        Some(Relevance::AtStep)
    } else {
        (is_full && sent.any(|message| !message.routine)).then_some(Relevance::ReleasesMessage)
    }
}

/// Follows the events of a run, to know which write each sync is for.
#[derive(Default)]
struct LastWrites<'a> {
    by_node: VecMap<NodeId, Write<'a>>,
    /// The nodes that are waiting for the sync of a forced write.
    waiting: BTreeSet<NodeId>,
}

impl<'a> LastWrites<'a> {
    fn note(&mut self, node: NodeId, event: &'a TraceEvent) {
        if matches!(event.what, EventKind::Synced { .. } | EventKind::Crashed { .. }) {
            self.waiting.remove(&node);
        }

        // A lazy write is synced together with a forced one, which is the one that matters.
        let Some(write) = Write::of(event) else { return };
        if write.is_forced {
            self.waiting.insert(node);
        }
        if write.is_forced || !self.waiting.contains(&node) {
            self.by_node.insert(node, write);
        }
    }
}

/// True if a crash of a script only loses writes that the node didn't wait for, such as the commit
/// index of etcd, and nothing is violated. A red mark would suggest that data was lost.
fn is_harmless_loss(scene: &Scene<'_>, crash: &TraceEvent) -> bool {
    let is_forced = lost_writes(scene, crash).any(|write| write.is_forced);
    scene.script.is_some() && scene.violation.is_none() && !is_forced
}

#[derive(Clone, Copy)]
struct Write<'a> {
    at: Instant,
    label: &'a str,
    /// Whether the node waits until the write is on disk.
    is_forced: bool,
}

impl<'a> Write<'a> {
    fn of(event: &'a TraceEvent) -> Option<Self> {
        let EventKind::Written { label, forced } = &event.what else { return None };
        Some(Self { at: event.at, label, is_forced: *forced })
    }
}

/// The writes that a crash loses, the last one first.
fn lost_writes<'a>(scene: &Scene<'a>, crash: &TraceEvent) -> impl Iterator<Item = Write<'a>> {
    let count = match crash.what {
        EventKind::Crashed { writes_lost, .. } => usize::try_from(writes_lost).unwrap_or(0),
        _ => 0,
    };

    let earlier = scene.events_back_from(crash.at);
    let own = earlier.filter(|event| event.node == crash.node && event.id < crash.id);
    own.filter_map(Write::of).take(count)
}

/// A cylinder above or below the lane. If the story needs it, a note says what was written.
fn cylinder(frame: &Frame<'_>, disk_event: &DiskEvent<'_>) -> Option<Mark> {
    let &DiskEvent { event, node, at, label, relevance } = disk_event;
    let is_lost = relevance == Relevance::Lost;
    let x = frame.axis.x(at);
    let y = frame.lanes.y(node)?;
    let token = if is_lost { Token::Fault } else { frame.hue(node, at) };

    let name = frame.name(node);
    let what = if label.is_empty() { "a write" } else { label };
    let (fate, state) = if is_lost { ("lost", "not synced") } else { ("synced", "on disk") };
    let title = format!("{name}: {what} {fate} at {}", words::moment(at));
    let stored = Stored { id: format!("disk-{name}-{event}"), x, y, token, is_lost, title };

    let text = cut(&format!("{what} {state}"), Font::SMALL, Font::SMALL.scaled(LABEL_WIDTH_MAX));
    let is_named = relevance >= Relevance::AtStep && !label.is_empty();
    let note = is_named.then(|| Tag::new(text, Font::SMALL, token));

    let spots = OFFSETS.map(|(dy, cost)| (x - HALF_WIDTH, y + dy, cost));
    Some(
        Label::new(Rank::Disk)
            .form(Movable::Stored(stored), spots, COST_MAX)
            .with_note(note)
            .into(),
    )
}
