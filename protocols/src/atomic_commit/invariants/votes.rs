//! The votes behind a commit.

use std::sync::Arc;

use sim_engine::{EventId, Invariant, Look, NodeId, Reads, Violation};

use crate::atomic_commit::CommitNode;
use crate::atomic_commit::config::Config;
use crate::atomic_commit::evidence::{Output, Table, outputs, slot};
use crate::atomic_commit::facts::{Fact, Reason};
use crate::atomic_commit::message::{Message, Vote};
use crate::atomic_commit::roles::CommitRole;
use crate::atomic_commit::state::{Decision, Plan};

/// A transaction commits only if every participant voted yes (AC3). Without quorums, only a
/// participant may infer a decision from the states of the others.
#[derive(Clone, Debug, Default)]
pub struct CommitValidity {
    ballots: Vec<Ballot>,
    yes: Table<bool>,
    exercised: u64,
}

/// The votes on a transaction.
#[derive(Clone, Debug, Default)]
enum Ballot {
    /// The transaction has not started.
    #[default]
    Unknown,
    /// The transaction has started: its plan and the event.
    Open(Arc<Plan>, EventId),
    /// All participants have voted yes.
    AllYes,
}

/// Skeen's rules of termination are safe only if one node at a time applies them.
fn check_termination(
    look: &Look<'_, CommitNode>,
    fact: &Fact,
    event: EventId,
) -> Result<(), Violation> {
    let Fact::Decided { txn, why: Reason::NonePreCommitted | Reason::SomePreCommitted(_), .. } =
        fact
    else {
        return Ok(());
    };
    if !matches!(look.node_list().node_spec(look.node).role, CommitRole::Coordinator(_)) {
        return Ok(());
    }
    let name = look.node_list().name(look.node);
    let why = format!("{name} terminated {txn}, which only a participant may do without quorums");
    Err(Violation::new(why, [event]))
}

impl Invariant<CommitNode> for CommitValidity {
    fn name(&self) -> &'static str {
        "commit-validity"
    }

    fn reads(&self, _: &Config) -> Reads {
        Reads::MESSAGES.and(Reads::FACTS)
    }

    fn look(&mut self, look: &Look<'_, CommitNode>) -> Result<(), Violation> {
        for (event, output) in outputs(look) {
            let fact = match output {
                Output::Sent(_, Message::Vote { txn, vote: Vote::Yes(_) | Vote::Read(_) }) => {
                    *self.yes.at(look.node, *txn) = true;
                    continue;
                }
                Output::Sent(..) => continue,
                Output::Emitted(Fact::Began { plan }) => {
                    *slot(&mut self.ballots, plan.txn) = Ballot::Open(Arc::clone(plan), event);
                    continue;
                }
                Output::Emitted(fact) => fact,
            };
            check_termination(look, fact, event)?;
            let (Fact::Decided { txn, decision: Decision::Commit, .. }
            | Fact::Done { txn, decision: Decision::Commit, .. }) = fact
            else {
                continue;
            };
            let ballot = slot(&mut self.ballots, *txn);
            self.exercised += u64::from(!matches!(ballot, Ballot::Unknown));
            if matches!(fact, Fact::Decided { why: Reason::LastAgent, .. }) {
                // The decision of the last agent counts as its yes, even if its disk ignores the
                // sync.
                *self.yes.at(look.node, *txn) = true;
            }
            let Ballot::Open(plan, began) = ballot else { continue };
            let mut has_agreed = |id: NodeId| {
                // The last agent does not vote: its COMMITTED record counts as its yes.
                let is_agent = plan.last_agent == Some(id);
                *self.yes.at(id, *txn)
                    || is_agent && look.durable(id).decision(*txn) == Some(Decision::Commit)
            };
            if let Some(missing) = plan.participants().find(|id| !has_agreed(*id)) {
                let name = look.node_list().name(look.node);
                let missing = look.node_list().name(missing);
                let why =
                    format!("{name} decided to commit {txn}, but {missing} had not voted yes");
                return Err(Violation::new(why, [*began, event]));
            }
            *ballot = Ballot::AllYes;
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
