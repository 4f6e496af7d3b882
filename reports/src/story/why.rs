//! The causal chain of a violation in words.

use std::collections::BTreeMap;

use sim_engine::{
    CauseGraph, Chain, ChainLink, EventId, EventKind, How, Instant, NodeId, Trace, TraceEvent,
};

use super::{fault_words, faults, losses, words};
use crate::report::{shows_at, violations};
use crate::sort::Sort;

/// A line of the explanation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Reason {
    pub(crate) at: Instant,
    pub(crate) words: String,
}

/// Explains a violation in a few sentences, oldest first. Empty if there is none.
pub fn why(trace: &Trace, invariant: &str) -> Vec<String> {
    let Some((event, _)) = violations(trace).find(|(_, name)| *name == invariant) else {
        return Vec::new();
    };
    let chain = Chain::of(trace, &CauseGraph::of(trace), event.id);
    let line = |reason: Reason| format!("{}: {}", words::moment(reason.at), reason.words);
    reasons(trace, &chain, event).into_iter().map(line).collect()
}

/// The lines of a causal chain, oldest first.
pub(crate) fn reasons(trace: &Trace, chain: &Chain, violated: &TraceEvent) -> Vec<Reason> {
    let events: BTreeMap<EventId, &TraceEvent> = trace
        .events
        .iter()
        .filter(|event| !matches!(event.what, EventKind::Viewed(_)))
        .map(|event| (event.id, event))
        .collect();
    let narrator = Narrator { trace, events };
    let mut lines: Vec<(EventId, u8, Reason)> = Vec::new();
    for link in &chain.links {
        if link.folded > 0
            && let Some(event) = narrator.events.get(&link.from)
        {
            let words = format!("… {} more", link.folded);
            lines.push((event.id, 0, Reason { at: event.at, words }));
        }
        lines.extend(narrator.link(link).map(|(id, reason)| (id, 1, reason)));
    }
    lines.extend(chain.links.iter().filter_map(|link| narrator.root(link.from, &chain.links)));
    let mut last_fault = Instant::ZERO;
    for fault in faults_behind(trace, chain, violated) {
        last_fault = last_fault.max(fault.at);
        if lines.iter().all(|(id, ..)| !fault.events.contains(id)) {
            lines.push((fault.events[0], 0, Reason { at: fault.at, words: fault.clause }));
        }
    }
    let decisions = losses::decisions(trace, violated).into_iter().map(|event| event.id);
    for id in chain.witness.iter().copied().chain(decisions) {
        lines.extend(narrator.fact(id).map(|reason| (id, 2, reason)));
    }
    if let EventKind::Violated { why, .. } = &violated.what {
        // What happens after the violation is complete only reveals it.
        let at = shows_at(trace, violated).unwrap_or(violated).at.max(last_fault);
        lines.retain(|(.., reason)| reason.at <= at);
        lines.push((violated.id, 3, Reason { at, words: why.clone() }));
    }
    lines.order_by(|(id, rank, _)| (*id, *rank));
    lines.dedup_by(|a, b| a.2 == b.2);
    lines.into_iter().map(|(_, _, reason)| reason).collect()
}

/// The faults that a violation needs. If none is known, as among random faults, those that are in
/// force at its first witness.
fn faults_behind(trace: &Trace, chain: &Chain, violated: &TraceEvent) -> Vec<faults::Told> {
    const IN_FORCE_MAX: usize = 3;
    let mut needed = faults::needed(trace, violated);
    // The crash that takes the last copy of a write is a cause, whether it was tried or not.
    let crash =
        shows_at(trace, violated).filter(|event| matches!(event.what, EventKind::Crashed { .. }));
    needed.extend(crash.filter(|crash| needed.iter().all(|known| known.id != crash.id)));
    if !needed.is_empty() {
        return faults::told(trace, &needed);
    }
    let first = chain.witness.iter().min().copied().unwrap_or(violated.id);
    let mut in_force = faults::told(trace, &faults::in_force(trace, first));
    in_force.drain(..in_force.len().saturating_sub(IN_FORCE_MAX));
    for fault in &mut in_force {
        fault.clause = format!("meanwhile: {}", fault.clause);
    }
    in_force
}

