//! Marks the violations that a known limit of three-phase commit explains.

use sim_engine::{Delivery, Invariant, Look, Reads, Violation};

use super::suspicions::Suspicions;
use crate::atomic_commit::CommitNode;
use crate::atomic_commit::config::Config;
use crate::atomic_commit::evidence::{outputs, stated};
use crate::atomic_commit::roles::CommitRole;
use crate::kit::forward;

/// An invariant about the decisions on single transactions, with their known limits.
#[derive(Debug)]
pub(crate) struct WithLimits {
    invariant: Box<dyn Invariant<CommitNode>>,
    suspicions: Suspicions,
}

impl WithLimits {
    pub(crate) fn boxed(
        invariant: Box<dyn Invariant<CommitNode>>,
    ) -> Box<dyn Invariant<CommitNode>> {
        Box::new(Self { invariant, suspicions: Suspicions::default() })
    }
}

#[deny(clippy::missing_trait_methods, reason = "a default would drop a part of the check")]
impl Invariant<CommitNode> for WithLimits {
    forward!(invariant, CommitNode: name, exercised, meanings);
    forward!(invariant, CommitNode: commanded, recovery, extension);
    forward!(invariant, CommitNode: suspension_reason, at_end, is_undecided);
    forward!(invariant, CommitNode: measured);

    fn reads_role(&self, _: &CommitRole) -> bool {
        true
    }

    fn deliveries(&self, _: &Config) -> Reads {
        Reads::MESSAGES
    }

    fn reads(&self, config: &Config) -> Reads {
        self.invariant.reads(config).and(Suspicions::reads(config))
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, CommitNode>) {
        self.suspicions.note_delivery(delivery);
        self.invariant.delivered(delivery);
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
}
