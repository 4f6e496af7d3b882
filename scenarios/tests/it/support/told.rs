//! A recorded run, for tests on the times of its facts.

use scenarios::{Run, Scenario, prepare, run};
use sim_engine::{Duration, EventKind, Instant, Recording, Status};

pub(crate) struct Told(pub(crate) Run);

impl Told {
    /// Runs the first system of a scenario.
    pub(crate) fn of(scenario: &Scenario, mutant: Option<&str>, seed: u64) -> Self {
        let prepared = prepare(scenario, scenario.systems()[0], mutant);
        Self(run(&prepared.unwrap_or_else(|why| panic!("{why}")), seed, Recording::Everything))
    }

    /// The times at which a node has emitted a fact whose details contain `part`.
    pub(crate) fn times(&self, node: &str, name: &str, part: &str) -> Vec<Duration> {
        let nodes = &self.0.trace.node_list;
        let own = self.0.trace.events.iter().filter(|event| event.node == nodes.find(node));
        let matching = own.filter(|event| match &event.what {
            EventKind::Fact(fact) => fact.name == name && fact.details_text(nodes).contains(part),
            _ => false,
        });
        matching.map(|event| event.at - Instant::ZERO).collect()
    }

    pub(crate) fn violated(&self) -> Vec<&'static str> {
        let invariants = self.0.outcome.invariants.iter();
        let violated = invariants.filter(|invariant| invariant.status() == Status::Violated);
        violated.map(|invariant| invariant.name).collect()
    }
}
