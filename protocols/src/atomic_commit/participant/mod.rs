//! A participant: it takes locks, votes, and applies the decision.
#![warn(clippy::wildcard_enum_match_arm, reason = "a step considers every message and event")]

mod consistency;
mod decision;
mod doubt;
mod last_agent;
mod pre_commit;
mod state;
mod unlocking;

use std::sync::Arc;

use sim_engine::{Event, Instant, Key, NodeId};

use super::{CommitNode, Cx, Out};
use crate::atomic_commit::config::{Phases, Variant};
use crate::atomic_commit::facts::{Fact, Source};
use crate::atomic_commit::message::{Message, Vote};
use crate::atomic_commit::mutants::{
    INIT_LATE_YES, NO_VOTE_AFTER_RESTART, RECOVERED_JOINS, UNLOCK_AT_VOTE, YES_BEFORE_FORCE,
};
use crate::atomic_commit::resolution::Inquiry;
use crate::atomic_commit::roles::{Accounts, Administration, Alarm, CommitRole};
use crate::atomic_commit::state::{
    Action, AtMostTwo, Branch, Change, Decision, Locks, Log, Plan, Prepared, Record, Txn, TxnMap,
    Waiter,
};

/// A participant.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Participant {
    pub(super) id: NodeId,
    pub(super) accounts: Accounts,
    pub(super) log: Log,
    pub(super) locks: Locks,
    /// Transactions without a record: they wait for a lock, or it has only voted on them.
    pub(super) pending: TxnMap<PendingTxn>,
    /// Transactions in doubt.
    pub(super) doubts: TxnMap<Doubt>,
    /// True if an administrator has made it read-only.
    pub(super) read_only: bool,
    /// The decision on the last transaction that it was asked about.
    pub(super) last: Option<Decision>,
}

/// A transaction without a record on disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct PendingTxn {
    pub(super) plan: Arc<Plan>,
    /// True if it has voted yes without a record, as in the popular variant.
    pub(super) said_yes: bool,
    /// True if its changes are to be prepared and pre-committed in one step.
    pub(super) pre_commit: bool,
    /// True if it waits for a lock, or has waited for one.
    pub(super) waits: bool,
    /// The start.
    pub(super) since: Instant,
}

/// The volatile state of a transaction in doubt.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Doubt {
    /// The start of the doubt in this incarnation.
    pub(super) since: Instant,
    /// The time of the last message about it.
    pub(super) last_message: Instant,
    /// True if it was down since its vote: it sends inquiries, but does not decide.
    pub(super) recovering: bool,
    /// True if it has reported that it is blocked.
    pub(super) blocked: bool,
    /// The open round of inquiries.
    pub(super) inquiry: Option<Inquiry>,
}

impl Participant {
    pub(super) fn boot(cx: &Cx<'_>, log: &Log) -> Self {
        let accounts = match &cx.node_spec().role {
            CommitRole::Participant(settings) => settings.accounts.clone(),
            CommitRole::Coordinator(_) | CommitRole::Client(_) => Accounts::new(),
        };
        Self {
            id: cx.id(),
            accounts,
            log: log.clone(),
            locks: Locks::default(),
            pending: TxnMap::default(),
            doubts: TxnMap::default(),
            read_only: false,
            last: log.last_record().and_then(|(_, txn)| log.outcomes.of(txn)),
        }
    }

