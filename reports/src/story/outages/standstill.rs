//! The reason why attempts keep failing: what a node lacks, the rule that refuses, or a fault.

use sim_engine::{EventKind, Meaning, NodeId, TraceEvent, Wait, WaitKind};

use super::faults::Hop;
use super::reason::{Kind, Reason};
use super::walk::Walk;
use crate::story::{Scene, Window};

/// An outage without a served operation: the waits up to the step that has found the obstacle
/// first, and then that obstacle.
pub(super) fn explain_end(walk: &mut Walk<'_, '_>) {
    let span = walk.rest();
    let Some((reason, first)) = obstacle(walk.scene, span, span) else {
        if let Some((reason, from)) = fault(walk, span) {
            walk.claim(from, reason);
        }
        return walk.follow(None);
    };
    walk.claim(first.at, reason);
    walk.follow(Some(first));
}

/// Why the attempts in `span` have failed. A rule may have said so only once, earlier in `outage`.
pub(super) fn reason_in(walk: &Walk<'_, '_>, span: Window, outage: Window) -> Option<Reason> {
    let so_far = Window { from: outage.from, to: span.to };
    obstacle(walk.scene, span, span)
        .map(|(reason, _)| reason)
        .or_else(|| fault(walk, span).map(|(reason, _)| reason))
        .or_else(|| obstacle(walk.scene, so_far, span).map(|(reason, _)| reason))
}

/// The last thing that a node has lacked in `searched`, or else the last rule that has refused,
/// with the first step in `span` that says the same.
fn obstacle<'a>(
    scene: &Scene<'a>,
    searched: Window,
    span: Window,
) -> Option<(Reason, &'a TraceEvent)> {
    let declared = |window: Window| {
        scene.events_between(window.from, window.to).flat_map(|event| {
            let meanings = scene.trace.meanings(event).iter();
            meanings.filter_map(move |meaning| Some((event, Obstacle::of(event.node?, meaning)?)))
        })
    };
    let (last, obstacle) = declared(searched).max_by_key(|(_, found)| found.is_lack())?;
    let first = declared(span).find(|(_, found)| found.is_like(obstacle));
    Some((obstacle.reason(scene), first.map_or(last, |(event, _)| event)))
}

#[derive(Clone, Copy, Debug)]
enum Obstacle<'a> {
    Lack(NodeId, &'a Wait),
    Rule { rule: &'a str, setting: &'a str },
}

impl<'a> Obstacle<'a> {
    fn of(node: NodeId, meaning: &'a Meaning) -> Option<Self> {
        match meaning {
            Meaning::Waited(wait) if wait.kind == WaitKind::Lack => Some(Self::Lack(node, wait)),
            Meaning::BlockedBy { rule, setting } => Some(Self::Rule { rule, setting }),
            _ => None,
        }
    }

    const fn is_lack(self) -> bool {
        matches!(self, Self::Lack(..))
    }

    fn is_like(self, other: Self) -> bool {
        match (self, other) {
            (Self::Lack(_, one), Self::Lack(_, two)) => one.what.template == two.what.template,
            (Self::Rule { rule: one, .. }, Self::Rule { rule: two, .. }) => one == two,
            _ => false,
        }
    }

    fn reason(self, scene: &Scene<'_>) -> Reason {
        match self {
            Self::Lack(node, wait) => Reason::declared(scene, node, wait),
            Self::Rule { rule, setting } => Reason {
                setting: (!setting.is_empty()).then(|| setting.to_owned()),
                ..Reason::new(Kind::Blocked, rule)
            },
        }
    }
}

/// The fault that has stopped the last attempt of the client in `span`, and its begin.
fn fault(walk: &Walk<'_, '_>, span: Window) -> Option<(Reason, sim_engine::Instant)> {
    let own = walk.scene.events_between(span.from, span.to);
    let attempts = own.filter(|event| event.node == Some(walk.client)).filter_map(|event| {
        let (EventKind::Sent { to, .. } | EventKind::Dialed { to, .. }) = event.what else {
            return None;
        };
        let there = Hop { from: walk.client, to };
        let back = Hop { from: to, to: walk.client };
        let mut active = walk.landmarks.hindrances.iter().filter(|it| it.from <= event.at);
        active.find(|fault| event.at < fault.to && (fault.stops(there) || fault.stops(back)))
    });
    attempts.last().map(|fault| (fault.reason.clone(), fault.from))
}
