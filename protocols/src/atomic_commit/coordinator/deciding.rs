//! A coordinator logs its decision, sends it and collects acknowledgements; with three phases it
//! sends pre-commits first.

use std::sync::Arc;

use sim_engine::NodeId;

use super::{Coordinator, Phase};
use crate::atomic_commit::config::Presumption;
use crate::atomic_commit::facts::{Fact, Reason};
use crate::atomic_commit::message::{Message, TxnResult, Vote};
use crate::atomic_commit::mutants::{ABORT_NOT_SENT, DECISION_BEFORE_FORCE, FORGET_EARLY};
use crate::atomic_commit::roles::Alarm;
use crate::atomic_commit::state::{Decision, Plan, Record, Txn};
use crate::atomic_commit::{Cx, Out};

impl Coordinator {
    /// Decides a transaction: logs the decision, then sends it to the client and to each
    /// participant that may be in doubt.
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

    /// Logs the decision, a commit with the `value` for the client. `handed_over` means that a
    /// participant, the last agent, has made the decision.
    ///
    /// `persist` forces a record: later messages wait until it is on disk. A commit needs that, or
    /// a restart could abort what a participant has committed. A lazy record suffices where
    /// recovery reaches the same decision without it (Mohan et al.).
    fn write_decision(
        &mut self,
        cx: &Cx<'_>,
        plan: Arc<Plan>,
        (decision, value, handed_over): (Decision, Option<i64>, bool),
        out: &mut Out,
    ) {
        assert_eq!(plan.coordinator, self.id, "a backup logs no decision");

        if decision == Decision::Commit {
            let record = Record::Commit { plan, value };
            if cx.mutant(DECISION_BEFORE_FORCE) {
                return out.persist_lazily(&mut self.log, record);
            }
            if handed_over {
                // Until this record is on disk, PREPARED is, and the last agent has the decision.
                return out.persist_lazily(&mut self.log, record);
            }

            // The commit point.
            return out.persist(&mut self.log, record);
        }

        match cx.config().presumption {
            // No record means abort.
            Presumption::Abort => {}
            // The basic protocol forces both decisions.
            Presumption::Nothing if !handed_over => out.persist(&mut self.log, Record::Abort(plan)),
            // The last agent has the abort, or a first record without a commit implies it.
            Presumption::Nothing | Presumption::Commit => {
                out.persist_lazily(&mut self.log, Record::Abort(plan));
            }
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
                TxnResult::Committed(active.value().or_else(|| logged.and_then(|(_, value)| value)))
            }
            Decision::Abort => TxnResult::Aborted("the transaction was aborted"),
        };
        self.served.note(active.plan.client, txn, Some(result));
        let op = txn.op();
        let incarnation = cx.incarnation();
        out.send(active.plan.client, Message::Outcome { op, result, incarnation });
    }

    /// Sends the decision to the participants that have not acknowledged it, and sets a timer to
    /// repeat that. Forgets the transaction instead if no acknowledgment is required.
    ///
    /// An inquiry about a forgotten transaction gets the presumed decision. Any other one must
    /// therefore be kept until `on_ack` has counted all participants (Mohan et al.).
    pub(super) fn send_decision(&mut self, cx: &Cx<'_>, txn: Txn, out: &mut Out) {
        let Some(active) = self.active.get(txn) else { return };
        let Phase::Decided(decision) = active.phase else { return };
        let is_commit = decision == Decision::Commit;

        for &participant in &active.missing {
            let message = Message::decision(txn, decision);
            if cx.mutant(ABORT_NOT_SENT) && !is_commit {
                // Bug: the participant keeps its locks until it inquires.
            } else if cx.mutant(DECISION_BEFORE_FORCE) {
                // Bug: the message does not wait for the disk.
                out.send_now(participant, message);
            } else {
                out.send(participant, message);
            }
        }

        if cx.mutant(FORGET_EARLY) && is_commit {
            return self.forget(txn, out);
        }

        // A backup only passes a decision on, and keeps nothing.
        let is_own = active.plan.coordinator == self.id;
        let awaits_acks = cx.config().requires_ack(is_commit) && !active.missing.is_empty();
        if is_own && awaits_acks {
            out.set_timer(Alarm::Resend(txn), cx.config().resend);
        } else {
            self.forget(txn, out);
        }
    }

    /// Handles a missing reply to the decision, or to the request that the last agent make it.
    pub(super) fn on_resend(&mut self, cx: &mut Cx<'_>, txn: Txn, out: &mut Out) {
        match self.active.get(txn).map(|active| active.phase) {
            Some(Phase::HandedOver) => self.on_last_agent_timeout(cx, txn, out),
            Some(_) | None => self.send_decision(cx, txn, out),
        }
    }

    /// Records that a participant has the decision, and forgets the transaction once all have it.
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
