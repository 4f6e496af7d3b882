//! Observations of the real system or of a simulated run.

use std::collections::BTreeMap;

use sim_engine::{EventKind as Happened, NodeId, OperationRecord, Outcome, Recorded, Trace};

use super::answers;
use super::answers::{RequestResult, name_of, succeeded_at};
use super::clients::Client;
use super::driver::Requester;
use super::micros::Micros;
use super::recording::Recording;
use super::stage::{Play, Stage};
use super::violations::ViolationLine;

/// A fact that a member emitted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Seen {
    pub(super) at: Micros,
    pub(super) source: String,
    pub(super) kind: &'static str,
    pub(super) details: String,
}

impl Seen {
    /// The value of a detail: in `to=m1,m2 term=3`, `term` is `3`. A number is the position of a
    /// word, from 0.
    pub(super) fn detail(&self, name: &str) -> Option<&str> {
        if let Ok(position) = name.parse() {
            return self.details.split(' ').nth(position);
        }
        let pairs = self.details.split(' ').filter_map(|pair| pair.split_once('='));
        pairs.into_iter().find(|(key, _)| *key == name).map(|(_, value)| value)
    }

    /// The epoch in its details.
    pub(super) fn epoch(&self, table: &Recorded) -> Option<i64> {
        self.detail(table.epoch)?.parse().ok()
    }

    /// True if the detail contains the node.
    pub(super) fn names(&self, name: &str, node: &str) -> bool {
        self.detail(name).is_some_and(|list| list.split(',').any(|one| one == node))
    }
}

/// All observations that are compared.
#[derive(Clone, Debug, Default)]
pub(super) struct Observed {
    /// Sorted by time.
    pub(super) events: Vec<Seen>,
    /// The times of the driver actions that were executed.
    pub(super) actions: Vec<Micros>,
    pub(super) first_write: Option<Micros>,
    /// The results of single requests by their names.
    pub(super) answers: Vec<(&'static str, RequestResult)>,
    /// The longest time between two successful writes of a continuous client.
    pub(super) gap: Option<Micros>,
    /// The number of its failed writes.
    pub(super) failed: Option<i64>,
    /// Further results by name: a recorded one must occur in a run.
    pub(super) results: BTreeMap<String, String>,
    /// Further times by name, which timers decide: a recorded one must be in the range of the runs.
    pub(super) timers: BTreeMap<String, Micros>,
    /// The same for the replies to clients.
    pub(super) replies: BTreeMap<String, Micros>,
    /// Of a recording: the entries of its `observations` that are compared.
    pub(super) compared: Vec<&'static str>,
    /// Of a run: the invariants that it violates.
    pub(super) violations: Vec<ViolationLine>,
}

impl Observed {
    /// The facts since the first fault.
    pub(super) fn since_fault(&self) -> impl Iterator<Item = &Seen> {
        self.events.iter().filter(|seen| seen.at >= Micros::ZERO)
    }

    /// The epoch at the first fault.
    pub(super) fn base(&self, table: &Recorded) -> Option<i64> {
        let before = self.events.iter().filter(|seen| seen.at < Micros::ZERO);
        let led = before.filter(|seen| seen.kind == table.leads);
        let led = led.filter_map(|seen| seen.epoch(table)).max();
        // A new leader does not show the epoch before it.
        let others = self.since_fault().filter(|seen| seen.kind != table.leads);
        led.or_else(|| others.filter_map(|seen| seen.epoch(table)).min())
    }

    /// The observations in a recording.
    pub(super) fn recorded(recording: &Recording, stage: &Stage<'_>) -> Self {
        let file = &recording.file;
        let has_writer = stage.driver.requesters.iter().any(Requester::writes_continuously);
        let mut compared = Vec::new();
        let mut of_writer = |names: &[&'static str]| {
            let name = names.iter().find(|name| file.observations.contains_key(**name))?;
            let number = file.observations[*name].to_string().parse::<Micros>().ok()?;
            compared.extend(has_writer.then_some(*name));
            has_writer.then_some(number)
        };
        let gap = of_writer(&["max_write_gap_ms"]);
        let failed = of_writer(&["failed_puts", "put_failures"]);
        let answers = answers::recorded(recording, &stage.driver);
        compared.extend(answers::compared_observation(recording, &answers));
        Self {
            events: recorded_events(recording),
            actions: stage.driver.actions.iter().map(|action| action.at).collect(),
            first_write: stage.driver.probe.as_ref().map(|probe| probe.done),
            answers,
            gap,
            failed: failed.map(|failed| failed.over(Micros::millis(1))),
            compared,
            ..Self::default()
        }
        .with_recorded_writes(recording)
    }

