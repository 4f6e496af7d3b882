//! What the literature predicts for the same fault on several systems.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::ops::Range;

use reports::charts::{self, Series};
use reports::measure::{Failover, Measured, WriteState};
use scenarios::registry::shipped;
use scenarios::{Scenario, catalog, measure, prepare};

use crate::support::folder::Folder;

const PARTITION: &str = "one-partition-six-systems";

/// `PARTITURA_SEEDS=200 cargo test --profile quick comparison` checks more seeds.
#[expect(clippy::disallowed_methods, reason = "a switch for the person who runs the tests")]
fn seeds() -> Range<u64> {
    0..std::env::var("PARTITURA_SEEDS").map_or(10, |n| n.parse().unwrap())
}

/// Measures runs, and compares the numbers with those of invariants.
fn runs(scenario: &Scenario, system: &str, seeds: Range<u64>) -> Vec<Measured> {
    let prepared = prepare(scenario, system, None).unwrap();
    let one = |seed| {
        let (run, measured) = measure(scenario, &prepared, seed).unwrap();
        let name = format!("{} {system} {seed}", scenario.label());
        let own = &run.outcome.measurements;
        assert_eq!(run.unmet(), [""; 0], "{name}");
        if let Some(lost) = own.counts.get("acknowledged_writes_lost") {
            assert_eq!(measured.lost, Some(*lost), "{name}");
        }
        measured
    };
    seeds.map(one).collect()
}

fn partitioned(system: &str) -> Vec<Measured> {
    runs(&shipped().load(PARTITION).unwrap(), system, seeds())
}

/// The milliseconds in a state: beside the old leader, and beside the majority.
fn sides(run: &Measured, state: WriteState) -> [u64; 2] {
    [0, 1].map(|client| run.clients[client].time(state).as_millis())
}

#[test]
fn consensus_loses_nothing_and_has_a_gap_without_leader() {
    let paxos = shipped().load(&format!("{PARTITION}@multi-paxos")).unwrap();
    let paxos = runs(&paxos, "multi-paxos", 0..3);
    for run in ["raft", "zab"].into_iter().flat_map(partitioned).chain(paxos) {
        let [old, majority] = sides(&run, WriteState::Unavailable);
        assert_eq!(run.lost, Some(0), "seed {}", run.seed);
        assert!(old >= 8_950 && (1_900..9_000).contains(&majority), "{old} and {majority} ms");
        assert!(matches!(run.leadership.failovers[0], Failover::After(_)), "seed {}", run.seed);
    }
}

#[test]
fn a_quorum_store_loses_nothing_and_its_majority_has_no_gap() {
    for run in partitioned("quorum") {
        let [minority, majority] = sides(&run, WriteState::Unavailable);
        assert_eq!((run.lost, majority, minority >= 8_950), (Some(0), 0, true), "{}", run.seed);
    }
}

/// Sentinel: the partition and about 10 s more. With `min-replicas-to-write`: the maximum lag,
/// which is checked in whole seconds. Cluster: the node timeout and up to half of it more.
#[test]
fn asynchronous_replication_loses_the_writes_of_a_known_window() {
    for (system, window) in [
        ("sentinel", 17_000..21_500),
        ("sentinel+min-replicas", 1_000..4_000),
        ("redis-cluster", 1_950..3_250),
    ] {
        for run in partitioned(system) {
            let [old, majority] = sides(&run, WriteState::Lost);
            assert!(window.contains(&old) && majority == 0, "{system} {}: {old} ms", run.seed);
            assert!(run.lost.unwrap().abs_diff(old / 50) <= 1, "one write every 50 ms");
        }
    }
}

/// The lease of 2 s was renewed at most a third of its term before the partition.
#[test]
fn a_lease_limits_the_loss_of_an_asynchronous_primary() {
    let scenario = shipped().load(&format!("{PARTITION}@primary-backup")).unwrap();
    for (system, lost) in [("primary-backup", 0..=0), ("primary-backup+async", 26..=41)] {
        for run in runs(&scenario, system, 0..2) {
            assert!(lost.contains(&run.lost.unwrap()), "{system}: {:?}", run.lost);
            assert!(run.leadership.overlaps.is_empty(), "{system} {}", run.seed);
        }
    }
}

#[test]
fn an_isolated_leader_of_an_in_sync_set_loses_writes_only_with_acks_1() {
    for name in ["elasticsearch", "kafka"] {
        let scenario = shipped().load(&format!("{PARTITION}@{name}")).unwrap();
        for run in runs(&scenario, name, 0..2) {
            let [old, _] = sides(&run, WriteState::Unavailable);
            assert!(run.lost == Some(0) && old >= 8_950, "{name} {}: {old} ms", run.seed);
        }
    }
    let scenario = shipped().load(&format!("{PARTITION}@kafka")).unwrap();
    for run in runs(&scenario, "kafka+acks-1", 0..2) {
        let [old, majority] = sides(&run, WriteState::Lost);
        assert!(old >= 8_950 && majority == 0, "{}: {old} ms", run.seed);
    }
}

