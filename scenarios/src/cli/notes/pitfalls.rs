//! Notes on the steps of a user's script that are valid, but rarely do what their author meant.

use std::collections::BTreeSet;

use partitura::Scenario;
use partitura::internal::file::ActionFile;
use partitura::internal::run::Prepared;
use reports::Report;
use serde_json::{Value, json};
use sim_engine::{Detail, Ending, EventKind, FaultView, Meaning, NodeId, Operation, TraceEvent};

/// The faults that keep a node from taking part in the start.
const STOPS: [&str; 4] = ["crash", "partition", "cut", "pause"];

/// Returns a line for each pitfall of a run.
pub(in crate::cli) fn notes(scenario: &Scenario, system: &Prepared, report: &Report) -> String {
    let mut notes = String::new();
    let is_own =
        partitura::internal::check::is_path(scenario.argument()) && !scenario.file.has_figure();
    if is_own {
        notes.extend(early_fault(scenario, system, report));
        notes.extend(forgotten_client(report));
    }
    if is_own && scenario.file.chaos.is_none() {
        notes.extend(replaced_isolation(scenario, report));
        notes.extend(rerouted_cut(scenario, report));
        notes.extend(short_fault(scenario, system, report));
        notes.extend(repeated_write(scenario, system, report));
    }
    notes
}

/// The entry of a system in the expanded file.
fn system_file<'s>(scenario: &'s Scenario, system: &Prepared) -> Option<&'s Value> {
    scenario.value()["systems"].as_array()?.iter().find(|it| it["name"] == system.system)
}

/// Warns of an `isolate` that reconnects the nodes of the previous one.
fn replaced_isolation(scenario: &Scenario, report: &Report) -> Option<String> {
    let steps = scenario.value()["steps"].as_array()?;
    let mut partitions = steps.iter().filter_map(|step| step.pointer("/do/partition/groups"));
    if !partitions.all(|groups| groups[1][0] == "rest") {
        return None;
    }

    let names = |side: &[NodeId]| -> Vec<&str> {
        side.iter().map(|node| report.trace.node_list.node_spec(*node).name.as_str()).collect()
    };
    let mut ended: Option<(&TraceEvent, &Vec<NodeId>)> = None;
    for event in &report.trace.events {
        match &event.what {
            EventKind::FaultEnded { fault: FaultView::Partition { groups }, .. } => {
                ended = Some((event, groups.first()?));
            }
            EventKind::FaultBegan(FaultView::Partition { groups }) => {
                // One step causes both events if it replaces a partition.
                let Some((end, earlier)) = ended else { continue };
                let side = groups.first()?;
                let mut reconnected = earlier.clone();
                reconnected.retain(|node| !side.contains(node));
                if end.at != event.at || end.cause != event.cause || reconnected.is_empty() {
                    continue;
                }

                let list = json!([names(&reconnected), names(side), ["rest"]]);
                return Some(format!(
                    "warning: the partition at {} replaces the previous one, and reconnects {}\n\
                     hint: to keep both, write `\"partition\": {list}`\n",
                    event.at,
                    names(&reconnected).join(", ")
                ));
            }
            _ => {}
        }
    }
    None
}

/// Notes that cutting a link hasn't separated its two rooms.
fn rerouted_cut(scenario: &Scenario, report: &Report) -> Option<String> {
    let mut meanings = report.trace.events.iter().flat_map(|event| report.trace.meanings(event));
    let values = meanings.find_map(|meaning| match meaning {
        Meaning::Fault { begins, .. } if begins.values.iter().any(|(name, _)| *name == "rooms") => {
            Some(&begins.values)
        }
        _ => None,
    })?;
    let value = |wanted: &str| match values.iter().find(|(name, _)| *name == wanted)? {
        (_, Detail::Text(text)) => Some(text),
        _ => None,
    };

    // A later step may cut the detour, too.
    let steps = scenario.value()["steps"].as_array()?;
    if steps.iter().filter(|step| step.pointer("/do/cut").is_some()).count() > 1 {
        return None;
    }
    let (one, other, rooms) = (value("one")?, value("other")?, value("rooms")?);
    Some(format!(
        "note: {one} and {other} can still reach each other through {rooms}\n\
         hint: to separate them, write `\"cut\": {{\"from\": \"{one}\", \"to\": \"{other}\", \"both\": true}}`\n"
    ))
}

fn is_failure(event: &TraceEvent) -> bool {
    matches!(
        event.what,
        EventKind::Crashed { .. }
            | EventKind::FaultBegan(
                FaultView::Partition { .. } | FaultView::Cut { .. } | FaultView::Node { .. }
            )
    )
}

/// The node of an event that shows it as a leader.
fn leader(event: &TraceEvent) -> Option<NodeId> {
    event.node.filter(|_| matches!(event.what, EventKind::StateChanged(standing) if standing.leads))
}

