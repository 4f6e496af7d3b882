//! The timers of ZooKeeper's servers and clients, and what stories tell about sessions.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use serde_json::{Value, json};

use crate::support::folder::{Folder, assert_result};

/// Three servers, and the clients `c1` and `c2`, which begin at `n1`.
fn scenario(config: &Value, steps: &Value) -> Value {
    json!({
        "format": 2, "name": "s", "family": "zab", "title": "T", "lesson": "L",
        "systems": [{"name": "s", "protocol": "zab", "config": config}],
        "nodes": [
            {"count": 3, "prefix": "n", "role": {"server": {}}},
            {"count": 2, "prefix": "c", "role": {"client": {}}}
        ],
        "network": {"delay": "1ms"},
        "duration": "80s",
        "steps": steps
    })
}

fn folder(scenario: &Value) -> Folder {
    let folder = Folder::new("verdicts-zookeeper");
    folder.file("s.json", &scenario.to_string());
    folder
}

/// The facts of a run.
struct Facts(Vec<Value>);

impl Facts {
    fn of(scenario: &Value, seed: u64) -> Self {
        let words = format!("s.json --seed {seed} --no-files --export facts=-");
        let (code, out, notes) = folder(scenario).texts(&words);
        assert_eq!(code, 0, "{notes}");
        Self(out.lines().map(|line| line.parse().unwrap()).collect())
    }

    /// The times of a fact at a node, in whole milliseconds since the first fault.
    fn times(&self, node: &str, fact: &str) -> Vec<i64> {
        let own = self.0.iter().filter(|line| line["source"] == node && line["event"] == fact);
        let whole = |time: &Value| time.to_string().split('.').next().unwrap().parse().unwrap();
        own.map(|line| whole(&line["t_ms"])).collect()
    }

    fn first(&self, node: &str, fact: &str) -> i64 {
        self.times(node, fact)[0]
    }

    fn last(&self, node: &str, fact: &str) -> i64 {
        *self.times(node, fact).last().unwrap()
    }
}

fn command(at: &str, node: &str, command: &str) -> Value {
    json!({"at": at, "do": {"admin": {"node": node, "command": command}}})
}

#[test]
fn a_learner_gives_up_at_the_fifth_refusal() {
    let facts = Facts::of(&scenario(&json!({"listen_delay": "600ms"}), &json!([])), 1);
    assert_eq!(facts.first("n1", "leader-lost"), facts.times("n1", "connect-failed")[4]);
}

#[test]
fn a_learner_does_not_dial_again_if_its_connection_closes_in_discovery() {
    let crash = json!({"crash": {"node": "n3", "of": "process"}});
    let steps =
        json!([{"when": {"delivered": {"kind": "FollowerInfo", "from": "n1"}}, "do": crash}]);
    let mut scenario = scenario(&json!({"vote_delay": "0ms"}), &steps);
    scenario["disk"] = json!({"sync": "50ms"});
    let facts = Facts::of(&scenario, 1);
    assert!(facts.first("n1", "leader-lost") < facts.first("n1", "following") + 20);
}

#[test]
fn a_learner_waits_for_uptodate_no_longer_than_the_sync_limit() {
    let cut = json!({"cut": {"from": "n1", "to": "rest", "both": true}});
    let steps = json!([{"when": {"delivered": {"kind": "NewLeader", "to": "n1"}}, "do": cut}]);
    let mut scenario = scenario(&json!({}), &steps);
    scenario["disk"] = json!({"sync": "5ms"});
    let lost = Facts::of(&scenario, 1).first("n1", "leader-lost");
    assert!((10_000..10_100).contains(&lost), "{lost}");
}

/// The times from the loss of a connection to the next one, in several seeds.
fn pauses(scenario: &Value) -> Vec<i64> {
    let runs = (0..12).map(|seed| Facts::of(scenario, seed));
    runs.map(|facts| facts.last("c1", "connected") - facts.first("c1", "disconnected")).collect()
}

#[test]
fn a_client_pauses_up_to_a_second_whatever_its_timeout() {
    let crash = json!({"at": "10s", "do": {"crash": {"node": "n1", "of": "process"}}});
    let steps = [crash];
    for timeout in ["4s", "40s"] {
        let scenario = late_clients(&json!({"session_timeout": timeout}), &json!({}), &steps);
        let longest = pauses(&scenario).into_iter().max().unwrap();
        assert!((500..1_020).contains(&longest), "{timeout}: {longest}");
    }
}

/// Clients that start when the servers serve, so that they connect to `n1`.
fn late_clients(config: &Value, client: &Value, steps: &[Value]) -> Value {
    let start = json!({"at": "1s", "do": {"start": {"node": "client"}}});
    let mut scenario = scenario(config, &json!([&[start], steps].concat()));
    scenario["nodes"][1]["late"] = json!(true);
    scenario["nodes"][1]["role"]["client"] = client.clone();
    scenario
}

#[test]
fn a_client_pauses_a_second_more_before_it_returns_to_its_server() {
    let crash = json!({"crash": {"node": "n1", "of": "process"}});
    let steps = [json!({"at": "10s", "do": crash, "lasts": "10ms"})];
    let pauses = pauses(&late_clients(&json!({}), &json!({"keeps_contact": true}), &steps));
    assert!(pauses.iter().all(|pause| (1_000..2_020).contains(pause)), "{pauses:?}");
}

