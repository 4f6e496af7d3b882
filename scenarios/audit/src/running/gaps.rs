//! What the running servers have not revealed, as conditions of the verdict.

use std::collections::{BTreeMap, BTreeSet};

use partitura::document::quoted;
use serde::{Deserialize, Serialize};
use sim_engine::VecMap;

use super::claims::Claim;
use crate::deployment::{Address, Condition, Process, Role, Settings, Supports, System};

/// What is unknown about a running process. `--set` supplies it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Gaps {
    /// The essential options that were not read, with what stands in for each.
    pub(crate) unread: BTreeMap<&'static str, Guess>,
    pub(super) cause: Option<Cause>,
    /// True if it does not answer the audit, although other members report it as up.
    pub(crate) is_disputed: bool,
    /// True if `INFO` shows that its unread `min-replicas-to-write` is above 0.
    pub(super) needs_replicas: bool,
    pub(crate) unconfirmed: BTreeSet<Claim>,
}

/// The value that an unread option gets.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Guess {
    Default,
    OfPeer,
    /// The least value above 0.
    One,
}

/// Why the settings of a member are unread.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Cause {
    NoAnswer,
    LoginRefused,
    ConfigRefused,
    ConfRefused,
    /// etcd shows its command line, but neither its variables nor its file.
    NotInFlags,
}

impl Cause {
    const fn clause(self) -> &'static str {
        match self {
            Self::NoAnswer => "no answer",
            Self::LoginRefused => "the audit is not admitted",
            Self::ConfigRefused => "`CONFIG` is refused",
            Self::ConfRefused => "`conf` is refused",
            Self::NotInFlags => "etcd reveals only its flags",
        }
    }
}

/// Marks the essential options that are unread. Sentinels, and the members of an ensemble, are
/// meant to have equal settings, so they get those of a peer.
pub(super) fn fill_gaps(system: &mut System) {
    let model = system.kind.model();
    let has_peers = |process: &Process| model.is_ensemble() || process.role == Role::Sentinel;
    let mut of_peers = Settings::new();
    for peer in system.processes.iter().filter(|process| has_peers(process)) {
        of_peers.extend(peer.settings.clone());
    }
    for process in system.processes.iter_mut().filter(|process| process.gaps.cause.is_some()) {
        let copied = if has_peers(process) { of_peers.clone() } else { Settings::new() };
        for option in model.essentials(&process.role) {
            if !process.settings.contains_key(option) {
                let guess =
                    if copied.contains_key(option) { Guess::OfPeer } else { Guess::Default };
                process.gaps.unread.insert(option, guess);
            }
        }
        if process.gaps.needs_replicas {
            process.settings.insert("min-replicas-to-write", "1".to_owned());
            process.gaps.unread.insert("min-replicas-to-write", Guess::One);
            process.gaps.unread.insert("min-replicas-max-lag", Guess::Default);
        }
        for (option, value) in copied {
            process.settings.entry(option).or_insert(value);
        }
    }
}

/// What another value of an unread option can change; `None` for nothing.
fn stake(option: &str, process: &Process, system: &System) -> Option<Supports> {
    const SLOTS: usize = 16_384;
    let has_aof = process.settings.get("appendonly").is_some_and(|value| value == "yes");
    let needs_replicas = process.number("min-replicas-to-write") > Some(0);
    Some(match option {
        // An ensemble has only unread timeouts, and loses no acknowledged write.
        _ if system.kind.is_ensemble() => Supports::Outage,
        "save" if has_aof => return None,
        "min-replicas-max-lag" if !needs_replicas => return None,
        "save" | "appendonly" | "min-replicas-max-lag" => Supports::Loss,
        "down-after-milliseconds" | "cluster-node-timeout" => Supports::OutageAndLoss,
        "min-replicas-to-write" | "replica-priority" => Supports::Success,
        "cluster-require-full-coverage" => {
            // One stopped shard fails the audit, whether or not the others stop with it.
            let ranges = system.processes.iter().flat_map(Process::slots);
            let served: usize = ranges.map(ExactSizeIterator::len).sum();
            if served == SLOTS { Supports::Outage } else { Supports::Either }
        }
        _ => Supports::Either,
    })
}

/// The options that were not read for one cause, and their processes.
#[derive(Default)]
struct Unread<'a> {
    options: BTreeSet<&'a str>,
    addresses: BTreeSet<&'a Address>,
}

/// Processes with the same gaps share a condition.
pub(crate) fn conditions(systems: &[System]) -> Vec<Condition> {
    let processes = systems
        .iter()
        .flat_map(|system| system.processes.iter().map(move |process| (system, process)));
    let mut unread: VecMap<(Cause, Guess, Supports), Unread<'_>> = VecMap::new();
    let mut disputed = BTreeSet::new();
    for (system, process) in processes {
        let Process { address, gaps, is_down, .. } = process;
        if gaps.is_disputed {
            disputed.insert(address);
        }
        if let (Some(cause), false) = (gaps.cause, *is_down) {
            for (option, guess) in &gaps.unread {
                let Some(supports) = stake(option, process, system) else { continue };
                let Unread { options, addresses } =
                    unread.entry((cause, *guess, supports)).or_default();
                options.insert(option);
                addresses.insert(address);
            }
        }
    }
    let mut conditions = Vec::from_iter(of_disputed(&disputed));
    for system in systems {
        conditions.extend(Claim::ALL.into_iter().filter_map(|claim| claim.condition(system)));
    }
    for ((cause, guess, supports), Unread { options, addresses }) in unread {
        let options = Vec::from_iter(options);
        let names = quoted(&options);
        let subject = subject(&addresses, ["uses", "use"]);
        let why = cause.clause();
        let clause = match guess {
            Guess::Default => format!("{subject} the default of {names} ({why})"),
            Guess::OfPeer => format!("{subject} the same {names} as the others ({why})"),
            Guess::One => format!("{subject} no more than 1 for {names} ({why})"),
        };
        let cure = format!("supply each value, as in `--set {}=VALUE`", options[0]);
        conditions.push(Condition::Unshown { clause, cure, supports });
    }
    conditions
}

fn of_disputed(addresses: &BTreeSet<&Address>) -> Option<Condition> {
    let first = addresses.first()?;
    let subject = subject(addresses, ["is", "are"]);
    Some(Condition::Unshown {
        clause: format!("{subject} down (no answer, but other members report no failure)"),
        cure: format!(
            "otherwise audit from a host that reaches all, or add `--set {first}/state=up`; \
             a forwarded port reaches only one member, and `state=down` confirms a failure"
        ),
        supports: Supports::Failure,
    })
}

/// One address or the number of processes, with the verb in singular or plural.
fn subject(addresses: &BTreeSet<&Address>, [singular, plural]: [&str; 2]) -> String {
    match addresses.first() {
        Some(only) if addresses.len() == 1 => format!("{only} {singular}"),
        _ => format!("{} processes {plural}", addresses.len()),
    }
}
