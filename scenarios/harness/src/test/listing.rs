//! The steps of a replay as text: their events, and the state and the disk of a server.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use sim_engine::{
    EventId, EventKind, Meaning, NodeId, Row, Trace, TraceEvent, VecMap, ViolationRecord,
};

use super::inspection::{DiskCopy, abridged};
use crate::document::Problem;

/// The variable that selects the steps.
pub(super) const SHOW: &str = "PARTITURA_SHOW";
const FORMS: &str = "a step (`120`), a range (`100-140`), a node (`n2`), several (`n2,100-140`), \
    or `all`";

/// Without a selection, this many steps before the violation are listed, and that many earlier ones
/// that are no heartbeats.
const LAST_STEPS: usize = 10;
const EARLIER_STEPS: usize = 40;
/// The most characters of a value or a disk, unless a single step is selected.
const VALUE_MAX: usize = 400;

/// An input of a node, or a fault, with the effects that follow at once.
struct Step<'t> {
    /// From 1.
    number: usize,
    first: &'t TraceEvent,
    /// With the first one.
    events: Vec<&'t TraceEvent>,
    before: &'t [Row],
    after: &'t [Row],
}

/// The steps that a user has asked for. An empty list allows all.
#[derive(Default)]
struct Selection {
    nodes: Vec<NodeId>,
    ranges: Vec<RangeInclusive<usize>>,
    /// These are listed with the state and the disk.
    single: Vec<usize>,
}

/// A recorded run, divided into steps.
pub(super) struct Listing<'t> {
    trace: &'t Trace,
    disks: &'t [DiskCopy],
    steps: Vec<Step<'t>>,
    words: BTreeMap<EventId, String>,
    heartbeats: BTreeSet<EventId>,
}

impl<'t> Listing<'t> {
    pub(super) fn new(trace: &'t Trace, disks: &'t [DiskCopy]) -> Self {
        let routine = trace.events.iter().filter_map(|event| {
            matches!(event.what, EventKind::Sent { routine: true, .. }).then_some(event.id)
        });
        let words = reports::event_words(trace);
        Self { trace, disks, steps: steps(trace), words, heartbeats: routine.collect() }
    }

    /// The steps that lead to a violation. The last one of a server has its state and its disk.
    pub(super) fn until(&self, violation: &ViolationRecord) -> String {
        let is_before =
            |step: &&Step<'_>| step.first.at <= violation.at && step.first.id <= violation.event;
        let mut latest = self.steps.iter().rev().filter(is_before).filter(|step| !step.is_idle());
        let mut shown: Vec<&Step<'_>> = latest.by_ref().take(LAST_STEPS).collect();
        shown.extend(latest.filter(|step| !self.is_heartbeat(step)).take(EARLIER_STEPS));
        let of_server = shown.iter().find(|step| self.server(step).is_some());
        let detailed = of_server.map(|step| step.number);
        let mut lines = vec![format!(
            "{} of {} steps, up to the violation, without earlier heartbeats:",
            shown.len(),
            self.steps.len()
        )];
        for step in shown.iter().rev() {
            lines.extend(self.events(step));
            if Some(step.number) == detailed {
                lines.extend(self.details(step, VALUE_MAX));
            }
        }
        lines.push(format!("hint: {SHOW} selects {FORMS}"));
        if self.steps.iter().all(|step| step.after.is_empty()) && !self.disks.is_empty() {
            lines.push("hint: `Server::state` adds the state of the servers".to_owned());
        }
        lines.join("\n")
    }