    /// Handles one event.
    pub(super) fn step(&mut self, cx: &mut Cx<'_>, event: Event<CommitNode>, out: &mut Out) {
        if matches!(event, Event::Timer(Alarm::Lock(_) | Alarm::Doubt(_))) {
            self.assert_waits_have_causes(cx);
        }
        match event {
            Event::Started => self.recover(cx, out),
            Event::Message { from, message } => self.on_message(cx, from, message, out),
            Event::Timer(Alarm::Lock(txn)) => {
                self.refuse(cx, txn, "it waited too long for a lock", out);
            }
            Event::Timer(Alarm::Doubt(txn)) => self.on_doubt(cx, txn, out),
            Event::Timer(Alarm::DoubtMax(txn)) => self.on_doubt_max(cx, txn, out),
            Event::Timer(Alarm::Collect(txn)) => self.on_collected(cx, txn, out),
            Event::Admin(Administration::ReadOnly(on)) => self.read_only = on,
            // Writes may be lost: the next incarnation reads what is really on disk.
            Event::DiskFailed => out.halt(),
            Event::Timer(Alarm::Votes(_) | Alarm::Resend(_) | Alarm::Retry | Alarm::GiveUp)
            | Event::Command { .. }
            | Event::Synced(_)
            | Event::Received { .. }
            | Event::LinkUp(_)
            | Event::LinkDown { .. } => {}
        }
    }

    fn on_message(&mut self, cx: &mut Cx<'_>, from: NodeId, message: Message, out: &mut Out) {
        match message {
            Message::Prepare(_) | Message::CanCommit(_)
                if cx.mutant(NO_VOTE_AFTER_RESTART) && cx.incarnation() > 0 => {}
            Message::CanCommit(plan) if cx.config().locks_at_pre_commit() => {
                self.on_can_commit(cx, &plan, out);
            }
            Message::Prepare(plan) | Message::CanCommit(plan) => self.on_prepare(cx, &plan, out),
            Message::Decide(plan) => self.on_decide(cx, &plan, out),
            Message::PreCommit(plan) => self.on_pre_commit(cx, from, &plan, out),
            Message::PreAbort(txn) => self.on_pre_abort(cx, from, txn, out),
            Message::PreAck { txn, to, done } => self.on_pre_ack(cx, from, (txn, to, done), out),
            Message::Commit(txn) => self.on_decision(cx, from, (txn, Decision::Commit), out),
            Message::Abort(txn) => self.on_decision(cx, from, (txn, Decision::Abort), out),
            Message::Inquire { plan, leads } => self.on_inquire(cx, from, (&plan, leads), out),
            Message::State { txn, state } => self.on_state(cx, from, (txn, state), out),
            Message::Read { op, key } => self.on_read((from, op), key, out),
            // Sent to coordinators and clients only.
            Message::Begin { .. }
            | Message::Outcome { .. }
            | Message::Value { .. }
            | Message::Vote { .. }
            | Message::Ack(_)
            | Message::Waits { .. }
            | Message::Decided { .. } => {}
        }
    }

    /// Recovers after a restart: prepared transactions are in doubt and locked, all others are
    /// gone.
    fn recover(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        // Pre-commits and pre-aborts are on disk, so a restarted participant counts for a quorum.
        let is_three =
            cx.config().phases == Phases::Three && cx.config().variant != Variant::Quorum;
        let doubts = self.log.doubts.clone();
        for (txn, doubt) in doubts.iter() {
            for change in doubt.prepared.changes.iter() {
                // The key was locked at the crash, so no other transaction holds it.
                self.locks.take(change.key, txn).ok();
            }
            let recovering = is_three && !cx.mutant(RECOVERED_JOINS);
            self.doubts.insert(txn, Doubt::new(cx.monotonic(), recovering));
            out.emit(Fact::FoundPrepared { txn });
            self.inquire(cx, txn, out);
            out.set_timer(Alarm::DoubtMax(txn), cx.config().doubt_max());
        }
    }

    pub(super) fn on_prepare(&mut self, cx: &mut Cx<'_>, plan: &Arc<Plan>, out: &mut Out) {
        let txn = plan.txn;
        if self.log.outcomes.of(txn) == Some(Decision::Abort) {
            // It has aborted before its vote: after an inquiry, or because it voted no.
            let late_yes = cx.mutant(INIT_LATE_YES);
            let vote = if late_yes { Vote::Yes(None) } else { Vote::No("it has aborted already") };
            return out.send(plan.coordinator, Message::Vote { txn, vote });
        }
        if self.reply_if_decided(plan.coordinator, txn, out) || self.pending.contains(txn) {
            return;
        }
        if let Some(doubt) = self.log.doubts.get(txn) {
            // A copy: repeat the vote.
            let value = doubt.prepared.value();
            return out.send(plan.coordinator, Message::Vote { txn, vote: Vote::Yes(value) });
        }
        self.start(cx, plan, (false, false), out);
    }

