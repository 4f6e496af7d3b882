//! The shortcuts of a search change none of its results.

use std::collections::BTreeSet;

use serde_json::json;
use sim_engine::EventKind;

use super::*;
use crate::fake;

/// One write and one read, with a disk that a crash can interrupt.
fn scenario(protocol: &str, servers: u8) -> Scenario {
    let operation = |at, operation| json!({"at": at, "client": "c1", "operation": operation});
    let is_raft = protocol == "raft";
    let election = json!({"at": "1ms", "do": {"fire": {"node": "n1", "timer": "election"}}});
    let kind = if is_raft { "server" } else { "replica" };
    let config = if is_raft { json!({}) } else { json!({"write_quorum": 1, "read_quorum": 1}) };
    let file = json!({
        "format": 2, "name": "small", "family": "test", "title": "T", "lesson": "L",
        "systems": [{"name": "s", "protocol": protocol, "config": config}],
        "nodes": [
            {"count": servers, "prefix": "n", "role": {kind: {}}},
            {"name": "c1", "role": {"client": {}}},
        ],
        "network": {"delay": "3ms"},
        "disk": {"sync": {"uniform": {"min": "1ms", "max": "2ms"}}},
        "duration": "48ms",
        "steps": Vec::from_iter(is_raft.then_some(election)),
        "operations": [
            operation("14ms", json!({"write": {"key": "x", "value": 1}})),
            operation("36ms", json!({"read": {"key": "x"}})),
        ],
    });
    fake::registry().parse("small.json", &file.to_string()).unwrap()
}

fn search(scenario: &Scenario, faults: u8) -> Search<'_> {
    Search { faults, ..Search::new(scenario, "s", None) }
}

/// All that nodes, clients and invariants can observe of the file with these faults.
fn observed(search: &Search<'_>, faults: &[Placement]) -> Vec<String> {
    let prepared = prepare(&search.scenario_with(faults).unwrap(), "s", None).unwrap();
    let run = run(&prepared, search.seed, Recording::Everything);
    let own_steps = u32::try_from(search.scenario.file.steps.len()).unwrap();
    let idle = &run.outcome.steps_without_effect;
    assert!(idle.iter().all(|step| *step < own_steps), "a fault found no input: {faults:?}");
    let events = run.trace.events.into_iter().filter_map(|event| {
        let what = match event.what {
            EventKind::Sent { to, label, .. } => format!("sends {label} to {to:?}"),
            EventKind::Delivered { from, .. } => format!("receives from {from:?}"),
            EventKind::Crashed { .. } => "crashes".to_owned(),
            EventKind::Violated { invariant, .. } => format!("violates {invariant}"),
            what @ (EventKind::Started { .. }
            | EventKind::TimerFired { .. }
            | EventKind::Synced { .. }
            | EventKind::Fact(_)
            | EventKind::Finished { .. }) => format!("{what:?}"),
            _ => return None,
        };
        Some(format!("{:?} {:?} {what}", event.at, event.node))
    });
    events.collect()
}

fn distinct_runs(search: &Search<'_>) -> (Explored, BTreeSet<Vec<String>>) {
    let all = Mutex::new(BTreeSet::new());
    let note = |faults: &[Placement]| _ = all.lock().unwrap().insert(observed(search, faults));
    (search.run(&Workers::new(Some(1)), &note).unwrap(), all.into_inner().unwrap())
}

fn findings(explored: &Explored) -> Vec<(&'static str, u64, Vec<Placement>)> {
    let found = explored.total.found.iter();
    found.map(|found| (found.invariant, found.runs, found.faults.clone())).collect()
}

#[test]
fn skipped_placements_have_no_run_of_their_own() {
    for (scenario, faults) in [(scenario("raft", 2), 1), (scenario("quorum", 1), 2)] {
        let pruned = search(&scenario, faults);
        let shortcuts = Shortcuts { skips_redundant: false, forks: false };
        let (fewer, of_fewer) = distinct_runs(&pruned);
        let (all, of_all) = distinct_runs(&Search { shortcuts, ..pruned });
        assert!(fewer.total.skipped > 0 && fewer.total.runs < all.total.runs);
        assert_eq!(of_fewer, of_all);
    }
}

#[test]
fn forks_threads_and_shards_change_no_result() {
    let scenario = scenario("quorum", 2);
    let usual = search(&scenario, 2);
    let explore =
        |search: &Search<'_>, jobs| search.run(&Workers::new(Some(jobs)), &|_| ()).unwrap();
    let whole = explore(&usual, 1);
    assert!(!whole.total.found.is_empty(), "quorums without an overlap miss writes");

    let shortcuts = Shortcuts { skips_redundant: true, forks: false };
    let plain = explore(&Search { shortcuts, ..usual.clone() }, 3);
    assert_eq!((&plain.runs, findings(&plain)), (&whole.runs, findings(&whole)));

    let parts = [1, 2, 3].map(|part| explore(&Search { shard: (part, 3), ..usual.clone() }, 1));
    assert_eq!(parts.iter().map(|part| part.total.runs).sum::<u64>(), whole.total.runs);
}

#[test]
fn a_search_that_is_cut_short_is_undecided() {
    let scenario = scenario("raft", 2);
    let late = Search { deadline: Some(Clock::now()), ..search(&scenario, 2) };
    let explored = late.run(&Workers::new(Some(1)), &|_| ()).unwrap();
    assert_eq!(explored.judgment(), reports::sweep::Judgment::Undecided);
    let statement = "no violation in the run without a fault, and 0 of those with 1";
    assert_eq!(explored.statement(), statement);
}

#[test]
fn the_estimate_of_the_runs_is_close() {
    for (scenario, faults) in [(scenario("quorum", 1), 2), (scenario("quorum", 1), 3)] {
        let search = search(&scenario, faults);
        let workers = Workers::new(Some(1));
        let runs = search.run(&workers, &|_| ()).unwrap().total.runs;
        let estimate = search.estimate(&workers).unwrap().runs;
        assert!((runs / 3..runs * 3).contains(&estimate), "{estimate} for {runs}");
    }
}

#[test]
fn a_scenario_with_placed_faults_is_refused() {
    let lose = r#"steps=[{"at":"30ms","do":{"intercept":{"node":"n1","with":{"lose":{}}}}}]"#;
    let scenario = scenario("quorum", 2).with_sets(&[lose]).unwrap();
    let problem = search(&scenario, 1).estimate(&Workers::new(Some(1))).unwrap_err();
    assert!(problem.to_string().contains("cannot be explored"), "{problem}");
}

#[test]
fn runs_in_which_an_invariant_is_suspended_are_counted() {
    let recover = json!({"recover": {"nodes": "all nodes", "within": "2s"}});
    let steps = format!("steps={}", json!([{"at": "1ms", "may_miss": true, "do": recover}]));
    let scenario = scenario("quorum", 2).with_sets(&[steps.as_str(), "duration=2100ms"]).unwrap();
    let explored = search(&scenario, 1).run(&Workers::new(Some(1)), &|_| ()).unwrap();
    let suspended = explored.total.suspended["requests-answered"];
    assert!((1..explored.total.runs).contains(&suspended), "{suspended}");
    assert!(explored.notes().iter().any(|(heading, _)| *heading == "no guarantee"));
}