    /// The steps that a value of [`SHOW`] selects.
    pub(super) fn selected(&self, text: &str) -> Result<String, Problem> {
        let Selection { nodes, ranges, single } = self.selection(text)?;
        let has_numbers = !ranges.is_empty() || !single.is_empty();
        let mut lines = vec![format!("{SHOW}={text}, of {} steps:", self.steps.len())];
        for step in &self.steps {
            let is_of_node =
                nodes.is_empty() || step.first.node.is_some_and(|node| nodes.contains(&node));
            let is_in_range =
                !has_numbers || ranges.iter().any(|range| range.contains(&step.number));
            if single.contains(&step.number) {
                lines.extend(self.events(step));
                lines.extend(self.details(step, usize::MAX));
            } else if is_of_node && is_in_range && !step.is_idle() {
                lines.extend(self.events(step));
            }
        }
        Ok(lines.join("\n"))
    }

    fn selection(&self, text: &str) -> Result<Selection, Problem> {
        let count = self.steps.len();
        let number = |word: &str| word.parse::<usize>().ok().filter(|n| (1..=count).contains(n));
        let range = |word: &str| {
            let (first, last) = word.split_once('-')?;
            let range = number(first)?..=last.parse::<usize>().ok()?;
            (!range.is_empty()).then_some(range)
        };
        let mut selection = Selection::default();
        for word in text.split(',').map(str::trim).filter(|word| *word != "all") {
            if let Some(node) = self.trace.node_list.find(word) {
                selection.nodes.push(node);
            } else if let Some(step) = number(word) {
                selection.single.push(step);
            } else if let Some(steps) = range(word) {
                selection.ranges.push(steps);
            } else {
                let what = format!("{SHOW}: `{word}` is no node, and none of the {count} steps");
                return Err(Problem::new(what).hint(format!("select {FORMS}")));
            }
        }
        Ok(selection)
    }

    fn server(&self, step: &Step<'_>) -> Option<NodeId> {
        step.first.node.filter(|node| !self.trace.node_list.node_spec(*node).is_client)
    }

    fn is_heartbeat(&self, step: &Step<'_>) -> bool {
        let is_routine = |event: &&TraceEvent| match &event.what {
            EventKind::TimerFired { .. } | EventKind::Viewed(_) => true,
            EventKind::Sent { routine, .. } => *routine,
            EventKind::Delivered { message, .. } | EventKind::Dropped { message, .. } => {
                self.heartbeats.contains(message)
            }
            _ => false,
        };
        step.before == step.after && step.events.iter().all(is_routine)
    }

    /// The heading of a step, its events, and the values that it changes.
    fn events(&self, step: &Step<'_>) -> Vec<String> {
        let name = step.first.node.map(|node| format!(", {}", self.trace.node_list.name(node)));
        let heading =
            format!("  step {} at {}{}", step.number, step.first.at, name.unwrap_or_default());
        let mut texts = step.events.iter().filter_map(|event| self.describe(event));
        let mut lines = vec![format!("{heading}: {}", texts.next().unwrap_or_default())];
        lines.extend(texts.map(|text| format!("      {text}")));
        for row in step.after.iter().filter(|row| !step.before.contains(row)) {
            let old = step.before.iter().find(|old| old.name == row.name);
            let change = old.map(|old| format!("{} -> ", abridged(&old.value, VALUE_MAX)));
            let value = abridged(&row.value, VALUE_MAX);
            lines.push(format!("      {}: {}{value}", row.name, change.unwrap_or_default()));
        }
        lines
    }

    fn describe(&self, event: &TraceEvent) -> Option<String> {
        let words = self.words.get(&event.id);
        Some(match &event.what {
            // A snapshot has the id of its cause.
            EventKind::Viewed(_) => return None,
            EventKind::Started { incarnation: 0 } => "starts".to_owned(),
            EventKind::TimerFired { timer, .. } => format!("timer {timer}"),
            EventKind::Written { label, forced: true } => format!("writes {label}, and waits"),
            EventKind::Written { label, forced: false } => format!("writes {label}"),
            EventKind::Synced { .. } => "completes a sync".to_owned(),
            EventKind::Crashed { writes_lost: lost @ 1.., .. } => {
                format!("{}; writes lost: {lost}", words?)
            }
            EventKind::StateChanged(_) => format!("becomes {}", words?),
            EventKind::Step { did, .. } => self.command(event).unwrap_or_else(|| did.clone()),
            _ => words?.clone(),
        })
    }

