//! Adds the verdicts of an epilogue to the outcome of its script.

use crate::trace::{InvariantResult, Outcome, Status};

/// Updates the liveness `properties` in `outcome` from the `results` at the end of the epilogue.
pub(super) fn add(outcome: &mut Outcome, results: Vec<InvariantResult>, properties: &[&str]) {
    for (index, mut result) in results.into_iter().enumerate() {
        // Only the panic of a node adds a result.
        let Some(of_script) = outcome.invariants.get_mut(index) else {
            return outcome.invariants.push(result);
        };

        // A stuck system would have failed without the loss, so it must not pass with it.
        let is_hidden_by_loss = result.is_undecided && result.is_due_to_loss;

        // What the script has shown remains true if the epilogue can't check it again.
        let is_news =
            result.violation.is_some() || is_hidden_by_loss || of_script.status() != Status::Held;
        if is_news && properties.contains(&result.name) {
            // The file has set no time limit, so a slow recovery is neither late nor undecided.
            if !is_hidden_by_loss {
                result.is_undecided = of_script.is_undecided;
                result.overtime = of_script.overtime;
                result.is_due_to_loss = of_script.is_due_to_loss;
            }
            *of_script = result;
        }
    }
}
