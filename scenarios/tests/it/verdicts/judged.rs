//! Random settings leave the main properties of each protocol judged in most seeds.

use serde_json::Value;

use crate::folder::Folder;

/// For each protocol: a chaos scenario, its main safety invariant and its main liveness property.
const MAIN: [[&str; 3]; 19] = [
    ["raft-chaos", "linearizability", "election-liveness"],
    ["multi-raft-chaos", "linearizability", "requests-answered"],
    ["paxos-chaos", "agreement", "termination"],
    ["paxos-multi-chaos", "linearizability", "learners-catch-up"],
    ["zab-chaos", "sequential-consistency", "leader-established"],
    ["quorum-chaos", "linearizability", "requests-answered"],
    ["quorum-primary-chaos", "linearizability", "requests-answered"],
    ["pb-chaos", "linearizability", "backups-catch-up"],
    ["lease-chaos", "linearizability", "requests-answered"],
    ["dyn-chaos", "no-stale-reads", "convergence"],
    ["txn2-chaos", "agreement", "termination"],
    ["txn3-chaos", "agreement", "termination"],
    ["shard-chaos", "keys-at-owners", "rebalancing-ends"],
    ["shard-chord-chaos", "lookup-ends-at-owner", "ring-convergence"],
    ["gossip-chaos", "versions-increase", "membership-convergence"],
    ["lock-chaos --system redlock", "mutual-exclusion", "lock-liveness"],
    ["redis-replication-chaos", "replication-prefix", "replicas-catch-up"],
    ["redis-cluster-chaos", "one-owner-per-epoch", "views-converge"],
    ["sentinel-chaos", "one-leader-per-epoch", "sentinels-agree"],
];

#[test]
#[cfg_attr(unoptimized, ignore = "many seeds: cargo test --release")]
fn main_properties_are_judged_in_70_percent_of_the_seeds() {
    let folder = Folder::new("judged");
    let mut too_rare = Vec::new();
    for [scenario, safety, liveness] in MAIN {
        let too_rare_in = |seeds: u64| {
            let words =
                format!("sweep {scenario} --randomize --seeds 0..{seeds} --format json --no-files");
            let (code, out, notes) = folder.texts(&words);
            assert_eq!(code, 0, "{scenario}: {out}{notes}");
            let summary: Value = out.parse().unwrap();
            let is_rare = |invariant: &&str| {
                summary["judged"][invariant]["percent"].as_u64().is_none_or(|percent| percent < 70)
            };
            let rare = [safety, liveness].into_iter().filter(is_rare);
            rare.map(|invariant| format!("{scenario}: `{invariant}`")).collect::<Vec<_>>()
        };
        // A share of 80 % is below 70 % in one of thirty small samples, so a large one decides.
        if !too_rare_in(50).is_empty() {
            too_rare.extend(too_rare_in(500));
        }
    }
    assert_eq!(too_rare, [""; 0]);
}
