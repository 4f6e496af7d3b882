//! A participant in doubt sends and answers inquiries; in three-phase commit it may take over and
//! decide.

use std::sync::Arc;

use sim_engine::{Duration, Instant, NodeId};

use super::{Doubt, Participant};
use crate::atomic_commit::config::{Heuristic, Phases, Variant};
use crate::atomic_commit::facts::{Fact, Reason, Source};
use crate::atomic_commit::message::{Message, State};
use crate::atomic_commit::mutants::{
    HASTY_TERMINATION, NEVER_ASK, READY_TIMEOUT_DECIDES, SKIP_PRE_COMMIT, TAKEOVER_WITHOUT_SELF,
    UNCERTAIN_SAYS_ABORT,
};
use crate::atomic_commit::resolution::{Inquiry, Resolution, quorums};
use crate::atomic_commit::roles::{Alarm, CommitRole};
use crate::atomic_commit::state::{Decision, Plan, Record, Txn};
use crate::atomic_commit::{Cx, Out};

impl Participant {
    /// How long it waits before an inquiry. If one participant is to take over, each waits longer
    /// than the previous one, so that the first one that is up takes over.
    pub(super) fn inquiry_delay(&self, cx: &Cx<'_>, plan: &Plan) -> Duration {
        let config = cx.config();
        if config.phases == Phases::Two || config.variant == Variant::Popular {
            return config.doubt_timeout();
        }
        let rank = plan.participants().position(|id| id == self.id).unwrap_or(0);
        config.doubt_timeout() + config.rank_step().times(u64::try_from(rank).unwrap_or(0))
    }

    /// Inquires about a decision that has not arrived in time. `inquire` sets the timer again, so
    /// this repeats until the decision is known.
    ///
    /// In two-phase commit a timeout decides nothing: the coordinator may have made either decision
    /// (Bernstein et al. §7.4). Only three-phase commit lets participants go on without it (§7.5).
    pub(super) fn on_doubt(&mut self, cx: &mut Cx<'_>, txn: Txn, out: &mut Out) {
        let config = cx.config();
        let now = cx.monotonic();

        // Three phases only: a yes without a PREPARED record does not bind.
        if let Some(pending) = self.pending.get(txn).filter(|pending| pending.said_yes) {
            let by = Source::Timeout(now - pending.since);
            return self.apply_decision(cx, (txn, Decision::Abort), by, out);
        }

        let Some(doubt) = self.doubts.get(txn) else { return };
        let waited = now - doubt.last_message;
        if cx.mutant(READY_TIMEOUT_DECIDES) {
            // Bug: the coordinator may have committed.
            return self.apply_decision(cx, (txn, Decision::Abort), Source::Timeout(waited), out);
        }

        // Three phases only: a participant that has stayed up replaces the coordinator.
        let takes_over = config.phases == Phases::Three && !doubt.recovering;
        if takes_over && config.variant == Variant::Popular {
            return self.decide_by_timeout(cx, txn, waited, out);
        }

        // A new round would discard the replies to an open one, so none would ever be complete.
        if doubt.inquiry.is_some() {
            return out.set_timer(Alarm::Doubt(txn), config.collect_timeout());
        }

        if takes_over {
            out.emit(Fact::TookOver { txn, waited });
        } else {
            out.emit(Fact::InDoubt { txn, waited, again: doubt.blocked });
        }
        self.inquire(cx, txn, out);
    }

    /// Commits after a pre-commit and aborts without one, as the popular variant of three-phase
    /// commit does. This is unsafe if only some participants have received the pre-commit.
    fn decide_by_timeout(&mut self, cx: &mut Cx<'_>, txn: Txn, waited: Duration, out: &mut Out) {
        let is_pre_committed = self.state(txn) == Some(State::PreCommitted);
        let decision = if is_pre_committed { Decision::Commit } else { Decision::Abort };
        self.apply_decision(cx, (txn, decision), Source::Timeout(waited), out);
    }

