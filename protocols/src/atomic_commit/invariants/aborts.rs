//! The causes of an abort.

use std::sync::Arc;

use sim_engine::{Delivery, EventId, Instant, Invariant, Look, Moment, Reads, Violation};

use super::deadlocks::Deadlocks;
use super::pre_commits::PreCommits;
use super::refusals::Refusals;
use crate::atomic_commit::CommitNode;
use crate::atomic_commit::config::Config;
use crate::atomic_commit::coordinator::Phase;
use crate::atomic_commit::evidence::{Output, Table, outputs, phase, slot};
use crate::atomic_commit::facts::{Fact, Reason};
use crate::atomic_commit::message::{Message, Vote};
use crate::atomic_commit::state::{Decision, Plan, Txn};

/// A coordinator aborts only after a no, a missing reply or a deadlock, and a no has a cause (AC4:
/// if nothing fails and all vote yes, it commits).
#[derive(Clone, Debug, Default)]
pub struct AbortValidity {
    ballots: Vec<Ballot>,
    no: Table<bool>,
    deadlocks: Deadlocks,
    refusals: Refusals,
    pre_commits: PreCommits,
    exercised: u64,
}

#[derive(Clone, Debug, Default)]
struct Ballot {
    plan: Option<Arc<Plan>>,
    began: EventId,
    began_at: Instant,
    /// When the last vote that counts reached the coordinator.
    voted_at: Instant,
}

impl AbortValidity {
    fn check_fact(
        &mut self,
        look: &Look<'_, CommitNode>,
        fact: &Fact,
        event: EventId,
    ) -> Result<(), Violation> {
        if look.config().locks_at_pre_commit() {
            let result = self.pre_commits.check_fact(look, fact, event);
            self.exercised += u64::from(result.is_err());
            result?;
        }
        match fact {
            Fact::Began { plan } => {
                let ballot = slot(&mut self.ballots, plan.txn);
                ballot.plan = Some(Arc::clone(plan));
                ballot.began = event;
                ballot.began_at = look.at;
            }
            Fact::Decided { txn, decision, why } => {
                if *decision == Decision::Abort {
                    self.check_abort(look, (*txn, why), event)?;
                }
                self.deadlocks.note_decision(look.node, *txn);
            }
            Fact::VotedNo { txn, .. } | Fact::CannotPreCommit { txn, .. } => {
                self.check_refusal(look, *txn, event)?;
            }
            _ => self.refusals.note_fact(look, fact),
        }
        Ok(())
    }

    fn check_abort(
        &mut self,
        look: &Look<'_, CommitNode>,
        (txn, why): (Txn, &Reason),
        event: EventId,
    ) -> Result<(), Violation> {
        let Ballot { began, began_at, voted_at, .. } = *slot(&mut self.ballots, txn);
        let timeout = look.config().vote_timeout;
        let is_caused = match why {
            Reason::No(who) | Reason::CannotPreCommit(who) => *self.no.at(*who, txn),
            // Half of the timeout, because a clock may run fast.
            Reason::Silence(_) => (look.at - began_at).as_nanos() >= timeout.as_nanos() / 2,
            Reason::SilentPreCommit(_) => {
                look.at.since(voted_at) >= timeout || look.machine(look.node).had_fault(voted_at)
            }
            Reason::Deadlock => self.deadlocks.is_in_cycle(look.node, txn),
            Reason::AllYes | Reason::SomeYes(_) | Reason::OnlyReads => false,
            Reason::Restart
            | Reason::Learned(_)
            | Reason::NonePreCommitted
            | Reason::SomePreCommitted(_)
            | Reason::Quorum
            | Reason::LastAgent
            | Reason::Cannot(_) => return Ok(()),
        };
        self.exercised += 1;
        if is_caused {
            return Ok(());
        }
        let name = look.node_list().name(look.node);
        let why = if *why == Reason::Deadlock {
            format!("{name} aborted {txn}, which was in no deadlock")
        } else {
            format!("{name} aborted {txn} without a no or a vote timeout")
        };
        Err(Violation::new(why, [began, event]))
    }

    fn check_refusal(
        &mut self,
        look: &Look<'_, CommitNode>,
        txn: Txn,
        event: EventId,
    ) -> Result<(), Violation> {
        let ballot = slot(&mut self.ballots, txn);
        let Some(plan) = &ballot.plan else { return Ok(()) };
        if self.refusals.has_cause(look, plan, event) {
            return Ok(());
        }
        self.exercised += 1;
        let name = look.node_list().name(look.node);
        let why = format!("{name} refused {txn}, although it could execute its part");
        Err(Violation::new(why, [ballot.began, event]))
    }
}

impl Invariant<CommitNode> for AbortValidity {
    fn name(&self) -> &'static str {
        "abort-validity"
    }

    fn reads(&self, _: &Config) -> Reads {
        Reads::MESSAGES.and(Reads::FACTS).and(Reads::INCARNATIONS)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, CommitNode>) {
        match delivery.message {
            Message::Waits { waiter, holder } => {
                self.deadlocks.note_wait(delivery.to, *waiter, *holder);
            }
            Message::Vote { txn, .. }
                if phase(delivery.memory(delivery.to), *txn) == Some(Phase::Collecting) =>
            {
                slot(&mut self.ballots, *txn).voted_at = delivery.at;
            }
            Message::PreAck { txn, done: false, .. } => {
                self.pre_commits.note_refusal(delivery, *txn);
            }
            _ => {}
        }
    }

    fn look(&mut self, look: &Look<'_, CommitNode>) -> Result<(), Violation> {
        if look.moment == Moment::Boot {
            self.deadlocks.note_start(look.node);
            self.pre_commits.note_start(look.node);
        }
        for (event, output) in outputs(look) {
            match output {
                Output::Sent(
                    _,
                    Message::Vote { txn, vote: Vote::No(_) }
                    | Message::PreAck { txn, done: false, .. },
                ) => *self.no.at(look.node, *txn) = true,
                Output::Sent(..) => {}
                Output::Emitted(fact) => self.check_fact(look, fact, event)?,
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
