//! Finds the clients that a run has not served: at its end, or for most of the time.

use std::collections::BTreeMap;
use std::ops::Range;

use reports::findings::{Finding, Subject, Weight};
use sim_engine::{
    Duration, Ending, History, Instant, Key, NodeId, Operation, OperationRecord, Outcome,
};

use super::expectation::{Expectation, Scope};

/// The invariant that a run violates if it ends stuck although the system should recover.
pub(crate) const STUCK: &str = protocols_kit::OPERATIONS_SUCCEED.name;

/// A client is unserved if so many of its last requests failed.
const FAILURES_MIN: u32 = 3;

/// The facts with which the holder of a lock ends its job.
const JOB_FINISHED: &str = "lock-released";
const JOB_ABANDONED: &str = "lock-lost";
/// The measurements of a registry for the longest series of wrong lookups.
const LOOKUP_ERRORS: [&str; 2] = ["dead_listed_ms", "live_missing_ms"];

/// A request, and whether its client was served.
struct Request<'o> {
    record: &'o OperationRecord,
    is_served: bool,
    /// When it ended, or else the end of the run.
    until: Instant,
}

/// The latest requests of one kind, none of which has succeeded.
#[derive(Clone, Copy, Debug)]
pub(in crate::run) struct Series {
    pub(in crate::run) client: NodeId,
    pub(in crate::run) are_reads: bool,
    /// True if an earlier request of this kind has succeeded in the same period.
    pub(in crate::run) follows_success: bool,
    failures: u32,
    /// `None` while the last request is a success.
    since: Option<Instant>,
    until: Instant,
}

/// Adds the unserved clients of a run.
pub(super) fn judge_service(
    expectation: &Expectation,
    outcome: &Outcome,
    findings: &mut Vec<Finding>,
) {
    let mut add = |name: &str, why: String| {
        findings.push(Finding::new(Subject::UnservedClient, name, Weight::Counted, why));
    };

    // The faults that a search adds are meant to interrupt the service.
    if !matches!(expectation.scope, Scope::File) {
        return;
    }

    if abandons_most_jobs(outcome) {
        add("jobs", "the holders of the lock abandoned most of their jobs".to_owned());
    }
    if !expectation.has_random_faults && has_mostly_wrong_lookups(outcome) {
        add("lookups", "the lookups of a client were wrong for most of the run".to_owned());
    }

    // So are random faults. Otherwise, the file may have said which outages it expects.
    let expect = &expectation.expect;
    let is_stated = expect.measurements.contains_key("unavailable")
        || (expectation.is_script && expect.operations.ok.is_some());
    if !expectation.has_random_faults && !is_stated && is_mostly_unavailable(expectation, outcome) {
        add("unavailable", "a client was not served for most of the run".to_owned());
    }
}

/// True if the clients of a lock, which have jobs instead of operations, finish fewer than half.
fn abandons_most_jobs(outcome: &Outcome) -> bool {
    let count = |fact: &str| outcome.milestones.get(fact).copied().unwrap_or(0);
    count(JOB_ABANDONED) > count(JOB_FINISHED).max(1)
}

/// True if a registry has answered, but was wrong about an instance for more than half of the run.
fn has_mostly_wrong_lookups(outcome: &Outcome) -> bool {
    let mut errors = LOOKUP_ERRORS.iter().filter_map(|name| outcome.measurements.counts.get(name));
    errors.any(|millis| Duration::millis(*millis).times(2) > outcome.simulated)
}

/// The requests of a run in their order, without those that may have been rightly refused.
fn list_requests<'o>(refusals: &[&str], history: &'o History, end: Instant) -> Vec<Request<'o>> {
    let mut values: BTreeMap<Key, i64> = BTreeMap::new();
    let mut requests = Vec::new();
    for record in &history.operations {
        let is_served = match record.ended.as_ref().map(|ended| &ended.ending) {
            Some(Ending::Ok(_)) => {
                note_value(&record.operation, &mut values);
                true
            }
            Some(Ending::Failed(reason)) if refusals.contains(reason) => true,
            // The abort of a transaction does not say whether its condition was the cause.
            Some(Ending::Failed(_))
                if refusals.is_empty() && may_be_unmet(&record.operation, &values) =>
            {
                continue;
            }
            Some(_) | None => false,
        };

        let until = record.ended.as_ref().map_or(end, |ended| ended.at);
        requests.push(Request { record, is_served, until });
    }
    requests
}

