//! Liveness properties whose requirements and excuses depend on what has happened in the run.

use std::fmt::Debug;

use sim_engine::{
    Excuse, Instant, Invariant, Look, Node, NodeId, Phase, Reads, Recovery, Violation,
};

use super::recovery::RecoveryWatch;
use crate::forward;

/// What a protocol adds to the requirements of a liveness property. See [`conditional`].
pub trait Precondition<N: Node>: Clone + Debug + Default + 'static {
    /// The steps that [`look`](Self::look) needs.
    const READS: Reads = Reads::NOTHING;

    /// See [`Invariant::look`].
    fn look(&mut self, _look: &Look<'_, N>) {}

    /// See [`Invariant::commanded`].
    fn commanded(&mut self, _at: Instant, _node: NodeId, _command: &N::Admin) {}

    /// Notes each check of a recovery, before the property gets it.
    fn recovery(&mut self, _recovery: &Recovery<'_, N>) {}

    /// Returns why progress is not guaranteed, as for [`RecoveryWatch::judges`].
    fn unmet(&self, _recovery: &Recovery<'_, N>) -> Option<String> {
        None
    }

    /// Returns why this failure is no violation yet.
    fn excuse(&self, _failure: &Violation, _recovery: &Recovery<'_, N>) -> Option<Excuse> {
        None
    }

    /// Returns the known limit of the real system that has caused a failure.
    fn known_limit(&self, _recovery: &Recovery<'_, N>) -> Option<&'static str> {
        None
    }
}

/// Adds a precondition to a liveness property.
pub fn conditional<N: Node, P: Precondition<N>>(
    property: Box<dyn Invariant<N>>,
) -> Box<dyn Invariant<N>> {
    Box::new(Conditional { property, precondition: P::default(), watch: RecoveryWatch::default() })
}

#[derive(Debug)]
struct Conditional<N: Node, P> {
    property: Box<dyn Invariant<N>>,
    precondition: P,
    watch: RecoveryWatch,
}

#[deny(clippy::missing_trait_methods, reason = "a default would drop a part of the check")]
impl<N: Node, P: Precondition<N>> Invariant<N> for Conditional<N, P> {
    forward!(property, N: name, reads_deliveries, deliveries, delivered, at_end);
    forward!(property, N: extension, is_undecided, measured, meanings, exercised);

    fn recovery(&mut self, recovery: &Recovery<'_, N>) -> Result<(), Violation> {
        self.precondition.recovery(recovery);
        let is_due = self.watch.judges(recovery, &|it| self.precondition.unmet(it));
        if recovery.phase == Phase::Ends && !is_due {
            return Ok(());
        }
        let Err(failure) = self.property.recovery(recovery) else { return Ok(()) };
        if let Some(excuse) = self.precondition.excuse(&failure, recovery) {
            recovery.excuse(excuse);
        }
        let exemption = failure.exemption.or_else(|| self.precondition.known_limit(recovery));
        Err(Violation { exemption, ..failure })
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason().or_else(|| self.property.suspension_reason())
    }

    fn look(&mut self, look: &Look<'_, N>) -> Result<(), Violation> {
        self.precondition.look(look);
        self.property.look(look)
    }

    fn reads(&self, config: &N::Config) -> Reads {
        self.property.reads(config).and(P::READS)
    }

    fn reads_role(&self, role: &N::Role) -> bool {
        P::READS != Reads::NOTHING || self.property.reads_role(role)
    }

    fn commanded(&mut self, at: Instant, node: NodeId, command: &N::Admin) {
        self.precondition.commanded(at, node, command);
        self.property.commanded(at, node, command);
    }

    fn duplicate(&self) -> Option<Box<dyn Invariant<N>>> {
        Some(Box::new(Self {
            property: self.property.duplicate()?,
            precondition: self.precondition.clone(),
            watch: self.watch.clone(),
        }))
    }
}