/// Notes that the first fault or the script is over before the system can detect a silent node.
fn short_fault(scenario: &Scenario, system: &Prepared, report: &Report) -> Option<String> {
    let (setting, timeout) = scenario.slow_detection(&system.system)?;
    let first = report.trace.events.iter().position(is_failure)?;
    let (earlier, events) = report.trace.events.split_at(first);

    let recovery = events
        .iter()
        .position(|it| matches!(it.what, EventKind::FaultEnded { .. } | EventKind::Started { .. }));
    let last_request = events.iter().rposition(|it| matches!(it.what, EventKind::Invoked { .. }));
    let end = recovery.or(last_request)?;
    let length = events[end].at.since(events[0].at);

    // A closed connection can reveal a failure at once.
    let has_failed_over = events[..end].iter().any(|it| leader(it).is_some());
    if has_failed_over || length >= timeout {
        return None;
    }

    // A leader can be replaced although it is back in time, as a restarted Kafka broker is.
    let former: BTreeSet<NodeId> = earlier.iter().filter_map(leader).collect();
    if recovery.is_some() && events.iter().filter_map(leader).any(|node| !former.contains(&node)) {
        return None;
    }

    Some(format!(
        "note: the steps leave {} after the first fault, but detecting a silent node takes up to \
         {}; for a failover, wait longer or shorten `{setting}`\n",
        length.spoken(),
        timeout.spoken()
    ))
}

/// Notes a write to etcd that succeeded after a fault had made its client repeat it.
fn repeated_write(scenario: &Scenario, system: &Prepared, report: &Report) -> Option<String> {
    if system_file(scenario, system)?["config"]["profile"] != "etcd" {
        return None;
    }

    // A client has one operation at a time.
    let mut writing = BTreeSet::new();
    let mut repeating = BTreeSet::new();
    let mut has_failure = false;
    for event in &report.trace.events {
        has_failure |= is_failure(event);
        let Some(node) = event.node else { continue };
        match &event.what {
            EventKind::Invoked { operation, .. } => {
                repeating.remove(&node);
                if matches!(operation, Operation::Read { .. }) {
                    writing.remove(&node);
                } else {
                    writing.insert(node);
                }
            }
            EventKind::TimerFired { timer: "retry", .. }
                if has_failure && writing.contains(&node) =>
            {
                repeating.insert(node);
            }
            EventKind::Finished { ending: Ending::Ok(_), .. } if repeating.contains(&node) => {
                let client = &report.trace.node_list.node_spec(node).name;
                return Some(format!(
                    "note: a write of `{client}` succeeds at {} after a repetition; etcd's client \
                     does not repeat a write, so the real one can time out\n",
                    event.at
                ));
            }
            _ => {}
        }
    }
    None
}

/// True for Redis servers that are all masters. Those of a cluster get their replicas by a setting.
fn lacks_replicas(scenario: &Scenario, system: &Prepared) -> bool {
    let own = system_file(scenario, system).and_then(|file| file.get("nodes"));
    let mut groups = own.unwrap_or(&scenario.value()["nodes"]).as_array().into_iter().flatten();
    ["redis-replication", "redis-sentinel"].contains(&system.protocol)
        && groups.all(|group| group["role"]["server"]["replica_of"].is_null())
}

/// Notes a partition that lists all servers but omits a client with operations. That is easy to
/// miss, because a file need not list its nodes.
fn forgotten_client(report: &Report) -> Option<String> {
    let nodes = &report.trace.node_list;
    let mut forgotten = Vec::new();
    for event in &report.trace.events {
        match &event.what {
            EventKind::FaultBegan(FaultView::Partition { groups }) => {
                forgotten = nodes.ids().collect();
                forgotten.retain(|node| !groups.iter().any(|group| group.contains(node)));
                if forgotten.iter().any(|node| !nodes.node_spec(*node).is_client) {
                    forgotten.clear();
                }
            }
            EventKind::FaultEnded { fault: FaultView::Partition { .. }, .. } => forgotten.clear(),
            EventKind::Invoked { .. } if forgotten.contains(&event.node?) => {
                let client = &nodes.node_spec(event.node?).name;
                return Some(format!(
                    "note: `{client}` is in no group of the partition, so it reaches no server; \
                     add it to a group, or use `isolate`\n"
                ));
            }
            _ => {}
        }
    }
    None
}

/// Notes the first fault that comes before the system has started. For example, a replica without
/// data does not take over.
fn early_fault(scenario: &Scenario, system: &Prepared, report: &Report) -> Option<String> {
    let (fact, before) = scenario.start_of(system.protocol)?;

    let mut events = report.trace.events.iter();
    let start = events.find(|event| matches!(&event.what, EventKind::Fact(it) if it.name == fact));
    let start = match start {
        Some(event) => event.at,
        // The trace of a long run lacks its beginning.
        None if report.outcome.milestones.contains_key(fact) => return None,
        None => report.trace.end,
    };

    let index = scenario.file.steps.iter().position(|step| {
        let stops =
            matches!(&step.action, ActionFile::Fault(fault) if STOPS.contains(&fault.kind()));
        stops && step.only.is_none() && step.at.is_some_and(|at| at.as_nanos() < start.nanos())
    })?;
    if lacks_replicas(scenario, system) {
        return Some("note: no server has `replica_of`, so each starts as a master\n".to_owned());
    }
    Some(format!(
        "note: `steps[{index}]` comes before {before}; a step with `\"when\": \"{fact}\"` \
         waits for it\n"
    ))
}