struct Narrator<'t> {
    trace: &'t Trace,
    events: BTreeMap<EventId, &'t TraceEvent>,
}

impl Narrator<'_> {
    fn name(&self, node: Option<NodeId>) -> String {
        node.map_or_else(
            || "the network".to_owned(),
            |node| words::name(&self.trace.node_list, node),
        )
    }

    /// Describes a link, with the event that dates it.
    fn link(&self, link: &ChainLink) -> Option<(EventId, Reason)> {
        let from = self.events.get(&link.from)?;
        let to = self.events.get(&link.to)?;
        let (dated, words) = match link.how {
            How::Message => (from, self.message(from, to)?),
            How::Timer => (to, self.timer(to)?),
            How::Kept => return None,
            How::Lost => (to, self.lost(from, to)?),
            How::Missed => (from, format!("{} crashes", self.name(from.node))),
        };
        Some((dated.id, Reason { at: dated.at, words }))
    }

    fn message(&self, sent: &TraceEvent, delivered: &TraceEvent) -> Option<String> {
        let EventKind::Sent { to, kind, label, .. } = &sent.what else { return None };
        let label = if label.is_empty() { kind } else { label.as_str() };
        Some(format!(
            "{} sends {label} to {}, received at {}",
            self.name(sent.node),
            self.name(Some(*to)),
            words::moment(delivered.at)
        ))
    }

    fn timer(&self, fired: &TraceEvent) -> Option<String> {
        let EventKind::TimerFired { timer, waited } = &fired.what else { return None };
        let name = self.name(fired.node);
        let waited = words::short_ms(waited.as_nanos());
        Some(format!("the {} timer of {name} fires after {waited}", timer.replace('-', " ")))
    }

    fn lost(&self, fault: &TraceEvent, dropped: &TraceEvent) -> Option<String> {
        let EventKind::Dropped { message, to, why } = &dropped.what else { return None };
        let sent = self.events.get(message)?;
        let EventKind::Sent { kind, label, .. } = &sent.what else { return None };
        let label = if label.is_empty() { kind } else { label.as_str() };
        let since = words::moment(fault.at);
        Some(format!(
            "{label} from {} to {} is lost: {} since {since}",
            self.name(sent.node),
            self.name(Some(*to)),
            why.words(),
        ))
    }

    /// Describes the start of a chain if it is a request, a fault, or a step of the scenario.
    fn root(&self, id: EventId, links: &[ChainLink]) -> Option<(EventId, u8, Reason)> {
        if links.iter().any(|link| link.to == id) {
            return None;
        }
        let first = self.events.get(&id)?;
        let is_effect = matches!(first.what, EventKind::Sent { .. } | EventKind::Fact(_));
        let event = if is_effect { self.events.get(&first.cause?)? } else { first };
        if links.iter().any(|link| link.to == event.id) {
            return None;
        }
        let name = self.name(event.node);
        let words = if let EventKind::Invoked { operation, .. } = &event.what {
            format!("{name} invokes {operation}")
        } else if let EventKind::TimerFired { timer, .. } = &event.what {
            let by = if event.cause.is_some() { ", set off by the scenario" } else { "" };
            format!("the {} timer of {name} fires{by}", timer.replace('-', " "))
        } else if let EventKind::FaultBegan(view) = &event.what {
            fault_words::began(self.trace, event, view, None).text
        } else if let EventKind::Started { incarnation: 1.. } = &event.what {
            format!("{name} restarts")
        } else {
            return None;
        };
        Some((event.id, 0, Reason { at: event.at, words }))
    }

    /// Describes a witness.
    fn fact(&self, id: EventId) -> Option<Reason> {
        let event = self.events.get(&id)?;
        let EventKind::Fact(fact) = &event.what else { return None };
        let node = event.node?;
        let node_list = &self.trace.node_list;
        let words = if let Some(caption) = &fact.caption {
            words::fill(caption, node, node_list).trim_end_matches('.').to_owned()
        } else {
            let details = fact.details_text(node_list);
            let node = self.name(Some(node));
            let name = fact.name.replace('-', " ");
            format!("{node}: {name} {details}").trim_end().to_owned()
        };
        Some(Reason { at: event.at, words })
    }
}
