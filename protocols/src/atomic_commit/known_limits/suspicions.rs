//! The known limits of three-phase commit without quorums, for each transaction.
//!
//! Skeen's protocol assumes that a message arrives in time unless its sender has crashed. It may
//! decide a transaction both ways only if a node has decided it while this was not true.
//!
//! A decision is exempt only if its timeout has elapsed or the clock of its node was wrong, because
//! a node that gives up early has a bug:
//!
//! - To decide without the reply of a node that is up, the coordinator must have waited for
//!   `vote_timeout`, and a participant that took over for `collect_timeout`.
//! - To take over from a leader that is up, a participant must have waited for `doubt_timeout`. The
//!   wait counts from the last PRE-COMMIT or inquiry of a leader that reached it in doubt, or else
//!   from the start of the transaction.
//! - To decide by its own timeout, a participant must have waited in the same way.
//!
//! Two cases need no such evidence: the PRE-COMMIT of an earlier leader arrives after a takeover,
//! or a leader with all votes logs a commit while its PRE-COMMIT still waits for the disk.

use std::sync::Arc;

use sim_engine::{
    Delivery, Duration, End, EventId, Instant, Key, Look, MachineTimes, Moment, NodeId, Reads,
    VecMap,
};

use crate::atomic_commit::CommitNode;
use crate::atomic_commit::config::{Config, Phases, Variant};
use crate::atomic_commit::evidence::{Output, decision, final_log, log_of, outputs, slot};
use crate::atomic_commit::facts::{Fact, Reason, Source};
use crate::atomic_commit::known_limits;
use crate::atomic_commit::message::{Message, Vote};
use crate::atomic_commit::state::{Decision, Log, Plan, Txn};

/// The start of each node that is up.
type Started = VecMap<NodeId, EventId>;

#[derive(Clone, Debug, Default)]
pub(crate) struct Suspicions {
    started: Started,
    cases: Vec<Case>,
}

/// The evidence about one transaction.
#[derive(Clone, Debug, Default)]
struct Case {
    plan: Option<Arc<Plan>>,
    /// The coordinator and the participants that took over, with the events at which they began.
    leaders: Vec<(NodeId, EventId)>,
    /// Whether a participant has taken over from a leader that was up, or whose message was late.
    has_rivals: bool,
    /// The requests of undecided leaders whose replies have not arrived.
    awaited: Vec<Awaited>,
    /// The decisions that nodes may have written before they crashed.
    interrupted: Vec<Unreported>,
    has_sent_pre_commit: bool,
    /// The nodes that have reported a decision.
    decided: Vec<NodeId>,
    /// The first yes of each participant.
    voters: VecMap<NodeId, EventId>,
    prepared: Vec<NodeId>,
    /// The participants that have acknowledged a PRE-COMMIT.
    pre_committed: Vec<NodeId>,
    /// The participants to which the coordinator has sent its decision.
    told: Vec<NodeId>,
    /// When the coordinator began it, and when the last participant first voted yes.
    began_at: Instant,
    voted_at: Instant,
    /// When a message last restarted the timer of each participant in doubt.
    heard_at: VecMap<NodeId, Instant>,
    has_commit: bool,
    limit: Option<&'static str>,
}

/// A decision that would be a known limit, if the log of its node turns out to have it.
#[derive(Clone, Copy, Debug)]
struct Unreported {
    node: NodeId,
    limit: &'static str,
    /// True if an abort would be none.
    needs_commit: bool,
}

#[derive(Clone, Copy, Debug)]
struct Awaited {
    leader: NodeId,
    participant: NodeId,
    is_pre_commit: bool,
    sent: EventId,
    /// The leader has set its timer at this time or later.
    since: Instant,
}

/// A node at the time of a step, for the question whether a timeout of its settings has elapsed.
#[derive(Clone, Copy, Debug)]
struct Timing<'a> {
    now: Instant,
    machine: MachineTimes,
    config: &'a Config,
}

impl<'a> Timing<'a> {
    fn of(look: &Look<'a, CommitNode>) -> Self {
        Self { now: look.at, machine: look.machine(look.node), config: look.config() }
    }

