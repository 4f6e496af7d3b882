//! The reasons of outages are checked by experiment: a wait shrinks with its setting.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]
#![expect(clippy::float_arithmetic, reason = "lengths in JSON have fractions of milliseconds")]

use std::ops::Range;

use serde_json::{Value, json};

use crate::folder::Folder;

const CHAOS: [&str; 6] =
    ["raft-chaos", "zab-chaos", "sentinel-chaos", "redis-cluster-chaos", "kafka-chaos", "es-chaos"];

/// The outages of some runs, as `outcome.json` has them.
struct Outages(Vec<Value>);

impl Outages {
    fn of(scenario: &str, changes: &[String], seeds: Range<u64>) -> Self {
        let folder = Folder::new("outages");
        let of_seed = |seed| {
            let words = format!("{scenario} --seed {seed} --no-files --format json");
            let options = changes.iter().flat_map(|change| ["--set", change]);
            let output = folder.command(&words).args(options).output().unwrap();
            let outcome: Value = serde_json::from_slice(&output.stdout)
                .unwrap_or_else(|_| panic!("{}", String::from_utf8_lossy(&output.stderr)));
            outcome[0]["outages"].as_array().unwrap().clone()
        };
        Self(seeds.flat_map(of_seed).collect())
    }

    fn parts(&self) -> impl Iterator<Item = &Value> {
        self.0.iter().flat_map(|outage| outage["parts"].as_array().unwrap())
    }

    fn millis(&self, fits: impl Fn(&Value) -> bool) -> f64 {
        self.parts().filter(|part| fits(part)).map(|part| part["length_ms"].as_f64().unwrap()).sum()
    }

    fn share(&self, fits: impl Fn(&Value) -> bool) -> f64 {
        self.millis(fits) / self.millis(|_| true)
    }
}

/// The value of a setting, if a part is a wait for it.
fn value_of<'p>(part: &'p Value, setting: &str) -> Option<&'p str> {
    let (name, value) = part["setting"].as_str()?.split_once(' ')?;
    (name == setting && part["kind"] == "wait").then_some(value)
}

/// Half of `400`, `2s` or `150ms..300ms`, for `--set`.
fn half(value: &str) -> Value {
    if let Some((min, max)) = value.split_once("..") {
        return json!({ "min": half(min), "max": half(max) });
    }
    let digits = value.trim_end_matches(char::is_alphabetic);
    let number: u64 = digits.parse().unwrap();
    match &value[digits.len()..] {
        "" => json!(number / 2),
        "s" => json!(format!("{}ms", number * 500)),
        unit => json!(format!("{}{unit}", number / 2)),
    }
}

/// Replaces the random faults of a chaos scenario, and its workload by one client that writes.
fn scripted(steps: &Value, keys: Option<&Value>) -> Vec<String> {
    let keys = keys.cloned().unwrap_or_else(|| json!(["x", "y"]));
    let workload = json!([
        { "clients": "c1", "from": "1s", "every": "20ms", "keys": keys, "mix": { "write": 1 } }
    ]);
    let fixed = ["chaos=null", "duration=12s"].map(str::to_owned);
    fixed.into_iter().chain([format!("workload={workload}"), format!("steps={steps}")]).collect()
}

