//! Makes the record of a run show what the clients sent. The engine records the planned operations,
//! but clients drop some, and give others new keys.

use std::collections::BTreeSet;

use sim_engine::{Ending, EventKind, OpId, Outcome, Protocol, Trace};

use super::node::Session;

/// How a client ends an operation that it drops.
pub(super) const UNSENT: Ending = Ending::Failed("unsent");

pub(super) fn correct(session: &Session, outcome: &mut Outcome, trace: &mut Trace) {
    let sent = |client, op| session.clients.get(&client)?.as_sent.get(&op).copied();
    for record in &mut outcome.history.operations {
        record.operation = sent(record.client, record.op).unwrap_or(record.operation);
        // A final poll is a series of requests. Those that were served are no stall.
        let served =
            session.clients.get(&record.client).and_then(|it| it.served_until.get(&record.op));
        record.invoked_at = served.copied().unwrap_or(record.invoked_at);
    }
    for event in &mut trace.events {
        if let (Some(client), EventKind::Invoked { op, operation }) = (event.node, &mut event.what)
        {
            *operation = sent(client, *op).unwrap_or(*operation);
        }
    }
    remove_unsent(outcome, trace);
    if session.raft.has_reports() {
        trace.lexicon = protocols::raft::Raft::LEXICON;
    }
    outcome.measurements.unavailable = outcome.longest_outage(trace, &[]);
}

/// Removes the dropped operations, and numbers the others without gaps.
fn remove_unsent(outcome: &mut Outcome, trace: &mut Trace) {
    let mut dropped = Vec::new();
    let mut events = BTreeSet::new();
    outcome.history.operations.retain(|record| {
        let end = record.ended.as_ref().filter(|end| end.ending == UNSENT);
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
}
