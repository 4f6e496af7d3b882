//! Adds the verdicts of an epilogue to the outcome of its script.

use crate::protocol::node::{self, History, Operation, OperationRecord};
use crate::time::Instant;
use crate::trace::{InvariantResult, Outcome, Status};

/// The reason for a missing verdict if the epilogue did not reach its end.
const CUT_SHORT: &str = "the epilogue has more events than `events_max` allows";

/// The state of a run at the end of its epilogue.
pub(super) struct Ending<'a> {
    /// The results of all invariants.
    pub(super) results: Vec<InvariantResult>,
    /// The names of those that the epilogue has checked.
    pub(super) properties: &'a [&'static str],
    /// Whether a limit of the engine has stopped the epilogue.
    pub(super) is_cut_short: bool,
    /// The operations of the script and of the epilogue.
    pub(super) history: &'a History,
    /// The time at which the epilogue began.
    pub(super) start: Instant,
}

impl Ending<'_> {
    /// Updates the liveness properties in `outcome`. Returns why the run doesn't show whether the
    /// system recovers, if that is so.
    pub(super) fn add_to(self, outcome: &mut Outcome) -> Option<String> {
        let has_unserved_client = self.has_unserved_client();
        let mut has_verdict = false;
        let mut has_violation = false;
        let mut reasons = Vec::new();

        for (index, mut result) in self.results.into_iter().enumerate() {
            // Only the panic of a node adds a result.
            let Some(of_script) = outcome.invariants.get_mut(index) else {
                outcome.invariants.push(result);
                return None;
            };
            if !self.properties.contains(&result.name) {
                continue;
            }

            // Without a known worst case, a slow recovery is no fault of the protocol or the file.
            result.is_undecided = false;
            if self.is_cut_short {
                result.suspended = Some(CUT_SHORT.to_owned());
            }
            if result.status() == Status::Suspended {
                reasons.extend(result.suspended.clone());
            }

            // What the script has shown remains true if the epilogue can't check it again.
            if result.violation.is_some() || of_script.status() != Status::Held {
                result.is_undecided = of_script.is_undecided;
                result.overtime = of_script.overtime;
                *of_script = result;
            }
            has_verdict |= of_script.status() == Status::Held;
            has_violation |= of_script.violation.is_some();
        }

        // A property that holds proves little while another one can't judge an unserved client.
        let is_checked = has_violation || (has_verdict && !has_unserved_client);

        // The reason that most properties share says most about the system. A tie goes to the
        // first.
        let count = |reason: &&String| reasons.iter().filter(|other| other == reason).count();
        reasons.iter().rev().max_by_key(count).filter(|_| !is_checked).cloned()
    }

    /// Returns `true` if the last two reads, or the last two updates, of some client in the
    /// epilogue did not succeed.
    fn has_unserved_client(&self) -> bool {
        let mut operations: Vec<&OperationRecord> = self.history.operations.iter().collect();
        operations.retain(|record| record.ended.as_ref().is_none_or(|end| end.at > self.start));

        operations.iter().any(|record| {
            let alike = operations.iter().rev().filter(|other| are_alike(record, other));
            !alike.take(2).any(|last| has_succeeded(last))
        })
    }
}

/// Returns `true` for two reads, or two updates, of the same client.
fn are_alike(one: &OperationRecord, other: &OperationRecord) -> bool {
    let is_read = |record: &OperationRecord| matches!(record.operation, Operation::Read { .. });
    one.client == other.client && is_read(one) == is_read(other)
}

fn has_succeeded(record: &OperationRecord) -> bool {
    record.ended.as_ref().is_some_and(|ended| matches!(ended.ending, node::Ending::Ok(_)))
}
