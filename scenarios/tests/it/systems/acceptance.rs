//! What every protocol must satisfy. The runs are those of its scenarios, so a new protocol needs
//! no test of its own for this: a scenario with random faults is sufficient.
//!
//! `catalog.rs` checks that every scenario meets its expectation, and `mutant_seeds.rs` that
//! every mutant is caught.

use std::collections::BTreeMap;

use scenarios::registry::{self, Entry};
use scenarios::{Prepared, Scenario, randomized, run};
use serde_json::Value;
use sim_engine::{FactView, InvariantInfo, Recording};

use crate::support::selection::{protocols, scenarios, systems};

/// Seeds for a protocol under random faults, divided among its scenarios.
const SEEDS: u64 = 200;
/// Seeds for a protocol with random settings.
const SEEDS_OF_SETTINGS: u64 = 20;

/// A system of a scenario that runs a protocol without a mutant and expects no violation.
pub(crate) struct Stage {
    pub(crate) scenario: Scenario,
    pub(crate) prepared: Prepared,
    pub(crate) is_random: bool,
}

pub(crate) fn stages(protocol: &Entry) -> Vec<Stage> {
    let mut stages = Vec::new();
    for scenario in scenarios().iter().filter(|it| it.source().contains(protocol.name)) {
        for prepared in systems(scenario) {
            let is_clean = prepared.mutant.is_none() && prepared.expectation.violates().is_empty();
            if prepared.protocol == protocol.name && is_clean {
                let is_random = !scenario.value()["chaos"].is_null();
                stages.push(Stage { scenario: scenario.clone(), prepared, is_random });
            }
        }
    }
    assert!(stages.iter().any(|stage| stage.is_random), "{}: no random faults", protocol.name);
    stages
}

/// The invariants that at least a tenth of the seeds exercise. All seeds meet the expectation.
fn often_exercised(stage: &Stage, seeds: u64) -> Vec<&'static str> {
    let mut counts = BTreeMap::<_, u64>::new();
    let is_often = |count: &u64| count * 10 >= seeds;
    for seed in 0..seeds {
        if counts.values().filter(|it| is_often(it)).count() == stage.prepared.invariants.len() {
            break;
        }
        let run = run(&stage.prepared, seed, Recording::Nothing);
        // As in a sweep, a fact of `reaches` need not occur in each seed.
        let unmet = run.unmet().into_iter().filter(|why| !why.starts_with("no node emitted"));
        assert_eq!(unmet.collect::<Vec<_>>(), [""; 0], "{}, seed {seed}", stage.prepared.scenario);
        for invariant in run.outcome.invariants.iter().filter(|it| it.exercised > 0) {
            *counts.entry(invariant.name).or_default() += 1;
        }
    }
    counts.into_iter().filter(|(_, n)| is_often(n)).map(|(name, _)| name).collect()
}

#[test]
fn invariants_hold_and_are_exercised_under_random_faults() {
    let mut rare = Vec::new();
    for protocol in protocols() {
        let stages = random_stages(protocol);
        let seeds = SEEDS.div_ceil(u64::try_from(stages.len()).unwrap());
        let own = protocol.invariants.iter().filter(|info| !is_inherited(protocol, info));
        let mut missing: Vec<&str> = own.map(|info| info.name).collect();
        // `.ci/run` sweeps all scenarios; here, the first ones are often enough.
        for stage in &stages {
            let often = often_exercised(stage, seeds);
            missing.retain(|name| !often.contains(name));
            if missing.is_empty() {
                break;
            }
        }
        rare.extend(missing.into_iter().map(|name| (protocol.name, name)));
    }
    assert!(rare.is_empty(), "no random scenario exercises these in 10 % of its seeds: {rare:?}");
}

fn random_stages(protocol: &Entry) -> Vec<Stage> {
    stages(protocol).into_iter().filter(|stage| stage.is_random).collect()
}

