//! The commit quorum of three-phase commit (Skeen 1982).

use std::sync::Arc;

use sim_engine::{Delivery, EventId, Invariant, Look, NodeId, Reads, Violation};

use super::COMMIT_QUORUM;
use crate::atomic_commit::CommitNode;
use crate::atomic_commit::config::{Config, Variant};
use crate::atomic_commit::coordinator::Phase;
use crate::atomic_commit::evidence::{Output, outputs, phase, slot};
use crate::atomic_commit::facts::{Fact, Reason};
use crate::atomic_commit::message::{Message, State};
use crate::atomic_commit::state::{Decision, Plan, PreDecision, Txn};

/// A commit needs its quorum, and so do the pre-commits of the termination protocol: a smaller
/// group that pre-commits can no longer abort, and blocks.
#[derive(Clone, Debug, Default)]
pub(super) struct CommitQuorum {
    plans: Vec<Option<Arc<Plan>>>,
    /// By transaction: the replies to inquiries that count for a commit quorum.
    replies: Vec<Vec<Reply>>,
    exercised: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Reply {
    from: NodeId,
    to: NodeId,
}

impl CommitQuorum {
    fn check_pre_commit(
        &mut self,
        look: &Look<'_, CommitNode>,
        plan: &Plan,
        event: EventId,
    ) -> Result<(), Violation> {
        let txn = plan.txn;
        let replies = slot(&mut self.replies, txn);
        // The first pre-commits follow the votes, not an inquiry.
        if replies.iter().all(|reply| reply.to != look.node) {
            return Ok(());
        }
        let has_replied = |from: NodeId| replies.contains(&Reply { from, to: look.node });
        let counts = |id: &NodeId| *id == look.node || has_replied(*id);
        let count = plan.participants().filter(counts).count();
        let (quorum, _) = look.config().quorums(plan.branches.len());
        self.exercised += 1;
        if count >= quorum {
            return Ok(());
        }
        let name = look.node_list().name(look.node);
        let why = format!("{name} sent PRE-COMMIT for {txn} without replies of a commit quorum");
        Err(Violation::new(why, [event]))
    }

    fn check_commit(
        &mut self,
        look: &Look<'_, CommitNode>,
        txn: Txn,
        event: EventId,
    ) -> Result<(), Violation> {
        let plan = slot(&mut self.plans, txn).as_deref();
        let Some(plan) = plan.filter(|plan| !plan.only_reads()) else { return Ok(()) };
        let counts = |id: &NodeId| {
            let log = look.durable(*id);
            let state = log.doubts.get(txn).map(|doubt| doubt.pre_decision);
            // A decision replaces the state before it.
            state == Some(PreDecision::PreCommitted) || log.outcomes.of(txn).is_some()
        };
        let count = plan.participants().filter(counts).count();
        let (quorum, _) = look.config().quorums(plan.branches.len());
        self.exercised += 1;
        if count >= quorum {
            return Ok(());
        }
        let name = look.node_list().name(look.node);
        let why = format!("{name} decided to commit {txn} before a quorum was pre-committed");
        Err(Violation::new(why, [event]))
    }
}

impl Invariant<CommitNode> for CommitQuorum {
    fn name(&self) -> &'static str {
        COMMIT_QUORUM.name
    }

    fn reads(&self, config: &Config) -> Reads {
        let has_quorums = config.variant == Variant::Quorum;
        if has_quorums { Reads::MESSAGES.and(Reads::FACTS) } else { Reads::NOTHING }
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, CommitNode>) {
        let txn = match delivery.message {
            Message::State { txn, state: State::Uncertain | State::PreCommitted } => *txn,
            // A late acknowledgment counts as the reply to an inquiry.
            Message::PreAck { txn, to: Decision::Commit, done: true }
                if phase(delivery.memory(delivery.to), *txn) == Some(Phase::Inquiring) =>
            {
                *txn
            }
            _ => return,
        };
        let replies = slot(&mut self.replies, txn);
        let reply = Reply { from: delivery.from, to: delivery.to };
        if !replies.contains(&reply) {
            replies.push(reply);
        }
    }

    fn look(&mut self, look: &Look<'_, CommitNode>) -> Result<(), Violation> {
        for (event, output) in outputs(look) {
            match output {
                Output::Emitted(Fact::Began { plan }) => {
                    *slot(&mut self.plans, plan.txn) = Some(Arc::clone(plan));
                }
                Output::Sent(_, Message::PreCommit(plan)) => {
                    self.check_pre_commit(look, plan, event)?;
                }
                Output::Emitted(Fact::Decided { txn, decision: Decision::Commit, why })
                    if !matches!(why, Reason::Learned(_)) =>
                {
                    self.check_commit(look, *txn, event)?;
                }
                Output::Sent(..) | Output::Emitted(_) => {}
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
