//! The pages about names that the schema knows only as text: selectors, measurements and limits.

use partitura::internal::file::limits as file_limits;
use sim_engine::Selector;

use super::{Page, Row, Section};

const SELECTORS: [(&str, &str); 11] = [
    ("leader", "The running leader with the highest epoch; among several, the first one."),
    ("a follower", "The first running one of the `followers` that the step has not selected yet."),
    (
        "followers",
        "The servers that do not lead, without helpers such as Sentinels or the ZooKeeper of HDFS. \
         In `core`, it means `all but the leader`.",
    ),
    (Selector::ALL_BUT_LEADER, "All nodes except the clients and the leader."),
    ("rest", "All nodes that the step has not selected yet."),
    ("all nodes", "All nodes."),
    (
        Selector::MINORITY,
        "The leader, and as many running followers as leave the others a majority.",
    ),
    (Selector::THAT_NODE, "In a step with `when`, the node at which its condition was met."),
    ("the side with SELECTOR", "All nodes on the same side of the partition as the selected one."),
    ("NAME", "The nodes with this name, bound name, role, room or data center."),
    (
        "STATE",
        "If nothing has that name, the running servers in this state, such as `candidate`. Kafka's \
         `controller` is the active one, also with ZooKeeper.",
    ),
];

const MEASUREMENTS: [(&str, &str); 15] = [
    ("unavailable", "The longest outage of any client."),
    ("two_leaders", "The time with two running leaders of one shard; for a lock, holders."),
    (
        "leaderless",
        "The time in which any shard has no running leader, from its first one on; the whole run \
         if one of several never has any.",
    ),
    (
        "acknowledged_writes_lost",
        "Counted by the invariant on acknowledged writes, if the protocol has one; in any protocol \
         by a workload that writes each key once (`insert`) and reads all of them at the end \
         (`read-back`).",
    ),
    (
        "stale_reads",
        "Reads that miss a write which was acknowledged or read before they began; printed by \
         comparisons. Keys with repeated values, `increment`, `append` or `transfer` are left out \
         there, and make it unmeasured for a bound.",
    ),
    ("unknown_outcomes", "Operations without a definite result."),
    ("messages", "Messages sent, with heartbeats and duplicates."),
    ("forced_writes", "Disk writes for which a node waited."),
    (
        "blocked",
        "In atomic commit, the time in which participants could not decide, summed over nodes and \
         transactions.",
    ),
    (
        "failover_known",
        "In Redis Cluster, the longest time from the crash of a master until a surviving node \
         learns who was elected in its place; not measured if it restarts before that election.",
    ),
    (
        "dead_listed",
        "In a service registry, the longest time from the first to the last of consecutive lookups \
         of one client that list an instance which is down.",
    ),
    ("live_missing", "The same for lookups that omit an instance which runs."),
    ("gossip_bytes", "In Redis Cluster, the bytes on the cluster bus."),
    ("server_bytes", "For an external program with `counts_bytes`, the bytes between its servers."),
    ("redirects", "In Redis Cluster, the `MOVED` and `ASK` replies."),
];

fn page(name: &'static str, [title, intro, kind]: [&str; 3], rows: Vec<Row>) -> Page {
    let section = Section::new(kind, rows);
    Page { name, title: title.to_owned(), intro: intro.to_owned(), sections: vec![section] }
}

pub(super) fn selectors() -> Page {
    let intro = "A step selects its nodes when it is executed. Its `bind` gives them names for \
                 later steps and for captions: `\"bind\": {\"old\": \"leader\"}`.";
    let rows = SELECTORS.map(|(name, about)| Row::new(name, about));
    page("selectors", ["Selectors", intro, "selector"], rows.into())
}

pub(super) fn measurements() -> Page {
    let intro = "A run prints these, and `outcome.json` has them in `measurements`, times with the \
                 suffix `_ms`. Comparisons and the charts of sweeps use the same definitions. \
                 [Expectations](../expectations.md) can bound them. [Outages](outages.md) \
                 defines shards and outages.";
    let rows = MEASUREMENTS.map(|(name, about)| Row::new(name, about));
    page("measurements", ["Measurements", intro, "measurement"], rows.into())
}

pub(super) fn limits() -> Page {
    let row = |(name, most): (&str, String)| Row::new(name, &format!("At most {most}."));
    let intro = "A scenario that exceeds one of these is refused before it runs.";
    page("limits", ["Limits", intro, "limit"], file_limits().into_iter().map(row).collect())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use sim_engine::Recording;

    use super::*;
    use crate::registry::shipped;

    #[test]
    fn the_engine_knows_the_selectors() {
        let names = ["NAME", "STATE", Selector::THAT_NODE];
        for (words, _) in SELECTORS.iter().filter(|(words, _)| !names.contains(words)) {
            assert_eq!(
                Selector::parse(&words.replace("SELECTOR", "leader")).name(),
                None,
                "{words}"
            );
        }
    }

    #[test]
    fn the_measurements_of_protocols_are_described() {
        let mut names = BTreeSet::new();
        for name in
            ["txn2-coordinator-crash-blocks-locks", "rcl-failover-three-rooms", "pb-async-loss"]
        {
            let scenario = shipped().load(name).unwrap();
            let prepared = crate::prepare(&scenario, scenario.systems()[0], None).unwrap();
            let own =
                crate::run(&prepared, scenario.seed(), Recording::Nothing).outcome.measurements;
            names.extend(own.spans.into_keys());
            names.extend(own.counts.into_keys());
        }
        assert!(names.len() >= 4, "{names:?}");
        for name in names.iter().map(|name| name.trim_end_matches("_ms")) {
            assert!(MEASUREMENTS.iter().any(|(known, _)| *known == name), "{name}");
        }
    }
}
