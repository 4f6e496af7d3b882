//! The names of format 1 that have changed. Old scenarios, failures and summaries are converted
//! with this table.

use serde_json::Value;

/// What a name names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Named {
    /// A key of the objects at this path of a scenario; `*` is any part. Paths in a failure file
    /// begin with `failure`, and those in the summary of a sweep with `summary`.
    Key(&'static [&'static str]),
    /// The action of a step, or the kind of its fault.
    Action,
    Selector,
    /// The state of a node.
    State,
    Invariant,
    /// A variant of this scenario.
    Variant(&'static str),
}

/// A name of format 1 with its current name.
#[derive(Clone, Copy, Debug)]
struct Renamed {
    named: Named,
    old: &'static str,
    new: &'static str,
}

macro_rules! table {
    ($($named:expr => { $($old:literal => $new:literal),* $(,)? })*) => {
        &[$($(Renamed { named: { use Named::*; $named }, old: $old, new: $new },)*)*]
    };
}

const RENAMED: &[Renamed] = table! {
    Key(&[]) => { "cast" => "nodes" }
    Key(&["topology"]) => { "data_centres" => "data_centers" }
    Key(&["expect"]) => { "breaks" => "violates", "may-break" => "may-violate" }
    Key(&["failure"]) => { "promise" => "invariant" }
    Key(&["failure", "shrunk", "*"]) => { "seats" => "nodes" }
    Key(&["summary"]) => { "promises" => "invariants", "promise_by_fault" => "invariant_by_fault" }
    Key(&["summary", "expect"]) => { "breaks" => "violates", "may-break" => "may-violate" }
    Key(&["summary", "violated", "*"]) => { "promise" => "invariant" }
    Key(&["summary", "faults", "*"]) => { "armed" => "injected", "acted" => "effective" }
    Key(&["summary", "steps", "*"]) => { "acted" => "effective" }
    Action => {
        "calm" => "clear",
        "calm-clock" => "clear-clock",
        "calm-cpu" => "clear-cpu",
        "calm-disk" => "clear-disk",
        "look" => "mark",
    }
    Selector => { "everybody" => "all nodes" }
    State => { "asking" => "awaiting decision" }
    Invariant => {
        "abort-has-cause" => "abort-validity",
        "bounded-doubt" => "non-blocking",
        "commit-legality" => "current-term-commit",
        "committed-never-truncated" => "committed-log-append-only",
        "config-safety" => "quorum-overlap",
        "everybody-decides" => "termination",
        "finality" => "integrity",
        "fresh-reads" => "no-stale-reads",
        "leader-emerges" => "election-liveness",
        "leader-hears-majority" => "isolated-leader-steps-down",
        "locks-held" => "strict-two-phase-locking",
        "money-conserved" => "total-balance",
        "monotony" => "monotonicity",
        "no-choice-after-yes" => "no-unilateral-decision",
        "rejoin-keeps-term" => "no-disruptive-rejoin",
        "terms-are-stood-for" => "term-begins-with-election",
        "unanimity" => "commit-validity",
        "votes-are-given" => "vote-granting",
    }
    Variant("raft-client-retry-dedup") => { "asked-anew" => "new-request" }
    Variant("raft-crash-3-replicated-unacknowledged") => { "asked-again-early" => "early-retry" }
    Variant("raft-divergent-tails") => { "asked-in-vain" => "no-backtrack" }
    Variant("raft-figure7-repair") => { "a-stands" => "a-becomes-leader" }
    Variant("raft-late-append") => { "taken" => "accepted" }
    Variant("raft-leadership-transfer") => { "word-lost" => "timeout-now-lost" }
    Variant("raft-multi-group-sharded-kv") => { "leader-comes-home" => "leadership-returns" }
    Variant("raft-read-paths") => { "without-asking" => "no-confirmation" }
    Variant("raft-removed-server") => {
        "asked-term-counts" => "prevote-raises-term",
        "disturbs" => "no-pre-vote",
    }
    Variant("raft-snapshot-install-lagging") => {
        "leader-dies" => "leader-crashes",
        "stale-taken" => "stale-accepted",
    }
    Variant("raft-three-rooms") => { "data-centre-lost" => "data-center-lost" }
    Variant("txn2-last-agent") => {
        "asked-like-the-others" => "without-last-agent",
        "left-to-one" => "single-participant",
    }
    Variant("txn3-chaos") => { "skeen-in-the-wild" => "skeen-with-partitions" }
    Variant("txn3-coordinator-crash") => { "in-doubt-forever" => "restarted-participant" }
};

/// The protocols of format 1. Any other one may use an old name for an invariant or a state.
pub const OLD_PROTOCOLS: [&str; 4] =
    ["raft", "multi-raft", "two-phase-commit", "three-phase-commit"];

/// The current name of `name`: itself unless it has changed.
fn current(name: &str, is_meant: impl Fn(Named) -> bool) -> &str {
    let found = RENAMED.iter().find(|renamed| renamed.old == name && is_meant(renamed.named));
    found.map_or(name, |renamed| renamed.new)
}

/// The current name of an action, a selector, a state or an invariant.
pub fn current_name(named: Named, name: &str) -> &str {
    current(name, |other| other == named)
}

/// The current name of a key of the object at `parents`.
pub fn current_key<'k>(parents: &[&str], key: &'k str) -> &'k str {
    let fits = |pattern: &[&str]| {
        pattern.len() == parents.len()
            && pattern.iter().zip(parents).all(|(part, name)| *part == "*" || part == name)
    };
    current(key, |named| matches!(named, Named::Key(pattern) if fits(pattern)))
}

/// The current name of a variant of a scenario.
pub fn current_variant<'v>(scenario: &str, variant: &'v str) -> &'v str {
    current(variant, |named| matches!(named, Named::Variant(owner) if owner == scenario))
}

/// A command line or one of its changes, with the current path of the nodes.
pub fn current_command(command: &str) -> String {
    let renamed = RENAMED.iter().filter(|renamed| renamed.named == Named::Key(&[]));
    renamed.fold(command.to_owned(), |command, Renamed { old, new, .. }| {
        let command = command.replace(&format!("--set {old}"), &format!("--set {new}"));
        command.replace(&format!("--set '{old}"), &format!("--set '{new}"))
    })
}

/// True if a scenario names no protocol that format 1 lacked.
pub(super) fn has_only_old_protocols(scenario: &Value) -> bool {
    let systems = scenario["systems"].as_array().into_iter().flatten();
    systems
        .filter_map(|system| system["protocol"].as_str())
        .all(|name| OLD_PROTOCOLS.contains(&name))
}
