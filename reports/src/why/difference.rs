//! The first events in which a run with a mutant differs from the run without it.

use sim_engine::{EventKind, Instant, Trace, TraceEvent};

use crate::first_difference;
use crate::sort::Sort;
use crate::timeline::{Item, Kind, items};

/// The number of listed events of each run.
const EVENTS_MAX: usize = 3;

/// The first effect of a mutant.
#[derive(Clone, Debug)]
pub struct Difference {
    pub(super) at: Instant,
    /// The first events of that time that occur only with the mutant.
    pub(super) added: Vec<String>,
    /// Those that occur only without it.
    pub(super) removed: Vec<String>,
}

impl Difference {
    /// Compares two runs of one seed; `None` if they are equal or not recorded from their start.
    pub fn between(mutated: &Trace, correct: &Trace) -> Option<Self> {
        fn events(trace: &Trace) -> impl Iterator<Item = &TraceEvent> {
            let is_event = |event: &&TraceEvent| !matches!(event.what, EventKind::Viewed(_));
            trace.events.iter().filter(is_event)
        }
        if mutated.forgotten > 0 || correct.forgotten > 0 {
            return None;
        }
        let (_, next) = first_difference([mutated, correct].map(events), PartialEq::eq);
        let at = next.into_iter().flatten().map(|event| event.at).min()?;
        let with = texts(mutated, at);
        let without = texts(correct, at);
        Some(Self { at, added: surplus(&with, &without), removed: surplus(&without, &with) })
    }

    pub(super) fn notes(&self) -> Vec<String> {
        let added = self.added.iter().map(|text| format!("only with it · {text}"));
        let removed = self.removed.iter().map(|text| format!("only without it · {text}"));
        let first = format!("The mutant first changes the run at {}.", self.at);
        std::iter::once(first).chain(added).chain(removed).collect()
    }
}

/// The events of one time in words.
fn texts(trace: &Trace, at: Instant) -> Vec<String> {
    let mut items = items(trace);
    items.retain(|item| item.event.at == at);
    let events = trace.events.iter().filter(|event| event.at == at);
    items.extend(events.filter_map(|event| internal(event, trace)));
    items.order_by(|item| item.event.id);
    items.iter().map(|item| super::with_node(item, trace)).collect()
}

/// A write, a timer or a change of links: timelines omit them, but many mutants change only these.
fn internal<'t>(event: &'t TraceEvent, trace: &Trace) -> Option<Item<'t>> {
    let text = match &event.what {
        EventKind::Written { label, forced: true } => format!("writes and syncs {label}"),
        EventKind::Written { label, forced: false } => format!("writes {label}"),
        EventKind::TimerSet { timer, due } => format!("sets the {timer} timer to {due}"),
        EventKind::Dialed { to, .. } => format!("dials {}", trace.node_list.name(*to)),
        EventKind::LinkClosed { .. } => "closes a link".to_owned(),
        _ => return super::trigger(event),
    };
    Some(Item { event, kind: Kind::Other, text })
}

/// The first of `texts` that have no counterpart in `others`.
fn surplus(texts: &[String], others: &[String]) -> Vec<String> {
    let mut rest = texts.to_vec();
    for other in others {
        if let Some(index) = rest.iter().position(|text| text == other) {
            rest.remove(index);
        }
    }
    rest.truncate(EVENTS_MAX);
    rest
}
