//! Invariants about decisions.

use sim_engine::{
    EventId, Evidence, Invariant, InvariantInfo, Look, Meaning, NodeId, Reads, Violation,
};

use crate::atomic_commit::CommitNode;
use crate::atomic_commit::config::Config;
use crate::atomic_commit::evidence::{Output, Table, decision, outputs, slot, stated};
use crate::atomic_commit::facts::Fact;
use crate::atomic_commit::message::{Message, Vote};
use crate::atomic_commit::state::{Decision, Txn};
use crate::kit::{Checked, FactInvariant};

/// The first decision on a transaction.
#[derive(Clone, Copy, Debug)]
struct DecisionEvent {
    by: NodeId,
    decision: Decision,
    event: EventId,
}

/// A node decides: "commits T1", "aborts T1".
fn decides(node: NodeId, event: EventId, txn: Txn, decision: Decision) -> Meaning {
    Evidence::new(node, event, format!("{decision}s {txn}")).into()
}

/// All nodes that decide a transaction decide the same (AC1).
#[derive(Clone, Debug, Default)]
pub struct Agreement {
    first: Vec<Option<DecisionEvent>>,
    evidence: Vec<Meaning>,
}

impl FactInvariant<CommitNode> for Agreement {
    const INFO: InvariantInfo = super::AGREEMENT;

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, CommitNode>) -> Checked {
        let Some((txn, decision)) = decision(fact) else { return Ok(false) };
        let first = slot(&mut self.first, txn);
        let Some(first) = *first else {
            *first = Some(DecisionEvent { by: look.node, decision, event });
            return Ok(false);
        };
        if first.decision != decision {
            let one = look.node_list().name(first.by);
            let two = look.node_list().name(look.node);
            let why = format!(
                "{one} decided to {} {txn}, but {two} decided to {decision} it",
                first.decision
            );
            let earlier = decides(first.by, first.event, txn, first.decision);
            self.evidence = vec![earlier, decides(look.node, event, txn, decision)];
            return Err(Violation::new(why, [first.event, event]));
        }
        Ok(first.by != look.node)
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.evidence.clone()
    }
}

/// No node reverses its decision, not even after a crash (AC2). Checks emitted facts and sent
/// decisions.
#[derive(Clone, Debug, Default)]
pub struct Integrity {
    made: Table<Option<(Decision, EventId)>>,
    exercised: u64,
    evidence: Vec<Meaning>,
}

impl Integrity {
    fn state(
        &mut self,
        look: &Look<'_, CommitNode>,
        event: EventId,
        (txn, decision): (Txn, Decision),
    ) -> Result<(), Violation> {
        let made = self.made.at(look.node, txn);
        let Some((earlier, first)) = *made else {
            *made = Some((decision, event));
            return Ok(());
        };
        self.exercised += 1;
        if earlier == decision {
            return Ok(());
        }
        let name = look.node_list().name(look.node);
        let why = format!("{name} decided to {earlier} {txn} and later to {decision} it");
        let reversed = decides(look.node, first, txn, earlier);
        self.evidence = vec![reversed, decides(look.node, event, txn, decision)];
        Err(Violation::new(why, [first, event]))
    }
}

impl Invariant<CommitNode> for Integrity {
    fn name(&self) -> &'static str {
        "integrity"
    }

    fn reads(&self, _: &Config) -> Reads {
        Reads::MESSAGES.and(Reads::FACTS)
    }

    fn look(&mut self, look: &Look<'_, CommitNode>) -> Result<(), Violation> {
        for (event, output) in outputs(look) {
            if let Some(stated) = stated(&output) {
                self.state(look, event, stated)?;
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.evidence.clone()
    }
}

/// A node that voted yes only adopts the decision of another node.
#[derive(Clone, Debug, Default)]
pub struct NoUnilateralDecision {
    /// The yes vote of each node.
    bound: Table<Option<EventId>>,
    /// The nodes that decided to commit, and those that decided to abort.
    commits: Vec<Deciders>,
    aborts: Vec<Deciders>,
    exercised: u64,
}

/// The nodes that made the same decision: the first, and whether there is another.
#[derive(Clone, Copy, Debug, Default)]
struct Deciders {
    first: Option<NodeId>,
    is_shared: bool,
}

impl Deciders {
    fn add(&mut self, node: NodeId) {
        self.is_shared |= self.first.is_some_and(|first| first != node);
        self.first.get_or_insert(node);
    }

    fn has_another_than(self, node: NodeId) -> bool {
        self.is_shared || self.first.is_some_and(|first| first != node)
    }
}

impl Invariant<CommitNode> for NoUnilateralDecision {
    fn name(&self) -> &'static str {
        "no-unilateral-decision"
    }

    fn reads(&self, _: &Config) -> Reads {
        Reads::MESSAGES.and(Reads::FACTS)
    }

    fn look(&mut self, look: &Look<'_, CommitNode>) -> Result<(), Violation> {
        for (event, output) in outputs(look) {
            let fact = match output {
                // A coordinator that leaves the decision to the last agent is bound like a voter.
                Output::Sent(_, Message::Decide(plan)) => {
                    *self.bound.at(look.node, plan.txn) = Some(event);
                    continue;
                }
                Output::Sent(_, Message::Vote { txn, vote: Vote::Yes(_) }) => {
                    *self.bound.at(look.node, *txn) = Some(event);
                    continue;
                }
                Output::Sent(..) => continue,
                Output::Emitted(fact) => fact,
            };
            let made = if let Fact::Presumed { txn, decision, .. } = fact {
                Some((*txn, *decision))
            } else {
                decision(fact)
            };
            let Some((txn, decision)) = made else { continue };
            let table = match decision {
                Decision::Commit => &mut self.commits,
                Decision::Abort => &mut self.aborts,
            };
            let deciders = slot(table, txn);
            let is_own = matches!(fact, Fact::Done { .. } | Fact::Decided { .. });
            if is_own && let Some(vote) = *self.bound.at(look.node, txn) {
                self.exercised += 1;
                // A node can crash after its record is on disk and before it emits the fact.
                let is_written = |id: NodeId| look.durable(id).decision(txn) == Some(decision);
                let mut others = look.node_list().ids().filter(|id| *id != look.node);
                if !deciders.has_another_than(look.node) && !others.any(is_written) {
                    let name = look.node_list().name(look.node);
                    let why = format!(
                        "{name} voted yes on {txn} and decided to {decision} it on its own"
                    );
                    return Err(Violation::new(why, [vote, event]));
                }
            }
            deciders.add(look.node);
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
