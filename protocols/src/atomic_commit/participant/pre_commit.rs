//! The additional phase of three-phase commit at a participant: pre-commits and pre-aborts.

use std::sync::Arc;

use sim_engine::NodeId;

use super::{Participant, PendingTxn};
use crate::atomic_commit::facts::Fact;
use crate::atomic_commit::message::{Message, State, Vote};
use crate::atomic_commit::mutants::{OWN_STATE_BEFORE, REFUSES_LATE, REOPENS_VOTE};
use crate::atomic_commit::resolution::pre_decided_state;
use crate::atomic_commit::roles::Alarm;
use crate::atomic_commit::state::{Branch, Decision, Plan, PreDecision, Record, Txn};
use crate::atomic_commit::{Cx, Out};

impl Participant {
    /// Popular variant: votes without taking locks or writing a record.
    pub(super) fn on_can_commit(&mut self, cx: &mut Cx<'_>, plan: &Arc<Plan>, out: &mut Out) {
        let txn = plan.txn;
        let Some(branch) = plan.branch(self.id) else { return };
        if branch.only_reads() {
            // A read-only participant has no second phase.
            return self.on_prepare(cx, plan, out);
        }
        if cx.mutant(REOPENS_VOTE) && self.log.doubts.contains(txn) {
            return self.vote_without_record(cx, plan, branch, out);
        }
        if self.log.outcomes.of(txn).is_some() || self.log.doubts.contains(txn) {
            // A copy: repeat the reply.
            return self.on_prepare(cx, plan, out);
        }
        self.vote_without_record(cx, plan, branch, out);
    }

    fn vote_without_record(
        &mut self,
        cx: &Cx<'_>,
        plan: &Arc<Plan>,
        branch: &Branch,
        out: &mut Out,
    ) {
        let txn = plan.txn;
        if self.pending.contains(txn) {
            return;
        }
        let changes = self.changes(&branch.actions);
        let vote = match changes {
            Ok(_) => Vote::Yes(None),
            Err(why) => Vote::No(why),
        };
        out.send(plan.coordinator, Message::Vote { txn, vote });
        self.last = None;
        if let Vote::No(why) = vote {
            return out.emit(Fact::VotedNo { txn, why });
        }
        let plan = Arc::clone(plan);
        let since = cx.monotonic();
        self.pending.insert(
            txn,
            PendingTxn { plan, said_yes: true, pre_commit: false, waits: false, since },
        );
        out.emit(Fact::SaidYes { txn });
        out.set_timer(Alarm::Doubt(txn), cx.config().doubt_timeout());
    }

    /// Pre-commits: all participants have voted yes.
    pub(super) fn on_pre_commit(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        plan: &Arc<Plan>,
        out: &mut Out,
    ) {
        let txn = plan.txn;
        if !cx.mutant(REFUSES_LATE) && self.reply_if_decided(from, txn, out) {
            return;
        }
        if self.log.doubts.contains(txn) {
            return self.pre_decide(cx, txn, (Decision::Commit, from), out);
        }
        match self.pending.get_mut(txn) {
            Some(pending) if pending.said_yes && !pending.pre_commit => {
                pending.pre_commit = true;
                self.resume(cx, txn, out);
            }
            Some(_) => {}
            // A crash has erased its yes, which was not on disk: it cannot commit.
            None => {
                let to = Decision::Commit;
                let done = false;
                out.send(from, Message::PreAck { txn, to, done });
            }
        }
    }

    pub(super) fn on_pre_abort(&mut self, cx: &mut Cx<'_>, from: NodeId, txn: Txn, out: &mut Out) {
        if !self.reply_if_decided(from, txn, out) {
            self.pre_decide(cx, txn, (Decision::Abort, from), out);
        }
    }

    /// Replies to a late request with the decision, if it is known here, and returns whether it is.
    /// The sender could take any other reply for a refusal and reverse the decision.
    pub(super) fn reply_if_decided(&self, to: NodeId, txn: Txn, out: &mut Out) -> bool {
        let Some(decision) = self.log.outcomes.of(txn) else { return false };
        out.send(to, Message::State { txn, state: State::Decided(decision) });
        true
    }

    /// Pre-commits or pre-aborts. A participant never changes from one to the other.
    pub(super) fn pre_decide(
        &mut self,
        cx: &mut Cx<'_>,
        txn: Txn,
        (side, to): (Decision, NodeId),
        out: &mut Out,
    ) {
        let Some(state) = self.log.doubts.get(txn).map(|doubt| doubt.pre_decision) else { return };
        let Some(plan) = self.log.doubts.get(txn).map(|d| Arc::clone(&d.prepared.plan)) else {
            return;
        };
        let target = match side {
            Decision::Commit => PreDecision::PreCommitted,
            Decision::Abort => PreDecision::PreAborted,
        };
        if state == PreDecision::Uncertain {
            match side {
                Decision::Commit => {
                    out.persist(&mut self.log, Record::PreCommitted(txn));
                    out.emit(Fact::PreCommitted { txn });
                }
                Decision::Abort => {
                    out.persist(&mut self.log, Record::PreAborted(txn));
                    out.emit(Fact::PreAborted { txn });
                }
            }
        } else if state != target {
            // A participant that counted for both quorums would allow both decisions (Skeen 1982).
            return;
        }
        let logged = self.log.doubts.get(txn).map(|doubt| doubt.pre_decision);
        assert_eq!(logged, Some(target), "only a logged state is acknowledged");
        if let Some(doubt) = self.doubts.get_mut(txn) {
            doubt.last_message = cx.monotonic();
            // An own round of inquiries must not decide by the state before.
            let is_known = to == self.id || !cx.mutant(OWN_STATE_BEFORE);
            if is_known && let Some(inquiry) = doubt.inquiry.as_mut() {
                inquiry.states.insert(self.id, pre_decided_state(side));
            }
        }
        if to != self.id {
            out.send(to, Message::PreAck { txn, to: side, done: true });
            out.set_timer(Alarm::Doubt(txn), self.inquiry_delay(cx, &plan));
        }
    }

    pub(super) fn on_pre_ack(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        (txn, to, done): (Txn, Decision, bool),
        out: &mut Out,
    ) {
        let Some(plan) = self.log.doubts.get(txn).map(|d| Arc::clone(&d.prepared.plan)) else {
            return;
        };
        let Some(doubt) = self.doubts.get_mut(txn) else { return };
        let Some(inquiry) = doubt.inquiry.as_mut().filter(|inquiry| inquiry.target == Some(to))
        else {
            return;
        };
        if done {
            inquiry.states.insert(from, pre_decided_state(to));
        }
        if inquiry.is_complete(&plan) {
            self.on_collected(cx, txn, out);
        }
    }
}
