//! The comparison with recordings of Redis 7.0.

use sim_engine::EdgeBy::CauseNames;
use sim_engine::{EdgeBy, Recorded, RecordedEdge, RecordedNode, Replay};

/// Recordings of masters and replicas without Sentinel and Cluster.
pub(super) const REPLICATION: Recorded = Recorded {
    system: "redis",
    settings: &[("repl_diskless_sync_delay", r#""0s""#)],
    member: r#"{"server": {}}"#,
    client: "",
    disk: "{}",
    ticks_by: None,
    leads_by: "",
    commands: &[],
    kinds: &[
        "reply",
        "client-reply",
        "state",
        "ready",
        "promoted",
        "psync-request",
        "continue",
        "full-resync",
        "backlog-created",
        "id-change",
        "rdb-save",
        "rdb-loaded",
        "sync-queued",
        "replica-online",
        "link-up",
        "link-timeout",
        "failover-requested",
        "failover-target-synced",
        "failover-request-received",
    ],
    edges: &[
        RecordedEdge { when: &[("after", "partial")], ..edge("continue", "link-up") },
        RecordedEdge { when: &[("after", "full")], ..edge("full-resync", "link-up") },
    ],
    moments: &["continue", "full-resync", "link-up", "link-timeout", "promoted"],
    counted: &["continue", "full-resync", "rdb-loaded", "link-up", "id-change", "promoted"],
    leads: "promoted",
    epoch: "",
    replay: Some(REPLAY),
};

/// The set-up and the commands of all recordings of Redis.
pub(super) const REPLAY: Replay = Replay {
    fits,
    role,
    other_options: &["master-name", "replica-priority", "replicaof"],
    disk_sync: ("100us", "400us"),
    command,
    inspect,
    details: &[
        ("continue", "offset"),
        ("continue", "bytes"),
        ("full-resync", "reason"),
        ("id-change", "second_offset"),
        ("rdb-loaded", "keys"),
        ("link-up", "after"),
    ],
    is_verbatim: |_| false,
};

const fn edge(from: &'static str, to: &'static str) -> RecordedEdge {
    let by: EdgeBy = CauseNames("to");
    RecordedEdge { from, to, by, same: &[], when: &[] }
}

fn fits(roles: &[&str], options: &[&str]) -> bool {
    roles.iter().all(|role| ["master", "replica"].contains(role))
        && !options.contains(&"cluster-node-timeout")
}

fn role(node: &RecordedNode<'_>) -> String {
    if node.role == "sentinel" {
        return r#"{"sentinel": {"discovers": true}}"#.to_owned();
    }
    let id = node.id.map_or_else(|| "null".to_owned(), |id| id.to_string());
    let priority = node.options.get("replica-priority").map_or("100", String::as_str);
    format!(r#"{{"server": {{"run_id": {id}, "replica_priority": {priority}}}}}"#)
}

fn inspect(words: &str) -> String {
    format!(r#"{{"inspect": {{"key": "{}"}}}}"#, series(words).map_or("k", |(key, _)| key))
}

const BUFFER_LIMIT: &str = "CONFIG SET client-output-buffer-limit replica ";

/// Converts a command of the driver, or a series such as `SET k0..k19, 100-byte values`.
fn command(words: &str) -> Option<String> {
    if let Some((key, which)) = series(words) {
        let bytes = words.split(' ').find_map(|word| word.strip_suffix("-byte")).unwrap_or("0");
        return Some(format!(r#"{{"set": {{"key": "{key}", "value_bytes": {bytes}, {which}}}}}"#));
    }
    let text = words.split([';', '(']).next()?.trim();
    let json = match text {
        "REPLICAOF NO ONE" => r#"{"replicaof-no-one": {}}"#.to_owned(),
        "CLIENT KILL TYPE replica" => r#"{"kill-replicas": {}}"#.to_owned(),
        "SHUTDOWN SAVE" => r#"{"shutdown": {"save": true}}"#.to_owned(),
        "dump.rdb deleted from its directory" => r#"{"delete-snapshot": {}}"#.to_owned(),
        _ => {
            if let Some(master) = text.strip_prefix("REPLICAOF ") {
                format!(r#"{{"replicaof": {{"master": "{master}", "rewrite": true}}}}"#)
            } else if let Some(limit) = text.strip_prefix(BUFFER_LIMIT) {
                format!(r#"{{"output-buffer-limit": {{"limit": "{limit}"}}}}"#)
            } else if let Some(target) = text.strip_prefix("FAILOVER TO ") {
                format!(r#"{{"failover": {{"to": "{target}"}}}}"#)
            } else if let Some(rest) = text.strip_prefix("SENTINEL ") {
                format!(r#"{{"sentinel": "{}"}}"#, rest.split(' ').next()?.to_lowercase())
            } else {
                format!(r#"{{"run": "{text}"}}"#)
            }
        }
    };
    Some(json)
}

/// Returns the beginning of the keys of a series, and the field that selects them: `SET k0..k19`,
/// `SET s<i mod 200>`, `20 x (SET k<i> <i>)`, or `SET w<i>` for a write that is repeated.
fn series(words: &str) -> Option<(&str, String)> {
    let mut all = words.split([' ', ',', ';']);
    let next = r#""next": true"#.to_owned();
    let Some(keys) = all.find(|word| word.contains("0..") || word.contains("<i")) else {
        return words.contains("pipelined").then_some(("w", next));
    };
    if let Some((key, last)) = keys.split_once("0..") {
        let count = last.strip_prefix(key)?.parse::<u32>().ok()?.checked_add(1)?;
        return Some((key, format!(r#""count": {count}"#)));
    }
    let which = match (all.next(), words.split_once(" x (")) {
        (Some("mod"), _) => format!(r#""one_of": {}"#, all.next()?.trim_end_matches('>')),
        (_, Some((count, _))) => format!(r#""count": {count}"#),
        _ => next,
    };
    Some((keys.split_once("<i")?.0, which))
}