    /// The action of an operator, with the servers that get it.
    fn command(&self, event: &TraceEvent) -> Option<String> {
        self.trace.meanings(event).iter().find_map(|meaning| {
            let Meaning::Commands { nodes, command } = meaning else { return None };
            let names: Vec<&str> = nodes.iter().map(|id| self.trace.node_list.name(*id)).collect();
            let receivers =
                if names.is_empty() { "no server".to_owned() } else { names.join(", ") };
            Some(format!("action `{command}` at {receivers}"))
        })
    }

    /// The state and the durable records of a server before and after a step.
    fn details(&self, step: &Step<'_>, chars_max: usize) -> Vec<String> {
        let Some(node) = self.server(step) else { return Vec::new() };
        let last = step.events.iter().map(|event| event.id).fold(step.first.id, EventId::max);
        let own = || self.disks.iter().filter(move |copy| copy.node == node);
        let disk_before = own().rfind(|copy| copy.event < step.first.id);
        let disk_after = own().rfind(|copy| copy.event <= last);
        // The state before a crash stays in the steps, to show what the restart changes.
        let (before, after): (&[Row], &[Row]) = match step.first.what {
            EventKind::Started { .. } => (&[], step.after),
            EventKind::Crashed { .. } => (step.before, &[]),
            _ => (step.before, step.after),
        };
        let mut lines = Vec::new();
        for (when, rows, disk) in [("before", before, disk_before), ("after", after, disk_after)] {
            let state = rows.iter().map(|row| (row.name, row.value.clone()));
            let disk = disk.map(|copy| ("synced on disk", format!("{:?}", copy.records)));
            lines.push(format!("    {when} step {}:", step.number));
            for (name, value) in state.chain(disk) {
                lines.push(format!("      {name}: {}", abridged(&value, chars_max)));
            }
        }
        lines
    }
}

impl Step<'_> {
    /// True for a timer without any effect.
    fn is_idle(&self) -> bool {
        let is_timer = |event: &&TraceEvent| {
            matches!(event.what, EventKind::TimerFired { .. } | EventKind::Viewed(_))
        };
        self.before == self.after && self.events.iter().all(is_timer)
    }
}

/// The steps in order. Messages that have waited for a sync belong to the step that completes it.
fn steps(trace: &Trace) -> Vec<Step<'_>> {
    let mut steps: Vec<Step<'_>> = Vec::new();
    let mut states: VecMap<Option<NodeId>, &[Row]> = VecMap::new();
    for event in &trace.events {
        let is_of_client = event.node.is_some_and(|node| trace.node_list.node_spec(node).is_client);
        let is_effect = match event.what {
            EventKind::TimerSet { .. } | EventKind::Duplicated { .. } => continue,
            EventKind::Viewed(_) if is_of_client => continue,
            EventKind::Sent { .. }
            | EventKind::Dropped { .. }
            | EventKind::Written { .. }
            | EventKind::Fact(_)
            | EventKind::Finished { .. }
            | EventKind::StateChanged(_)
            | EventKind::Viewed(_)
            | EventKind::Violated { .. } => true,
            _ => false,
        };
        let is_same = |step: &Step<'_>| (step.first.node, step.first.at) == (event.node, event.at);
        if !(is_effect && steps.last().is_some_and(is_same)) {
            let before = states.get(&event.node).copied().unwrap_or_default();
            let number = steps.len() + 1;
            steps.push(Step { number, first: event, events: Vec::new(), before, after: before });
        }
        let step = steps.last_mut().expect("the first event begins a step");
        step.events.push(event);
        if let EventKind::Viewed(view) = &event.what {
            step.after = view.rows.as_slice();
            states.insert(event.node, step.after);
        }
    }
    steps
}