/// A read is stale only while a write is on one replica, so delays must vary widely.
#[test]
fn quorum_reads_are_stale_only_without_write_back() {
    let stale = |reads: &str| {
        let sets = [
            reads,
            "duration=2s",
            r#"workload.0.keys=["x"]"#,
            "workload.0.every=2ms",
            "workload.0.until=700ms",
            "workload.0.mix.read=3",
            r#"network.delay={"exponential": {"min": "10us", "mean": "2ms"}}"#,
            "network.loss=20%",
            "config.client_retry=20ms",
            r#"expect={"may-violate": ["linearizability"]}"#,
        ];
        let scenario = shipped().load("quorum-steady").unwrap().with_sets(&sets).unwrap();
        runs(&scenario, "quorum", seeds()).iter().map(|run| run.stale_reads).sum::<u64>()
    };
    assert!(stale("config.reads=plain") > 0);
    assert_eq!(stale("config.reads=write-back"), 0);
}

#[test]
fn every_comparison_meets_its_expectation_and_checks_all_writes() {
    for entry in catalog::ALL.iter().filter(|entry| entry.text.contains("\"read-back\"")) {
        let scenario = shipped().load(entry.name).unwrap();
        for system in scenario.systems() {
            assert!(runs(&scenario, system, 42..43)[0].lost.is_some(), "{} {system}", entry.name);
        }
    }
}

#[test]
fn a_run_of_several_systems_prints_a_table_and_writes_pictures() {
    let folder = Folder::new("comparison");
    let words = "clock-jump --set workload.0.until=2200ms --set workload.1.until=2300ms \
                 --set workload.2.from=3s --set workload.2.until=4s --set duration=5s";
    let (code, out, error) = folder.texts(&format!("{words} --out there"));
    assert!(code == 0 && out.contains("writes lost"), "{out}{error}");
    for name in ["charts", "comparison.json", "comparison.svg", "comparison-small.svg", "zab"] {
        assert!(folder.names("there").iter().any(|it| it == name), "{name}");
    }
    assert_eq!(folder.names("there/zab"), ["figure.svg", "outcome.json", "report.html"]);
    let outcome = std::fs::read_to_string(folder.0.join("there/zab/outcome.json")).unwrap();
    assert!(outcome.contains("without_writes_ms"));
    let (_, out, _) = folder.texts(&format!("{words} --no-files --format json"));
    let outcomes: serde_json::Value = serde_json::from_str(&out).unwrap();
    let raft = &outcomes[0]["measurements"];
    assert!(raft["acknowledged_writes_lost"] == 0 && raft["stale_reads"] == 0, "{raft}");
}

#[test]
fn a_short_timeout_makes_failovers_fast_and_some_of_them_false() {
    let series = ["50ms", "800ms"].map(|tick| {
        let varied = vec![format!("config.tick_time={tick}")];
        let scenario = shipped().load("failover-timeout").unwrap().with_sets(&varied).unwrap();
        Series { system: "zab".to_owned(), varied, runs: runs(&scenario, "zab", 0..3) }
    });
    let files = charts::files(&series, "");
    assert_eq!(files.len(), 12, "six charts with their data");
    let (_, csv) = files.iter().find(|(name, _)| name == "failover-tradeoff.csv").unwrap();
    let numbers = |line: &str| line.split(',').skip(3).map(|it| it.parse().unwrap()).collect();
    let rows: Vec<Vec<f64>> = csv.lines().skip(1).map(numbers).collect();
    assert!(rows[0][0] < 1_000.0 && rows[1][0] > 3_500.0, "{csv}");
    assert!(rows[0][1] > 3.0 && rows[1][1] < 1.0, "{csv}");
}

#[test]
fn each_lock_has_two_holders_after_the_faults_that_it_does_not_tolerate() {
    let scenario = shipped().load("lock-same-faults").unwrap();
    let report = |prepared| {
        let run = scenarios::run(&prepared, scenario.seed(), sim_engine::Recording::Everything);
        crate::figures::layout::report_of(&prepared, run)
    };
    let reports: Vec<_> =
        crate::support::selection::systems(&scenario).into_iter().map(report).collect();
    let compared = scenarios::compared(&scenario, &reports).unwrap();
    let text = reports::comparison::Comparison::new(&compared).unwrap().text();
    let faults = ["c1 paused", "n1 clock jumps", "n1 crashes", "partition", "c1 crashes", "none"];
    for (system, n) in [
        ("row", 0),
        ("zookeeper", 1),
        ("redlock", 1),
        ("row+expiry", 2),
        ("setnx", 3),
        ("set-nx-ex", 3),
        ("watchdog", 3),
        ("replicated", 4),
    ] {
        let own = || text.lines().filter(|line| line.starts_with(&format!("  {system}: c")));
        let causes = faults.into_iter().filter(|fault| own().any(|line| line.contains(fault)));
        assert_eq!(causes.collect::<Vec<_>>(), faults[..n], "{system}: {text}");
    }
}
