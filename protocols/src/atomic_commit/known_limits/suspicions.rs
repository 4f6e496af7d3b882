//! The known limits of three-phase commit without quorums, for each transaction.
//!
//! Skeen's protocol assumes that a message arrives in time unless its sender has crashed. It may
//! decide a transaction both ways only if a node has decided it while this was not true.
//!
//! [`Suspicions`] reads the messages and facts of a run, and sorts them into one [`Case`] for each
//! transaction. That has the exact rules.

use std::sync::Arc;

use sim_engine::{Delivery, End, EventId, Key, Look, Moment, NodeId, Reads};

use super::case::{Case, Request, Running, Timing};
use super::{SUSPICION, UNBOUND_VOTE};
use crate::atomic_commit::CommitNode;
use crate::atomic_commit::config::{Config, Phases, Variant};
use crate::atomic_commit::evidence::{Output, decision, final_log, log_of, outputs, slot};
use crate::atomic_commit::facts::{Fact, Reason, Source};
use crate::atomic_commit::message::{Message, Vote};
use crate::atomic_commit::state::{Decision, Txn};

#[derive(Clone, Debug, Default)]
pub(crate) struct Suspicions {
    running: Running,
    /// By transaction.
    cases: Vec<Case>,
}

// Judging a transaction.
impl Suspicions {
    /// Returns `true` if these settings have known limits.
    pub(crate) fn apply_to(config: &Config) -> bool {
        config.phases == Phases::Three && config.variant != Variant::Quorum
    }

    /// The parts of steps that `note_step` reads.
    pub(crate) fn reads(config: &Config) -> Reads {
        let all = Reads::FACTS.and(Reads::MESSAGES).and(Reads::INCARNATIONS);
        if Self::apply_to(config) { all } else { Reads::NOTHING }
    }

    /// Returns the known limit that lets nodes decide this transaction differently.
    pub(crate) fn limit(&self, txn: Txn, config: &Config) -> Option<&'static str> {
        let case = self.case(txn)?;
        let mut participants = case.plan.as_ref()?.participants();
        let has_lost_vote = participants.any(|node| self.has_lost_vote(case, node, config));
        case.limit.or((has_lost_vote && case.has_commit).then_some(UNBOUND_VOTE.reason))
    }

    /// Returns the keys of the participants that have lost their yes, and have no record of the
    /// transaction at the end. They abort it when its commit reaches them.
    pub(crate) fn forgotten_keys(&self, txn: Txn, end: &End<'_, CommitNode>) -> Vec<Key> {
        let mut keys = Vec::new();
        let Some(case) = self.case(txn) else { return keys };
        let Some(plan) = &case.plan else { return keys };

        for branch in plan.branches.iter().filter(|branch| !branch.only_reads()) {
            let log = final_log(end, branch.participant);
            let has_record = log.decision(txn).is_some() || log.doubts.contains(txn);
            if !has_record && self.has_lost_vote(case, branch.participant, end.config()) {
                keys.extend(branch.actions.iter().map(|(key, _)| *key));
            }
        }
        keys
    }

    /// Returns `true` if all have voted yes, but this participant has crashed since. Its yes is
    /// then lost if it only logs and locks at PRE-COMMIT.
    fn has_lost_vote(&self, case: &Case, node: NodeId, config: &Config) -> bool {
        let Some(vote) = case.voters.get(&node) else { return false };
        let has_crashed = !self.running.is_up_since(node, *vote);
        let is_unbound = config.locks_at_pre_commit() && !case.prepared.contains(&node);
        case.has_all_votes() && has_crashed && is_unbound
    }

    fn case(&self, txn: Txn) -> Option<&Case> {
        self.cases.get(usize::try_from(txn.0).ok()?)
    }
}

// Collecting the evidence.
impl Suspicions {
    pub(crate) fn note_delivery(&mut self, delivery: &Delivery<'_, CommitNode>) {
        if !Self::apply_to(delivery.config()) {
            return;
        }

        match delivery.message {
            Message::Inquire { plan, leads: true } => self.restart_timer(plan.txn, delivery),
            Message::PreCommit(plan) => {
                self.restart_timer(plan.txn, delivery);

                // The message of an earlier leader arrives after a takeover.
                let case = slot(&mut self.cases, plan.txn);
                case.has_rivals |= case.leaders.last().is_some_and(|(id, _)| *id != delivery.from);
            }
            Message::State { txn, .. } | Message::PreAck { txn, done: true, .. } => {
                self.note_reply(*txn, delivery);
            }
            _ => {}
        }
    }

    /// The message of a leader restarts the timer of a participant in doubt.
    fn restart_timer(&mut self, txn: Txn, delivery: &Delivery<'_, CommitNode>) {
        let node = delivery.to;
        let is_in_doubt = log_of(delivery.memory(node)).is_some_and(|log| log.doubts.contains(txn));
        let machine = delivery.machine(node);
        let timing = Timing { now: delivery.at, machine, config: delivery.config() };

        // The timer can have fired already, while the report of that waits for the disk.
        let case = slot(&mut self.cases, txn);
        if is_in_doubt && !case.is_overdue(node, timing) {
            case.heard_at.insert(node, delivery.at);
        }
    }

    /// A reply is in time if the leader hasn't decided yet. Only its log shows that, because it
    /// doesn't report a decision until that is on disk.
    fn note_reply(&mut self, txn: Txn, delivery: &Delivery<'_, CommitNode>) {
        let is_for_pre_commit = matches!(delivery.message, Message::PreAck { .. });
        if log_of(delivery.memory(delivery.to)).is_some_and(|log| log.decision(txn).is_none()) {
            slot(&mut self.cases, txn).awaited.retain(|request| {
                (request.leader, request.participant, request.is_pre_commit)
                    != (delivery.to, delivery.from, is_for_pre_commit)
            });
        }
    }

