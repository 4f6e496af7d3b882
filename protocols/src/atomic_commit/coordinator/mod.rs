//! A coordinator: it collects votes, decides, and sends the decision until it is acknowledged.
#![warn(clippy::wildcard_enum_match_arm, reason = "a step considers every message and event")]

mod consistency;
mod deciding;
mod inquiry;
mod last_agent;
mod recovery;

use std::sync::Arc;

use sim_engine::{Event, NodeId, OpId, Operation};

use super::{CommitNode, Cx, Out};
use crate::atomic_commit::config::{Phases, Presumption};
use crate::atomic_commit::directory::Directory;
use crate::atomic_commit::facts::{Fact, Reason};
use crate::atomic_commit::message::{Message, RESTARTED, State, TxnResult, Vote};
use crate::atomic_commit::mutants::{
    ABORT_ANYWAY, MAJORITY_VOTE, NO_COLLECTING, WRONG_PRESUMPTION,
};
use crate::atomic_commit::resolution::Inquiry;
use crate::atomic_commit::roles::{Alarm, CommitRole};
use crate::atomic_commit::state::{Decision, LastPerClient, Log, Plan, Record, Txn, TxnMap, Waits};

/// A coordinator, or a backup that finds out decisions if a coordinator does not respond.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Coordinator {
    pub(super) id: NodeId,
    pub(super) is_backup: bool,
    pub(super) log: Log,
    pub(super) directory: Directory,
    /// Every transaction that it must remember.
    pub(super) active: TxnMap<ActiveTxn>,
    /// The reply to the last request of each client, to recognize copies of requests.
    pub(super) served: LastPerClient<Option<TxnResult>>,
    /// The wait-for graph of its transactions.
    pub(super) waits: Waits,
    /// The last decision.
    pub(super) last: Option<Decision>,
}

/// A transaction that the coordinator has not forgotten.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ActiveTxn {
    pub(super) plan: Arc<Plan>,
    pub(super) phase: Phase,
    /// The votes, in the order of the plan's branches.
    pub(super) votes: Vec<Option<Vote>>,
    /// The participants that have not acknowledged the pre-commit or the decision.
    pub(super) missing: Vec<NodeId>,
    /// The replies to its inquiries.
    pub(super) inquiry: Inquiry,
}

/// The phase of a transaction at its coordinator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Phase {
    /// It waits for votes.
    Collecting,
    /// It waits for acknowledgements of the pre-commit.
    PreCommitting,
    /// The last agent is to decide; the coordinator is in doubt.
    HandedOver,
    /// It has sent inquiries about the decision.
    Inquiring,
    /// The decision is made.
    Decided(Decision),
}

impl ActiveTxn {
    pub(super) fn new(plan: Arc<Plan>, phase: Phase) -> Self {
        let votes = vec![None; plan.branches.len()];
        Self { plan, phase, votes, missing: Vec::new(), inquiry: Inquiry::default() }
    }

    /// The value for the client: the first that a participant has returned.
    pub(super) fn value(&self) -> Option<i64> {
        self.votes.iter().find_map(|vote| match vote {
            Some(Vote::Yes(value) | Vote::Read(value)) => *value,
            Some(Vote::No(_)) | None => None,
        })
    }

    /// The number of votes for a commit: yes, or read-only.
    fn yes_votes(&self) -> usize {
        self.votes.iter().filter(|vote| matches!(vote, Some(Vote::Yes(_) | Vote::Read(_)))).count()
    }

    /// The reason to commit, by the votes.
    pub(super) fn commit_reason(&self) -> Reason {
        let is_yes = |vote| matches!(vote, Some(Vote::Yes(_) | Vote::Read(_)));
        if self.plan.only_reads() {
            Reason::OnlyReads
        } else if self.votes.iter().all(|vote| is_yes(*vote)) {
            Reason::AllYes
        } else {
            Reason::SomeYes(self.participants_with(is_yes))
        }
    }

    /// The participants whose vote `fits` accepts.
    pub(super) fn participants_with(&self, fits: impl Fn(Option<Vote>) -> bool) -> Vec<NodeId> {
        let votes = self.plan.participants().zip(&self.votes);
        votes.filter(|(_, vote)| fits(**vote)).map(|(id, _)| id).collect()
    }
}

