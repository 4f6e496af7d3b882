//! How many of the requests of a run succeed.

use std::collections::BTreeMap;

use sim_engine::PerMillion;

use super::Judged;
use super::observed::{Exchange, Observed, violation};

/// Each type of request succeeds at least once, as Jepsen's `stats` requires. If faults can explain
/// all failures of a type, the run has shown nothing about it, and is undecided.
pub(super) fn each_type(run: &Observed<'_>) -> Judged {
    let mut by_type = BTreeMap::<_, Vec<Exchange<'_>>>::new();
    for operation in run.ended() {
        by_type.entry(operation.call.type_name()).or_default().push(operation);
    }
    let mut judged = Some(by_type.len());
    for (name, operations) in by_type {
        if operations.iter().any(|operation| operation.error().is_none()) {
            continue;
        }
        let is_inexcusable = |operation: &&Exchange<'_>| {
            run.is_without_faults(**operation) || operation.is_rejected()
        };
        let Some(witness) = operations.iter().find(is_inexcusable) else {
            judged = None;
            continue;
        };
        let count = operations.len();
        let error = run.failure(*witness);
        let why = format!("none of {count} `{name}` requests succeeded; one ended with: {error}");
        return Err(violation(why, &[*witness]));
    }
    Ok(judged)
}

/// The share of requests that succeed is at least the required one.
pub(super) fn availability(run: &Observed<'_>) -> Judged {
    let required = run.end.config().availability.unwrap_or_default();
    let failed: Vec<_> = run.ended().filter(|operation| operation.error().is_some()).collect();
    let all = run.ended().count();
    let served = all - failed.len();
    let Some(first) = failed.first() else { return Ok(Some(all)) };
    let share = PerMillion(u32::try_from(served * 1_000_000 / all).unwrap_or(0));
    if share >= required {
        return Ok(Some(all));
    }
    let why = format!(
        "{served} of {all} requests succeeded, but {required} must; `{}` at {} ended with: {}",
        first.words(),
        run.server(*first),
        run.failure(*first),
    );
    Err(violation(why, &[*first]))
}
