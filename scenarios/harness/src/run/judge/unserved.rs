//! Finds the clients that a run has not served: at its end, or for most of the time.

use std::collections::BTreeMap;

use reports::findings::{Finding, Subject, Weight};
use sim_engine::{Duration, Ending, Instant, Key, NodeId, Operation, OperationRecord, Outcome};

use super::expectation::{Expectation, Scope};
use super::harm::has_verdict;

/// A client of a workload is unserved if so many of its last requests did not succeed.
const FAILURES_MIN: u32 = 3;
/// Fewer suffice if they have taken this part of the run: a tenth.
const WAIT_PARTS: u64 = 10;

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

/// The requests in a row that did not succeed.
#[derive(Clone, Copy)]
struct Series {
    requests: u32,
    from: Instant,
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

    // The faults that a search adds are meant to be more than the clients can bear.
    if !matches!(expectation.scope, Scope::File | Scope::Explored) {
        return;
    }

    if abandons_most_jobs(outcome) {
        add("jobs", "the holders of the lock abandoned most of their jobs".to_owned());
    }
    if !expectation.has_random_faults && has_mostly_wrong_lookups(outcome) {
        add("lookups", "the lookups of a client were wrong for most of the run".to_owned());
    }

    // The service of a run with random faults is often judged already. Most seeds end here.
    let is_judged = is_service_judged(expectation, outcome);
    let requests = if is_judged { Vec::new() } else { list_requests(expectation, outcome) };

    let is_outage_stated = expectation.expect.measurements.contains_key("unavailable");
    if !is_outage_stated && is_mostly_unavailable(expectation, outcome, &requests) {
        add("unavailable", "a client was not served for most of the run".to_owned());
    }

    for (name, are_reads) in [("reads", true), ("writes", false)] {
        let of_kind = requests.iter().filter(|request| request.is_read() == are_reads);
        if ends_unserved(expectation, outcome, of_kind) {
            add(name, format!("the last {name} of a client did not succeed"));
        }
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

/// True if an invariant or the file has decided which operations must succeed.
fn is_service_judged(expectation: &Expectation, outcome: &Outcome) -> bool {
    if expectation.is_script {
        return expectation.expect.operations.ok.is_some();
    }

    // `operations-succeed` judges only a recovery, and a step can come later.
    let has_steps = expectation.has_own_faults || !expectation.commands.is_empty();
    let name = protocols_kit::OPERATIONS_SUCCEED.name;
    let result = outcome.invariants.iter().find(|result| result.name == name);
    result.is_some_and(has_verdict) && !has_steps
}

/// The requests of a run in their order, without those that may have been rightly refused.
fn list_requests<'o>(expectation: &Expectation, outcome: &'o Outcome) -> Vec<Request<'o>> {
    let mut values: BTreeMap<Key, i64> = BTreeMap::new();
    let mut requests = Vec::new();
    for record in &outcome.history.operations {
        let is_served = match record.ended.as_ref().map(|ended| &ended.ending) {
            Some(Ending::Ok(_)) => {
                note_value(&record.operation, &mut values);
                true
            }
            Some(Ending::Failed(reason)) if expectation.refusals.contains(reason) => true,
            // The abort of a transaction does not say whether its condition was the cause.
            Some(Ending::Failed(_))
                if expectation.refusals.is_empty() && may_be_unmet(&record.operation, &values) =>
            {
                continue;
            }
            Some(_) | None => false,
        };

        let end = Instant::ZERO + outcome.simulated;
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
fn is_mostly_unavailable(
    expectation: &Expectation,
    outcome: &Outcome,
    requests: &[Request<'_>],
) -> bool {
    let mut by_client: BTreeMap<NodeId, Vec<&Request<'_>>> = BTreeMap::new();
    for request in requests {
        by_client.entry(request.record.client).or_default().push(request);
    }

    // A script makes too few requests to measure a time. Its last ones are counted anyway.
    if expectation.is_script {
        return by_client.values().any(|own| {
            let unserved = own.iter().filter(|request| !request.is_served).count();
            unserved > 1 && unserved * 2 > own.len()
        });
    }

    // Random faults are meant to interrupt the service again and again.
    if expectation.has_random_faults {
        return false;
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

/// True if the last of these requests of some client did not succeed.
fn ends_unserved<'r>(
    expectation: &Expectation,
    outcome: &Outcome,
    requests: impl Iterator<Item = &'r Request<'r>>,
) -> bool {
    // Keep a series for each client, and for each of its keys: one shard can be down alone.
    let mut open: BTreeMap<(NodeId, Option<Key>), Series> = BTreeMap::new();
    for request in requests {
        // Most requests neither begin nor end a series.
        if request.is_served && open.is_empty() {
            continue;
        }

        let record = request.record;
        for key in record.operation.keys().map(Some).chain([None]) {
            if request.is_served {
                open.remove(&(record.client, key));
            } else {
                let first = Series { requests: 0, from: record.invoked_at, until: request.until };
                let series = open.entry((record.client, key)).or_insert(first);
                series.requests += 1;
                series.until = request.until;
            }
        }
    }

    // A script does not repeat its requests.
    let failures_min = if expectation.is_script { 1 } else { FAILURES_MIN };
    open.values().any(|series| {
        let is_long = series.until.since(series.from).times(WAIT_PARTS) >= outcome.simulated;
        is_long || series.requests >= failures_min
    })
}

impl Request<'_> {
    const fn is_read(&self) -> bool {
        matches!(self.record.operation, Operation::Read { .. })
    }
}
