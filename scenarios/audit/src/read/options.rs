//! The names and values of options, checked with the tables of the protocols.

use partitura::Problem;
use serde_json::{Map, Value};
use sim_engine::{Spelling, Unit};

use super::line::{Line, unquoted};
use super::notes::Notes;
use crate::deployment::{Kind, Settings};

#[rustfmt::skip]
const POSITIVE: &[&str] = &[
    "quorum", "down-after-milliseconds", "failover-timeout", "repl-timeout",
    "repl-ping-replica-period", "cluster-node-timeout", "tickTime", "initLimit", "syncLimit",
];

/// The canonical name and the validated value of a modeled option.
///
/// Returns `None` if the option is not modeled for this kind, or if the value sets nothing: it
/// stands for the default, or limits other clients than replicas. An error says what is accepted,
/// and does not contain the value.
pub(crate) fn setting(
    kind: Kind,
    name: &str,
    value: &str,
) -> Result<Option<(&'static str, String)>, String> {
    let Some(spelling) = spelling(kind, name) else { return Ok(None) };
    let option = spelling.option;
    let words: Vec<&str> = unquoted(value).split_whitespace().collect();
    let value = words.join(" ").to_ascii_lowercase();
    let is_switch = matches!(spelling.unit, Unit::YesNo);
    if (kind == Kind::Etcd && value == "0" && !is_switch)
        || (option.ends_with("SessionTimeout") && value == "-1")
    {
        return Ok(None);
    }
    let refusal = |accepted: &str| format!("`{option}` must be {accepted}");
    if meaning(spelling, &value).map_err(refusal)?.is_empty() {
        return Ok(None);
    }
    if option == "appendfsync" && !matches!(value.as_str(), "always" | "everysec" | "no") {
        return Err(refusal("`always`, `everysec` or `no`"));
    }
    if value == "0" && POSITIVE.contains(&option) {
        return Err(refusal("greater than 0"));
    }
    let is_on = matches!(value.as_str(), "yes" | "true");
    let value = match kind {
        Kind::Etcd if is_switch => is_on.to_string(),
        _ if is_switch => String::from(if is_on { "yes" } else { "no" }),
        _ if option == "client-output-buffer-limit" => replica_limits(&value),
        _ => value,
    };
    Ok(Some((option, value)))
}

fn replica_limits(value: &str) -> String {
    let words: Vec<&str> = value.split(' ').collect();
    let limits = words.chunks(4).rev().find_map(|class| match class {
        ["replica" | "slave", limits @ ..] => Some(limits.join(" ")),
        _ => None,
    });
    limits.map_or_else(|| value.to_owned(), |limits| format!("replica {limits}"))
}

/// A name of Redis in lower case, with `replica` and `master` for their aliases.
pub(super) fn canonical(name: &str) -> String {
    name.to_ascii_lowercase().replace("slave", "replica").replace("primary", "master")
}

fn spelling(kind: Kind, name: &str) -> Option<&'static Spelling> {
    let table = kind.model().spellings();
    let path = table.find(&canonical(name))?.setting;
    if (path.starts_with("cluster.") && kind != Kind::Cluster)
        || (path.starts_with("sentinel.") && kind != Kind::Sentinel)
    {
        return None;
    }
    // Of two names for one setting, the first is the current one.
    table.options.iter().find(|known| known.setting == path)
}

fn meaning(spelling: &Spelling, value: &str) -> Result<Map<String, Value>, &'static str> {
    let mut config = Map::new();
    spelling.assign(&Value::from(value), &mut config)?;
    Ok(config)
}

/// Whether two values are equal, as `1mb` and `1048576` are.
pub(super) fn is_same(kind: Kind, name: &str, one: &str, other: &str) -> bool {
    one == other
        || spelling(kind, name).is_none_or(|known| meaning(known, one) == meaning(known, other))
}

pub(crate) fn is_of_sentinel(name: &str) -> bool {
    spelling(Kind::Sentinel, name).is_some_and(|known| known.setting.starts_with("sentinel."))
}

/// Whether an option is modeled, or reported as not modeled.
pub(super) fn is_relevant(kind: Kind, name: &str) -> bool {
    spelling(kind, name).is_some() || unmodeled(kind, name).is_some()
}

fn unmodeled(kind: Kind, name: &str) -> Option<(&'static str, Option<&'static str>)> {
    let table = kind.model().unmodeled();
    // ZooKeeper numbers some keys: `group.1`.
    let stem = name.split_once('.').map_or(name, |(stem, _)| stem);
    table.iter().copied().find(|(known, _)| known.eq_ignore_ascii_case(stem))
}

/// The name of a directive without a model, unless it has its default.
pub(crate) fn unmodeled_name(kind: Kind, name: &str, value: &str) -> Option<&'static str> {
    let (known, default) = unmodeled(kind, name)?;
    let is_default = default.is_some_and(|default| default.eq_ignore_ascii_case(value));
    if is_default { None } else { Some(known) }
}

pub(super) fn note_unmodeled(kind: Kind, name: &str, value: &str, notes: &mut Notes) {
    notes.not_modeled.extend(unmodeled_name(kind, name, value).map(str::to_owned));
}

/// Stores a directive of a file if it is modeled.
pub(super) fn store(
    kind: Kind,
    at: Line<'_>,
    name: &str,
    value: &str,
    settings: &mut Settings,
) -> Result<(), Problem> {
    let value = match settings.get("save") {
        Some(earlier) if name == "save" && !value.is_empty() => format!("{earlier} {value}"),
        _ => value.to_owned(),
    };
    settings.extend(setting(kind, name, &value).map_err(|rule| at.invalid(&rule))?);
    Ok(())
}
