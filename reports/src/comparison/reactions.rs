//! The table for systems without a workload: how fast the news of a fault spreads.

use sim_engine::{Duration, EventKind, VecMap};

use super::table::Column;
use super::{Compared, grouped, or_dash};

pub(super) const REACTIONS: [Column; 5] = [
    ("expected", "fact", |it| or_dash(it.reaction.clone())),
    ("nodes that", "emit it", |it| delays(it).len().to_string()),
    ("first", "node", |it| or_dash(delays(it).into_iter().min().map(millis))),
    ("last", "node", |it| or_dash(delays(it).into_iter().max().map(millis))),
    ("messages", "until then", |it| or_dash(messages(it).map(|n| n.to_string()))),
];

fn millis(time: Duration) -> String {
    format!("{} ms", grouped(time.as_millis()))
}

/// For each node that reacts, the time since the first fault.
pub(super) fn delays(system: &Compared<'_>) -> Vec<Duration> {
    let origin = system.measured.origin();
    let mut delays = VecMap::new();
    for event in system.report.trace.events.iter().filter(|event| event.at >= origin) {
        if let EventKind::Fact(fact) = &event.what
            && system.reaction.as_deref() == Some(fact.name)
        {
            delays.entry(event.node).or_insert_with(|| event.at - origin);
        }
    }
    delays.into_values().collect()
}

/// The number of messages from the first fault to the last reaction.
fn messages(system: &Compared<'_>) -> Option<usize> {
    let origin = system.measured.origin();
    let part = origin..origin + delays(system).into_iter().max()?;
    let events = system.report.trace.events.iter().filter(|event| part.contains(&event.at));
    Some(events.filter(|event| matches!(event.what, EventKind::Sent { .. })).count())
}
