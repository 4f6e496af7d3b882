//! The reason why attempts keep failing: what a node lacks, the rule that refuses, or a fault.

use sim_engine::{EventKind, Instant, Meaning, NodeId, TraceEvent, Wait, WaitKind};

use super::faults::Hop;
use super::landmarks::ended_rule;
use super::reason::{Kind, Reason};
use super::walk::Walk;
use crate::story::{Scene, Window};

/// The changes of a server after an attempt among which the end of its wait is looked for.
const RULES_MAX: usize = 8;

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
    let standstill = Window { from: first.at, ..span };
    if let Some(rule) = rule_between_lacks(walk.scene, standstill) {
        for lack in lacks_in(walk.scene, standstill).into_iter().rev() {
            walk.claim(lack.to, rule.clone());
            walk.claim(lack.from, reason.clone());
        }
    }
    walk.claim(first.at, reason);
    walk.follow(Some(first));
}

/// The last rule that has undone the progress of nodes after they had what they lacked.
fn rule_between_lacks(scene: &Scene<'_>, span: Window) -> Option<Reason> {
    let lacks = lacks_in(scene, span);
    let is_between = |event: &&TraceEvent| {
        !lacks.is_empty() && lacks.iter().all(|lack| event.at < lack.from || lack.to < event.at)
    };
    let events = scene.events_between(span.from, span.to).filter(is_between);
    events.flat_map(|event| obstacles_of(scene, event)).last().map(|rule| rule.reason(scene))
}

/// The intervals from each step in which a node lacks something to its next role, by their begins.
fn lacks_in(scene: &Scene<'_>, span: Window) -> Vec<Window> {
    let events = scene.events_between(span.from, span.to);
    let lacking = events.filter(|event| obstacles_of(scene, event).any(Obstacle::is_lack));
    let until_next_role = |event: &TraceEvent| {
        let role = scene.standing(event.node?, event.at)?.role;
        let mut later = scene.states.iter().filter(|state| state.from > event.at);
        let next =
            later.find(|state| Some(state.node) == event.node && state.standing.role != role);
        Some(Window { from: event.at, to: next.map_or(span.to, |state| state.from) })
    };
    let mut lacks: Vec<Window> = lacking.filter_map(until_next_role).collect();
    lacks.dedup_by(|later, earlier| {
        let overlaps = later.from <= earlier.to;
        if overlaps {
            earlier.to = earlier.to.max(later.to);
        }
        overlaps
    });
    lacks
}

fn obstacles_of<'a>(scene: &Scene<'a>, step: &'a TraceEvent) -> impl Iterator<Item = Obstacle<'a>> {
    scene.trace.meanings(step).iter().filter_map(|meaning| Obstacle::of(step.node?, meaning))
}

/// Why the attempts in `span` have failed. A rule may have said so only once, earlier in `outage`.
pub(super) fn reason_in(walk: &Walk<'_, '_>, span: Window, outage: Window) -> Option<Reason> {
    let so_far = Window { from: outage.from, to: span.to };
    obstacle(walk.scene, span, span)
        .map(|(reason, _)| reason)
        .or_else(|| of_attempt(walk, span))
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
        let events = scene.events_between(window.from, window.to);
        events.flat_map(|event| obstacles_of(scene, event).map(move |found| (event, found)))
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

/// What has stopped the last attempt of the client in `span`: a fault, or else a rule for which its
/// server was waiting at that time.
pub(super) fn of_attempt(walk: &Walk<'_, '_>, span: Window) -> Option<Reason> {
    let waiting_server = || {
        let (at, server) = attempts(walk, span).last()?;
        let changes = &walk.landmarks.changes;
        let later = &changes[changes.partition_point(|change| change.event.at < span.to)..];
        let mut own = later.iter().filter(|change| change.node == server).take(RULES_MAX);
        own.find_map(|change| {
            let rule = ended_rule(walk.scene, change.event)?;
            let has_begun = change.event.at.since(at) <= rule.length?;
            has_begun.then(|| Reason::declared(walk.scene, server, rule))
        })
    };
    fault(walk, span).map(|(reason, _)| reason).or_else(waiting_server)
}

/// The times at which the client has turned to a server.
fn attempts(walk: &Walk<'_, '_>, span: Window) -> impl Iterator<Item = (Instant, NodeId)> {
    let events = walk.scene.events_between(span.from, span.to);
    events.filter(|event| event.node == Some(walk.client)).filter_map(|event| match event.what {
        EventKind::Sent { to, .. } | EventKind::Dialed { to, .. } => Some((event.at, to)),
        _ => None,
    })
}

/// The fault that has stopped the last attempt of the client in `span`, and its begin.
fn fault(walk: &Walk<'_, '_>, span: Window) -> Option<(Reason, Instant)> {
    let stopped = attempts(walk, span).filter_map(|(at, to)| {
        let there = Hop { from: walk.client, to };
        let mut active = walk.landmarks.hindrances.iter().filter(|it| it.from <= at && at < it.to);
        active.find(|fault| fault.stops(there) || fault.stops(there.back()))
    });
    stopped.last().map(|fault| (fault.reason.clone(), fault.from))
}