    /// Starts to execute its part.
    pub(super) fn start(
        &mut self,
        cx: &mut Cx<'_>,
        plan: &Arc<Plan>,
        (said_yes, pre_commit): (bool, bool),
        out: &mut Out,
    ) {
        assert!(!self.pending.contains(plan.txn), "a copy of a request is not executed");
        assert!(self.log.outcomes.of(plan.txn).is_none(), "a decided part is not executed");
        let txn = plan.txn;
        let since = cx.monotonic();
        let plan = Arc::clone(plan);
        let waits = false;
        let pending = PendingTxn { plan, said_yes, pre_commit, waits, since };
        self.pending.insert(txn, pending);
        self.resume(cx, txn, out);
    }

    /// Takes the missing locks; when it holds all, executes its part and votes.
    pub(super) fn resume(&mut self, cx: &mut Cx<'_>, txn: Txn, out: &mut Out) {
        let Some(pending) = self.pending.get_mut(txn) else { return };
        let plan = Arc::clone(&pending.plan);
        let Some(branch) = plan.branch(self.id) else { return };

        for (key, _) in branch.actions.iter() {
            let Err(holder) = self.locks.take(*key, txn) else { continue };
            pending.waits = true;
            out.emit(Fact::LockWait { waiter: Waiter::Writer(txn), key: *key, holder });
            // A deadlock can span participants, so none of them sees the whole cycle.
            out.send(plan.coordinator, Message::Waits { waiter: txn, holder });
            return out.set_timer(Alarm::Lock(txn), cx.config().lock_timeout);
        }
        if pending.waits {
            out.cancel_timer(Alarm::Lock(txn));
        }

        if branch.only_reads() {
            // Commit and abort are the same for this part, so it needs no record and no second
            // phase (Mohan et al.).
            let value = branch.actions.first().and_then(|(key, _)| self.value(*key));
            self.pending.remove(txn);
            out.emit(Fact::OnlyRead { txn });
            out.send(plan.coordinator, Message::Vote { txn, vote: Vote::Read(value) });
            return self.unlock(cx, txn, &plan, out);
        }

        match self.changes(&branch.actions) {
            Ok(changes) if plan.last_agent == Some(self.id) => {
                self.decide_as_last_agent(&plan, Ok(changes), out);
                self.unlock(cx, txn, &plan, out);
            }
            Ok(changes) => self.prepare(cx, &plan, changes, out),
            Err(why) => self.refuse(cx, txn, why, out),
        }
    }

    /// The committed value of a key.
    pub fn value(&self, key: Key) -> Option<i64> {
        self.log.store.get(&key).or_else(|| self.accounts.get(&key)).copied()
    }