    fn has_waited(self, since: Instant, timeout: Duration) -> bool {
        self.now.since(since) >= timeout || self.machine.had_clock_fault(since)
    }
}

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
        let case = self.cases.get(usize::try_from(txn.0).ok()?)?;
        let mut participants = case.plan.as_ref()?.participants();
        let is_unbound = participants.any(|node| self.has_lost_vote(case, node, config));
        case.limit.or((is_unbound && case.has_commit).then_some(known_limits::UNBOUND_VOTE.reason))
    }

    /// Returns `true` if all have voted yes, and this participant has crashed before it was bound.
    fn has_lost_vote(&self, case: &Case, node: NodeId, config: &Config) -> bool {
        let Some(plan) = &case.plan else { return false };
        let Some(vote) = case.voters.get(&node) else { return false };
        let has_all_votes = plan.branches.len() == case.voters.len();
        let has_crashed = !is_up_since(node, *vote, &self.started);
        let is_unbound = config.locks_at_pre_commit() && !case.prepared.contains(&node);
        has_all_votes && has_crashed && is_unbound
    }

    /// The keys of the participants that have lost their yes, and have no record of the transaction
    /// at the end. They abort it when its commit reaches them.
    pub(crate) fn forgotten_keys(&self, txn: Txn, end: &End<'_, CommitNode>) -> Vec<Key> {
        let mut keys = Vec::new();
        let index = usize::try_from(txn.0).unwrap_or(usize::MAX);
        let Some(case) = self.cases.get(index) else { return keys };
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

    pub(crate) fn note_delivery(&mut self, delivery: &Delivery<'_, CommitNode>) {
        if !Self::apply_to(delivery.config()) {
            return;
        }
        if let Message::PreCommit(plan) | Message::Inquire { plan, leads: true } = delivery.message
        {
            self.note_leader(plan.txn, delivery);
        }
        let (txn, is_pre_commit) = match delivery.message {
            Message::State { txn, .. } => (*txn, false),
            Message::PreAck { txn, done: true, .. } => (*txn, true),
            Message::PreCommit(plan) => {
                let case = slot(&mut self.cases, plan.txn);
                case.has_rivals |= case.leaders.last().is_some_and(|(id, _)| *id != delivery.from);
                return;
            }
            _ => return,
        };
        // A decision is reported only when it is on disk. Replies in between are too late.
        if log_of(delivery.memory(delivery.to)).is_some_and(|log| log.decision(txn).is_none()) {
            slot(&mut self.cases, txn).awaited.retain(|it| {
                (it.leader, it.participant, it.is_pre_commit)
                    != (delivery.to, delivery.from, is_pre_commit)
            });
        }
    }

    /// The message of a leader restarts the timer of a participant in doubt.
    fn note_leader(&mut self, txn: Txn, delivery: &Delivery<'_, CommitNode>) {
        let node = delivery.to;
        let is_in_doubt = log_of(delivery.memory(node)).is_some_and(|log| log.doubts.contains(txn));
        let machine = delivery.machine(node);
        let timing = Timing { now: delivery.at, machine, config: delivery.config() };
        let case = slot(&mut self.cases, txn);
        // The timer can have fired already, while the report of that waits for the disk.
        if is_in_doubt && !case.is_overdue(node, timing) {
            case.heard_at.insert(node, delivery.at);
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
            self.note_crash(look.node, Timing::of(look));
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
        let (txn, is_pre_commit) = match message {
            Message::Inquire { plan, leads: true } => (plan.txn, false),
            Message::PreCommit(plan) => (plan.txn, true),
            Message::Vote { txn, vote: Vote::Yes(_) } => {
                let case = slot(&mut self.cases, *txn);
                if !case.voters.contains_key(&from) && !case.has_sent_pre_commit {
                    case.voted_at = look.at;
                }
                case.voters.entry(from).or_insert(sent);
                return;
            }
            Message::PreAck { txn, to: Decision::Commit, done: true } => {
                slot(&mut self.cases, *txn).pre_committed.push(from);
                return;
            }
            Message::Commit(txn) | Message::Abort(txn) => {
                let case = slot(&mut self.cases, *txn);
                if case.plan.as_ref().is_some_and(|plan| plan.coordinator == from) {
                    case.told.push(to);
                }
                return;
            }
            _ => return,
        };
        let case = slot(&mut self.cases, txn);
        case.has_sent_pre_commit |= is_pre_commit;
        if case.plan.as_ref().is_some_and(|plan| plan.branch(to).is_some()) {
            // A message that has waited for the disk is younger than its timer.
            let is_prompt = look.released.iter().all(|it| it.cause == look.event);
            let since = match (is_prompt, is_pre_commit) {
                (true, _) => look.at,
                (false, true) => case.voted_at,
                (false, false) => case.began_at,
            };
            case.awaited.push(Awaited {
                leader: from,
                participant: to,
                is_pre_commit,
                sent,
                since,
            });
        }
    }

    fn note_fact(&mut self, look: &Look<'_, CommitNode>, fact: &Fact, event: EventId) {
        let node = look.node;
        let Self { started, cases } = self;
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
                    case.has_other_leader(node, started) && case.is_overdue(node, Timing::of(look));
                case.leaders.push((node, event));
            }
            Fact::Decided { txn, why, .. } if ignores_silent_nodes(why) => {
                let case = slot(cases, *txn);
                // No late reply explains that a node overlooks its own state.
                let ignores_itself =
                    matches!(why, Reason::NonePreCommitted) && case.pre_committed.contains(&node);
                if !ignores_itself && case.suspects(node, started, Timing::of(look)) {
                    case.limit.get_or_insert(known_limits::SUSPICION.reason);
                }
            }
            Fact::Done { txn, decision, by: Source::Timeout(_), .. } => {
                let case = slot(cases, *txn);
                // The rule of the variant: a timeout means commit after PRE-COMMIT, else abort.
                if case.pre_committed.contains(&node) == (*decision == Decision::Commit) {
                    let limit = case.limit_of_timeout(node, started, Timing::of(look));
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

    /// A decision can reach the disk without being reported. The next start shows it.
    fn note_crash(&mut self, node: NodeId, timing: Timing<'_>) {
        for case in &mut self.cases {
            case.interrupted.extend(case.unreported(node, &self.started, timing));
        }
        self.started.remove(&node);
    }

    fn note_start(&mut self, look: &Look<'_, CommitNode>) {
        self.started.insert(look.node, look.event);
        if let Some(log) = log_of(look.memory(look.node)) {
            self.cases.iter_mut().for_each(|case| case.resolve(look.node, log));
        }
    }

    /// Adds the decisions that still wait for their disk at the end, or for a start.
    pub(crate) fn note_end(&mut self, end: &End<'_, CommitNode>) {
        if !Self::apply_to(end.config()) {
            return;
        }
        for node in end.node_list().ids() {
            let timing = Timing { now: end.at, machine: end.machine(node), config: end.config() };
            for case in &mut self.cases {
                if self.started.contains_key(&node) {
                    case.interrupted.extend(case.unreported(node, &self.started, timing));
                }
                case.resolve(node, final_log(end, node));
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

fn is_up_since(node: NodeId, event: EventId, started: &Started) -> bool {
    started.get(&node).is_some_and(|start| *start <= event)
}

impl Case {
    fn leads(&self, node: NodeId) -> bool {
        self.leaders.iter().any(|(leader, _)| *leader == node)
    }

    fn has_other_leader(&self, node: NodeId, started: &Started) -> bool {
        self.leaders.iter().any(|(id, since)| *id != node && is_up_since(*id, *since, started))
    }

    /// Returns `true` if a participant can have waited for `doubt_timeout`.
    fn is_overdue(&self, node: NodeId, timing: Timing<'_>) -> bool {
        let since = self.heard_at.get(&node).copied().unwrap_or(self.began_at);
        timing.has_waited(since, timing.config.doubt_timeout())
    }

    /// Returns `true` if a leader that decides now takes a node that is up for crashed, because its
    /// reply is later than the timeout.
    fn suspects(&self, leader: NodeId, started: &Started, timing: Timing<'_>) -> bool {
        let is_coordinator = self.plan.as_ref().is_some_and(|plan| plan.coordinator == leader);
        let config = timing.config;
        let timeout = if is_coordinator { config.vote_timeout } else { config.collect_timeout() };
        let is_late = |it: &Awaited| {
            is_up_since(it.participant, it.sent, started) && timing.has_waited(it.since, timeout)
        };
        self.has_rivals || self.awaited.iter().filter(|it| it.leader == leader).any(is_late)
    }

    /// The known limit of a decision that a node may have made without reporting it yet.
    fn unreported(
        &self,
        node: NodeId,
        started: &Started,
        timing: Timing<'_>,
    ) -> Option<Unreported> {
        let of = |limit, needs_commit| Some(Unreported { node, limit, needs_commit });
        if self.decided.contains(&node) {
            return None;
        }
        if timing.config.variant == Variant::Popular && self.voters.contains_key(&node) {
            let is_pre_committed = self.pre_committed.contains(&node);
            return of(self.limit_of_timeout(node, started, timing)?, is_pre_committed);
        }
        if !self.leads(node) {
            return None;
        }
        if self.suspects(node, started, timing) {
            return of(known_limits::SUSPICION.reason, false);
        }
        // On a slow disk, PRE-COMMIT can time out before it is sent.
        let has_all_votes = self.plan.as_ref()?.branches.len() == self.voters.len();
        let is_any_up = self.voters.keys().any(|voter| started.contains_key(voter));
        if has_all_votes && is_any_up && !self.has_sent_pre_commit {
            of(known_limits::SUSPICION.reason, true)
        } else {
            None
        }
    }

    /// Compares the unreported decisions of a node with its log.
    fn resolve(&mut self, node: NodeId, log: &Log) {
        let Some(plan) = &self.plan else { return };
        for unreported in self.interrupted.extract_if(.., |unreported| unreported.node == node) {
            let is_meant = |made| made == Decision::Commit || !unreported.needs_commit;
            if log.decision(plan.txn).is_some_and(is_meant) {
                self.limit.get_or_insert(unreported.limit);
            }
        }
    }

    /// The known limit of a participant that decides by its timeout. There is none if it has
    /// decided before, or if a coordinator that is up has kept its decision from it.
    fn limit_of_timeout(
        &self,
        node: NodeId,
        started: &Started,
        timing: Timing<'_>,
    ) -> Option<&'static str> {
        let (coordinator, began) = *self.leaders.first()?;
        let is_withheld = is_up_since(coordinator, began, started)
            && self.decided.contains(&coordinator)
            && !self.told.contains(&node);
        if is_withheld || self.decided.contains(&node) || !self.is_overdue(node, timing) {
            return None;
        }
        Some(if self.has_other_leader(node, started) {
            known_limits::SUSPICION.reason
        } else {
            known_limits::OWN_TIMEOUT.reason
        })
    }
}
