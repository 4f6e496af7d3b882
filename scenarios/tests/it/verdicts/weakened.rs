//! What a setting gives up fails a template, and the failure names the setting.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::collections::BTreeSet;

use scenarios::registry::shipped;
use scenarios::{Scenario, randomized, run};
use serde::Deserialize;
use serde_json::Value;
use sim_engine::Recording;

use crate::support::folder::Folder;
use crate::support::selection::{every_system, sample, stride, systems};

/// The file of `new TEMPLATE --chaos` with changes that weaken one setting.
#[derive(Debug, Deserialize)]
struct Weakened {
    template: String,
    setting: String,
    sets: Vec<String>,
}

impl Weakened {
    fn all() -> Vec<Self> {
        serde_json::from_str(include_str!("../../testdata/weakened.json")).unwrap()
    }

    fn scenario(&self) -> Scenario {
        let folder = Folder::new("template");
        folder.run(&format!("new {} --chaos --out f.json", self.template));
        let scenario = shipped().load(folder.0.join("f.json").to_str().unwrap());
        scenario.unwrap().with_sets(&self.sets).unwrap()
    }
}

#[test]
fn sampled_weakened_settings_fail_under_their_names() {
    for weakened in Weakened::all().iter().step_by(stride(4)) {
        let folder = Folder::new("weakened");
        folder.file("f.json", &weakened.scenario().value().to_string());

        let words = "sweep f.json --seeds 2000 --fail-fast --no-files --format json";
        let (code, out, notes) = folder.texts(words);
        assert_eq!(code, 1, "{weakened:?}: {notes}");

        let summary: Value = serde_json::from_str(&out).unwrap();
        let messages = summary["violated"].to_string();
        let (_, blamed) = messages.split_once("caused by the ").unwrap_or_default();
        assert!(blamed.contains(&format!("`{}`", weakened.setting)), "{weakened:?}: {messages}");
    }
}

#[test]
fn each_setting_that_a_limit_declares_is_weakened() {
    let mut tried = BTreeSet::new();
    for weakened in Weakened::all() {
        let prepared = systems(&weakened.scenario()).remove(0);
        for limit in prepared.expectation.limits() {
            if limit.settings.contains(&weakened.setting.as_str()) {
                tried.insert((limit.reason, weakened.setting.clone()));
            }
        }
    }

    for (_, prepared) in every_system() {
        for limit in prepared.expectation.limits() {
            for setting in limit.settings {
                assert!(tried.contains(&(limit.reason, (*setting).to_owned())), "{limit:?}");
            }
        }
    }
}

#[test]
fn sampled_exemptions_are_declared_as_limits() {
    for (scenario, own) in every_system() {
        if scenario.file.chaos.is_none() || scenario.variant.is_some() {
            continue;
        }
        for seed in 0..sample(3, 100) {
            let prepared = randomized(scenario, &own.system, None, seed).unwrap().prepared;
            let results = run(&prepared, seed, Recording::Nothing).outcome.invariants;
            let proven =
                results.into_iter().filter_map(|it| Some((it.name, it.violation?.exemption?)));
            let given_up = prepared.exemptions.iter().map(|it| (it.invariant, it.reason));

            for (invariant, reason) in proven.chain(given_up) {
                let mut limits = prepared.expectation.limits().iter();
                let limit = limits.find(|limit| reason == limit.reason);
                let is_declared = limit.is_some_and(|limit| limit.invariants.contains(&invariant));
                assert!(is_declared, "{}, `{invariant}`: {reason}", own.protocol);
            }
        }
    }
}
