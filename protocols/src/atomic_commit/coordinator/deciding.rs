//! A coordinator logs its decision, sends it and collects acknowledgements; with three phases it
//! sends pre-commits first.

use std::sync::Arc;

use sim_engine::NodeId;

use super::{Coordinator, Phase};
use crate::atomic_commit::config::Presumption;
use crate::atomic_commit::facts::{Fact, Reason};
use crate::atomic_commit::message::{Message, Verdict, Vote};
use crate::atomic_commit::mutants::{ABORT_NOT_SENT, DECISION_BEFORE_FORCE, FORGET_EARLY};
use crate::atomic_commit::roles::Alarm;
use crate::atomic_commit::state::{Decision, Plan, Record, Txn};
use crate::atomic_commit::{Cx, Out};

impl Coordinator {
    pub(super) fn decide(
        &mut self,
        cx: &mut Cx<'_>,
        txn: Txn,
        (decision, why): (Decision, Reason),
        out: &mut Out,
    ) {
        let Some(active) = self.active.get_mut(txn) else { return };
        assert!(!matches!(active.phase, Phase::Decided(_)), "a transaction is decided once");
        let needs_decision = |(id, vote): &(NodeId, &Option<Vote>)| match vote {
            // It has decided itself, or has no part in the transaction yet.
            _ if active.plan.last_agent == Some(*id) => false,
            Some(Vote::No(_) | Vote::Read(_)) => false,
            // A participant whose vote is missing may be prepared and hold locks.
            Some(Vote::Yes(_)) | None => true,
        };
        let votes = active.plan.participants().zip(&active.votes);
        active.missing = votes.filter(needs_decision).map(|(id, _)| id).collect();
        if active.phase == Phase::Inquiring {
            out.cancel_timer(Alarm::Collect(txn));
        } else {
            out.cancel_timer(Alarm::Votes(txn));
        }
        let handed_over = active.phase == Phase::HandedOver;
        active.phase = Phase::Decided(decision);
        let plan = Arc::clone(&active.plan);
        let is_commit = decision == Decision::Commit;
        let is_silent = plan.only_reads() || active.missing.is_empty() && is_commit;
        let value = active.value();
        self.last = Some(decision);
        self.waits.remove(txn);
        // A transaction that only reads needs no record.
        if !is_silent && plan.coordinator == self.id {
            self.write_decision(cx, plan, (decision, value, handed_over), out);
        }
        out.emit(Fact::Decided { txn, decision, why });
        // The client need not wait for acknowledgments: reads wait for the locks of the commit.
        self.reply_to_client(cx, txn, decision, out);
        self.send_decision(cx, txn, out);
    }

    fn write_decision(
        &mut self,
        cx: &Cx<'_>,
        plan: Arc<Plan>,
        (decision, value, handed_over): (Decision, Option<i64>, bool),
        out: &mut Out,
    ) {
        assert_eq!(plan.coordinator, self.id, "a backup logs no decision");
        let presumption = cx.config().presumption;
        match decision {
            Decision::Commit if cx.mutant(DECISION_BEFORE_FORCE) => {
                out.persist_lazily(&mut self.log, Record::Commit { plan, value });
            }
            // Until this record is on disk, PREPARED is, and the last agent has the decision.
            Decision::Commit if handed_over => {
                out.persist_lazily(&mut self.log, Record::Commit { plan, value });
            }
            // The commit point.
            Decision::Commit => out.persist(&mut self.log, Record::Commit { plan, value }),
            Decision::Abort => match presumption {
                Presumption::Nothing if !handed_over => {
                    out.persist(&mut self.log, Record::Abort(plan));
                }
                // No record means abort.
                Presumption::Abort => {}
                // A collecting record without a commit means abort.
                Presumption::Nothing | Presumption::Commit => {
                    out.persist_lazily(&mut self.log, Record::Abort(plan));
                }
            },
        }
    }

