//! The liveness properties of the workloads. They judge each operation by its own time, so that a
//! shorter run cannot violate them merely because it is shorter.

use std::collections::{BTreeMap, BTreeSet};

use history_checkers::KafkaCall;
use sim_engine::{Reply, Violation};

use super::Judged;
use super::observed::{Exchange, Observed, violation};
use crate::external::call::Call;
use crate::external::config::Workload;

/// Beyond this number of possible sums, only the least and the greatest one are checked.
const SUMS_MAX: usize = 1_000;

pub(super) fn visibility(run: &Observed<'_>) -> Judged {
    let mut sends = BTreeMap::<_, Vec<_>>::new();
    for send in run.acknowledged() {
        if let Call::Kafka(KafkaCall::Send { key, offset, .. }) = send.call {
            sends.entry(key).or_default().push((*offset, send));
        }
    }
    let mut reads = 0;
    let sightings = first_sightings(run);
    for read in run.recovered() {
        let mut due = run.acknowledged().filter(|update| run.is_due(update.ended_at(), read));
        let missing = match (read.call, read.reply()) {
            (Call::ReadSet(_), Some(Reply::List(values))) => {
                check_sightings(run, &sightings, read, values)?;
                due.find(|add| add.element().is_some_and(|it| values.binary_search(&it).is_err()))
            }
            // A poll may return few messages, but not none. A gap violates `log-offsets`.
            (Call::Kafka(KafkaCall::Poll { offsets, messages }), Some(_)) => {
                let is_empty = |key: &String| messages.get(key).is_none_or(Vec::is_empty);
                offsets.iter().filter(|(key, _)| is_empty(key)).find_map(|(key, from)| {
                    let later = sends.get(key)?.iter().filter(|(at, _)| Some(*from) <= *at);
                    later.map(|(_, send)| *send).find(|send| run.is_due(send.ended_at(), read))
                })
            }
            (Call::ReadCounter, Some(Reply::Value(Some(value)))) => {
                check_sum(run, read, *value)?;
                None
            }
            _ => continue,
        };
        if let Some(update) = missing {
            let why = format!(
                "{} acknowledged `{}` at {}, but {} does not return it at {}",
                run.server(update),
                update.words(),
                update.ended_at(),
                run.server(read),
                read.ended_at(),
            );
            return Err(violation(why, &[update, read]));
        }
        reads += 1;
    }
    let is_update = |operation: Exchange<'_>| {
        operation.element().is_some()
            || matches!(operation.call, Call::AddDelta(_) | Call::Kafka(KafkaCall::Send { .. }))
    };
    Ok((run.acknowledged().any(is_update) || !sightings.is_empty()).then_some(reads))
}

/// An addition to a set that was not acknowledged, and the first read that returned its value.
struct Sighting<'r> {
    value: i64,
    add: Exchange<'r>,
    read: Exchange<'r>,
}

fn first_sightings<'r>(run: &Observed<'r>) -> Vec<Sighting<'r>> {
    let unacknowledged = run.operations.iter().filter(|add| add.reply().is_none());
    let sighting = |add: &Exchange<'r>| {
        let value = add.element()?;
        let has_value = |read: &Exchange<'_>| match read.reply() {
            Some(Reply::List(values)) => values.binary_search(&value).is_ok(),
            _ => false,
        };
        let read = run.acknowledged().filter(has_value).min_by_key(|read| read.ended_at())?;
        Some(Sighting { value, add: *add, read })
    };
    unacknowledged.filter_map(sighting).collect()
}

/// A value that any read has returned exists, as in Jepsen's `set-full`.
fn check_sightings(
    run: &Observed<'_>,
    sightings: &[Sighting<'_>],
    read: Exchange<'_>,
    values: &[i64],
) -> Result<(), Violation> {
    let is_missing = |sighting: &&Sighting<'_>| {
        run.is_due(sighting.add.record.invoked_at, read)
            && sighting.read.ended_at() < read.record.invoked_at
            && values.binary_search(&sighting.value).is_err()
    };
    let Some(Sighting { value, add, read: first }) = sightings.iter().find(is_missing) else {
        return Ok(());
    };
    let why = format!(
        "{} returned {value} at {}, but {} does not return it at {}",
        run.server(*first),
        first.ended_at(),
        run.server(read),
        read.ended_at(),
    );
    Err(violation(why, &[*add, *first, read]))
}

/// A counter has all additions that are due, and any subset of the recent and the unknown ones.
fn check_sum(run: &Observed<'_>, read: Exchange<'_>, value: i64) -> Result<(), Violation> {
    let (mut due, mut least, mut greatest) = (0, 0, 0);
    let mut sums = BTreeSet::from([0]);
    let mut witnesses = vec![read];
    for add in run.operations.iter().filter(|add| add.may_precede(read)) {
        let Call::AddDelta(delta) = *add.call else { continue };
        witnesses.push(*add);
        if add.reply().is_some() && run.is_due(add.ended_at(), read) {
            due += delta;
            continue;
        }
        (least, greatest) = (least + delta.min(0), greatest + delta.max(0));
        if sums.len() <= SUMS_MAX {
            sums.append(&mut sums.iter().map(|sum| sum + delta).collect());
        }
    }
    let rest = value.saturating_sub(due);
    if sums.contains(&rest) || sums.len() > SUMS_MAX && (least..=greatest).contains(&rest) {
        return Ok(());
    }
    let server = run.server(read);
    let others = if least == greatest { "" } else { ", and no others explain the difference" };
    let why = format!("{server} returns {value}, but acknowledged additions sum to {due}{others}");
    // Of many additions, it is unknown which one is missing.
    Err(violation(why, if witnesses.len() > 5 { &witnesses[..1] } else { &witnesses }))
}

/// Requests succeed at every server. Where a leader may serve them all, one server is enough.
pub(super) fn progress(run: &Observed<'_>) -> Judged {
    let workload = run.end.config().workload;
    let has_leader =
        workload.has_transactions() || matches!(workload, Workload::LinKv | Workload::Kafka);
    let mut by_server = BTreeMap::<_, Vec<_>>::new();
    for operation in run.recovered() {
        let server = if has_leader { "the servers" } else { run.server(operation) };
        by_server.entry(server).or_default().push(operation);
    }
    let mut judged = 0;
    for (server, operations) in by_server {
        let errors = operations.iter().map(|operation| operation.error());
        match errors.collect::<Option<Vec<_>>>().as_deref() {
            Some([first, _, ..]) => {
                let (count, since) = (operations.len(), operations[0].record.invoked_at);
                let why = format!(
                    "none of {count} requests to {server} since {since} succeeded, although no \
                     fault was active; the first ended with: {first}"
                );
                return Err(violation(why, &operations[..1]));
            }
            Some(_) => {}
            None => judged += operations.len(),
        }
    }
    Ok(Some(judged))
}
