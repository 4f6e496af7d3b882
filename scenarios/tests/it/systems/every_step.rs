//! An invariant declares the steps that it reads. With all other steps, its result is the same.

use scenarios::family::JUDGED;
use scenarios::registry::shipped;
use scenarios::{randomized, run};
use sim_engine::{InvariantResult, Outcome, Recording, Status};

use crate::support::selection::{is_protocol_selected, sample};

/// These check a state at each step that they are shown, or at the first one after an interval.
const COUNTING_STEPS: [&str; 3] = ["epoch-order", "lock-validity", "silence-is-noticed"];

fn verdicts(outcome: &Outcome) -> Vec<(&'static str, Status, Option<&'static str>)> {
    let verdict = |result: &InvariantResult| {
        let status = Some(result.status()).filter(|status| *status != Status::NotExercised);
        let limit = result.violation.as_ref().and_then(|violation| violation.exemption);
        (result.name, status.unwrap_or(Status::Held), limit)
    };
    outcome.invariants.iter().map(verdict).collect()
}

/// How often each invariant was exercised. A violation can be found some steps later.
fn counts(outcome: &Outcome) -> Vec<(&'static str, u64)> {
    let held = outcome.invariants.iter().filter(|result| result.violation.is_none());
    let comparable = held.filter(|result| !COUNTING_STEPS.contains(&result.name));
    comparable.map(|result| (result.name, result.exercised)).collect()
}

#[test]
fn sampled_runs_of_all_protocols_have_the_same_verdicts_with_every_step() {
    for judged in JUDGED.iter().filter(|judged| is_protocol_selected(judged.protocol)) {
        let scenario = shipped().load(judged.scenario.split(' ').next().unwrap()).unwrap();
        let mut systems = scenario.file.systems.iter();
        let system = systems.find(|system| system.protocol == judged.protocol).unwrap();
        let protocols = scenarios::registry::ALL.iter();
        let own = protocols.filter(|protocol| protocol.name == judged.protocol);
        let mutants = own.flat_map(|protocol| protocol.mutants).map(|info| Some(info.mutant.0));
        // Mutants make sure that there are violations to compare.
        let cases = std::iter::once(None).chain(mutants).cycle();
        for (seed, mutant) in (0..sample(3, 100)).zip(cases) {
            let prepared = randomized(&scenario, &system.name, mutant, seed).unwrap().prepared;
            let as_declared = run(&prepared, seed, Recording::Nothing).outcome;
            let with_all = prepared.with_every_step(seed);
            let context = format!("{} seed {seed} {mutant:?}", judged.scenario);
            assert_eq!(verdicts(&as_declared), verdicts(&with_all), "{context}");
            assert_eq!(counts(&as_declared), counts(&with_all), "{context}");
        }
    }
}
