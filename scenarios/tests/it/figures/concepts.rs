//! Figures in the shape of their concept: charts, grids, rings and bars.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use crate::support::folder::{Folder, assert_result};

/// The figure of a command that meets its expectation.
fn figure(words: &str) -> String {
    let (code, svg, notes) =
        Folder::new("concepts").texts(&format!("{words} --no-files --export svg=-"));
    assert_eq!(code, 0, "{words}: {notes}");
    svg
}

/// The texts from the beginning of a panel on, each followed by `|`.
fn texts(svg: &str, panel: &str) -> String {
    let (_, rest) = svg.split_once(&format!("class=\"concept {panel}\"")).expect(panel);
    rest.split("</text>").map(|part| part.rsplit('>').next().unwrap().to_owned() + "|").collect()
}

#[track_caller]
fn assert_shows(svg: &str, panel: &str, parts: &[&str]) {
    let texts = texts(svg, panel);
    for part in parts {
        assert!(texts.contains(part), "{part} is not in {texts}");
    }
}

#[test]
fn a_ring_names_the_keys_that_move_or_are_lost() {
    assert_shows(
        &figure("shard-ring-join"),
        "ring",
        &["k13, k14|n17 → n14|", "|2 of 26 keys move|"],
    );
    assert_shows(&figure("shard-ring-join@predecessor"), "ring", &["|n12 → n14|"]);
    assert_shows(&figure("shard-ring-join@failure"), "ring", &["|Lost: k13–k17|"]);
}

#[test]
fn a_ring_of_lookups_has_their_fingers_and_says_where_they_end() {
    let fingers = "|+1|+2|+4|+8|+16|n5|n8|n8|n12|n17|n29|";
    let parts = ["|1 hop to the owner n8|", "|3 hops to the owner n29|", fingers];
    assert_shows(&figure("shard-chord-finger-routing"), "lookups", &parts);
    let wrong = figure("shard-chord-finger-routing@jump-beyond");
    assert_shows(&wrong, "lookups", &["|Ends at n29, but the owner is n20|"]);
}

#[test]
fn bars_show_keys_and_slots_with_their_owners() {
    assert_shows(&figure("shard-hash-mod-resize"), "key-bar", &["|16 of 20 keys move|"]);
    assert_shows(&figure("shard-hash-mod-resize@buckets"), "key-bar", &["|4 of 20 keys move|"]);
    let uncovered = ["|10923–16382|16383|", "|node1|node2|node3|no owner|"];
    assert_shows(&figure("rcl-slots-assign-and-coverage"), "slot-bar", &uncovered);
    assert_shows(&figure("rcl-ask-during-migration"), "slot-bar", &["|node1 → node2|"]);
}

#[test]
fn grids_count_the_informed_nodes_of_each_round() {
    let texts = texts(&figure("gossip-spread"), "grid");
    let counts: Vec<&str> =
        texts.split('|').filter_map(|text| text.strip_suffix(" of 8")).collect();
    assert_eq!(counts[..6], ["1", "2", "3", "6", "7", "8"]);
}

#[test]
fn the_figure_of_a_statistical_lesson_compares_all_systems() {
    let folder = Folder::new("concepts");
    let (code, out, _) = folder.texts("gossip-rumor-residue --out run");
    assert_eq!(code, 0);
    let svg = folder.read("run/backed/figure.svg");
    assert_eq!(svg, folder.read("run/k1/figure.svg"));
    assert!(svg.contains("A rumor dies out") && svg.contains("A node stops with probability"));
    assert!(!svg.contains("class=\"panel\""), "it has no timeline");
    let line = out.lines().find(|line| line.ends_with("theory 204")).unwrap();
    let reached = line.split_whitespace().nth_back(2).unwrap();
    assert_shows(&svg, "chart", &[&format!("|{reached}|theory 204|"), "|256|theory 256|"]);
    assert_shows(&svg, "grid", &[&format!("|{reached} of 256|"), "|256 of 256|"]);
}

#[test]
fn bars_are_means_of_the_stated_runs() {
    let words = "gossip-swim-detection --system nodes-16 --set figure.chart.runs";
    let first_suspicion = |words: &str| {
        let texts = texts(&figure(words), "chart");
        let (_, rest) = texts.split_once("|ms|").unwrap();
        rest.split('|').next().unwrap().parse::<u64>().unwrap()
    };
    let single = (1..=4).map(|seed| first_suspicion(&format!("{words}=1 --seed {seed}")));
    let single: Vec<u64> = single.collect();
    assert!(single.iter().any(|time| *time != single[0]), "{single:?}");
    assert_eq!(
        first_suspicion(&format!("{words}=4 --seed 1")),
        (single.iter().sum::<u64>() + 2) / 4
    );
}

#[test]
fn a_varied_field_gives_a_row_for_each_value() {
    let svg = figure("lease-length-tradeoff");
    assert_shows(&svg, "chart", &["lease_term=500ms|lease_term=1s|", "|3|2|2|0|0|0|0|"]);
}

#[test]
fn the_timeline_returns_on_request() {
    for option in ["--detail full", "--set config.lease_term=20s"] {
        let svg = figure(&format!("lease-length-tradeoff {option}"));
        assert!(svg.contains("class=\"panel\"") && !svg.contains("concept chart"), "{option}");
    }
}

#[test]
fn an_invalid_figure_of_charts_is_refused() {
    let folder = Folder::new("concepts");
    for (change, part) in [
        ("of.0=failover-tim", "did you mean `failover-time`?"),
        ("of=[]", "`of` must name 1 to 3 charts"),
        ("runs=0", "`runs` must be between 1 and 200"),
        ("vary.values=[]", "`values` must have 1 to 12 entries"),
        ("vary.path=config.lease_trm --export svg=-", "`figure.chart.vary` cannot set"),
    ] {
        assert_result(
            &folder,
            &format!("lease-length-tradeoff --set figure.chart.{change}"),
            2,
            part,
        );
    }
}
