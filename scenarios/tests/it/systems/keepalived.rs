//! The recordings of keepalived conform, and changed ones do not.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::path::Path;

use serde_json::{Value, json};

use crate::support::folder::Folder;

const RECORDINGS: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/tests/testdata/recordings/keepalived");

fn recording(case: &str) -> Value {
    let path = Path::new(RECORDINGS).join(format!("keepalived-{case}-1.json"));
    std::fs::read_to_string(path).unwrap().parse().unwrap()
}

#[track_caller]
fn assert_conformity(recording: &Value, flags: &str, code: i32, part: &str) {
    let folder = Folder::new("keepalived");
    folder.file("r.json", &recording.to_string());
    let (found, out, notes) = folder.texts(&format!("conform r.json --seeds 50 {flags}"));
    assert!(found == code && out.contains(part), "{found}: {out}{notes}");
}

#[test]
fn vrrp_conforms_to_all_recordings() {
    let files = std::fs::read_dir(RECORDINGS).unwrap().map(|entry| entry.unwrap().path());
    let output =
        Folder::new("keepalived").command("conform --seeds 50").args(files).output().unwrap();
    let out = String::from_utf8(output.stdout).unwrap();
    assert!(output.status.success() && out.contains("14 of 14 recordings conform"), "{out}");
}

#[test]
fn vrrp_does_not_conform_with_another_skew() {
    let mut changed = recording("clean-stop");
    changed["config"]["priority"]["r2"] = json!(130);
    assert_conformity(&changed, "", 1, "✕ timer of r2 #1");
    assert_conformity(&recording("master-killed"), "--mutant no-skew", 1, "takeover-on-time");
}

#[test]
fn vrrp_has_the_outage_only_if_the_winner_advertises_first() {
    let mut changed = recording("cut-winner-first");
    changed["config"]["higher_prio_send_advert"] = json!(true);
    assert_conformity(&changed, "", 1, "✕ longest time without service");
}

#[test]
fn vrrp_compares_priorities_and_the_timer_after_a_cut() {
    let mut changed = recording("track-weight");
    changed["config"]["weight"] = json!(-80);
    assert_conformity(&changed, "", 1, "priorities in the adverts of r1");
    let mut changed = recording("cut-loser-first");
    changed["config"]["priority"]["r2"] = json!(20);
    assert_conformity(&changed, "", 1, "✕ timer of r2 #1");
}
