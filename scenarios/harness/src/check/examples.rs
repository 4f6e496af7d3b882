//! Hints that show what to write, for the problems that have no better one.

use crate::document::{Part, Problem};

/// Fields and actions, each with a valid value.
const EXAMPLES: &[(&[&str], &str)] = &[
    (&["protocol"], r#""raft""#),
    (&["systems"], r#"["raft", "zab"]"#),
    (&["steps"], r#"[{"at": "1s", "do": {"crash": "leader"}}]"#),
    (&["do"], r#"{"crash": "leader"}"#),
    (&["when"], r#"{"fact": {"name": "committed", "count": 2}}"#),
    (&["bind"], r#"{"old": "leader"}"#),
    (&["repeat"], r#"{"times": 3, "every": "1s"}"#),
    (&["at", "after", "lasts", "duration", "every", "until", "within"], r#""2s""#),
    (&["read", "increment", "delete", "acquire"], r#""x""#),
    (&["write", "append"], r#"{"key": "x", "value": 1}"#),
    (&["cas"], r#"{"key": "x", "old": 1, "new": 2}"#),
    (&["transfer"], r#"{"from": "a", "to": "b", "amount": 5}"#),
    (&["crash", "restart", "pause", "resume", "isolate", "wipe-disk"], r#"["n1", "n2"]"#),
    (&["partition"], r#"[["n1", "c1"], ["rest"]]"#),
    (&["cut", "heal"], r#"{"from": "n1", "to": "n2", "both": true}"#),
    (&["loss", "duplicate", "corrupt"], r#""5%""#),
    (&["delay"], r#""50ms""#),
    (&["reorder"], r#"{"rate": "20%", "by": "50ms"}"#),
    (&["slow-cpu", "slow-disk"], r#"{"node": "n1", "takes": "50ms"}"#),
    (&["clock-offset", "clock-step"], r#"{"node": "n1", "by": "2s"}"#),
    (&["clock-drift"], r#"{"node": "n1", "ppm": 1000}"#),
    (&["fire"], r#"{"node": "n1", "timer": "election"}"#),
    (&["admin"], r#"{"node": "leader", "command": "transfer to n2"}"#),
    (&["nodes"], r#"[{"count": 3, "role": "server"}, {"name": "c1", "role": "client"}]"#),
    (&["workload"], r#"[{"clients": "c1", "every": "100ms", "keys": ["x"], "mix": {"write": 1}}]"#),
    (&["chaos"], r#"{"kinds": ["crash", "partition"]}"#),
    (&["network"], r#"{"delay": "20ms", "loss": "1%"}"#),
    (&["expect"], r#"{"operations": {"ok": 2}, "nodes": {"n1": "follower"}}"#),
    (&["replies"], r#"[{"to": "read x", "is": 1}]"#),
];

/// The beginnings of the messages about a value of the wrong shape.
const OF_SHAPE: [&str; 5] =
    ["invalid type", "invalid value", "invalid length", "missing field", "expected a number of"];

/// Adds an example of the innermost known field to a problem with the shape of a value.
pub(crate) fn with_example(problem: Problem) -> Problem {
    let keys: Vec<String> = problem.path.parts().iter().map(Part::to_string).collect();
    if let Some(hint) = for_redis_role(&problem, &keys) {
        return problem.hint(hint.to_owned());
    }

    if let Some(hint) = for_guessed_field(&problem, &keys) {
        return problem.hint(hint.to_owned());
    }

    if problem.what.contains("map with a single key") && keys.last().is_some_and(|key| key == "do")
    {
        let mut problem = problem;
        "`do` takes exactly one action".clone_into(&mut problem.what);
        let example = r#"{"at": "1s", "do": {"crash": "leader"}, "lasts": "2s"}"#;
        return problem.hint(format!("other fields stand beside it, as in `{example}`"));
    }

    let is_of_shape = OF_SHAPE.iter().any(|words| problem.what.starts_with(words));
    // These have fields of their own with the same names.
    let is_foreign = keys.iter().any(|key| {
        ["config", "role", "durable", "command", "figure", "mix"].contains(&key.as_str())
    });
    if problem.hint.is_some() || !is_of_shape || is_foreign {
        return problem;
    }

    for (depth, key) in keys.iter().enumerate().rev() {
        let found = EXAMPLES.iter().find(|(fields, _)| fields.contains(&key.as_str()));
        if let Some((_, example)) = found.filter(|_| key != "nodes" || depth == 0) {
            return problem.hint(format!("for example `\"{key}\": {example}`"));
        }
    }
    problem
}

/// Says what to write for a field that textbooks or other tools suggest.
fn for_guessed_field(problem: &Problem, keys: &[String]) -> Option<&'static str> {
    let known = problem.hint.as_ref()?;
    let is_of_quorums = known.contains("`versions`");
    let is_of_operation = known.starts_with("there is `key`") && keys.first()? == "steps";
    match keys.last()?.as_str() {
        "n" | "replicas" | "replication_factor" if is_of_quorums => {
            Some(r#"each node is a replica: `"nodes": 5` sets their number"#)
        }
        "r" if is_of_quorums => Some("did you mean `read_quorum`?"),
        "w" if is_of_quorums => Some("did you mean `write_quorum`?"),
        "to" | "from" | "node" | "server" if is_of_operation => Some(
            "an operation names its `client`, which has its server in `nodes`: \
             `{\"name\": \"c2\", \"role\": {\"client\": {\"contact\": \"n2\"}}}`",
        ),
        _ => None,
    }
}

/// In Redis, master and replica are states. Plain servers in their place would all be masters.
fn for_redis_role(problem: &Problem, keys: &[String]) -> Option<&'static str> {
    let [.., field, role] = keys else { return None };
    let is_of_redis = problem.hint.as_ref()?.contains("`sentinel`");
    if field != "role" || !is_of_redis || !["master", "replica", "slave"].contains(&role.as_str()) {
        return None;
    }
    Some(
        "leave `nodes` out to get masters with replicas; or write `\"server\"` for a master, and \
         `{\"server\": {\"replica_of\": \"NAME\"}}` for its replica",
    )
}
