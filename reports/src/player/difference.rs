//! What a change has done to a run, in one sentence.

use std::collections::BTreeSet;

use sim_engine::NodeId;

use crate::lang::translate;
use crate::report::{Report, violations};
use crate::story::Scene;
use crate::words;

/// Outages that differ by less than this share of the longer one are the same.
const SHARE_DIVISOR: u64 = 10;

/// The most important difference: in the verdicts, in the outages, or in the last leaders.
pub fn difference(original: &Report, changed: &Report) -> String {
    let sentence = of_verdicts(original, changed)
        .or_else(|| of_outages(original, changed))
        .or_else(|| of_leaders(original, changed))
        .unwrap_or_else(|| "The verdicts, the outages and the last leaders stay the same.".into());
    translate(&sentence).into_owned()
}

fn of_verdicts(original: &Report, changed: &Report) -> Option<String> {
    let only_in = |report: &Report, other: &Report| {
        let is_new = |name: &&str| violations(&other.trace).all(|(_, known)| known != *name);
        violations(&report.trace).map(|(_, name)| name).find(is_new)
    };
    let broken = only_in(changed, original).map(|name| format!("Now {name} is violated."));
    broken.or_else(|| Some(format!("{} is no longer violated.", only_in(original, changed)?)))
}

fn of_outages(original: &Report, changed: &Report) -> Option<String> {
    let longest = |report: &Report| {
        let outages = report.outcome.outages(&report.trace, report.refusals);
        outages.iter().map(|outage| outage.length().as_nanos()).max()
    };
    match (longest(original), longest(changed)) {
        (None, None) => None,
        (None, Some(now)) => {
            Some(format!("Now a client is not served for {}.", words::length(now)))
        }
        (Some(_), None) => Some("Now all clients are served without an outage.".to_owned()),
        (Some(before), Some(now)) => {
            let is_other = before.abs_diff(now) > before.max(now) / SHARE_DIVISOR;
            let [before, now] = [before, now].map(words::length);
            is_other.then(|| format!("The longest outage lasts {now} instead of {before}."))
        }
    }
}

fn of_leaders(original: &Report, changed: &Report) -> Option<String> {
    let [before, now] = [original, changed].map(last_leaders);
    let names = |nodes: &[NodeId]| words::and_list(&words::names(&changed.trace.node_list, nodes));
    match (before.as_slice(), now.as_slice()) {
        _ if before == now => None,
        (_, []) => Some("Now the run ends without a leader.".to_owned()),
        ([], _) => Some(format!("Now the run ends under {}.", names(&now))),
        _ => Some(format!("The run ends under {} instead of {}.", names(&now), names(&before))),
    }
}

fn last_leaders(report: &Report) -> Vec<NodeId> {
    let scene = Scene::of(report);
    let last = scene.states.iter().filter(|state| state.to >= report.trace.end);
    let leading = last.filter(|state| state.standing.leads).map(|state| state.node);
    let mut leaders = BTreeSet::new();
    leaders.extend(leading.filter(|node| !scene.is_down(*node, report.trace.end)));
    leaders.into_iter().collect()
}