/// An experiment with `steps` must shorten the wait and the outages. One without them keeps the
/// random faults, which another setting changes, so only its mean wait is compared.
#[test]
#[cfg_attr(unoptimized, ignore = "many seeds: cargo test --release")]
fn each_wait_shrinks_if_its_setting_is_halved() {
    let experiments: Vec<Value> =
        serde_json::from_str(include_str!("../testdata/outages/waits.json")).unwrap();
    let mut wrong = Vec::new();
    for experiment in &experiments {
        let scenario = experiment["scenario"].as_str().unwrap();
        let is_scripted = experiment["steps"].is_array();
        let script = experiment.get("steps").map(|steps| scripted(steps, experiment.get("keys")));
        let mut changes = script.unwrap_or_default();
        let config = experiment["config"].as_object().into_iter().flatten();
        changes.extend(config.map(|(name, value)| format!("config.{name}={value}")));
        let seeds = if is_scripted { 0..4 } else { 0..16 };
        let before = Outages::of(scenario, &changes, seeds.clone());
        for setting in experiment["settings"].as_array().unwrap() {
            let setting = setting.as_str().unwrap();
            let Some(value) = before.parts().find_map(|part| value_of(part, setting)) else {
                wrong.push(format!("{scenario}: no wait for {setting}"));
                continue;
            };
            let halved = [&changes[..], &[format!("config.{setting}={}", half(value))]].concat();
            let after = Outages::of(scenario, &halved, seeds.clone());
            let is_wait = |part: &Value| value_of(part, setting).is_some();
            let [wait, shorter] = [&before, &after].map(|outages| {
                let count = outages.parts().filter(|part| is_wait(part)).count().max(1);
                let divisor = if is_scripted { 1 } else { u32::try_from(count).unwrap() };
                outages.millis(is_wait) / f64::from(divisor)
            });
            let [whole, rest] = [&before, &after].map(|outages| outages.millis(|_| true));
            if shorter > 0.8 * wait || (is_scripted && rest >= whole) {
                wrong.push(format!("{scenario} {setting}: {wait} → {shorter}, {whole} → {rest}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
#[cfg_attr(unoptimized, ignore = "many seeds: cargo test --release")]
fn random_faults_leave_little_unexplained() {
    for scenario in CHAOS {
        let outages = Outages::of(scenario, &[], 0..12);
        for outage in &outages.0 {
            let parts = Outages(vec![outage.clone()]).millis(|_| true);
            assert!((parts - outage["length_ms"].as_f64().unwrap()).abs() < 0.01, "{outage}");
        }
        let unknown = outages.share(|part| part["kind"] == "unknown");
        let work = outages.share(|part| part["kind"] == "work");
        assert!(unknown < 0.05 && work < 0.2, "{scenario}: {unknown}, {work}");
    }
}

#[test]
fn elections_that_a_fault_dooms_count_for_the_fault() {
    let steps = json!([{ "at": "2s", "do": { "cut": { "from": "server" } }, "lasts": "3s" }]);
    let outages = Outages::of("raft-chaos", &scripted(&steps, None), 0..2);
    let share = outages.share(|part| part["kind"] == "fault");
    assert!(share > 0.8, "{share}");
}

#[test]
fn a_late_message_is_no_work_if_several_faults_overlap_it() {
    let stall = json!([
        { "at": "2s", "do": { "delay": { "takes": "60ms" } }, "lasts": "1s" },
        { "at": "2s", "do": { "loss": { "rate": "0.1%" } }, "lasts": "5ms",
          "repeat": { "every": "50ms", "times": 20 } },
    ]);
    let outages = Outages::of("kafka-chaos", &scripted(&stall, None), 0..2);
    let work = outages.share(|part| part["kind"] == "work");
    assert!(work < 0.2, "{:?}", outages.0);
}

#[test]
fn an_outage_without_an_end_names_the_voters_that_are_found() {
    let steps = json!([{ "at": "2s", "do": { "crash": { "nodes": ["n1", "n2", "n3"] } } }]);
    for scenario in ["raft-chaos", "zab-chaos", "es-chaos"] {
        let outages = Outages::of(scenario, &scripted(&steps, None), 0..1);
        let lack = "needs a majority of the voters n1, n2, n3, n4, n5, and finds n4, n5";
        let share = outages.share(|part| part["why"].as_str().unwrap().ends_with(lack));
        assert!(share > 0.7, "{scenario}: {:#?}", outages.0);
        assert_eq!(outages.0.last().unwrap()["has_ended"], false);
    }
}

#[test]
fn incidents_are_put_down_to_their_causes() {
    let mut wrong = Vec::new();
    for (name, cause, least) in [
        ("kafka-all-lose-power", "A is down", 0.7),
        ("kafka-client-cut-off", "TCP pauses before it repeats a lost packet to A", 0.05),
        ("kafka-last-member-gone", "p0 needs A as its leader", 0.8),
        ("cluster-master-loses-power", "waits for a pong of n1", 0.8),
        ("cluster-shard-gone", "slot 5461 needs one of n2, n5 as its master", 0.9),
        ("cluster-successor-restarts", "node4 is down", 0.55),
        ("cluster-successor-restarts", "refuses commands for a while after its start", 0.05),
        ("sentinel-no-replica", "none of r2, r3 qualifies", 0.9),
        ("sentinel-quorum-gone", "s1 waits for a reply of the master r1", 0.29),
        ("es-slow-replica", "d2 has a disk fault", 0.9),
        ("es-both-copies-gone", "it needs a copy of d1", 0.95),
        ("etcd-all-down", "e1, e2 and e3 are down", 0.95),
    ] {
        let file = format!("{}/tests/testdata/outages/{name}.json", env!("CARGO_MANIFEST_DIR"));
        let outages = Outages::of(&file, &[], 42..43);
        let share = outages.share(|part| part["why"].as_str().unwrap().contains(cause));
        wrong.extend((share < least).then(|| format!("{name}: {:?}", outages.0)));
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

/// `sentinel3` decides the same 2 ms later, but its connection closes before the command arrives.
#[test]
fn lost_writes_are_put_down_to_the_sentinel_whose_command_arrived() {
    let folder = Folder::new("outages");
    folder.file("cut.json", include_str!("../testdata/outages/sentinel-master-cut-off.json"));
    let (_, out, _) = folder.texts("cut.json --no-files");
    assert!(out.contains("sentinel2 has known for 10000 ms"), "{out}");
}
