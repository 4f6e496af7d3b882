//! A concrete scenario has the same run as the seed from which it was made.

use scenarios::registry::shipped;
use scenarios::{Prepared, Scenario, concrete, prepare, run};
use sim_engine::{ChaosKind, Outcome, Recording};

fn written(scenario: &Scenario, system: &Prepared, seed: u64) -> String {
    concrete(scenario, system, seed).unwrap_or_else(|why| panic!("{why}")).to_string()
}

/// Compares the runs of a random and a concrete scenario for each system.
fn assert_same(scenario: &Scenario, seed: u64) -> usize {
    let mut steps = 0;
    for system in scenario.systems() {
        let random = prepare(scenario, system, None).unwrap_or_else(|why| panic!("{why}"));
        let text = written(scenario, &random, seed);
        let parsed = shipped().parse("written.json", &text).unwrap_or_else(|why| panic!("{why}"));
        let written = prepare(&parsed, system, None).unwrap_or_else(|why| panic!("{why}"));
        // All steps of a concrete scenario are optional, so none is reported as idle.
        let outcome = |prepared| Outcome {
            steps_without_effect: Vec::new(),
            ..run(prepared, seed, Recording::Nothing).outcome
        };
        assert_eq!(outcome(&random), outcome(&written), "{}, seed {seed}", scenario.label());
        steps += text.matches(r#""may_miss":true"#).count();
    }
    steps
}

#[test]
fn concrete_scenario_has_the_same_run() {
    for scenario in crate::support::selection::scenarios() {
        assert_same(scenario, 1);
    }
}

#[test]
fn concrete_random_faults_have_the_same_run() {
    for kind in ChaosKind::ALL {
        let sets = [format!("chaos.kinds=[\"{}\"]", kind.name()), "expect={}".to_owned()];
        let scenario = shipped().load("raft-chaos").unwrap().with_sets(&sets).unwrap();
        assert!(assert_same(&scenario, 3) > 5, "{} is drawn", kind.name());
    }
    let all = ChaosKind::ALL.map(|kind| format!("\"{}\"", kind.name())).join(",");
    let scenario = shipped().load("raft-chaos").unwrap();
    let scenario = scenario.with_sets(&[format!("chaos.kinds=[{all}]")]).unwrap();
    (0..6).for_each(|seed| assert!(assert_same(&scenario, seed) > 0, "something is drawn"));
}
