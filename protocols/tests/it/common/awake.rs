//! Checks that invariants declare every step that they depend on.

use std::fmt::Debug;

use protocols::compiled::Compiled;
use sim_engine::{
    Delivery, End, Instant, Invariant, InvariantResult, Look, Node, NodeId, Outcome, Reads,
    Recovery, Spec, Violation,
};

/// An invariant that is checked after every step, whatever it declares.
#[derive(Debug)]
struct EveryStep<N: Node>(Box<dyn Invariant<N>>);

impl<N: Node> Invariant<N> for EveryStep<N> {
    fn name(&self) -> &'static str {
        self.0.name()
    }

    fn look(&mut self, look: &Look<'_, N>) -> Result<(), Violation> {
        self.0.look(look)
    }

    fn reads(&self, config: &N::Config) -> Reads {
        let is_checked = self.0.reads(config) != Reads::NOTHING;
        if is_checked { Reads::STEPS } else { Reads::NOTHING }
    }

    fn reads_deliveries(&self) -> bool {
        self.0.reads_deliveries()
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

    fn at_end(&mut self, end: &End<'_, N>) -> Result<(), Violation> {
        self.0.at_end(end)
    }

    fn exercised(&self) -> u64 {
        self.0.exercised()
    }
}

/// Runs a simulation twice, the second time with all invariants checked after every step. The
/// results must be equal.
pub(crate) fn no_invariant_misses_a_step<P: Compiled>(
    spec: impl Fn() -> Spec<P::Node>,
    context: impl Debug,
) {
    let as_declared = spec();
    let mut every_step = spec();
    let wrap = |invariant| -> Box<dyn Invariant<P::Node>> { Box::new(EveryStep(invariant)) };
    every_step.invariants = every_step.invariants.into_iter().map(wrap).collect();
    let [as_declared, every_step] =
        [as_declared, every_step].map(|spec| results(P::execute(spec, None).0));
    assert_eq!(as_declared, every_step, "{context:?}");
}

/// The result of each invariant. A violation in volatile state can be found some steps later, so
/// neither its time nor the number of checks up to it is compared.
fn results(outcome: Outcome) -> Vec<(&'static str, Option<u64>, Option<String>)> {
    let result = |it: InvariantResult| {
        let exercised = it.violation.is_none().then_some(it.exercised);
        (it.name, exercised, it.violation.map(|violation| violation.why))
    };
    outcome.invariants.into_iter().map(result).collect()
}
