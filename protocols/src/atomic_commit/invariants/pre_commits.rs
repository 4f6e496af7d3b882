//! In the popular variant, participants decide by their timeouts. They disagree if a coordinator
//! delays the abort after a refused pre-commit, or if a prepared participant starts again.

use sim_engine::{Delivery, EventId, Look, NodeId, Violation};

use crate::atomic_commit::CommitNode;
use crate::atomic_commit::coordinator::Phase;
use crate::atomic_commit::evidence::{Table, phase};
use crate::atomic_commit::facts::{Fact, Reason};
use crate::atomic_commit::state::Txn;

#[derive(Clone, Debug, Default)]
pub(super) struct PreCommits {
    /// The refusal that a coordinator has received while it waited for acknowledgments.
    refused: Table<Option<EventId>>,
    /// When a participant has prepared or decided.
    logged: Table<Option<EventId>>,
}

impl PreCommits {
    /// A crash can erase a decision or a record.
    pub(super) fn note_start(&mut self, node: NodeId) {
        self.refused.clear(node);
        self.logged.clear(node);
    }

    pub(super) fn note_refusal(&mut self, delivery: &Delivery<'_, CommitNode>, txn: Txn) {
        if phase(delivery.memory(delivery.to), txn) == Some(Phase::PreCommitting) {
            *self.refused.at(delivery.to, txn) = Some(delivery.event);
        }
    }

    pub(super) fn check_fact(
        &mut self,
        look: &Look<'_, CommitNode>,
        fact: &Fact,
        event: EventId,
    ) -> Result<(), Violation> {
        let name = look.node_list().name(look.node);
        match fact {
            Fact::Prepared { txn, .. } | Fact::Done { txn, .. } => {
                *self.logged.at(look.node, *txn) = Some(event);
                Ok(())
            }
            Fact::SaidYes { txn } => {
                let Some(logged) = *self.logged.at(look.node, *txn) else { return Ok(()) };
                let why = format!("{name} reopened {txn}, which it had prepared or decided");
                Err(Violation::new(why, [logged, event]))
            }
            Fact::Decided { txn, why: Reason::SilentPreCommit(_), .. } => {
                let Some(refused) = *self.refused.at(look.node, *txn) else { return Ok(()) };
                let why = format!("{name} did not abort {txn} when its pre-commit was refused");
                Err(Violation::new(why, [refused, event]))
            }
            _ => Ok(()),
        }
    }
}
