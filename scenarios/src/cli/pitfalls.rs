//! Notes on the steps of a user's script that are valid, but rarely do what their author meant.

use partitura::file::ActionFile;
use partitura::run::Prepared;
use reports::Report;
use sim_engine::{EventKind, FaultView};

use crate::scenario::Scenario;

/// The faults that keep a node from taking part in the start.
const STOPS: [&str; 4] = ["crash", "partition", "cut", "pause"];

/// Returns a line for each pitfall of a run.
pub(super) fn notes(scenario: &Scenario, system: &Prepared, report: &Report) -> String {
    let mut notes = String::new();
    let is_own = partitura::check::is_path(scenario.argument()) && !scenario.file.has_figure();
    if is_own {
        notes.extend(early_fault(scenario, system, report));
        notes.extend(forgotten_client(report));
    }
    notes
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
    Some(format!(
        "note: `steps[{index}]` comes before {before}; a step with `\"when\": \"{fact}\"` \
         waits for it\n"
    ))
}