    pub(crate) fn note_step(&mut self, look: &Look<'_, CommitNode>) {
        if !Self::apply_to(look.config()) {
            return;
        }

        if look.moment == Moment::Boot {
            self.note_start(look);
        }
        for (event, output) in outputs(look) {
            match output {
                Output::Sent(to, message) => self.note_message(look, to, message, event),
                Output::Emitted(fact) => self.note_fact(look, fact, event),
            }
        }
        if look.moment == Moment::Crash {
            self.note_crash(look);
        }
    }

    fn note_message(
        &mut self,
        look: &Look<'_, CommitNode>,
        to: NodeId,
        message: &Message,
        sent: EventId,
    ) {
        let from = look.node;
        match message {
            Message::Vote { txn, vote: Vote::Yes(_) } => {
                let case = slot(&mut self.cases, *txn);
                if !case.voters.contains_key(&from) && !case.has_sent_pre_commit {
                    case.voted_at = look.at;
                }
                case.voters.entry(from).or_insert(sent);
            }
            Message::PreCommit(plan) | Message::Inquire { plan, leads: true } => {
                let is_pre_commit = matches!(message, Message::PreCommit(_));
                let request =
                    Request { leader: from, participant: to, is_pre_commit, sent, since: look.at };
                self.note_request(plan.txn, request, look);
            }
            Message::PreAck { txn, to: Decision::Commit, done: true } => {
                slot(&mut self.cases, *txn).pre_committed.push(from);
            }
            Message::Commit(txn) | Message::Abort(txn) => {
                let case = slot(&mut self.cases, *txn);
                if case.is_coordinator(from) {
                    case.told.push(to);
                }
            }
            _ => {}
        }
    }

    fn note_request(&mut self, txn: Txn, mut request: Request, look: &Look<'_, CommitNode>) {
        let case = slot(&mut self.cases, txn);
        case.has_sent_pre_commit |= request.is_pre_commit;

        // If the message has waited for the disk, the leader has set its timer earlier.
        if look.released.iter().any(|released| released.cause != look.event) {
            request.since = if request.is_pre_commit { case.voted_at } else { case.began_at };
        }
        if case.plan.as_ref().is_some_and(|plan| plan.branch(request.participant).is_some()) {
            case.awaited.push(request);
        }
    }

    fn note_fact(&mut self, look: &Look<'_, CommitNode>, fact: &Fact, event: EventId) {
        let node = look.node;
        let Self { running, cases } = self;

        match fact {
            Fact::Began { plan } => {
                let case = slot(cases, plan.txn);
                case.plan = Some(Arc::clone(plan));
                case.began_at = look.at;
                case.leaders.push((node, event));
            }
            Fact::Prepared { txn, .. } => slot(cases, *txn).prepared.push(node),
            Fact::TookOver { txn, .. } => {
                let case = slot(cases, *txn);
                case.has_rivals |=
                    case.has_other_leader(node, running) && case.is_overdue(node, Timing::of(look));
                case.leaders.push((node, event));
            }
            Fact::Decided { txn, why, .. } if ignores_silent_nodes(why) => {
                // No late reply explains that a node overlooks its own state.
                let case = slot(cases, *txn);
                let ignores_itself =
                    matches!(why, Reason::NonePreCommitted) && case.pre_committed.contains(&node);
                if !ignores_itself && case.suspects(node, running, Timing::of(look)) {
                    case.limit.get_or_insert(SUSPICION.reason);
                }
            }
            Fact::Done { txn, decision, by: Source::Timeout(_), .. } => {
                // A timeout must mean commit after PRE-COMMIT, and abort before it.
                let case = slot(cases, *txn);
                if case.pre_committed.contains(&node) == (*decision == Decision::Commit) {
                    let limit = case.limit_of_timeout(node, running, Timing::of(look));
                    case.limit = case.limit.or(limit);
                }
            }
            _ => {}
        }

        if let Some((txn, decision)) = decision(fact) {
            let case = slot(cases, txn);
            case.has_commit |= decision == Decision::Commit;
            case.decided.push(node);
        }
    }

    fn note_crash(&mut self, look: &Look<'_, CommitNode>) {
        let timing = Timing::of(look);
        for case in &mut self.cases {
            case.note_stop(look.node, &self.running, timing);
        }
        self.running.note_crash(look.node);
    }

    fn note_start(&mut self, look: &Look<'_, CommitNode>) {
        self.running.note_start(look.node, look.event);
        if let Some(log) = log_of(look.memory(look.node)) {
            self.cases.iter_mut().for_each(|case| case.read_log(look.node, log));
        }
    }

    /// Adds the decisions that are still unreported at the end, because they wait for a disk or
    /// for the restart of their node.
    pub(crate) fn note_end(&mut self, end: &End<'_, CommitNode>) {
        if !Self::apply_to(end.config()) {
            return;
        }

        for node in end.node_list().ids() {
            let timing = Timing { now: end.at, machine: end.machine(node), config: end.config() };
            for case in &mut self.cases {
                if self.running.is_up(node) {
                    case.note_stop(node, &self.running, timing);
                }
                case.read_log(node, final_log(end, node));
            }
        }
    }
}

/// Returns `true` for the reasons that treat nodes without a reply as crashed.
const fn ignores_silent_nodes(why: &Reason) -> bool {
    matches!(
        why,
        Reason::SilentPreCommit(_) | Reason::NonePreCommitted | Reason::SomePreCommitted(_)
    )
}
