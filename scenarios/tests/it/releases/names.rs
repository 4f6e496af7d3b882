//! Names of scenarios, variants, systems, invariants, facts and mutants.

use std::collections::{BTreeMap, BTreeSet};

use scenarios::registry::shipped;
use scenarios::{Scenario, catalog, prepare};
use serde_json::{Value, json};

use super::Release;

type Lists = BTreeMap<String, Vec<String>>;

#[test]
fn scenarios_and_variants_load_with_their_systems() {
    let releases = Release::with_current_names();
    let all: BTreeSet<_> =
        releases.iter().flat_map(|release| release.json::<Lists>("catalog.json")).collect();
    let mut loaded = BTreeMap::new();
    for (label, systems) in &all {
        let (name, variant) = label.split_once('@').unwrap_or((label, ""));
        let mut scenario =
            loaded.entry(name).or_insert_with(|| shipped().load(name).unwrap()).clone();
        if !variant.is_empty() {
            scenario = scenario.at_variant(variant).unwrap();
        }
        for system in systems {
            assert!(scenario.systems().contains(&system.as_str()), "{label}: {system}");
        }
    }
}

/// The first scenario of the catalog that has only this protocol.
fn scenario_of(protocol: &str) -> Scenario {
    let mention = json!(protocol).to_string();
    let mut entries = catalog::ALL.iter().filter(|entry| entry.text.contains(&mention));
    let entry = entries.find(|entry| {
        let file: Value = serde_json::from_str(entry.text).unwrap();
        file["systems"].as_array().unwrap().iter().all(|system| system["protocol"] == protocol)
    });
    shipped().load(entry.unwrap().name).unwrap()
}

#[test]
fn scenarios_can_name_every_invariant_fact_and_mutant() {
    for release in Release::with_current_names() {
        let names: Lists = release.json("names.json");
        for protocol in names.keys().filter_map(|key| key.strip_suffix(" invariants")) {
            let list = |kind: &str| &names[&format!("{protocol} {kind}")];
            let expect = json!({"holds": list("invariants"), "reaches": list("facts")});
            let scenario = scenario_of(protocol);
            let scenario = scenario.with_sets(&[format!("systems.0.expect={expect}")]).unwrap();
            let prepared = prepare(&scenario, scenario.systems()[0], None).unwrap();
            assert_eq!(prepared.expectation.reaches(), list("facts"));
            let known = scenarios::registry::find(protocol).unwrap().mutants;
            for mutant in list("mutants") {
                assert!(known.iter().any(|info| info.mutant.0 == mutant), "{protocol}: {mutant}");
            }
        }
    }
}
