//! Consul elects, calls and synchronizes as 1.7.3 does.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use scenarios::registry::shipped;
use serde_json::{Value, json};
use sim_engine::{Ending, Instant, Reply};

use crate::support::folder::Folder;
use crate::support::told::Told;

const RECORDINGS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/testdata/recordings/consul");
const SERVERS: [&str; 3] = ["n1", "n2", "n3"];

/// n1 leads, the client calls n3 first, and the instance `late` waits for a `start`.
fn run(config: &Value, steps: &[Value], seed: u64) -> Told {
    let election = json!({"at": "100ms", "do": {"fire": {"node": "n1", "timer": "election"}}});
    let steps = [&[election], steps].concat();
    let file = json!({
        "format": 2, "name": "s", "family": "registry", "title": "T", "lesson": "L",
        "systems": [{"name": "s", "protocol": "consul", "config": config}],
        "nodes": [
            {"name": "c", "role": {"client": {"contact": "n3"}}},
            {"count": 3, "prefix": "n", "role": {"server": {}}},
            {"name": "i", "role": {"instance": {}}},
            {"name": "late", "role": {"instance": {"contact": "n1"}}, "late": true}
        ],
        "network": {"delay": "1ms"},
        "duration": "90s",
        "steps": steps
    });
    let told = Told::of(&shipped().parse("s.json", &file.to_string()).unwrap(), None, seed);
    assert_eq!(told.violated(), [""; 0], "seed {seed}");
    told
}

fn read(at: &str) -> Value {
    json!({"at": at, "do": {"client": {"client": "c", "operation": {"read": {"key": "app"}}}}})
}

fn kill(at: &str, nodes: &[&str]) -> Value {
    json!({"at": at, "do": {"crash": {"nodes": nodes, "of": "process"}}})
}

/// The result of each lookup, and the milliseconds that it took.
fn lookups(told: &Told) -> Vec<(Ending, u64)> {
    let records = told.0.outcome.history.operations.iter();
    let ends = records.map(|record| (record.invoked_at, record.ended.clone().unwrap()));
    ends.map(|(began, end): (Instant, _)| (end.ending, (end.at - began).as_millis())).collect()
}

fn listed() -> Ending {
    Ending::Ok(Reply::List(vec![1]))
}

/// The times of a fact on any server, in milliseconds.
fn times(told: &Told, fact: &str) -> Vec<u64> {
    let all = SERVERS.iter().flat_map(|server| told.times(server, fact, ""));
    let mut all: Vec<u64> = all.map(sim_engine::Duration::as_millis).collect();
    all.sort_unstable();
    all
}

fn command(at: &str, node: &str, command: &str) -> Value {
    json!({"at": at, "do": {"admin": {"node": node, "command": command}}})
}

#[test]
fn the_last_server_leads_if_the_others_leave_but_not_if_they_stop() {
    for (word, is_served) in [("leave", true), ("stop", false)] {
        let steps = [command("20s", "n1", word), command("55s", "n2", word), read("75s")];
        let told = run(&json!({}), &steps, 1);
        assert_eq!(lookups(&told)[0].0 == listed(), is_served, "{word}");
        assert_eq!(times(&told, "left").len(), if is_served { 2 } else { 0 }, "{word}");
    }
}

#[test]
fn a_server_that_has_left_is_added_again_after_its_restart() {
    let restart = json!({"at": "25s", "do": {"restart": {"node": "n3"}}});
    // Without the vote of n3, n1 would be one of two voters.
    let steps = [command("20s", "n3", "leave"), restart, kill("45s", &["n2"]), read("80s")];
    let told = run(&json!({}), &steps, 1);
    assert_eq!(lookups(&told)[0].0, listed());
}

#[test]
fn an_election_waits_for_the_timers_of_a_majority() {
    let leaderless = |seed| {
        let told = run(&json!({}), &[kill("30s", &["n1"])], seed);
        let elected = times(&told, "leadership-acquired")[1];
        let timeouts = times(&told, "heartbeat-timeout");
        // That of n1 at the start, and those of both followers.
        assert!(timeouts[2] < elected, "seed {seed}: {timeouts:?}, {elected}");
        assert!(timeouts[1] > 34_000 && timeouts[2] < 45_100, "seed {seed}: {timeouts:?}");
        elected - 30_000
    };
    let mut all: Vec<u64> = (0..100).map(leaderless).collect();
    all.sort_unstable();
    assert!((12_000..17_000).contains(&all[all.len() / 2]), "{all:?}");
}

#[test]
fn a_follower_that_returns_deposes_the_leader_unless_it_uses_pre_vote() {
    let partition = json!({"partition": {"groups": [["n2"], ["rest"]]}});
    let steps = [json!({"at": "10s", "do": partition, "lasts": "30s"})];
    let depositions = |config| times(&run(&config, &steps, 1), "leadership-lost").len();
    assert!(depositions(json!({})) > 0);
    assert_eq!(depositions(json!({"pre_vote": true})), 0);
}

#[test]
fn a_follower_that_returns_has_missed_an_entry_and_cannot_win() {
    let partition = json!({"partition": {"groups": [["n2"], ["rest"]]}});
    let steps = [json!({"at": "10s", "do": partition, "lasts": "30s"})];
    for seed in 0..30 {
        let told = run(&json!({}), &steps, seed);
        assert!(told.times("n2", "leadership-acquired", "").is_empty(), "seed {seed}");
        let elections = times(&told, "leadership-acquired");
        assert!(elections[1] >= 45_000, "seed {seed}: {elections:?}");
    }
}