#[test]
fn each_server_has_an_equal_share_of_the_timeout_to_accept_a_client() {
    let steps = [json!({"at": "900ms", "do": {"crash": {"node": "n1"}}})];
    let mut scenario = late_clients(&json!({}), &json!({"backoff": "1ms"}), &steps);
    scenario["steps"].as_array_mut().unwrap().reverse();
    scenario["nodes"][0]["count"] = json!(5);
    let connected = Facts::of(&scenario, 1).first("c1", "connected");
    assert!((2_100..2_120).contains(&connected), "{connected}");
}

#[test]
fn an_idle_client_pings_after_a_third_or_when_it_wakes_after_ten_seconds() {
    let first_ping = |change: &str| {
        let ping = json!({"delivered": {"kind": "ClientPing", "from": "c1"}});
        let steps = [
            command("2s", "c1", "exists -w /a"),
            command("13s", "c2", change),
            json!({"when": ping, "do": {"admin": {"node": "c1", "command": "sync"}}}),
        ];
        let scenario = late_clients(&json!({"session_timeout": "40s"}), &json!({}), &steps);
        Facts::of(&scenario, 1).last("c1", "client-reply") / 100
    };
    assert_eq!(first_ping("create /b"), 153);
    assert_eq!(first_ping("create /a"), 130);
}

/// `c1` is paused for a minute.
fn paused_client(config: &Value) -> Value {
    let pause = json!({"at": "10s", "do": {"pause": {"node": "c1"}}, "lasts": "60s"});
    scenario(config, &json!([pause]))
}

#[test]
fn a_story_names_the_bound_of_a_session_timeout() {
    for (config, part) in [
        (json!({"session_timeout": "100s"}), "after 40 s (the maximum of 20 ticks), not"),
        (json!({"session_timeout": "1s"}), "after 4 s (the minimum of 2 ticks), not"),
        (json!({"max_session_timeout": "6s"}), "after 6 s (max_session_timeout), not"),
        (json!({"min_session_timeout": "30s"}), "after 30 s (min_session_timeout), not"),
    ] {
        assert_result(&folder(&paused_client(&config)), "s.json", 0, part);
    }
}

#[test]
fn a_story_names_the_bound_of_a_session_that_does_not_expire() {
    let scenario = late_clients(&json!({}), &json!({"session_timeout": "1s"}), &[]);
    assert_result(&folder(&scenario), "s.json", 0, "of 4 s (the minimum of 2 ticks), not");
}

#[test]
fn the_bounds_decide_when_a_session_expires() {
    let expiries = |config| Facts::of(&paused_client(&config), 1).times("n3", "session-expired");
    assert_eq!(expiries(json!({"session_timeout": "100s"})).len(), 1);
    assert!(expiries(json!({"session_timeout": "100s", "max_session_timeout": "100s"})).is_empty());
    assert!(expiries(json!({"max_session_timeout": "6s"}))[0] <= 8_000);
    assert!(expiries(json!({"min_session_timeout": "30s"}))[0] >= 20_000);
}

#[test]
fn a_minimum_above_the_maximum_is_refused() {
    let folder = folder(&paused_client(&json!({"min_session_timeout": "41s"})));
    assert_result(&folder, "s.json", 2, "must be at most `max_session_timeout`");
}

#[test]
fn a_story_tells_a_wipe_and_the_refusal_that_follows() {
    let steps = json!([
        command("5s", "c1", "create /a"),
        {"at": "12s", "do": {"crash": {"node": "n1", "of": "process"}}},
        {"at": "13s", "do": {"wipe-disk": {"node": "n1"}}},
        {"at": "14s", "do": {"restart": {"node": "n1"}}}
    ]);
    let mut scenario = scenario(&json!({}), &steps);
    scenario["nodes"][0]["count"] = json!(1);
    scenario["nodes"][1]["count"] = json!(1);
    scenario["expect"] = json!({"may-violate": ["epoch-order"]});
    let (_, story, _) = folder(&scenario).texts("s.json --no-files");
    for part in ["The disk of n1 is erased.", "n1 restarts with an empty disk.", "n1 refuses c1"] {
        assert!(story.contains(part), "{part}: {story}");
    }
    assert!(!story.contains("files are kept") && !story.contains("state on its disk"), "{story}");
}

/// What a watch of `c1` reports while `c2` changes the nodes below `/a`.
fn watch_events(watch: &str) -> Vec<String> {
    let changes = ["create /a/b", "create /a/b/c", "set /a/b/c 1", "create /d", "set /a 1"];
    let mut steps = vec![command("5s", "c1", "create /a"), command("6s", "c1", watch)];
    steps.extend(changes.map(|change| command("7s", "c2", change)));
    let Facts(facts) = Facts::of(&scenario(&json!({}), &json!(steps)), 1);
    let events = facts.iter().filter(|line| line["event"] == "watch-triggered");
    let key = |details: &str| Some(details.split_once("key=")?.1.split(' ').next()?.to_owned());
    events.map(|line| key(line["details"].as_str().unwrap()).unwrap()).collect()
}

#[test]
fn a_watch_is_recursive_unless_its_mode_says_otherwise() {
    assert_eq!(watch_events("addWatch /a"), ["/a/b", "/a/b/c", "/a/b/c", "/a"]);
    assert_eq!(watch_events("addWatch -m PERSISTENT /a"), ["/a", "/a"]);
}

#[test]
fn a_story_tells_that_a_server_takes_no_command() {
    let steps = json!([command("5s", "n1", "create /a")]);
    assert_result(&folder(&scenario(&json!({}), &steps)), "s.json", 1, "n1 ignores `create /a`");
}
