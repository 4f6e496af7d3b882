//! Checks that invariants declare every step that they depend on.

use std::fmt::Debug;

use protocols::compiled::Compiled;
use sim_engine::{InvariantResult, Outcome, Spec};

/// Runs a simulation twice, the second time with all invariants checked after every step. The
/// results must be equal.
pub(crate) fn no_invariant_misses_a_step<P: Compiled>(
    spec: impl Fn() -> Spec<P::Node>,
    context: impl Debug,
) {
    let as_declared = spec();
    let mut every_step = spec();
    every_step.options.checks_every_step = true;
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
