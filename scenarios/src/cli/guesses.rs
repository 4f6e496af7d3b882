//! What people type first: a system for a scenario, and a flag for a field.

use clap::error::{ContextKind, ContextValue, ErrorKind};
use reports::lang::translate;

/// The names of each system, its first lesson, and its scenario with random faults.
const SYSTEMS: [(&[&str], &str, &str); 8] = [
    (&["raft"], "raft-elect", "raft-chaos"),
    (&["zab", "zookeeper"], "zab-broadcast-commit", "zab-chaos"),
    (&["redis", "redis-replication"], "rrep-full-resync-handshake", "redis-replication-chaos"),
    (&["sentinel", "redis-sentinel"], "sen-failover-end-to-end", "sentinel-chaos"),
    (&["redis-cluster"], "rcl-slots-assign-and-coverage", "redis-cluster-chaos"),
    (&["2pc", "two-phase-commit"], "txn2-commit-and-abort", "txn2-chaos"),
    (&["3pc", "three-phase-commit"], "txn3-coordinator-crash", "txn3-chaos"),
    (&["quorum"], "quorum-nwr-basic", "quorum-chaos"),
];

/// Flags that do not exist, each with an example of the change that is meant.
const FLAGS: [(&str, &str); 6] = [
    ("--nodes", "nodes=7"),
    ("--chaos", "chaos.kinds=crash,partition"),
    ("--faults", "chaos.kinds=crash,partition"),
    ("--delay", "network.delay=50ms"),
    ("--loss", "network.loss=1%"),
    ("--duration", "duration=30s"),
];

/// The scenario of a system that a command needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Wanted {
    FirstLesson,
    RandomFaults,
}

/// The scenario that `SYSTEM` or `SYSTEM-chaos` stands for. `None` for the name of a scenario.
pub(super) fn scenario(word: &str, wanted: Wanted) -> Option<&'static str> {
    if crate::catalog::find(word).is_some() {
        return None;
    }
    let word = word.to_lowercase();
    let before_chaos = word.strip_suffix("-chaos");
    let system = before_chaos.unwrap_or(&word);
    let (_, lesson, chaos) = SYSTEMS.into_iter().find(|(names, ..)| names.contains(&system))?;
    let is_random = before_chaos.is_some() || wanted == Wanted::RandomFaults;
    Some(if is_random { chaos } else { lesson })
}

/// Says which scenario was chosen for a word.
pub(super) fn note(word: &str, chosen: &str) -> String {
    let sentence = format!("note: `{word}` stands for the scenario `{chosen}`");
    format!("{}\n", translate(&sentence))
}

/// A better message for a flag that stands for a field. `command` is the one that was called.
pub(super) fn flag_for_field(command: &clap::Command, error: &clap::Error) -> Option<clap::Error> {
    let has_set = command.get_arguments().any(|flag| flag.get_long() == Some("set"));
    if !has_set || error.kind() != ErrorKind::UnknownArgument {
        return None;
    }
    let ContextValue::String(typed) = error.get(ContextKind::InvalidArg)? else { return None };
    let (flag, change) = FLAGS.into_iter().find(|(flag, _)| *flag == typed.as_str())?;
    let hint = format!("change the scenario, for example with `--set {change}`");
    let text = format!("unexpected argument `{flag}`\nhint: {hint}\n");
    Some(clap::Error::raw(ErrorKind::UnknownArgument, text))
}