impl Coordinator {
    pub(super) fn boot(cx: &Cx<'_>, log: &Log) -> Self {
        let is_backup =
            matches!(&cx.node_spec().role, CommitRole::Coordinator(settings) if settings.backup);
        Self {
            id: cx.id(),
            is_backup,
            log: log.clone(),
            directory: Directory::of(cx.node_list()),
            active: TxnMap::default(),
            served: LastPerClient::default(),
            waits: Waits::default(),
            last: None,
        }
    }

    /// Handles one event.
    pub(super) fn step(&mut self, cx: &mut Cx<'_>, event: Event<CommitNode>, out: &mut Out) {
        // Timeouts are rare, and occur in each phase.
        if let Event::Timer(Alarm::Votes(txn) | Alarm::Resend(txn) | Alarm::Collect(txn)) = &event {
            self.assert_consistent(cx, *txn);
        }
        match event {
            Event::Started => self.recover(cx, out),
            Event::Message { from, message } => self.on_message(cx, from, message, out),
            Event::Timer(Alarm::Votes(txn)) => self.on_vote_timeout(cx, txn, out),
            Event::Timer(Alarm::Resend(txn)) => self.on_resend(cx, txn, out),
            Event::Timer(Alarm::Collect(txn)) => self.on_collected(cx, txn, out),
            // Writes may be lost: the next incarnation reads what is really on disk.
            Event::DiskFailed => out.halt(),
            Event::Timer(
                Alarm::Doubt(_)
                | Alarm::DoubtMax(_)
                | Alarm::Lock(_)
                | Alarm::Retry
                | Alarm::GiveUp,
            )
            | Event::Command { .. }
            | Event::Admin(_)
            | Event::Synced(_)
            | Event::Received { .. }
            | Event::LinkUp(_)
            | Event::LinkDown { .. } => {}
        }
    }

    fn on_message(&mut self, cx: &mut Cx<'_>, from: NodeId, message: Message, out: &mut Out) {
        match message {
            Message::Begin { op, operation, incarnation } => {
                self.on_begin(cx, (from, op), (operation, incarnation), out);
            }
            Message::Vote { txn, vote } => self.on_vote(cx, from, (txn, vote), out),
            Message::PreAck { txn, to, done } => self.on_pre_ack(cx, from, (txn, to, done), out),
            Message::Ack(txn) => self.on_ack(txn, from, out),
            Message::Inquire { plan, .. } => self.on_inquire(cx, from, &plan, out),
            Message::State { txn, state } => self.on_state(cx, from, (txn, state), out),
            Message::Waits { waiter, holder } => self.on_waits(cx, waiter, holder, out),
            Message::Decided { txn, decision, value } => {
                self.on_decided(cx, from, (txn, decision, value), out);
            }
            // The decision of a participant that took over.
            Message::Commit(txn) => self.adopt(cx, (txn, Decision::Commit), from, out),
            Message::Abort(txn) => self.adopt(cx, (txn, Decision::Abort), from, out),
            // Sent to clients and participants only.
            Message::Outcome { .. }
            | Message::Read { .. }
            | Message::Value { .. }
            | Message::Prepare(_)
            | Message::CanCommit(_)
            | Message::PreCommit(_)
            | Message::PreAbort(_)
            | Message::Decide(_) => {}
        }
    }

    fn on_begin(
        &mut self,
        cx: &mut Cx<'_>,
        (client, op): (NodeId, OpId),
        (operation, incarnation): (Operation, u32),
        out: &mut Out,
    ) {
        let txn = Txn::of(op);
        if self.active.contains(txn) || self.is_backup {
            // The client gets the outcome when the transaction is decided.
            return;
        }
        let config = cx.config();
        let planned = Plan::new(
            (self.id, client),
            op,
            operation,
            |key| self.directory.owners(key),
            config.last_agent,
        );
        let plan = match planned {
            Ok(plan) => plan,
            Err(why) => {
                let result = TxnResult::Aborted(why);
                let incarnation = cx.incarnation();
                return out.send(client, Message::Outcome { op, result, incarnation });
            }
        };
        // A last agent that is the only participant recognizes copies itself.
        if incarnation != cx.incarnation() && !plan.is_left_to_one() {
            self.restore_served(client, txn);
        }
        match self.served.of(client) {
            Some((last, _)) if txn < last => return,
            Some((last, verdict)) if txn == last => {
                if let Some(result) = verdict {
                    let incarnation = cx.incarnation();
                    out.send(client, Message::Outcome { op, result, incarnation });
                }
                return;
            }
            Some(_) | None => {}
        }
        self.begin(cx, Arc::new(plan), out);
    }