    /// Sends the outcome to the client if this node is the transaction's coordinator.
    pub(super) fn reply_to_client(
        &mut self,
        cx: &Cx<'_>,
        txn: Txn,
        decision: Decision,
        out: &mut Out,
    ) {
        let Some(active) = self.active.get(txn) else { return };
        if active.plan.coordinator != self.id {
            return;
        }
        let logged = self.log.answered.of(active.plan.client).filter(|(last, _)| *last == txn);
        let result = match decision {
            Decision::Commit => {
                Verdict::Committed(active.value().or_else(|| logged.and_then(|(_, value)| value)))
            }
            Decision::Abort => Verdict::Aborted("the transaction was aborted"),
        };
        self.served.note(active.plan.client, txn, Some(result));
        let op = txn.op();
        let incarnation = cx.incarnation();
        out.send(active.plan.client, Message::Outcome { op, result, incarnation });
    }

    /// Sends the decision to all that have not acknowledged it; forgets the transaction if no
    /// acknowledgement is required.
    pub(super) fn send_decision(&mut self, cx: &Cx<'_>, txn: Txn, out: &mut Out) {
        let Some(active) = self.active.get(txn) else { return };
        let Phase::Decided(decision) = active.phase else { return };
        for participant in &active.missing {
            let message = Message::decision(txn, decision);
            if cx.mutant(ABORT_NOT_SENT) && decision == Decision::Abort {
                continue;
            }
            if cx.mutant(DECISION_BEFORE_FORCE) {
                out.send_now(*participant, message);
            } else {
                out.send(*participant, message);
            }
        }
        let is_commit = decision == Decision::Commit;
        // The presumed decision needs no acknowledgment: an inquiry gets it without a record
        // (Mohan et al.).
        let must_wait = cx.config().requires_ack(is_commit) && !active.missing.is_empty();
        if must_wait
            && active.plan.coordinator == self.id
            && !(cx.mutant(FORGET_EARLY) && is_commit)
        {
            out.set_timer(Alarm::Resend(txn), cx.config().resend);
        } else {
            self.forget(txn, out);
        }
    }

    pub(super) fn on_resend(&mut self, cx: &mut Cx<'_>, txn: Txn, out: &mut Out) {
        match self.active.get(txn).map(|active| active.phase) {
            Some(Phase::HandedOver) => self.on_last_agent_timeout(cx, txn, out),
            Some(_) | None => self.send_decision(cx, txn, out),
        }
    }

    pub(super) fn on_ack(&mut self, txn: Txn, from: NodeId, out: &mut Out) {
        let Some(active) = self.active.get_mut(txn) else { return };
        if !matches!(active.phase, Phase::Decided(_)) {
            return;
        }
        active.missing.retain(|id| *id != from);
        if active.missing.is_empty() {
            self.forget(txn, out);
        }
    }

    /// Drops the transaction: every participant has the decision, or gets it by the presumption.
    fn forget(&mut self, txn: Txn, out: &mut Out) {
        let phase = self.active.get(txn).map(|active| active.phase);
        assert!(matches!(phase, Some(Phase::Decided(_))), "an open transaction is not forgotten");
        out.cancel_timer(Alarm::Resend(txn));
        if self.log.open.contains(txn) {
            // If a crash erases this record, recovery only ends the transaction a second time.
            out.persist_lazily(&mut self.log, Record::End(txn));
        }
        self.active.remove(txn);
        out.emit(Fact::Ended { txn });
    }

    /// Starts the pre-commit phase: all votes are yes.
    pub(super) fn pre_commit(&mut self, cx: &mut Cx<'_>, txn: Txn, out: &mut Out) {
        let Some(active) = self.active.get_mut(txn) else { return };
        assert_eq!(active.phase, Phase::Collecting, "the pre-commit follows the votes");
        active.phase = Phase::PreCommitting;
        active.missing = active.participants_with(|vote| matches!(vote, Some(Vote::Yes(_))));
        if active.missing.is_empty() {
            let why = active.commit_reason();
            return self.decide(cx, txn, (Decision::Commit, why), out);
        }
        // Pre-committed participants can commit without the coordinator, so after a restart it must
        // no longer abort on its own.
        out.persist(&mut self.log, Record::PreCommit(txn));
        out.emit(Fact::PreCommitBegan { txn });
        for participant in &active.missing {
            out.send(*participant, Message::PreCommit(Arc::clone(&active.plan)));
        }
        out.set_timer(Alarm::Votes(txn), cx.config().vote_timeout);
    }
}