#[test]
fn a_restarted_follower_deposes_a_leader_that_has_backed_off() {
    // The leader calls n2 about 21 s and 32 s after its last reply.
    let steps = [kill("10s", &["n2"]), json!({"at": "35s", "do": {"restart": {"node": "n2"}}})];
    let depositions = |config| times(&run(&config, &steps, 1), "leadership-lost");
    let all = depositions(json!({"raft_multiplier": 1}));
    assert!((41_000..42_500).contains(&all[0]), "{all:?}");
    assert!(depositions(json!({"raft_multiplier": 1, "backoff_max": "500ms"})).is_empty());
    assert!(depositions(json!({"raft_multiplier": 1, "pre_vote": true})).is_empty());
}

#[test]
fn a_lookup_fails_when_its_leader_steps_down() {
    // The first lookup moves the agent on to n1.
    let steps = [kill("5s", &["n3"]), read("6s"), kill("10s", &["n2"]), read("10100ms")];
    let all = lookups(&run(&json!({"consistency": "consistent"}), &steps, 1));
    assert_eq!(all[1].0, Ending::Failed("leadership lost"));
    assert!((2_000..3_000).contains(&all[1].1), "{all:?}");
}

#[test]
fn a_lookup_at_a_silent_server_fails_with_the_keep_alive() {
    let pause = json!({"at": "10s", "do": {"pause": {"node": "n3"}}});
    let steps = [read("8s"), pause, read("10100ms"), read("60s")];
    for seed in 0..30 {
        let all = lookups(&run(&json!({"consistency": "stale"}), &steps, seed));
        assert_eq!(all[1].0, Ending::Failed("rpc error"));
        assert!((10_000..=40_000).contains(&all[1].1), "{all:?}");
        assert_eq!(all[2].0, listed());
    }
}

#[test]
fn a_lookup_moves_on_from_a_killed_server() {
    let all = lookups(&run(&json!({}), &[read("8s"), kill("10s", &["n3"]), read("11s")], 1));
    assert!(all[1].0 == listed() && all[1].1 < 500, "{all:?}");
}

#[test]
fn a_stale_answer_beyond_its_limit_needs_a_leader() {
    let steps = [kill("10s", &["n1", "n2"]), read("11s"), read("35s")];
    for config in [
        json!({"consistency": "stale", "dns_config.max_stale": "5s"}),
        json!({"discovery_max_stale": "5s"}),
    ] {
        let all = lookups(&run(&config, &steps, 1));
        assert_eq!(all[0].0, listed());
        assert_eq!(all[1].0, Ending::Failed("no cluster leader"));
        assert!((7_000..7_500).contains(&all[1].1), "{all:?}");
    }
    assert_eq!(lookups(&run(&json!({"consistency": "stale"}), &steps, 1))[1].0, listed());
}

#[test]
fn an_instance_registers_soon_after_servers_have_joined() {
    // Its second write fails by 38 s, and the next regular one would come after 600 s.
    let config = json!({"sync_retry": "600s"});
    let steps = [
        kill("10s", &["n2", "n3"]),
        json!({"at": "20s", "do": {"start": {"node": "late"}}}),
        json!({"at": "45s", "do": {"restart": {"nodes": ["n2", "n3"]}}}),
        json!({"at": "46s", "do": {"fire": {"node": "n1", "timer": "election"}}}),
    ];
    for seed in 0..30 {
        let registered = run(&config, &steps, seed).times("late", "registered", "");
        assert!(registered[0].as_millis() < 55_000, "seed {seed}: {registered:?}");
    }
}

fn conform(recording: &Value) -> (i32, String) {
    let folder = Folder::new("consul");
    folder.file("r.json", &recording.to_string());
    let (code, out, notes) = folder.texts("conform r.json --seeds 200");
    (code, out + &notes)
}

fn recording(name: &str) -> Value {
    std::fs::read_to_string(format!("{RECORDINGS}/consul-{name}.json")).unwrap().parse().unwrap()
}

#[test]
fn consul_recordings_of_every_case_with_three_servers_conform() {
    for case in [
        "kill-leader-n3-1",
        "max-stale-n3-1",
        "no-quorum-n3-1",
        "partition-follower-n3-2",
        "partition-leader-n3-1",
        "pause-server-n3-1",
        "quorum-return-n3-1",
    ] {
        let (code, out) = conform(&recording(case));
        assert_eq!(code, 0, "{case}: {out}");
    }
}

/// The follower's own timeout is later than in the runs: the start of its process is not modeled.
#[test]
fn a_restart_deposes_the_leader_at_the_recorded_time() {
    let (_, out) = conform(&recording("restart-follower-n3-1"));
    assert!(out.contains("leadership-lost after restart"), "{out}");
    assert!(!out.contains("✕ leadership-"), "{out}");
}

#[test]
fn consul_does_not_conform_with_other_settings() {
    for (name, option, value) in [
        ("kill-leader-n3-1", "performance.raft_multiplier", json!(1)),
        ("max-stale-n3-1", "dns_config.max_stale", json!("60s")),
    ] {
        let mut changed = recording(name);
        changed["config"][option] = value;
        let (code, out) = conform(&changed);
        assert_eq!(code, 1, "{name}: {out}");
    }
}
