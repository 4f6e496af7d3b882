//! A setting that the program writes, it reads again with the same meaning.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::fs;

use scenarios::family::JUDGED;
use scenarios::registry::shipped;
use scenarios::{Problem, Scenario, concrete, prepare, randomized, run};
use serde_json::Value;
use sim_engine::{Digest, Recording};

use crate::support::selection::{is_protocol_selected, protocols, sample};

const ROOT: &str = env!("CARGO_MANIFEST_DIR");

/// The names and the defaults in the table of settings of a protocol's reference.
fn defaults(protocol: &str) -> Vec<(String, String)> {
    let pages = fs::read_dir(format!("{ROOT}/../docs/reference")).unwrap();
    let mut pages = pages.map(|entry| fs::read_to_string(entry.unwrap().path()).unwrap());
    let page = pages.find(|page| page.contains(&format!("\n`{protocol}`: "))).unwrap();
    let (_, section) = page.split_once("\n## Settings\n").unwrap();
    let table = section.split("\n## ").next().unwrap();
    let row = |line: &str| {
        let cells: Vec<&str> = line.split(" | ").collect();
        let name = cells.first()?.strip_prefix("| `")?.split('`').next()?;
        let in_column = cells.get(2)?.strip_prefix('`').and_then(|cell| cell.strip_suffix('`'));
        // A default that depends on a profile stands in the text.
        let in_text = line.split_once("Default: ").and_then(|(_, rest)| rest.split_once(';'));
        let in_text = in_text.map(|(first, _)| first.trim_matches('`'));
        let default = in_column.or(in_text.filter(|text| !text.contains(' ')))?;
        Some((name.to_owned(), default.to_owned()))
    };
    table.lines().filter_map(row).collect()
}

fn digest(scenario: &Scenario, system: &str, seed: u64) -> Result<Digest, Problem> {
    Ok(run(&prepare(scenario, system, None)?, seed, Recording::Nothing).outcome.digest)
}

#[test]
fn each_default_of_the_reference_is_a_setting_that_changes_nothing() {
    let mut wrong = Vec::new();
    for protocol in protocols().map(|entry| entry.name) {
        let text = fs::read_to_string(format!("{ROOT}/templates/{protocol}.json")).unwrap();
        let mut file = shipped().parse("plain.json", &text).unwrap().value().clone();
        // The groups and the map of `multi-raft` have no default.
        if let Some(config) = file["systems"][0].get_mut("config").and_then(Value::as_object_mut) {
            config.retain(|name, _| name == "groups" || name == "map");
        }
        let plain = shipped().parse("plain.json", &file.to_string()).unwrap();
        let system = plain.systems()[0];
        let defaults = defaults(protocol);
        assert!(!defaults.is_empty(), "{protocol}");
        for (name, default) in defaults {
            // A member brings its section into being, such as the script that keepalived tracks.
            let section = name.split_once('.').map(|(section, _)| format!("config.{section}={{}}"));
            let with_section = plain.clone().with_sets(&Vec::from_iter(section)).unwrap();
            let expected = digest(&with_section, system, 1).unwrap();
            // Each further change reads the earlier ones again.
            let sets = [format!("config.{name}={default}"), "seed=1".to_owned()];
            let found = plain.clone().with_sets(&sets).and_then(|set| digest(&set, system, 1));
            if found.as_ref().ok() != Some(&expected) {
                wrong.push(format!("{protocol}: {}: {found:?}", sets[0]));
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn an_option_in_its_own_unit_survives_a_later_change() {
    let sets = ["config.renewalPercentThreshold=0.49", "duration=1400s"];
    let scenario = shipped().load("registry-eureka-dead-instance").unwrap().with_sets(&sets);
    assert_eq!(scenario.unwrap().value()["systems"][0]["config"]["renewal_percent"], 49);
}

#[test]
fn sampled_a_run_with_random_settings_repeats_from_its_file() {
    for judged in JUDGED.iter().filter(|judged| is_protocol_selected(judged.protocol)) {
        // Options can follow the name.
        let scenario = shipped().load(judged.scenario.split(' ').next().unwrap()).unwrap();
        for system in scenario.systems() {
            for seed in 0..sample(3, 12) {
                let drawn = randomized(&scenario, system, None, seed).unwrap();
                let text = concrete(&drawn.scenario, &drawn.prepared, seed).unwrap().to_string();
                let written = shipped().parse("written.json", &text);
                let again = written.and_then(|written| digest(&written, system, seed));
                let first = digest(&drawn.scenario, system, seed).unwrap();
                assert_eq!(again.unwrap(), first, "{} with seed {seed}", judged.scenario);
            }
        }
    }
}
