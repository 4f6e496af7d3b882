//! Random incidents of the Redis family.

/// The actions of an administrator who sends a command to one server.
macro_rules! command {
    ($line:literal) => {
        concat!(r#"[{"admin": {"node": "{target}", "command": ""#, $line, r#""}}]"#)
    };
}

/// What can happen to any server.
pub(in crate::redis) const INCIDENTS: &[&str] = &[
    r#"[{"crash": {"node": "{target}", "of": "process"}},
        {"restart": {"node": "{target}", "new_address": true}}]"#,
    command!("DEBUG SLEEP 2.5"),
    command!("FLUSHALL"),
    command!("BGSAVE"),
    command!("SHUTDOWN"),
    command!("CONFIG SET appendonly yes"),
    command!("CONFIG SET min-replicas-to-write 1 repl-backlog-size 16kb"),
];

/// The same, and what can happen to a node of a cluster.
pub(in crate::redis) const CLUSTER_INCIDENTS: &[&str] = &{
    let mut all = [command!("CLUSTER FORGET {server}"); INCIDENTS.len() + 3];
    all[INCIDENTS.len()] = command!("CLUSTER RESET");
    all[INCIDENTS.len() + 1] = command!("CLUSTER RESET HARD");
    all.split_at_mut(INCIDENTS.len()).0.copy_from_slice(INCIDENTS);
    all
};
