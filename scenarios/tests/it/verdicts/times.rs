//! A violation has one time, and counts what had happened by then.

use serde_json::Value;

use crate::support::folder::{Folder, assert_result};

#[test]
fn terminal_figure_and_json_have_the_same_time() {
    let folder = Folder::new("one-time");
    for name in [
        "es-isolated-primary@early-ack",
        "quorum-new-old-inversion",
        "lease-dual-primary-without",
        "mvcc-write-skew",
    ] {
        let (_, text, _) = folder.texts(&format!("{name} --no-files --detail full"));
        let (_, figure, _) = folder.texts(&format!("{name} --no-files --export svg=-"));
        let (_, json, _) = folder.texts(&format!("{name} --no-files --format json"));
        let outcome = &json.parse::<Value>().unwrap()[0];
        let results = outcome["invariants"].as_array().unwrap().iter();
        let first = results.filter_map(|result| result["at_ms"].as_f64()).reduce(f64::min).unwrap();
        assert!(first < outcome["simulated_ms"].as_f64().unwrap(), "{name}");
        let at = format!("at {} ms", first.round());
        assert!(text.contains(&at) && figure.contains(&at), "{name}: {at}\n{text}");
    }
}

#[test]
fn a_loss_counts_only_earlier_writes() {
    let words = "es-isolated-primary@early-ack";
    assert_result(&Folder::new("earlier"), words, 0, "lacks 1 of 1 acknowledged writes");
}

#[test]
fn shrink_drops_a_mutant_that_the_failure_does_not_need() {
    let folder = Folder::new("needless");
    let words =
        "shrink quorum-new-old-inversion --seed 0 --mutant count-duplicates --out small.json";
    let (code, out, notes) = folder.texts(words);
    assert!(code == 0 && out.contains("`count-duplicates` is not needed"), "{out}{notes}");
    assert!(!out.contains("the mutant"), "{out}");
    let file = std::fs::read_to_string(folder.0.join("small.json")).unwrap();
    assert!(file.parse::<Value>().unwrap()["run"]["systems"][0]["mutant"].is_null());
}