    /// The changes of its part, or the reason why it cannot execute it.
    pub(super) fn changes(
        &self,
        actions: &AtMostTwo<(Key, Action)>,
    ) -> Result<AtMostTwo<Change>, &'static str> {
        if self.read_only {
            return Err("it takes no changes");
        }
        let mut changes = AtMostTwo::<Change>::default();
        for (key, action) in actions.iter() {
            let earlier = changes.iter().rfind(|change| change.key == *key);
            let undo = earlier.map_or_else(|| self.value(*key), |change| Some(change.redo));
            let redo = match action {
                Action::Read => continue,
                Action::Set(value) => *value,
                Action::Swap(old, new) if undo == Some(*old) => *new,
                Action::Swap(..) => return Err("it holds another value"),
                Action::Add(amount) => match undo.unwrap_or(0).checked_add(*amount) {
                    Some(sum) if sum >= 0 || *amount >= 0 => sum,
                    Some(_) | None => return Err("the account does not hold that much"),
                },
            };
            changes.push(Change { key: *key, undo, redo });
        }
        Ok(changes)
    }

    /// Forces PREPARED with the changes to disk, then votes yes (Bernstein et al. §7.4). The
    /// participant is in doubt from here on: it must remain able to commit and to abort.
    fn prepare(
        &mut self,
        cx: &mut Cx<'_>,
        plan: &Arc<Plan>,
        changes: AtMostTwo<Change>,
        out: &mut Out,
    ) {
        let txn = plan.txn;
        let is_locked = |key: Key| self.locks.of(key).is_some_and(|lock| lock.holder == Some(txn));
        assert!(changes.iter().all(|it| is_locked(it.key)), "a prepared change holds its lock");
        assert!(!self.read_only, "a read-only participant prepares no change");

        // Later messages wait for this record. After a crash, `recover` finds the changes in it,
        // and takes their locks again.
        let value = changes.first().map(|change| change.redo);
        let record = Record::Prepared(Arc::new(Prepared { plan: Arc::clone(plan), changes }));
        if cx.mutant(YES_BEFORE_FORCE) {
            out.persist_lazily(&mut self.log, record);
        } else {
            out.persist(&mut self.log, record);
        }
        let pending = self.pending.remove(txn);
        self.doubts.insert(txn, Doubt::new(cx.monotonic(), false));

        // The vote carries the new value for the client. A variant of three-phase commit has voted
        // already: it prepares only at the pre-commit, and acknowledges that instead.
        let is_pre_commit = pending.is_some_and(|pending| pending.pre_commit);
        out.emit(Fact::Prepared { txn, votes: !is_pre_commit });
        if is_pre_commit {
            self.pre_decide(cx, txn, (Decision::Commit, plan.coordinator), out);
        } else {
            out.send(plan.coordinator, Message::Vote { txn, vote: Vote::Yes(value) });
        }

        // The locks stay until the decision: other transactions must not depend on either outcome.
        if cx.mutant(UNLOCK_AT_VOTE) {
            self.unlock(cx, txn, plan, out);
        }

        // Without a decision, `on_doubt` inquires, and `on_doubt_max` handles a long wait.
        out.set_timer(Alarm::Doubt(txn), self.inquiry_delay(cx, plan));
        out.set_timer(Alarm::DoubtMax(txn), cx.config().doubt_max());
    }

    /// Votes no, or aborts as the last agent, or rejects a pre-commit.
    pub(super) fn refuse(&mut self, cx: &mut Cx<'_>, txn: Txn, why: &'static str, out: &mut Out) {
        let Some(pending) = self.pending.remove(txn) else { return };
        if pending.plan.last_agent == Some(self.id) {
            self.decide_as_last_agent(&pending.plan, Err(why), out);
            return self.unlock(cx, txn, &pending.plan, out);
        }
        if pending.pre_commit {
            out.emit(Fact::CannotPreCommit { txn, why });
            let to = Decision::Commit;
            out.send(pending.plan.coordinator, Message::PreAck { txn, to, done: false });
            // It has voted yes before, so it waits for the decision.
            self.pending
                .insert(txn, PendingTxn { pre_commit: false, waits: false, ..pending.clone() });
            return self.unlock(cx, txn, &pending.plan, out);
        }
        out.emit(Fact::VotedNo { txn, why });
        // A read-only participant does not abort: this may be a copy of a request on which it has
        // voted before.
        let only_reads = pending.plan.branch(self.id).is_some_and(Branch::only_reads);
        if !only_reads {
            self.apply_decision(cx, (txn, Decision::Abort), Source::Unilateral, out);
        }
        // The coordinator sends no decision after a no, so a copy of the request must not prepare.
        assert!(only_reads || self.log.outcomes.of(txn).is_some(), "a no vote is final");
        out.send(pending.plan.coordinator, Message::Vote { txn, vote: Vote::No(why) });
        self.unlock(cx, txn, &pending.plan, out);
    }
}
