//! How entries change the state machine (section 8).

use sim_engine::StepContext;

use super::log::{Entry, Payload};
use crate::kit::{Machine, Record, Request};
use crate::raft::RaftNode;
use crate::raft::mutants::{DEDUPE_NOT_IN_SNAPSHOT, NO_DEDUPE};

/// Executes the command of a committed entry, unless it is a duplicate. Returns its session and
/// sequence number if it was executed.
///
/// A client that gets no reply retries, so the log can have a command twice. The machine keeps the
/// latest number and reply of each session, and the retry gets that reply (§8).
pub(crate) fn apply(
    machine: &mut Machine,
    entry: &Entry,
    cx: &StepContext<'_, RaftNode>,
) -> Option<(u64, u64)> {
    // No-ops and configurations do not change the machine.
    let Payload::Command { session, seq, operation } = *entry.payload() else { return None };
    let request = Request { session, seq, operation };

    let is_duplicate = machine.answered(&request).is_some();
    if cx.mutant(NO_DEDUPE) {
        // Bug: a retry is executed again.
    } else if is_duplicate {
        return None;
    }

    machine.execute(&request);
    Some((session, seq))
}

/// Restores the state from a snapshot.
pub(crate) fn restore(records: &[Record], cx: &StepContext<'_, RaftNode>) -> Machine {
    let is_lost = |record: &Record| {
        matches!(record, Record::Session(..)) && cx.mutant(DEDUPE_NOT_IN_SNAPSHOT)
    };
    Machine::restore(records.iter().filter(|record| !is_lost(record)))
}