    /// The observations in a run.
    pub(super) fn simulated(
        stage: &Stage<'_>,
        play: &Play,
        written: Option<Micros>,
        (outcome, trace): (&Outcome, &Trace),
    ) -> Self {
        let table = stage.recording.table;
        let since = |at| Micros::of(at) - play.zero;
        let mut observed = Self {
            events: simulated_events(trace, table, play.zero),
            actions: play.actions.clone(),
            first_write: written,
            ..Self::default()
        };
        let all = &outcome.history.operations;
        for (node_spec, client) in stage.node_specs() {
            let Client::Requester(requester) = client else { continue };
            let own: Vec<_> = all.iter().filter(|record| record.client == node_spec).collect();
            observed.note(requester, &own, all, &since);
        }
        observed.with_simulated_writes(stage.recording)
    }

    /// Adds the results of one client.
    fn note(
        &mut self,
        requester: &Requester,
        own: &[&OperationRecord],
        all: &[OperationRecord],
        since: &dyn Fn(sim_engine::Instant) -> Micros,
    ) {
        if requester.writes_continuously() {
            let times = own.iter().filter_map(|record| succeeded_at(record)).map(since);
            let times: Vec<_> = std::iter::once(requester.from).chain(times).collect();
            let gaps = times.windows(2).map(|pair| pair[1] - pair[0]);
            self.gap = gaps.max();
            let failed = own
                .iter()
                .filter(|record| record.ended.is_some() && succeeded_at(record).is_none());
            self.failed = i64::try_from(failed.count()).ok();
        } else if requester.from >= Micros::ZERO {
            let result = answers::simulated(own, all);
            self.answers.extend(name_of(requester.request).map(|words| (words, result)));
        }
    }
}

/// The events of a recording that the protocol emits, too.
pub(super) fn recorded_events(recording: &Recording) -> Vec<Seen> {
    let events = recording.file.events.iter().filter_map(|event| {
        let kind = recording.table.kinds.iter().find(|kind| **kind == event.event)?;
        let source = event.source.clone();
        let details = event.details.clone();
        Some(Seen { at: event.at, source, kind, details })
    });
    events.collect()
}

/// The facts that no recording can have, with their details. A deposed leader of etcd logs only the
/// message with the higher term.
const UNLOGGED: [(&str, &str); 1] = [("stepped-down", "reason=higher-term")];

/// The events of a run whose first fault is at `zero`.
pub(super) fn simulated_events(trace: &Trace, table: &Recorded, zero: Micros) -> Vec<Seen> {
    let events = trace.events.iter().filter_map(|event| {
        let (Some(node), Happened::Fact(fact)) = (event.node, &event.what) else { return None };
        let kind = table.kinds.iter().find(|kind| **kind == fact.name)?;
        let source = trace.node_list.name(node).to_owned();
        let details = fact.details_text(&trace.node_list);
        let is_logged = !UNLOGGED.contains(&(kind, details.as_str()));
        is_logged.then(|| Seen { at: Micros::of(event.at) - zero, source, kind, details })
    });
    events.collect()
}

/// The time of the first successful write of the probe, since the first fault.
pub(super) fn first_write(stage: &Stage<'_>, play: &Play, outcome: &Outcome) -> Option<Micros> {
    let node_specs = stage.node_specs().into_iter();
    let probes = node_specs.filter(|(_, client)| matches!(client, Client::Probe { .. }));
    let probes: Vec<NodeId> = probes.map(|(node_spec, _)| node_spec).collect();
    let own = outcome.history.operations.iter().filter(|record| probes.contains(&record.client));
    own.filter_map(|record| Some(Micros::of(succeeded_at(record)?) - play.zero)).min()
}
