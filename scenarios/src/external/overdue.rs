//! Removes the operations that clients have dropped from the record of a run. The engine invokes
//! every planned operation, but nothing was sent for these.

use std::collections::BTreeSet;

use sim_engine::{Ending, EventKind, OpId, Outcome, Trace};

/// How a client ends an operation that it drops.
pub(super) const OVERDUE: Ending = Ending::Failed("overdue");

/// Removes the dropped operations, and numbers the others without gaps.
pub(super) fn remove(outcome: &mut Outcome, trace: &mut Trace) {
    let mut dropped = Vec::new();
    let mut events = BTreeSet::new();
    outcome.history.operations.retain(|record| {
        let end = record.ended.as_ref().filter(|end| end.ending == OVERDUE);
        if let Some(end) = end {
            dropped.push(record.op);
            events.extend([record.invoked, end.event]);
        }
        end.is_none()
    });
    if dropped.is_empty() {
        return;
    }
    let renumber = |op: &mut OpId| {
        let before = dropped.partition_point(|gone| gone < op);
        op.0 -= u32::try_from(before).unwrap_or(0);
    };
    for record in &mut outcome.history.operations {
        renumber(&mut record.op);
    }
    trace.events.retain(|event| !events.contains(&event.id));
    for event in &mut trace.events {
        if let EventKind::Invoked { op, .. } | EventKind::Finished { op, .. } = &mut event.what {
            renumber(op);
        }
    }
    outcome.measurements.unavailable = outcome.longest_outage(trace, &[]);
}
