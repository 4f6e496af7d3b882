//! Rooms in scenario files.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::collections::{BTreeMap, BTreeSet};

use scenarios::registry::shipped;
use scenarios::{Scenario, prepare, run};
use sim_engine::{EventKind, Recording};

/// A valid scenario with rooms `a` and `b` in `east`, and `c` beside them.
const RIGHT: &str = r#"{
  "format": 2, "name": "mine", "family": "raft", "title": "Mine", "lesson": "A test.",
  "systems": [{"name": "raft", "protocol": "raft"}],
  "topology": {
    "data_centers": [{"name": "east", "rooms": ["a", "b"]}],
    "rooms": ["c"],
    "links": [
      {"between": ["a", "b"], "delay": "2ms"},
      {"between": ["b", "c"], "delay": "20ms"}
    ]
  },
  "nodes": [
    {"names": ["n1", "n2"], "role": {"server": {}}, "place": "a"},
    {"name": "n3", "role": {"server": {}}, "place": "b"},
    {"name": "c1", "role": {"client": {}}, "place": "c"}
  ],
  "duration": "1s",
  "steps": [
    {"at": "500ms", "do": {"cut": {"place": "c"}}},
    {"at": "600ms", "do": {"heal": {"between": ["b", "c"]}}}
  ]
}"#;

/// The problem of the file with a part replaced.
fn answer(from: &str, to: &str) -> String {
    assert_eq!(RIGHT.matches(from).count(), 1, "{from}");
    shipped()
        .parse("f.json", &RIGHT.replace(from, to))
        .and_then(|scenario| prepare(&scenario, "raft", None))
        .map_or_else(|problem| problem.to_string(), |_| "fine".to_owned())
}

/// The replaced text, its replacement, and the problem.
const WRONG: [(&str, &str, &str); 16] = [
    (
        r#""rooms": ["c"]"#,
        r#""rooms": ["c", "a"]"#,
        "f.json:6:20: `topology.rooms[1]`: `a` is already the name of a room",
    ),
    (
        r#""name": "east""#,
        r#""name": "n3""#,
        "f.json:5:31: `topology.data_centers[0].name`: `n3` is already the name of a node",
    ),
    (
        r#""name": "east""#,
        r#""name": "server""#,
        "f.json:4:15: `topology`: `server` is a role; a place must have another name",
    ),
    (
        r#""rooms": ["c"]"#,
        r#""rooms": ["c", "leader"]"#,
        "f.json:6:20: `topology.rooms[1]`: invalid room name `leader`\nhint: use up to 24 \
         letters, digits, `-`, `_` and `.`; selectors such as `leader` are reserved",
    ),
    (
        r#""rooms": ["a", "b"]"#,
        r#""rooms": []"#,
        "f.json:5:48: `topology.data_centers[0].rooms`: `rooms` must have at least one entry",
    ),
    (
        r#"["a", "b"], "delay""#,
        r#"["a", "d"], "delay""#,
        "f.json:8:25: `topology.links[0].between[1]`: no room is called `d`\n\
         hint: did you mean `a`?",
    ),
    (
        r#"["a", "b"], "delay""#,
        r#"["c", "east"], "delay""#,
        "f.json:8:25: `topology.links[0].between[1]`: expected a room; `east` is a data \
         center\nhint: there is `a`, `b`",
    ),
    (
        r#"["a", "b"], "delay""#,
        r#"["a", "a"], "delay""#,
        "f.json:8:19: `topology.links[0].between`: `between` must name two different \
         rooms\nhint: `network.delay` is the delay within a room",
    ),
    (
        r#"["a", "b"], "delay""#,
        r#"["c", "b"], "delay""#,
        "f.json:9:19: `topology.links[1].between`: duplicate link between `b` and `c`",
    ),
    (
        r#"["a", "b"], "delay""#,
        r#"["a"], "delay""#,
        "f.json:8:19: `topology.links[0].between`: invalid length 1, expected an array of \
         length 2",
    ),
    (
        r#",
      {"between": ["b", "c"], "delay": "20ms"}"#,
        "",
        "f.json:4:15: `topology`: `links` must connect all rooms; `a` and `c` are not \
         connected",
    ),
    (
        r#""place": "b""#,
        r#""place": "d""#,
        "f.json:14:53: `nodes[1].place`: no room is called `d`\nhint: did you mean `a`?",
    ),
    (
        r#", "place": "b""#,
        "",
        "f.json:14:5: `nodes[1]`: `n3` must have a `place`\n\
         hint: there is `a`, `b`, `c`",
    ),
    (
        r#"{"place": "c"}"#,
        r#"{"place": "west"}"#,
        "f.json:19:45: `steps[0].do.cut.place`: no room or data center is called `west`\n\
         hint: there is `a`, `b`, `c`, `east`",
    ),
    (
        r#"{"place": "c"}"#,
        r#"{"place": "c", "both": true}"#,
        "f.json:19:35: `steps[0].do.cut`: use only one of `from`/`to`, `place` and \
         `between`",
    ),
    (
        r#"{"place": "c"}"#,
        r#"{"between": ["a", "c"]}"#,
        "f.json:19:47: `steps[0].do.cut.between`: no link between `a` and `c`",
    ),
];

#[test]
fn invalid_rooms_are_rejected_with_position_and_hint() {
    let wrong = WRONG.iter().filter(|(from, to, expected)| answer(from, to) != *expected);
    let wrong: Vec<String> = wrong.map(|(from, to, _)| answer(from, to)).collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert_eq!(answer("Mine", "Yours"), "fine");
}

