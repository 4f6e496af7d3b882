//! Finds randomness that does not come from the seed: such a run cannot be minimized or repeated.

use reports::first_difference;
use sim_engine::{EventKind, NodeId, Recording, Trace, TraceEvent};

use super::inspection::{Depth, at_depth};
use crate::run::{Prepared, run};

/// The pairs of recorded runs that may be equal by chance before the search gives up.
const ATTEMPTS_MAX: usize = 10;

/// Runs a seed twice at this depth. Returns sentences on the first difference, if there is one.
pub(super) fn difference(prepared: &Prepared, seed: u64, depth: Depth) -> Option<Vec<String>> {
    let outcome = || at_depth(depth, || run(prepared, seed, Recording::Nothing).outcome);
    let first = outcome().digest;
    let second = outcome().digest;
    // The first run can fill a static, and a `HashMap` in it shifts the keys of all later maps.
    let is_settled = || (0..ATTEMPTS_MAX).all(|_| outcome().digest == second);
    if first == second || is_settled() {
        return None;
    }
    let trace = || at_depth(Depth::Contents, || run(prepared, seed, Recording::Everything).trace);
    let mut sentences = vec![format!("seed {seed} does not repeat its run")];
    sentences.extend(
        (0..ATTEMPTS_MAX).find_map(|_| first_events(&trace(), &trace())).into_iter().flatten(),
    );
    Some(sentences)
}

fn first_events(first: &Trace, second: &Trace) -> Option<[String; 2]> {
    let events = |trace| described(trace).chain([format!("the run ends at {}", trace.end)]);
    let (_, next) = first_difference([events(first), events(second)], PartialEq::eq);
    let [Some(one), Some(other)] = next else { return None };
    Some([format!("the first event that differs: {one}"), format!("in the other run: {other}")])
}

/// What the servers and clients do. Deliveries and timers follow from that.
fn described(trace: &Trace) -> impl Iterator<Item = String> {
    let name = |node: NodeId| trace.node_list.name(node);
    trace.events.iter().filter_map(move |TraceEvent { at, node, what, .. }| {
        let does = match what {
            EventKind::Sent { to, label, .. } => format!("sends `{label}` to {}", name(*to)),
            EventKind::Written { label, .. } => format!("writes `{label}`"),
            EventKind::Fact(fact) => {
                format!("emits `{}` ({})", fact.name, fact.details_text(&trace.node_list))
            }
            EventKind::Finished { ending, .. } => format!("gets the result {ending:?}"),
            _ => return None,
        };
        Some(format!("at {at}, {} {does}", name((*node)?)))
    })
}
