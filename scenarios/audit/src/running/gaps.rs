//! What the running servers have not revealed, as conditions of the verdict.

use std::collections::{BTreeMap, BTreeSet};

use partitura::document::quoted;
use serde::{Deserialize, Serialize};

use crate::deployment::{Address, Condition, Process, Supports, System};

/// What is unknown about a running process. `--set` supplies it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Gaps {
    /// The essential options that were not read, with what stands in for each.
    pub(crate) unread: BTreeMap<&'static str, Guess>,
    pub(super) cause: Option<Cause>,
    /// True if it does not answer the audit, although other members report it as up.
    pub(crate) is_disputed: bool,
}

/// The value that an unread option gets.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Guess {
    Default,
    OfPeer,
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

/// The options that were not read for one cause, and their processes.
#[derive(Default)]
struct Unread<'a> {
    options: BTreeSet<&'a str>,
    addresses: BTreeSet<&'a Address>,
}

/// Processes with the same gaps share a condition.
pub(crate) fn conditions(systems: &[System]) -> Vec<Condition> {
    let processes = systems.iter().flat_map(|system| &system.processes);
    let mut unread: BTreeMap<(Cause, Guess), Unread<'_>> = BTreeMap::new();
    let mut disputed = BTreeSet::new();
    for Process { address, gaps, is_down, .. } in processes {
        if gaps.is_disputed {
            disputed.insert(address);
        }
        if let (Some(cause), false) = (gaps.cause, *is_down) {
            for (option, guess) in &gaps.unread {
                let Unread { options, addresses } = unread.entry((cause, *guess)).or_default();
                options.insert(option);
                addresses.insert(address);
            }
        }
    }
    let mut conditions = Vec::from_iter(of_disputed(&disputed));
    for ((cause, guess), Unread { options, addresses }) in unread {
        let options = Vec::from_iter(options);
        let names = quoted(&options);
        let subject = subject(&addresses, ["uses", "use"]);
        let why = cause.clause();
        let clause = match guess {
            Guess::Default => format!("{subject} the default of {names} ({why})"),
            Guess::OfPeer => format!("{subject} the same {names} as the others ({why})"),
        };
        let cure = format!("supply each value, as in `--set {}=VALUE`", options[0]);
        conditions.push(Condition::Unshown { clause, cure, supports: Supports::Either });
    }
    conditions
}

fn of_disputed(addresses: &BTreeSet<&Address>) -> Option<Condition> {
    let first = addresses.first()?;
    let subject = subject(addresses, ["is", "are"]);
    Some(Condition::Unshown {
        clause: format!("{subject} down (no answer, but other members report no failure)"),
        cure: format!(
            "otherwise audit from a host that reaches all, or add `--set {first}/state=up`"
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