    /// Restores the reply to the last request of a client after a restart. A request that was first
    /// sent to an earlier incarnation may be a copy, so it is not started.
    fn restore_served(&mut self, client: NodeId, txn: Txn) {
        let (last, verdict) = match self.log.answered.of(client) {
            Some((last, value)) if last >= txn => (last, TxnResult::Committed(value)),
            Some(_) | None => (txn, TxnResult::Aborted(RESTARTED)),
        };
        if self.served.of(client).is_none_or(|(known, _)| known < last) {
            self.served.note(client, last, Some(verdict));
        }
    }

    fn begin(&mut self, cx: &mut Cx<'_>, plan: Arc<Plan>, out: &mut Out) {
        let config = cx.config();
        let txn = plan.txn;
        assert!(!self.active.contains(txn), "a copy of a request starts no second transaction");
        if plan.is_left_to_one() {
            self.served.note(plan.client, txn, None);
            out.emit_now(Fact::Began { plan: Arc::clone(&plan) });
            self.active.insert(txn, ActiveTxn::new(plan, Phase::Collecting));
            return self.hand_over(cx, txn, out);
        }
        match (config.phases, config.presumption) {
            // No record: what a crash makes the coordinator forget is presumed aborted.
            (Phases::Two, Presumption::Abort) => {}
            // A restart would abort a logged transaction although the client may have got the reply
            // that it committed. Nothing has to be recovered, so no record is needed.
            _ if plan.only_reads() => {}
            (Phases::Two, Presumption::Commit) => {
                // Without this record a restarted coordinator would presume commit before a
                // decision.
                if !cx.mutant(NO_COLLECTING) {
                    out.persist(&mut self.log, Record::Begin(Arc::clone(&plan)));
                }
            }
            (Phases::Two, Presumption::Nothing) | (Phases::Three, _) => {
                out.persist_lazily(&mut self.log, Record::Begin(Arc::clone(&plan)));
            }
        }
        self.served.note(plan.client, txn, None);
        // The vote timeout starts now, not when the record is on disk.
        out.emit_now(Fact::Began { plan: Arc::clone(&plan) });
        for participant in plan.voters() {
            let plan = Arc::clone(&plan);
            let message = match config.phases {
                Phases::Two => Message::Prepare(plan),
                Phases::Three => Message::CanCommit(plan),
            };
            out.send(participant, message);
        }
        out.set_timer(Alarm::Votes(txn), config.vote_timeout);
        self.active.insert(txn, ActiveTxn::new(plan, Phase::Collecting));
    }

    /// Records a vote. The first no aborts the transaction, and a yes from every participant
    /// commits it (Bernstein et al. §7.4).
    ///
    /// A majority is not enough: each participant has its own part, which no other can execute.
    fn on_vote(&mut self, cx: &mut Cx<'_>, from: NodeId, (txn, vote): (Txn, Vote), out: &mut Out) {
        // A vote after the timeout must not change the decision.
        let Some(active) = self.active.get_mut(txn) else { return };
        if active.phase != Phase::Collecting {
            return;
        }

        let index = active.plan.participants().position(|id| id == from);
        let Some(index) = index else { return };
        active.votes[index] = Some(vote);

        let voter_count = active.plan.voters().count();
        if cx.mutant(MAJORITY_VOTE) {
            // Bug: a majority outvotes a no.
            if active.yes_votes() <= voter_count / 2 {
                return;
            }
        } else if let Vote::No(_) = vote {
            return self.decide(cx, txn, (Decision::Abort, Reason::No(from)), out);
        } else if active.yes_votes() != voter_count {
            return;
        }

        if cx.mutant(ABORT_ANYWAY) {
            return self.decide(cx, txn, (Decision::Abort, Reason::AllYes), out);
        }

        // All have voted yes. Plain two-phase commit decides now. Its variants leave the decision
        // to one last participant, or add a phase before it.
        let why = active.commit_reason();
        let has_last_agent = active.plan.last_agent.is_some();
        match cx.config().phases {
            Phases::Two if has_last_agent => self.hand_over(cx, txn, out),
            Phases::Two => self.decide(cx, txn, (Decision::Commit, why), out),
            Phases::Three => self.pre_commit(cx, txn, out),
        }
    }

