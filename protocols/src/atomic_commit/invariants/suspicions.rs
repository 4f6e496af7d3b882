//! The known limits of three-phase commit without quorums, for each transaction.
//!
//! Skeen's protocol assumes that a message arrives in time unless its sender has crashed. It may
//! decide a transaction both ways only if a node has decided it while this was not true.

use std::sync::Arc;

use sim_engine::{
    Delivery, End, EventId, Invariant, Key, Look, Meaning, Moment, NodeId, Reads, Violation,
};

use super::decisions::{decision, stated};
use super::{Output, final_log, log_of, outputs, slot};
use crate::atomic_commit::CommitNode;
use crate::atomic_commit::config::{Config, Phases, Variant};
use crate::atomic_commit::facts::{Fact, Reason, Source};
use crate::atomic_commit::message::{Message, Vote};
use crate::atomic_commit::state::{Decision, Log, Plan, Txn};
use crate::vec_map::VecMap;

const SUSPICION: &str = "a missing reply is taken for the crash of a node that is up (Skeen 1981)";
const OWN_TIMEOUT: &str =
    "each participant decides by its own timeout, without Skeen's termination protocol";
pub(super) const UNBOUND_VOTE: &str =
    "a yes without locks and without a record does not bind the participant";

#[derive(Clone, Debug, Default)]
pub(super) struct Suspicions {
    /// The start of each node that is up.
    started: VecMap<NodeId, EventId>,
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
}

impl Suspicions {
    /// Returns `true` if these settings have known limits.
    pub(super) fn apply_to(config: &Config) -> bool {
        config.phases == Phases::Three && config.variant != Variant::Quorum
    }

    /// The parts of steps that `note_step` reads.
    pub(super) fn reads(config: &Config) -> Reads {
        let all = Reads::FACTS.and(Reads::MESSAGES).and(Reads::INCARNATIONS);
        if Self::apply_to(config) { all } else { Reads::NOTHING }
    }