    pub(super) fn on_doubt_max(&mut self, cx: &mut Cx<'_>, txn: Txn, out: &mut Out) {
        let Some(doubt) = self.doubts.get(txn) else { return };
        let guess = match cx.config().heuristic {
            Heuristic::Wait => None,
            Heuristic::Commit => Some(Decision::Commit),
            Heuristic::Rollback => Some(Decision::Abort),
        };
        if let Some(guess) = guess {
            return self.apply_decision(cx, (txn, guess), Source::Unilateral, out);
        }
        let waited = cx.monotonic() - doubt.since;
        out.emit(Fact::DoubtExceeded { txn, waited, was_down: doubt.recovering });
        out.set_timer(Alarm::DoubtMax(txn), cx.config().doubt_max());
    }

    /// Sends inquiries to the coordinator and its backups and, with cooperative termination, to the
    /// other participants.
    pub(super) fn inquire(&mut self, cx: &Cx<'_>, txn: Txn, out: &mut Out) {
        let Some(prepared) = self.log.doubts.get(txn).map(|d| Arc::clone(&d.prepared)) else {
            return;
        };
        let own = self.state(txn);
        let config = cx.config();
        let plan = &prepared.plan;
        let me = self.id;
        let Some(doubt) = self.doubts.get_mut(txn) else { return };
        if cx.mutant(NEVER_ASK) {
            return;
        }
        let leads = config.phases == Phases::Three && !doubt.recovering;
        let mut inquiry = Inquiry::default();
        inquiry.states.extend(own.map(|own| (me, own)));
        doubt.inquiry = Some(inquiry);
        let is_backup =
            |role: &CommitRole| matches!(role, CommitRole::Coordinator(it) if it.backup);
        let backups = cx
            .node_list()
            .iter()
            .filter(|(_, node_spec)| is_backup(&node_spec.role))
            .map(|(id, _)| id);
        let mut asked: Vec<NodeId> = std::iter::once(plan.coordinator).chain(backups).collect();
        // A peer may have the decision, or may not have voted and can still abort.
        if config.cooperative {
            asked.extend(plan.peers(me));
        }
        for node in asked {
            out.send(node, Message::Inquire { plan: Arc::clone(plan), leads });
        }
        if cx.mutant(HASTY_TERMINATION) {
            let tenth = Duration::nanos(config.collect_timeout().as_nanos() / 10);
            out.set_timer(Alarm::Collect(txn), tenth);
        } else {
            out.set_timer(Alarm::Collect(txn), config.collect_timeout());
        }
        out.set_timer(Alarm::Doubt(txn), self.inquiry_delay(cx, plan));
    }

    /// Answers an inquiry with its state. A participant that has not voted yes aborts first, so the
    /// sender may abort, too.
    pub(super) fn on_inquire(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        (plan, leads): (&Arc<Plan>, bool),
        out: &mut Out,
    ) {
        let txn = plan.txn;
        let known = self.state(txn);
        let state = known.unwrap_or(State::Decided(Decision::Abort));
        let may_forget = known.is_none() || !cx.config().requires_ack(false);
        if state == State::Decided(Decision::Abort) && may_forget {
            // The sender acts on this reply. If a crash erased the abort, this participant would
            // vote yes on a late PREPARE.
            out.persist(&mut self.log, Record::Aborted(txn));
        }
        if known.is_none() {
            self.apply_decision(cx, (txn, Decision::Abort), Source::Unilateral, out);
        }
        // The sender takes over.
        if let Some(doubt) = self.doubts.get_mut(txn)
            && leads
        {
            doubt.last_message = cx.monotonic();
            out.set_timer(Alarm::Doubt(txn), self.inquiry_delay(cx, plan));
        }
        let is_mutant = cx.mutant(UNCERTAIN_SAYS_ABORT) && state == State::Uncertain;
        let state = if is_mutant { State::Decided(Decision::Abort) } else { state };
        out.send(from, Message::State { txn, state });
    }

    pub(super) fn on_state(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        (txn, state): (Txn, State),
        out: &mut Out,
    ) {
        let Some(prepared) = self.log.doubts.get(txn).map(|d| Arc::clone(&d.prepared)) else {
            return;
        };
        let Some(doubt) = self.doubts.get_mut(txn) else { return };
        if let State::Decided(decision) = state {
            return self.adopt_decision(cx, (txn, decision), from, out);
        }
        let Some(inquiry) = &mut doubt.inquiry else { return };
        inquiry.states.insert(from, state);
        if inquiry.is_complete(&prepared.plan) {
            self.on_collected(cx, txn, out);
        }
    }

