//! A participant logs a decision, applies it and acknowledges it.

use std::sync::Arc;

use sim_engine::NodeId;

use super::Participant;
use crate::atomic_commit::facts::{Fact, Reason, Source};
use crate::atomic_commit::message::Message;
use crate::atomic_commit::mutants::KEEPS_LOCKS;
use crate::atomic_commit::state::{Decision, Record, Txn};
use crate::atomic_commit::{Cx, Out};

impl Participant {
    /// Applies a decision that has arrived, and acknowledges it.
    pub(super) fn on_decision(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        (txn, decision): (Txn, Decision),
        out: &mut Out,
    ) {
        if self.log.outcomes.of(txn).is_none() {
            self.apply_decision(cx, (txn, decision), Source::Message(from), out);
        }
        // A copy is acknowledged, too: the first acknowledgment may be lost.
        if cx.config().requires_ack(decision == Decision::Commit) {
            out.send(from, Message::Ack(txn));
        }
    }

    /// Applies a decision: logs it, updates the values and releases the locks.
    pub(super) fn apply_decision(
        &mut self,
        cx: &mut Cx<'_>,
        (txn, decision): (Txn, Decision),
        by: Source,
        out: &mut Out,
    ) {
        self.apply_decision_with(cx, (txn, decision), (by, None), out);
    }

    /// Like `apply_decision`. If the decision was made here, it is reported with its reason after
    /// the write: a decision that a crash erases was none.
    pub(super) fn apply_decision_with(
        &mut self,
        cx: &mut Cx<'_>,
        (txn, decision): (Txn, Decision),
        (by, why): (Source, Option<Reason>),
        out: &mut Out,
    ) {
        let doubt = self.doubts.remove(txn);
        let prepared = self.log.doubts.get(txn).map(|doubt| Arc::clone(&doubt.prepared));
        let pending = self.pending.remove(txn);
        // Without a PREPARED record it has nothing to commit.
        let decision = if prepared.is_some() { decision } else { Decision::Abort };
        let record = match decision {
            Decision::Commit => Record::Committed(txn),
            Decision::Abort => Record::Aborted(txn),
        };
        // No inquiry can restore a heuristic decision, so its record is forced.
        let is_heuristic = by == Source::Unilateral && doubt.is_some();
        if self.log.outcomes.of(txn).is_some() {
            // The record was written before the reply to an inquiry.
        } else if is_heuristic || cx.config().requires_ack(decision == Decision::Commit) {
            // After the acknowledgment the coordinator forgets the transaction, and an inquiry
            // could get the opposite presumption (Mohan et al.).
            out.persist(&mut self.log, record);
        } else {
            // If a crash erases this record, an inquiry gets the same decision by presumption.
            out.persist_lazily(&mut self.log, record);
        }
        assert!(self.log.outcomes.of(txn).is_some(), "the record precedes the release of locks");
        if let Some(why) = why {
            out.emit(Fact::Decided { txn, decision, why });
        }
        Self::stop_timers(txn, doubt.as_ref(), pending.as_ref(), out);
        let delta = if decision == Decision::Commit { prepared.as_ref() } else { None };
        let delta = delta.map(|prepared| prepared.delta());
        let doubt = doubt.map(|doubt| cx.monotonic() - doubt.since);
        out.emit(Fact::Done { txn, decision, by, doubt, delta });
        self.last = Some(decision);
        if cx.mutant(KEEPS_LOCKS) && decision == Decision::Abort && prepared.is_some() {
            return;
        }
        let plan = prepared.map(|prepared| Arc::clone(&prepared.plan));
        if let Some(plan) = plan.or(pending.map(|pending| pending.plan)) {
            self.unlock(cx, txn, &plan, out);
        }
    }
}
