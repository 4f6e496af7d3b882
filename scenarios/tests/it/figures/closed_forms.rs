//! Charts agree with the closed forms that their scenarios state.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use reports::charts::{Declared, Series};
use scenarios::registry::shipped;
use scenarios::{Problem, charts, prepare, run, sample};
use sim_engine::{EventKind, Recording};

fn charts_of(name: &str, sets: &[&str], seeds: u64) -> Result<Vec<Declared>, Problem> {
    let scenario = shipped().load(name)?.with_sets(sets)?;
    let mut all = Vec::new();
    for system in scenario.systems() {
        let prepared = prepare(&scenario, system, None)?;
        let runs: Result<_, _> =
            (0..seeds).map(|seed| sample(&scenario, &prepared, seed)).collect();
        all.push(Series { system: system.to_owned(), varied: Vec::new(), runs: runs? });
    }
    Ok(charts(&scenario, &all, false))
}

/// The details of the facts with a name.
fn facts(scenario: &str, name: &str) -> Vec<String> {
    let scenario = shipped().load(scenario).unwrap();
    let prepared = prepare(&scenario, scenario.systems()[0], None).unwrap();
    let trace = run(&prepared, 0, Recording::Everything).trace;
    let facts = trace.events.iter().filter_map(|event| match &event.what {
        EventKind::Fact(fact) if fact.name == name => Some(fact.details_text(&trace.node_list)),
        _ => None,
    });
    facts.collect()
}

#[test]
fn means_are_close_to_the_theory() {
    for (name, seeds, percent) in [
        ("quorum-nwr-sweep", 30, 5),
        ("shard-virtual-bucket-and-slot", 4, 5),
        ("shard-consistent-ring-vnodes", 6, 15),
        ("shard-chord-hops", 2, 10),
        ("shard-chunk-and-replica-groups", 2, 5),
        ("gossip-push-pull-rounds", 8, 12),
        ("gossip-rumor-residue", 10, 4),
        ("gossip-swim-detection", 200, 5),
    ] {
        let mut compared = 0;
        for chart in charts_of(name, &[], seeds).unwrap() {
            for (series, theory) in chart.rows.iter().filter_map(|it| Some((&it.0, it.1?))) {
                let mean = series.mean().unwrap();
                let system = &series.system;
                let is_close = mean.abs_diff(theory) * 100 <= theory * percent;
                assert!(is_close, "{name}, {}, {system}: {mean}, not {theory}", chart.name);
                compared += 1;
            }
            let [(_, svg), (_, csv)] = chart.files("");
            assert!(svg.contains(&chart.title) && csv.lines().count() > chart.rows.len());
        }
        assert!(compared > 0, "{name}");
    }
}

#[test]
fn replica_groups_are_restored_slower_than_single_chunks() {
    let rows = &charts_of("shard-chunk-and-replica-groups", &[], 20).unwrap()[0].rows;
    for (groups, chunks) in rows[0].0.runs.iter().zip(&rows[1].0.runs) {
        assert!(groups.points > chunks.points, "seed {}", groups.seed);
    }
}

#[test]
fn chord_takes_the_textbook_routes() {
    let routes = [
        "key=6 path=n5,n8 hops=1",
        "key=24 path=n5,n17,n20,n29 hops=3",
        "key=19 path=n5,n17,n20 hops=2",
    ];
    assert_eq!(facts("shard-chord-finger-routing", "lookup-completed"), routes);
}

#[test]
fn modulo_moves_four_fifths_for_a_fifth_server() {
    let moved = facts("shard-hash-mod-resize", "rebalanced");
    assert_eq!(moved, ["moved=16 keys=20 percent=80 donors=4"]);
}

#[test]
fn ring_conventions_have_different_donors() {
    let received = |name| facts(name, "keys-received");
    assert_eq!(received("shard-ring-join"), ["from=n17 keys=2 which=k13 k14"]);
    assert_eq!(received("shard-ring-join@predecessor"), ["from=n12 keys=3 which=k14 k15 k16"]);
}

#[test]
fn invalid_charts_are_rejected() {
    for (set, words) in [
        ("charts.0.fact=rebalance", "did you mean `rebalanced`?"),
        ("charts.0.value=percnt", "did you mean `percent`?"),
        ("charts.0.plot=nodes", "`theory` requires the plot `bar`"),
        ("charts.0.name=../x", "`charts[0].name`"),
    ] {
        let problem = charts_of("shard-virtual-bucket-and-slot", &[set], 1).unwrap_err();
        assert!(problem.to_string().contains(words), "{problem}");
    }
}