    /// Adopts a decision from a reply.
    fn adopt_decision(
        &mut self,
        cx: &mut Cx<'_>,
        (txn, decision): (Txn, Decision),
        from: NodeId,
        out: &mut Out,
    ) {
        let Some(doubt) = self.log.doubts.get(txn) else { return };
        let plan = Arc::clone(&doubt.prepared.plan);
        let leads = cx.config().phases == Phases::Three
            && self.doubts.get(txn).is_some_and(|doubt| !doubt.recovering);
        let by = if from == plan.coordinator { Source::Message(from) } else { Source::Peer(from) };
        self.apply_decision(cx, (txn, decision), by, out);
        if leads {
            self.send_decision(&plan, decision, out);
        }
    }

    /// Sends the decision to the other participants and to the coordinator.
    fn send_decision(&self, plan: &Plan, decision: Decision, out: &mut Out) {
        for node in plan.peers(self.id).chain(std::iter::once(plan.coordinator)) {
            out.send(node, Message::decision(plan.txn, decision));
        }
    }

    /// Evaluates the replies: all have arrived, or the timeout for them is over.
    pub(super) fn on_collected(&mut self, cx: &mut Cx<'_>, txn: Txn, out: &mut Out) {
        self.assert_inquiry_has_own_state(cx, txn);
        let Some(prepared) = self.log.doubts.get(txn).map(|d| Arc::clone(&d.prepared)) else {
            return;
        };
        let plan = &prepared.plan;
        let Some(doubt) = self.doubts.get_mut(txn) else { return };
        let config = cx.config();
        // Without quorums, the state of a restarted participant proves nothing: the others may have
        // decided while it was down (Bernstein et al. §7.5).
        let may_decide = !doubt.recovering;
        let Some(inquiry) = doubt.inquiry.as_mut() else { return };
        match inquiry.resolve(config, quorums(cx, plan)) {
            Resolution::Decide(decision, why) if may_decide => {
                self.decide(cx, plan, (decision, why), out);
            }
            Resolution::PreDecide(side) if may_decide && inquiry.target.is_none() => {
                if cx.mutant(SKIP_PRE_COMMIT) {
                    let why = Reason::SomePreCommitted(inquiry.in_state(State::PreCommitted));
                    return self.decide(cx, plan, (Decision::Commit, why), out);
                }
                // No decision yet: if this node fails, its successor must find states that lead to
                // the same one.
                inquiry.target = Some(side);
                let undecided = inquiry.in_state(State::Uncertain);
                for node in undecided.into_iter().filter(|id| *id != self.id) {
                    let message = match side {
                        Decision::Commit => Message::PreCommit(Arc::clone(plan)),
                        Decision::Abort => Message::PreAbort(txn),
                    };
                    out.send(node, message);
                }
                if !cx.mutant(TAKEOVER_WITHOUT_SELF) {
                    self.pre_decide(cx, txn, (side, self.id), out);
                }
                out.set_timer(Alarm::Collect(txn), config.collect_timeout());
            }
            Resolution::Decide(..) | Resolution::PreDecide(_) | Resolution::Blocked => {
                if !doubt.blocked {
                    doubt.blocked = true;
                    let uncertain: Vec<NodeId> = inquiry.states.keys().copied().collect();
                    let first = uncertain.first() == Some(&self.id);
                    let mut silent =
                        if config.cooperative { inquiry.silent(plan) } else { Vec::new() };
                    silent.push(plan.coordinator);
                    out.emit(Fact::Blocked { txn, uncertain, silent, first });
                }
                doubt.inquiry = None;
            }
        }
    }

    /// Decides instead of the coordinator.
    fn decide(
        &mut self,
        cx: &mut Cx<'_>,
        plan: &Arc<Plan>,
        (decision, why): (Decision, Reason),
        out: &mut Out,
    ) {
        assert!(self.log.doubts.contains(plan.txn), "only a participant in doubt takes over");
        self.apply_decision_with(cx, (plan.txn, decision), (Source::Termination, Some(why)), out);
        self.send_decision(plan, decision, out);
    }
}

impl Doubt {
    pub(super) const fn new(now: Instant, recovering: bool) -> Self {
        Self { since: now, last_message: now, recovering, blocked: false, inquiry: None }
    }

    /// True if it was down since it voted.
    pub const fn is_recovering(&self) -> bool {
        self.recovering
    }
}
