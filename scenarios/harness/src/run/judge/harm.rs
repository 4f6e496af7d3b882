//! Finds harm to clients in a run: stale reads, requests that keep failing, and lost guarantees.
//!
//! Many real systems promise neither fresh reads nor progress, so no invariant forbids this harm.
//! It is counted, and does not fail a run.

use std::collections::BTreeSet;

use reports::findings::{Finding, Subject, Weight};
use reports::measure::stale_keys;
use serde_json::Value;
use sim_engine::{History, InvariantResult, Operation, Outcome, Status};

use super::expectation::{Expectation, Scope};
use super::unserved::judge_service;

/// The commands that leave the key which follows them unchanged.
const READING: [&str; 10] =
    ["get", "exists", "ttl", "pttl", "type", "strlen", "keyslot", "stat", "ls", "sync"];

/// Adds the stale reads, the unserved clients and the guarantees that faults have suspended.
pub(super) fn judge_harm(
    expectation: &Expectation,
    outcome: &Outcome,
    findings: &mut Vec<Finding>,
) {
    let mut stale = stale_keys(&outcome.history);
    stale.extend(first_reads_after_loss(outcome).iter().flat_map(stale_keys));

    for key in stale {
        let key = key.to_string();
        // The history lacks what administrators have written or deleted.
        if !expectation.commands.iter().any(|command| may_change(command, &key)) {
            let why = format!("a read of {key} returned an overwritten value");
            findings.push(Finding::new(Subject::StaleRead, &key, Weight::Counted, why));
        }
    }

    judge_suspended_safety(expectation, outcome, findings);
    judge_service(expectation, outcome, findings);
}

/// The operations of a script that has lost a server, and the reads of its epilogue up to the first
/// update of their key. Those reads show whether the only copy of a write is on that server.
fn first_reads_after_loss(outcome: &Outcome) -> Option<History> {
    let end = outcome.end.as_ref().filter(|end| !end.lost.is_empty())?;
    let mut history = end.history.clone()?;

    let mut updated = BTreeSet::new();
    for record in history.operations.split_off(outcome.history.operations.len()) {
        match record.operation {
            Operation::Read { key } if !updated.contains(&key) => history.operations.push(record),
            other => updated.extend(other.keys()),
        }
    }
    Some(history)
}

/// Adds the safety invariants that the faults of the file have suspended, as a wiped disk does.
fn judge_suspended_safety(
    expectation: &Expectation,
    outcome: &Outcome,
    findings: &mut Vec<Finding>,
) {
    if !matches!(expectation.scope, Scope::File) {
        return;
    }

    for result in &outcome.invariants {
        let name = result.name;
        let is_safety = !expectation.liveness.contains(&name);
        // An invariant of `holds` has a finding already.
        if is_safety && result.status() == Status::Suspended && !expectation.is_in_holds(name) {
            findings.push(unchecked(name));
        }
    }
}

fn unchecked(invariant: &str) -> Finding {
    let why = format!("`{invariant}` was not checked");
    Finding::new(Subject::NotChecked, invariant, Weight::Counted, why)
}

pub(super) fn has_verdict(result: &InvariantResult) -> bool {
    matches!(result.status(), Status::Held | Status::Violated)
}

/// True if a command names a key other than to read it, or deletes all keys.
fn may_change(command: &Value, key: &str) -> bool {
    let text = command.to_string();
    let mut previous = String::new();
    // An option such as `-w` can stand between a command and its key.
    let words = text.split(['"', ' ', '/']);
    for word in words.filter(|word| !word.is_empty() && !word.starts_with('-')) {
        let lower = word.to_lowercase();
        let is_changed = word == key && !READING.contains(&previous.as_str());
        if is_changed || lower == "flushall" || lower == "flushdb" {
            return true;
        }
        previous = lower;
    }
    false
}
