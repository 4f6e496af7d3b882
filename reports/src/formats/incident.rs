//! What the terminal tells beyond the captions of a figure: outages, losses, all faults, and
//! the rules that blocked recovery.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use sim_engine::{Duration, EventKind, Instant, Meaning, NodeId, Outage, TraceEvent};

use crate::preset::Detail;
use crate::report::{Report, violations};
use crate::sort::Sort;
use crate::story::{Story, faults, words};

/// The most outages and further faults without `--detail full`. Random faults cause many.
const OUTAGES_MAX: usize = 8;
const FAULTS_MAX: usize = 20;
/// The same for captions beyond those of the figure.
const FURTHER_MAX: usize = 11;
/// A client that has waited less has received an error, or has lost its connection.
const PROMPT: Duration = Duration::millis(100);

fn most(report: &Report, usually: usize) -> usize {
    if report.detail == Detail::Full { usize::MAX } else { usually }
}

/// A sentence for each outage, and one for lost writes.
pub(super) fn seen_by_clients(report: &Report) -> Vec<String> {
    let mut outages = report.outcome.outages(&report.trace, report.refusals);
    outages.order_by(|outage| Reverse(outage.length()));
    let shorter = outages.split_off(outages.len().min(most(report, OUTAGES_MAX)));
    outages.order_by(|outage| outage.time.start);
    let mut sentences: Vec<String> = outages.iter().map(|outage| tell(report, outage)).collect();
    sentences.extend((!shorter.is_empty()).then(|| format!("shorter outages: {}", shorter.len())));
    let meanings = violations(&report.trace).flat_map(|(event, _)| report.trace.meanings(event));
    sentences.extend(meanings.filter_map(|meaning| match meaning {
        Meaning::LostWrites(count) => Some(format!("acknowledged writes lost: {count}")),
        _ => None,
    }));
    sentences
}

fn tell(report: &Report, outage: &Outage) -> String {
    let client = words::name(&report.trace.node_list, outage.client);
    let length = words::short_ms(outage.length().as_nanos());
    let from = words::moment(outage.time.start);
    // One error says nothing about how long the system was unavailable.
    let operations = report.outcome.history.operations.iter();
    let own = operations.filter(|operation| operation.client == outage.client);
    let tries = own.filter(|operation| outage.time.contains(&operation.invoked_at)).count();
    let error = outage.error.map(|error| format!(": {error}")).unwrap_or_default();
    if tries == 1 && outage.length() < PROMPT {
        return format!("one operation of {client} is not served, at {from}{error}");
    }
    let until = match (outage.has_ended, outage.time.end >= report.trace.end) {
        (true, _) => "",
        (false, true) => " until the end",
        (false, false) => " until its last attempt",
    };
    format!("{client} is not served for {length}, from {from}{until}{error}")
}

/// A line of the story.
pub(super) struct Line {
    /// That of its caption in the figure, if it has one.
    pub(super) number: Option<usize>,
    pub(super) at: Instant,
    pub(super) sentence: String,
}

/// The captions of the figure, and for an incident the faults and important events that they omit.
pub(super) fn lines(report: &Report, story: &Story, is_incident: bool) -> Vec<Line> {
    let mut omitted = if is_incident { faults::all(&report.trace) } else { Vec::new() };
    omitted.retain(|fault| !story.steps.iter().any(|step| step.tells(fault)));
    let omitted = faults::told(&report.trace, &omitted);
    // Faults come first, and other captions take the room that they leave.
    let room = FURTHER_MAX.min(FAULTS_MAX.saturating_sub(omitted.len()));
    let line = |at, sentence| Line { number: None, at, sentence };
    let mut lines = match omitted.last().filter(|_| omitted.len() > most(report, FAULTS_MAX)) {
        Some(last) => {
            let count = omitted.len();
            let hint = "`--detail full` lists them";
            vec![line(last.at, format!("Further begins and ends of faults: {count}; {hint}."))]
        }
        None => omitted.into_iter().map(|fault| line(fault.at, fault.sentence)).collect(),
    };
    if is_incident {
        let room = most(report, room);
        let further = story.further(report, room);
        let is_told = |event: &TraceEvent| {
            let mut told = story.steps.iter().chain(&further);
            told.any(|step| (step.at, step.node) == (event.at, event.node))
        };
        let untold = new_leaders(report).filter(|(event, _)| !is_told(event));
        lines.extend(untold.take(room).map(|(event, sentence)| line(event.at, sentence)));
        lines.extend(further.into_iter().map(|step| line(step.at, step.sentence)));
    }
    if !is_incident {
        lines.extend(
            story.further(report, usize::MAX).into_iter().map(|step| line(step.at, step.sentence)),
        );
    }
    lines.extend(story.steps.iter().map(|step| Line {
        number: Some(step.number),
        at: step.at,
        sentence: step.sentence.clone(),
    }));
    lines.order_by(|line| (line.at, line.number));
    lines
}