    /// Returns the known limit that lets nodes decide this transaction differently.
    pub(super) fn limit(&self, txn: Txn, config: &Config) -> Option<&'static str> {
        let case = self.cases.get(usize::try_from(txn.0).ok()?)?;
        let mut participants = case.plan.as_ref()?.participants();
        let is_unbound = participants.any(|node| self.has_lost_vote(case, node, config));
        case.limit.or((is_unbound && case.has_commit).then_some(UNBOUND_VOTE))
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
    pub(super) fn forgotten_keys(&self, txn: Txn, end: &End<'_, CommitNode>) -> Vec<Key> {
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

    pub(super) fn note_delivery(&mut self, delivery: &Delivery<'_, CommitNode>) {
        if !Self::apply_to(delivery.config()) {
            return;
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

    pub(super) fn note_step(&mut self, look: &Look<'_, CommitNode>) {
        if !Self::apply_to(look.config()) {
            return;
        }
        if look.moment == Moment::Boot {
            self.note_start(look);
        }
        for (event, output) in outputs(look) {
            match output {
                Output::Sent(to, message) => self.note_message((look.node, to), message, event),
                Output::Emitted(fact) => self.note_fact(look.node, fact, event),
            }
        }
        if look.moment == Moment::Crash {
            self.note_crash(look.node, look.config());
        }
    }

    fn note_message(&mut self, (from, to): (NodeId, NodeId), message: &Message, sent: EventId) {
        let (txn, is_pre_commit) = match message {
            Message::Inquire { plan, leads: true } => (plan.txn, false),
            Message::PreCommit(plan) => (plan.txn, true),
            Message::Vote { txn, vote: Vote::Yes(_) } => {
                slot(&mut self.cases, *txn).voters.entry(from).or_insert(sent);
                return;
            }
            _ => return,
        };
        let case = slot(&mut self.cases, txn);
        case.has_sent_pre_commit |= is_pre_commit;
        if case.plan.as_ref().is_some_and(|plan| plan.branch(to).is_some()) {
            case.awaited.push(Awaited { leader: from, participant: to, is_pre_commit, sent });
        }
    }

    fn note_fact(&mut self, node: NodeId, fact: &Fact, event: EventId) {
        let Self { started, cases } = self;
        match fact {
            Fact::Began { plan } => {
                let case = slot(cases, plan.txn);
                case.plan = Some(Arc::clone(plan));
                case.leaders.push((node, event));
            }
            Fact::Prepared { txn, .. } => slot(cases, *txn).prepared.push(node),
            Fact::TookOver { txn, .. } => {
                let case = slot(cases, *txn);
                case.has_rivals |= case.has_other_leader(node, started);
                case.leaders.push((node, event));
            }
            Fact::Decided { txn, why, .. } if ignores_silent_nodes(why) => {
                let case = slot(cases, *txn);
                case.limit = case.limit.or(case.suspects(node, started).then_some(SUSPICION));
            }
            Fact::Done { txn, by: Source::Timeout(_), .. } => {
                let case = slot(cases, *txn);
                case.limit = case.limit.or(Some(case.limit_of_timeout(node, started)));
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
    fn note_crash(&mut self, node: NodeId, config: &Config) {
        for case in &mut self.cases {
            case.interrupted.extend(case.unreported(node, &self.started, config));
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
    pub(super) fn note_end(&mut self, end: &End<'_, CommitNode>) {
        if !Self::apply_to(end.config()) {
            return;
        }
        for node in end.node_list().ids() {
            for case in &mut self.cases {
                if self.started.contains_key(&node) {
                    case.interrupted.extend(case.unreported(node, &self.started, end.config()));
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

fn is_up_since(node: NodeId, event: EventId, started: &VecMap<NodeId, EventId>) -> bool {
    started.get(&node).is_some_and(|start| *start <= event)
}

impl Case {
    fn leads(&self, node: NodeId) -> bool {
        self.leaders.iter().any(|(leader, _)| *leader == node)
    }

    fn has_other_leader(&self, node: NodeId, started: &VecMap<NodeId, EventId>) -> bool {
        self.leaders.iter().any(|(id, since)| *id != node && is_up_since(*id, *since, started))
    }

    /// Returns `true` if a leader that decides now takes a node that is up for crashed.
    fn suspects(&self, leader: NodeId, started: &VecMap<NodeId, EventId>) -> bool {
        let mut own = self.awaited.iter().filter(|it| it.leader == leader);
        self.has_rivals || own.any(|it| is_up_since(it.participant, it.sent, started))
    }

    /// The known limit of a decision that a node may have made without reporting it yet.
    fn unreported(
        &self,
        node: NodeId,
        started: &VecMap<NodeId, EventId>,
        config: &Config,
    ) -> Option<Unreported> {
        let of = |limit, needs_commit| Some(Unreported { node, limit, needs_commit });
        if self.decided.contains(&node) {
            return None;
        }
        if config.variant == Variant::Popular && self.voters.contains_key(&node) {
            return of(self.limit_of_timeout(node, started), false);
        }
        if !self.leads(node) {
            return None;
        }
        if self.suspects(node, started) {
            return of(SUSPICION, false);
        }
        // On a slow disk, PRE-COMMIT can time out before it is sent.
        let has_all_votes = self.plan.as_ref()?.branches.len() == self.voters.len();
        let is_any_up = self.voters.keys().any(|voter| started.contains_key(voter));
        of(SUSPICION, true).filter(|_| has_all_votes && is_any_up && !self.has_sent_pre_commit)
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

    fn limit_of_timeout(&self, node: NodeId, started: &VecMap<NodeId, EventId>) -> &'static str {
        if self.has_other_leader(node, started) { SUSPICION } else { OWN_TIMEOUT }
    }
}

/// An invariant about the decisions on single transactions, with their known limits.
#[derive(Debug)]
pub(super) struct WithLimits {
    invariant: Box<dyn Invariant<CommitNode>>,
    suspicions: Suspicions,
}

impl WithLimits {
    pub(super) fn boxed(
        invariant: Box<dyn Invariant<CommitNode>>,
    ) -> Box<dyn Invariant<CommitNode>> {
        Box::new(Self { invariant, suspicions: Suspicions::default() })
    }
}

impl Invariant<CommitNode> for WithLimits {
    fn name(&self) -> &'static str {
        self.invariant.name()
    }

    fn reads(&self, config: &Config) -> Reads {
        self.invariant.reads(config).and(Suspicions::reads(config))
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, CommitNode>) {
        self.suspicions.note_delivery(delivery);
    }

    fn look(&mut self, look: &Look<'_, CommitNode>) -> Result<(), Violation> {
        self.suspicions.note_step(look);
        self.invariant.look(look).map_err(|violation| {
            let last = outputs(look).find(|(event, _)| violation.witness.last() == Some(event));
            let txn = last.and_then(|(_, output)| stated(&output)).map(|(txn, _)| txn);
            let exemption = txn.and_then(|txn| self.suspicions.limit(txn, look.config()));
            Violation { exemption, ..violation }
        })
    }

    fn duplicate(&self) -> Option<Box<dyn Invariant<CommitNode>>> {
        let invariant = self.invariant.duplicate()?;
        Some(Box::new(Self { invariant, suspicions: self.suspicions.clone() }))
    }

    fn exercised(&self) -> u64 {
        self.invariant.exercised()
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.invariant.meanings()
    }
}
