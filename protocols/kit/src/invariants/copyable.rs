//! Invariants that can be copied in the middle of a run, so that `explore` can share its beginning.

use sim_engine::{
    Delivery, Duration, End, Instant, Invariant, Look, Meaning, Node, NodeId, Reads, Recovery,
    Violation,
};

/// Boxes an invariant, and implements [`Invariant::duplicate`] with its `Clone`.
pub fn copyable<N: Node, I: Invariant<N> + Clone + 'static>(invariant: I) -> Box<dyn Invariant<N>> {
    Box::new(Copyable(invariant))
}

#[derive(Debug)]
struct Copyable<I>(I);

#[deny(clippy::missing_trait_methods, reason = "a default would drop a part of the check")]
impl<N: Node, I: Invariant<N> + Clone + 'static> Invariant<N> for Copyable<I> {
    fn duplicate(&self) -> Option<Box<dyn Invariant<N>>> {
        Some(copyable(self.0.clone()))
    }

    fn name(&self) -> &'static str {
        self.0.name()
    }

    fn look(&mut self, look: &Look<'_, N>) -> Result<(), Violation> {
        self.0.look(look)
    }

    fn reads(&self, config: &N::Config) -> Reads {
        self.0.reads(config)
    }

    fn reads_role(&self, role: &N::Role) -> bool {
        self.0.reads_role(role)
    }

    fn reads_deliveries(&self) -> bool {
        self.0.reads_deliveries()
    }

    fn deliveries(&self, config: &N::Config) -> Reads {
        self.0.deliveries(config)
    }

    fn delivered(&mut self, delivery: &Delivery<'_, N>) {
        self.0.delivered(delivery);
    }

    fn commanded(&mut self, at: Instant, node: NodeId, command: &N::Admin) {
        self.0.commanded(at, node, command);
    }

    fn recovery(&mut self, recovery: &Recovery<'_, N>) -> Result<(), Violation> {
        self.0.recovery(recovery)
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.0.suspension_reason()
    }

    fn at_end(&mut self, end: &End<'_, N>) -> Result<(), Violation> {
        self.0.at_end(end)
    }

    fn extension(&self) -> Option<Duration> {
        self.0.extension()
    }

    fn is_undecided(&self) -> bool {
        self.0.is_undecided()
    }

    fn measured(&self) -> Option<(&'static str, u64)> {
        self.0.measured()
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.0.meanings()
    }

    fn exercised(&self) -> u64 {
        self.0.exercised()
    }
}
