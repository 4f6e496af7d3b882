//! Figures show terms to scale, what replicas store, and the machines of nodes.

use reports::figure::{Options, render};
use scenarios::registry::shipped;
use scenarios::run;
use sim_engine::Recording;

use crate::figures::layout::report_of;
use crate::support::selection::systems;

fn svg_of(name: &str) -> String {
    let scenario = shipped().load(name).unwrap_or_else(|problem| panic!("{problem}"));
    let prepared = &systems(&scenario)[0];
    let report = report_of(prepared, run(prepared, scenario.seed(), Recording::Everything));
    render(&report, &Options::default()).svg
}

fn assert_labels(name: &str, labels: &[&str]) {
    let svg = svg_of(name);
    for label in labels {
        assert!(svg.contains(&format!(">{label}</text>")), "{name}: {label}");
    }
}

#[test]
fn terms_on_drifting_clocks_are_drawn_in_true_time() {
    let labels = [
        "lease: 300 ms on its clock, 375 ms in true time",
        "wait (A): 450 ms on its clock, 375 ms in true time",
        "margin: 10 ms",
    ];
    assert_labels("lease-clock-drift-margin", &labels);
}

#[test]
fn a_holder_that_outlives_its_key_overlaps_the_next_one() {
    let labels = ["TTL (c1): 3.0 s", "expired, but still in use", "overlap: 975 ms"];
    assert_labels("lock-gc-pause-fencing", &labels);
    assert_labels("lock-setnx-crash-before-expire", &["no TTL (c1)"]);
}

#[test]
fn renewals_are_named_once_for_each_holder_and_not_counted() {
    let svg = svg_of("lease-length-tradeoff");
    assert_eq!(svg.matches("renewed</text>").count(), 4);
    assert!(svg.contains(">renew</text>") && !svg.contains("renew ×"));
}

#[test]
fn lanes_show_tombstones_hints_and_what_survives_a_crash() {
    let labels = ["tombstone of x", "grace of the tombstone: 200 ms"];
    assert_labels("dyn-deleted-key-resurrects", &labels);
    assert_eq!(svg_of("dyn-deleted-key-resurrects").matches("<title>n3: x=1<").count(), 2);
    assert_labels("dyn-sloppy-quorum-hinted-handoff", &["home", "stand-in", "hint for n2: x=2"]);
}

#[test]
fn concurrent_versions_have_their_vectors() {
    let labels =
        ["[n1:2, n2:1]", "[n1:2, n3:1]", "[n1:3, n2:1, n3:1]", "concurrent: kept as siblings"];
    assert_labels("dyn-vector-clock-siblings", &labels);
}

#[test]
fn the_nodes_of_a_machine_are_neighbors_in_its_frame() {
    assert_labels("sen-no-failover", &["machine-1", "machine-2"]);
    let svg = svg_of("sen-no-failover");
    let lanes = ["redis1", "sentinel1", "redis2", "sentinel2"];
    assert!(lanes.map(|name| svg.find(&format!("lane-{name}")).unwrap()).is_sorted());
}
