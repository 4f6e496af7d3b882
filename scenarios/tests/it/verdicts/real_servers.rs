//! Scenarios that expect what real servers have done. `.ci/real` plays them again.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use partitura::internal::failure::Failure;
use serde_json::{Value, json};

use crate::support::folder::{Folder, assert_result};

const CASES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/testdata/real-servers");

fn one_way_cut() -> Value {
    let text = std::fs::read_to_string(format!("{CASES}/one-way-cut.json")).unwrap();
    let mut run: Value = text.parse().unwrap();
    run["expect"] = json!({"holds": ["acknowledged-writes-survive"]});
    run
}

#[test]
fn the_models_do_what_real_servers_have_done() {
    let folder = Folder::new("real-servers");
    for entry in std::fs::read_dir(CASES).unwrap() {
        let text = std::fs::read_to_string(entry.unwrap().path()).unwrap();
        assert_result(folder.file("s.json", &text), "s.json", 0, "✓ passed");
    }
}

#[test]
fn a_proxy_spares_the_other_direction() {
    let folder = Folder::new("real-servers-proxy");
    folder.file("s.json", &one_way_cut().to_string());
    assert_result(&folder, "s.json", 1, "acknowledged-writes-survive");
    assert_result(&folder, "s.json --set network.proxied=true", 0, "✓ passed");
}

#[test]
fn only_the_failure_file_of_an_earlier_release_gets_a_proxy() {
    let parse = |text: &str| Failure::parse(scenarios::registry::shipped(), "file", text).unwrap();
    let mut failure =
        parse(include_str!("../../../../docs/findings/zookeeper-dirty-snapshot.json"));
    assert_eq!(parse(&failure.text()).run["network"]["proxied"], true);
    failure.run = one_way_cut();
    assert_eq!(parse(&failure.text()).run["network"]["proxied"], false);
}
