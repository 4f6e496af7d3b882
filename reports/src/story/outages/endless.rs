//! An outage without an end waits for no timer: no shorter time would end it.

use sim_engine::{Caption, Detail, EventKind, NodeId};

use super::faults::{Hindrance, Hop};
use super::reason::{Kind, Reason};
use super::walk::Walk;
use super::{Part, standstill};
use crate::story::{Fate, Window};

/// Gives the waits of the client and of its server to the fault that keeps that server from
/// answering, and takes the settings from all other waits.
pub(super) fn correct(walk: &Walk<'_, '_>, part: Part) -> Vec<Part> {
    if !matches!(part.reason.kind, Kind::Wait | Kind::Unknown) {
        return vec![part];
    }
    let part = Part { reason: Reason { setting: None, ..part.reason }, ..part };
    let Some(stalled) = stalled(walk, &part) else { return vec![part] };
    part.around(stalled)
}

fn stalled(walk: &Walk<'_, '_>, part: &Part) -> Option<Part> {
    let server = last_server(walk, part.span)?;
    if part.reason.subject().is_some_and(|node| node != walk.client && node != server) {
        return None;
    }
    let fault = loss_of_request(walk, server, part.span)?;
    let span = Window { from: fault.from.max(part.span.from), to: fault.to.min(part.span.to) };
    // The server can report its lack long after the fault has caused it.
    let lasting = Window { from: fault.from, to: fault.to.min(walk.scene.trace.end) };
    let lack = standstill::lack_of(walk.scene, server, lasting);
    let lack = lack.or_else(|| without_majority(walk, server, span));
    let reason = lack.unwrap_or_else(|| fault.reason.clone());
    Some(Part { span, reason })
}

/// The server that the last request of the client has reached by the end of an interval.
fn last_server(walk: &Walk<'_, '_>, span: Window) -> Option<NodeId> {
    let mut requests = walk.scene.messages.iter().rev();
    let last = requests.find(|it| it.from == walk.client && !it.routine && it.sent_at < span.to)?;
    matches!(last.fate, Fate::Arrived { .. }).then_some(last.to)
}

/// The fault that has stopped what a server has sent to its peers during the outage.
fn loss_of_request<'s, 'a>(
    walk: &Walk<'s, 'a>,
    server: NodeId,
    span: Window,
) -> Option<&'s Hindrance<'a>> {
    let sent = walk.scene.events_between(walk.rest().from, span.to);
    let receivers = sent.filter(|event| event.node == Some(server)).filter_map(|event| {
        let EventKind::Sent { to, .. } = event.what else { return None };
        (!walk.scene.is_client(to)).then_some(Hop { from: server, to })
    });
    let hops: Vec<Hop> = receivers.collect();
    let mut faults = walk.landmarks.hindrances.iter();
    faults.find(|fault| {
        let stops = |hop: &Hop| fault.stops(*hop) || fault.stops(hop.back());
        fault.overlaps(span.from, span.to) && !fault.is_down(server) && hops.iter().any(stops)
    })
}

/// Says so if a leader reaches at most half of the servers of its kind, itself included.
fn without_majority(walk: &Walk<'_, '_>, server: NodeId, span: Window) -> Option<Reason> {
    let scene = walk.scene;
    let nodes = &scene.trace.node_list;
    let is_alike = |node: &NodeId| nodes.node_spec(*node).kind == nodes.node_spec(server).kind;
    let all: Vec<NodeId> = nodes.ids().filter(is_alike).collect();
    let is_reached = |to: &&NodeId| {
        let hop = Hop { from: server, to: **to };
        let mut faults = walk.landmarks.hindrances.iter();
        !faults.any(|fault| {
            let lasts = fault.from <= span.from && span.to <= fault.to;
            lasts && (fault.stops(hop) || fault.stops(hop.back()))
        })
    };
    let reached = all.iter().filter(is_reached).count();
    let leads = scene.standing(server, span.from).is_some_and(|standing| standing.leads);
    if !leads || all.len() < 3 || 2 * reached > all.len() {
        return None;
    }
    let number = |count: usize| Detail::Number(count.try_into().unwrap_or(u64::MAX));
    let values = vec![("reached", number(reached)), ("all", number(all.len()))];
    let template = "{node} has no majority: its side has {reached} of {all} servers";
    Some(Reason::captioned(scene, Kind::Blocked, server, Caption { template, values }))
}
