//! Decides whether the stale reads of known limits are all that is wrong with a history. The leases
//! of caches use it, too.

use sim_engine::{End, Ending, Node, Violation};

use crate::kit::LinearizableHistory;

/// A read that a known limit has made stale.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StaleRead {
    /// Its position in the history.
    pub(crate) index: usize,
    pub(crate) limit: &'static str,
}

/// Marks a violation as a known limit if the history is linearizable without these reads.
pub(crate) fn excuse<N: Node>(
    violation: Violation,
    stale: &[StaleRead],
    check: &LinearizableHistory,
    end: &End<'_, N>,
) -> Violation {
    let records = &end.history.operations;
    let is_witness = |read: &&StaleRead| violation.witness.contains(&records[read.index].invoked);
    let Some(read) = stale.iter().find(is_witness).or(stale.first()) else { return violation };
    let mut history = end.history.clone();
    for read in stale {
        if let Some(ended) = &mut history.operations[read.index].ended {
            ended.ending = Ending::Failed(read.limit);
        }
    }
    violation.exempt_if(check.is_legal(&history), read.limit)
}