/// Each time after the first fault that a server begins to lead, with a sentence.
fn new_leaders(report: &Report) -> impl Iterator<Item = (&TraceEvent, String)> {
    let trace = &report.trace;
    let first_fault = faults::all(trace).first().map(|fault| fault.id);
    let mut leaders = BTreeSet::new();
    trace.events.iter().filter_map(move |event| {
        let node = event.node.filter(|node| !trace.node_list.node_spec(*node).is_client)?;
        let role = match &event.what {
            EventKind::StateChanged(standing) => standing.leads.then_some(standing.role),
            EventKind::Crashed { .. } => None,
            _ => return None,
        };
        let Some(role) = role else {
            leaders.remove(&node);
            return None;
        };
        let is_new = leaders.insert(node) && first_fault.is_some_and(|fault| fault < event.id);
        is_new.then(|| (event, format!("{} is now {role}.", words::name(&trace.node_list, node))))
    })
}

/// A rule that nodes have applied.
pub(super) struct Obstacle<'r> {
    rule: &'r str,
    /// The settings of the real system, with their values.
    pub(super) setting: &'r str,
    first_at: Instant,
    nodes: Vec<NodeId>,
}

impl Obstacle<'_> {
    pub(super) fn sentence(&self, report: &Report) -> String {
        const NAMED_MAX: usize = 4;
        let name = |node: &NodeId| words::name(&report.trace.node_list, *node);
        let nodes = match self.nodes.len() {
            0..=NAMED_MAX => self.nodes.iter().map(name).collect::<Vec<_>>().join(", "),
            count => format!("{count} nodes"),
        };
        format!("at {nodes}, first at {}: {}", words::moment(self.first_at), self.rule)
    }
}

/// The rules that blocked recovery, oldest first. While all clients are served and all invariants
/// hold, nothing is blocked.
pub(super) fn obstacles(report: &Report) -> Vec<Obstacle<'_>> {
    let trace = &report.trace;
    let outages = report.outcome.outages(trace, report.refusals);
    let has_violation = violations(trace).next().is_some();
    let until = if has_violation || report.outcome.history.operations.is_empty() {
        Some(Instant::NEVER)
    } else {
        outages.iter().map(|outage| outage.time.end).max()
    };
    let Some(until) = until else { return Vec::new() };
    // Nodes that are starting are not blocked.
    let first_fault = faults::all(trace).first().map(|fault| fault.at);
    let first_outage = outages.iter().map(|outage| outage.time.start).min();
    let Some(from) = first_fault.into_iter().chain(first_outage).min() else { return Vec::new() };
    let mut obstacles: Vec<Obstacle<'_>> = Vec::new();
    for event in trace.events.iter().filter(|event| (from..=until).contains(&event.at)) {
        for meaning in trace.meanings(event) {
            let (Meaning::BlockedBy { rule, setting }, Some(node)) = (meaning, event.node) else {
                continue;
            };
            match obstacles.iter_mut().find(|known| known.rule == rule && known.setting == setting)
            {
                Some(known) if known.nodes.contains(&node) => {}
                Some(known) => known.nodes.push(node),
                None => {
                    obstacles.push(Obstacle {
                        rule,
                        setting,
                        first_at: event.at,
                        nodes: vec![node],
                    });
                }
            }
        }
    }
    for obstacle in &mut obstacles {
        obstacle.nodes.order();
    }
    obstacles
}