#[test]
fn link_between_rooms_requires_a_topology() {
    let start = RIGHT.find(r#"  "topology""#);
    let end = RIGHT.find(r#"  "nodes""#);
    let text = format!("{}{}", &RIGHT[..start.unwrap()], &RIGHT[end.unwrap()..]);
    let scenario = shipped().parse("f.json", &text).unwrap();
    let problem = prepare(&scenario, "raft", None).unwrap_err().to_string();
    let what = "`place` and `between` require a `topology`";
    assert!(problem.contains(what), "{problem}");
}

/// Two systems with nodes of their own kinds.
const UNLIKE: &str = r#"{
  "format": 2, "name": "unlike", "family": "mixed", "title": "Unlike", "lesson": "A test.",
  "systems": [
    { "name": "raft", "protocol": "raft" },
    { "name": "2pc", "protocol": "two-phase-commit", "nodes": [
      { "name": "n1", "role": { "coordinator": {} } },
      { "count": 2, "prefix": "p", "role": { "participant": {} } },
      { "name": "c1", "role": { "client": {} } }
    ] }
  ],
  "nodes": [{ "count": 3, "role": { "server": {} } }, { "name": "c1", "role": { "client": {} } }],
  "duration": "1s",
  "steps": [
    {"at": "500ms", "do": {"client": {"client": "c1", "operation": {"read": {"key": "x"}}}}},
    { "at": "600ms", "do": { "crash": { "node": "n1" } } }
  ]
}"#;

#[test]
fn one_scenario_runs_on_systems_with_other_nodes() {
    let scenario = shipped().parse("f.json", UNLIKE).unwrap().with_sets(&["nodes=4"]).unwrap();
    for (system, nodes) in [("raft", 5), ("2pc", 6)] {
        let prepared = prepare(&scenario, system, None).unwrap();
        let run = run(&prepared, 1, Recording::Everything);
        assert_eq!((run.trace.node_list.len(), run.unmet()), (nodes, vec![]), "{system}");
        let concrete = scenarios::concrete(&scenario, &prepared, 1).unwrap().to_string();
        let concrete = shipped().parse("concrete", &concrete).unwrap();
        let again =
            scenarios::run(&prepare(&concrete, system, None).unwrap(), 1, Recording::Nothing);
        assert_eq!(again.outcome.digest, run.outcome.digest, "{system}");
    }
    let wrong = UNLIKE.replace(r#""node": "n1""#, r#""node": "p1""#);
    let scenario = shipped().parse("f.json", &wrong).unwrap();
    assert!(prepare(&scenario, "2pc", None).is_ok());
    assert!(prepare(&scenario, "raft", None).unwrap_err().what.contains("`p1`"));
    let common = UNLIKE.lines().find(|line| line.starts_with("  \"nodes\"")).unwrap();
    let problem =
        shipped().parse("f.json", &UNLIKE.replace(common, r#""nodes": [],"#)).unwrap_err();
    assert_eq!(problem.what, "there must be 1 to 4000 nodes; found 0");
}

#[test]
fn number_of_rooms_is_limited() {
    let rooms: Vec<String> = (0..63).map(|n| format!("\"r{n}\"")).collect();
    let to = format!("\"rooms\": [{}]", rooms.join(", "));
    let said = answer(r#""rooms": ["c"]"#, &to);
    assert!(said.contains("there must be 1 to 64 rooms; found 65"), "{said}");
}

/// The delays of messages between two nodes in ten seeds, in milliseconds.
fn delays(scenario: &Scenario, a: &str, b: &str) -> BTreeSet<u64> {
    let prepared = prepare(scenario, "raft", None).unwrap();
    let mut delays = BTreeSet::new();
    for seed in 0..10 {
        let trace = run(&prepared, seed, Recording::Everything).trace;
        let pair = [trace.node_list.find(a), trace.node_list.find(b)];
        let mut sent = BTreeMap::new();
        for event in &trace.events {
            match event.what {
                EventKind::Sent { to, .. }
                    if pair.contains(&event.node) && pair.contains(&Some(to)) =>
                {
                    sent.insert(event.id, event.at);
                }
                EventKind::Delivered { message, .. } => {
                    let at = sent.get(&message);
                    delays.extend(at.map(|at| (event.at.nanos() - at.nanos()) / 1_000_000));
                }
                _ => {}
            }
        }
    }
    delays
}

#[test]
fn delay_depends_on_the_rooms_of_the_nodes() {
    let scenario = shipped().parse("f.json", RIGHT).unwrap();
    let scenario = scenario.with_sets(&["network.delay=1ms"]).unwrap();
    assert_eq!(delays(&scenario, "n1", "n2"), [1].into());
    assert_eq!(delays(&scenario, "n1", "n3"), [2].into());
}

#[test]
fn cut_link_between_rooms_is_healed() {
    let scenario = shipped().parse("f.json", RIGHT).unwrap();
    let words = ["nodes.2.place=c", "nodes.2.role={\"server\": {}}"];
    let scenario = scenario.with_sets(&words).unwrap();
    let prepared = prepare(&scenario, "raft", None).unwrap();
    let run = run(&prepared, 1, Recording::Nothing);
    assert_eq!(run.unmet(), Vec::<String>::new());
    let cut = run.outcome.faults.iter().find(|fault| fault.kind == "cut").unwrap();
    assert!(cut.injected == 1 && cut.effective > 0, "{cut:?}");
}