    /// A vote, or the acknowledgement of a pre-commit, did not arrive in time.
    fn on_vote_timeout(&mut self, cx: &mut Cx<'_>, txn: Txn, out: &mut Out) {
        let Some(active) = self.active.get(txn) else { return };
        match active.phase {
            Phase::Collecting => {
                let mut silent = active.participants_with(|vote| vote.is_none());
                silent.retain(|id| active.plan.last_agent != Some(*id));
                // No node can have committed yet, so abort is safe even if a yes is on its way
                // (Bernstein et al. §7.4).
                let why = Reason::Silence(silent);
                self.decide(cx, txn, (Decision::Abort, why), out);
            }
            Phase::PreCommitting => self.on_pre_commit_timeout(cx, txn, out),
            Phase::HandedOver | Phase::Inquiring | Phase::Decided(_) => {}
        }
    }

    fn on_waits(&mut self, cx: &mut Cx<'_>, waiter: Txn, holder: Txn, out: &mut Out) {
        let phase = self.active.get(waiter).map(|active| active.phase);
        let is_open = matches!(phase, Some(Phase::Collecting | Phase::HandedOver));
        if !is_open || !self.active.contains(holder) {
            return;
        }
        self.waits.add(waiter, holder);
        // Another cycle can remain after one victim is aborted.
        while let Some(cycle) = self.waits.cycle(waiter, holder) {
            // A waiting transaction lacks votes, so it can be aborted; but not by this coordinator
            // if the last agent is to decide.
            let is_mine = |txn: &Txn| {
                self.active.get(*txn).is_some_and(|active| active.phase == Phase::Collecting)
            };
            // The youngest is the victim, so that an old transaction does not starve.
            let Some(victim) = cycle.iter().copied().rfind(is_mine) else { return };
            out.emit(Fact::Deadlock { cycle, victim });
            self.decide(cx, victim, (Decision::Abort, Reason::Deadlock), out);
        }
    }

    /// Answers a participant in doubt with the decision. Without a record of the transaction, its
    /// coordinator presumes the decision, and a backup inquires of the participants.
    fn on_inquire(&mut self, cx: &mut Cx<'_>, from: NodeId, plan: &Arc<Plan>, out: &mut Out) {
        let txn = plan.txn;
        match self.active.get(txn).map(|active| active.phase) {
            Some(Phase::Decided(decision)) => {
                out.send(from, Message::State { txn, state: State::Decided(decision) });
            }
            // The participant gets the decision when it is made.
            Some(
                Phase::Collecting | Phase::PreCommitting | Phase::HandedOver | Phase::Inquiring,
            ) => {}
            None if plan.coordinator != self.id => self.inquire_for_participant(cx, plan, out),
            None => Self::presume(cx, from, txn, out),
        }
    }

    /// Answers an inquiry about a transaction without a record: it is aborted, unless the protocol
    /// is presumed commit (Mohan et al.).
    ///
    /// A decision other than the presumed one is kept until all have acknowledged it. A participant
    /// in doubt has not, so the presumption is right for it.
    fn presume(cx: &Cx<'_>, from: NodeId, txn: Txn, out: &mut Out) {
        let mut decision = match cx.config().presumption {
            Presumption::Nothing | Presumption::Abort => Decision::Abort,
            Presumption::Commit => Decision::Commit,
        };
        if cx.mutant(WRONG_PRESUMPTION) {
            decision = Decision::Commit;
        }

        out.emit(Fact::Presumed { txn, decision, to: from });
        out.send(from, Message::State { txn, state: State::Decided(decision) });
    }
}