/// A scenario that draws every kind of fault that the protocol survives.
fn complete_stage(protocol: &Entry) -> Stage {
    let is_complete = |stage: &Stage| {
        let Some(chaos) = &stage.scenario.file.chaos else { return false };
        protocol.survives.iter().all(|kind| chaos.kinds.contains(&(*kind).to_owned()))
    };
    let found = random_stages(protocol).into_iter().find(is_complete);
    found.unwrap_or_else(|| panic!("{}: no scenario draws all of SURVIVES", protocol.name))
}

/// Invalid settings are drawn again, so a value that is never valid would go unnoticed.
#[test]
fn random_settings_reach_every_value_and_violate_nothing() {
    let mut failures = Vec::new();
    for protocol in protocols() {
        let Stage { scenario, prepared, .. } = complete_stage(protocol);
        let values =
            protocol.settings.iter().flat_map(|it| it.values.iter().map(|v| (it.name, *v)));
        let mut missing: Vec<(&str, Value)> =
            values.map(|(name, it)| (name, it.parse().unwrap_or_else(|_| it.into()))).collect();
        for seed in 0..SEEDS {
            if seed >= SEEDS_OF_SETTINGS && missing.is_empty() {
                break;
            }
            let drawn = randomized(&scenario, &prepared.system, None, seed).unwrap();
            for (path, value) in &drawn.changes {
                missing.retain(|(name, wanted)| !(path.ends_with(name) && value == wanted));
            }
            if seed < SEEDS_OF_SETTINGS {
                let unmet = run(&drawn.prepared, seed, Recording::Nothing).unmet().into_iter();
                failures.extend(unmet.map(|why| format!("{} {seed}: {why}", prepared.scenario)));
            }
        }
        failures.extend(missing.iter().map(|it| format!("{}: never {it:?}", protocol.name)));
    }
    assert!(failures.is_empty(), "{failures:#?}");
}

/// Returns true if an earlier protocol has the same invariant.
pub(crate) fn is_inherited(protocol: &Entry, info: &InvariantInfo) -> bool {
    let earlier = registry::ALL.iter().take_while(|other| other.name != protocol.name);
    earlier.flat_map(|other| other.invariants).any(|other| other == info)
}

/// What is wrong with a fact in a figure.
pub(crate) fn flaw(protocol: &Entry, fact: &FactView) -> Option<String> {
    let name = fact.name;
    if !protocol.facts.contains(&name) {
        return Some(format!("`{name}` is not in the list of facts"));
    }
    let Some(caption) = &fact.caption else {
        return (fact.weight >= 60).then(|| format!("`{name}` has no caption"));
    };
    let placeholders = caption.template.split('{').skip(1).filter_map(|it| it.split('}').next());
    let mut unknown = placeholders
        .filter(|it| *it != "node" && caption.values.iter().all(|(value, _)| value != it));
    unknown.next().map(|it| format!("the caption of `{name}` has no value for `{{{it}}}`"))
}

/// Random settings consider every field of a configuration.
#[test]
fn each_setting_is_drawn_or_fixed_for_a_reason() {
    let schema: Value = registry::shipped().long_schema();
    let systems = schema["$defs"]["SystemFile"]["allOf"].as_array().unwrap();
    for protocol in protocols() {
        let is_own =
            |system: &&Value| system["if"]["properties"]["protocol"]["const"] == protocol.name;
        let system = systems.iter().find(is_own).unwrap();
        let config = &system["then"]["properties"]["config"];
        let defined = config["$ref"].as_str().and_then(|path| schema.pointer(&path[1..]));
        let fields = defined.unwrap_or(config)["properties"].as_object().unwrap();
        let own = fields.iter().filter(|(_, field)| field.get("x-setting").is_none());
        let mut expected: Vec<&str> = own.map(|(name, _)| name.as_str()).collect();
        let mut settings: Vec<&str> = protocol.settings.iter().map(|one| one.name).collect();

        // This one only serves old failure files, so no seed draws it.
        expected.retain(|name| *name != "restart_notice");
        expected.sort_unstable();
        settings.sort_unstable();
        assert_eq!(settings, expected, "SETTINGS of {}", protocol.name);
        for setting in protocol.settings {
            let is_fixed = setting.values.is_empty();
            assert_eq!(is_fixed, !setting.reason.is_empty(), "{} {}", protocol.name, setting.name);
        }
    }
}
