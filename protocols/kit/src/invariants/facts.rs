//! Invariants that check one fact after the other.

use std::fmt::Debug;

use sim_engine::{
    Delivery, EventId, Invariant, InvariantInfo, Look, Meaning, Node, Reads, Violation,
};

use super::copyable::copyable;

/// A condition on the facts of a run. [`each_fact`] turns it into an [`Invariant`].
pub trait FactInvariant<N: Node>: Debug + Default + 'static {
    /// The description.
    const INFO: InvariantInfo;

    /// Whether the engine calls [`note_delivery`](Self::note_delivery).
    const READS_DELIVERIES: bool = false;

    /// Declares the topics of the facts that matter, so that the engine skips other steps.
    fn reads(_config: &N::Config) -> Reads {
        Reads::FACTS
    }

    /// See [`Invariant::reads_role`].
    fn reads_facts_of(_role: &N::Role) -> bool {
        true
    }

    /// See [`Invariant::deliveries`].
    fn deliveries(_config: &N::Config) -> Reads {
        Reads::MESSAGES
    }

    /// Records a message that a later fact may depend on. See [`Invariant::delivered`].
    fn note_delivery(&mut self, _delivery: &Delivery<'_, N>) {}

    /// Checks a fact that the node `look.node` emitted.
    fn check(&mut self, fact: &N::Fact, event: EventId, look: &Look<'_, N>) -> Checked;

    /// See [`Invariant::meanings`].
    fn meanings(&self) -> Vec<Meaning> {
        Vec::new()
    }
}

/// The result of a check: whether the condition applied to the fact.
pub type Checked = Result<bool, Violation>;

/// Creates the invariant for a run.
pub fn each_fact<N: Node, I: FactInvariant<N>>() -> Box<dyn Invariant<N>> {
    Box::new(EachFact { condition: I::default(), exercised: 0 })
}

/// Like [`each_fact`], and [`copyable`].
pub fn copyable_fact<N: Node, I: FactInvariant<N> + Clone>() -> Box<dyn Invariant<N>> {
    copyable(EachFact { condition: I::default(), exercised: 0 })
}

#[derive(Clone, Debug)]
struct EachFact<I> {
    condition: I,
    exercised: u64,
}

impl<N: Node, I: FactInvariant<N>> Invariant<N> for EachFact<I> {
    fn name(&self) -> &'static str {
        I::INFO.name
    }

    fn reads(&self, config: &N::Config) -> Reads {
        I::reads(config)
    }

    fn reads_role(&self, role: &N::Role) -> bool {
        I::reads_facts_of(role)
    }

    fn reads_deliveries(&self) -> bool {
        I::READS_DELIVERIES
    }

    fn deliveries(&self, config: &N::Config) -> Reads {
        I::deliveries(config)
    }

    fn delivered(&mut self, delivery: &Delivery<'_, N>) {
        self.condition.note_delivery(delivery);
    }

    fn look(&mut self, look: &Look<'_, N>) -> Result<(), Violation> {
        for (event, fact) in look.facts() {
            let result = self.condition.check(fact, event, look);
            self.exercised += u64::from(!matches!(result, Ok(false)));
            result?;
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.condition.meanings()
    }
}