/// Notes the value that a successful operation has left, or forgets one that it may have changed.
fn note_value(operation: &Operation, values: &mut BTreeMap<Key, i64>) {
    match *operation {
        Operation::Read { .. } => {}
        Operation::Write { key, value } | Operation::Cas { key, new: value, .. } => {
            values.insert(key, value);
        }
        _ => values.retain(|known, _| operation.keys().all(|key| key != *known)),
    }
}

/// True if an operation has a condition that the known values do not meet.
fn may_be_unmet(operation: &Operation, values: &BTreeMap<Key, i64>) -> bool {
    match operation {
        Operation::Cas { key, old, .. } => values.get(key) != Some(old),
        Operation::Transfer { .. } => true,
        _ => false,
    }
}

/// True if some client was not served for more than half of its time or, in a script, its requests.
fn is_mostly_unavailable(expectation: &Expectation, outcome: &Outcome) -> bool {
    let end = Instant::ZERO + outcome.simulated;
    let requests = list_requests(expectation.refusals, &outcome.history, end);
    let mut by_client: BTreeMap<NodeId, Vec<&Request<'_>>> = BTreeMap::new();
    for request in &requests {
        by_client.entry(request.record.client).or_default().push(request);
    }

    // A script makes too few requests to measure a time.
    if expectation.is_script {
        return by_client.values().any(|own| {
            let unserved = own.iter().filter(|request| !request.is_served).count();
            unserved > 1 && unserved * 2 > own.len()
        });
    }

    let has_long_outage = outcome.measurements.unavailable.times(2) > outcome.simulated;
    has_long_outage || by_client.values().any(|own| is_unserved_for_half(own))
}

/// True if the outages of one client add up to more than half of the time of its requests.
fn is_unserved_for_half(requests: &[&Request<'_>]) -> bool {
    let (Some(first), Some(last)) = (requests.first(), requests.last()) else { return false };
    let active = last.until.since(first.record.invoked_at);

    let mut unserved = Duration::ZERO;
    for alike in requests.chunk_by(|one, next| one.is_served == next.is_served) {
        let begin = alike[0];
        let end = alike[alike.len() - 1];
        if !begin.is_served {
            unserved = unserved + end.until.since(begin.record.invoked_at);
        }
    }
    unserved.times(2) > active
}

/// The clients whose reads or whose updates no longer succeed at the end of a period.
pub(in crate::run) fn unserved_at_end(
    refusals: &[&str],
    history: &History,
    period: &Range<Instant>,
) -> Vec<Series> {
    // Keep a series for each client, and for each of its keys: one shard can be down alone.
    let mut all: BTreeMap<(NodeId, bool, Option<Key>), Series> = BTreeMap::new();
    for request in list_requests(refusals, history, period.end) {
        let record = request.record;
        if request.until <= period.start {
            continue;
        }

        let (client, are_reads) =
            (record.client, matches!(record.operation, Operation::Read { .. }));
        let empty = Series {
            client,
            are_reads,
            follows_success: false,
            failures: 0,
            since: None,
            until: request.until,
        };
        for key in record.operation.keys().map(Some).chain([None]) {
            let series = all.entry((client, are_reads, key)).or_insert(empty);
            if request.is_served {
                *series = Series { follows_success: true, ..empty };
            } else {
                series.failures += u32::from(record.ended.is_some());
                series.since.get_or_insert(record.invoked_at.max(period.start));
                series.until = request.until;
            }
        }
    }

    // Failures in the first half are part of the recovery. One request that hangs is enough, and a
    // slow client may only get to its first request of a kind late.
    let share = |parts: u64| Duration::nanos(period.end.since(period.start).as_nanos() / parts);
    let is_stuck = |series: &Series| {
        let patience = if series.follows_success { share(2) } else { share(8) };
        let is_long = series.since.is_some_and(|since| series.until.since(since) >= patience);
        series.until > period.start + share(2) && (is_long || series.failures >= FAILURES_MIN)
    };
    all.into_values().filter(is_stuck).collect()
}
