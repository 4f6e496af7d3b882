//! The commands of an administrator as they are typed for `redis-cli`.

use serde_json::{Map, Value};
use sim_engine::Duration;

use super::{Admin, SentinelAdmin, Series};
use crate::redis::config::{Overrides, RedisConfig};
use crate::redis::spellings::REDIS;
use crate::redis::state::cluster::{CommandLine, Reshard, parse_slot};

/// A command that exists only as a text.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct AdminLine {
    pub(super) text: String,
    pub(in crate::redis) order: Order,
}

/// What such a command does.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::redis) enum Order {
    /// `CONFIG SET`.
    Configure(Overrides),
    /// `SENTINEL SET`.
    ConfigureSentinel(Overrides),
    /// `SAVE`.
    Save,
    /// `BGSAVE`.
    SaveInBackground,
    /// `FAILOVER ABORT`.
    AbortFailover,
    /// `DEBUG SLEEP`.
    Sleep(Duration),
    /// `SHUTDOWN`.
    ShutDown(Exit),
    /// `CLIENT PAUSE`.
    Pause(Paused, Duration),
    /// `CLIENT UNPAUSE`.
    Unpause,
    /// `ROLE`.
    Role,
    /// `CLUSTER INFO`.
    ClusterInfo,
}

/// The commands that `CLIENT PAUSE` delays.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(in crate::redis) enum Paused {
    /// Those that extend the replication stream.
    Writes,
    All,
}

/// The options of `SHUTDOWN`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::redis) struct Exit {
    /// `SAVE` or `NOSAVE`. Without either, a server saves if it has rules for snapshots.
    pub(in crate::redis) saves: Option<bool>,
    /// `NOW`: do not wait for replicas.
    pub(in crate::redis) is_now: bool,
    /// `FORCE`: also exit if the snapshot fails.
    pub(in crate::redis) is_forced: bool,
}

/// The longest time for which a command blocks a server.
const BLOCKING_MAX: Duration = Duration::secs(86_400);

impl Admin {
    /// Reads a command that is not for a client. Returns `None` for any other one.
    pub(in crate::redis) fn parse(text: &str) -> Result<Option<Self>, String> {
        let words = split(text);
        let upper: Vec<String> = words.iter().map(|word| word.to_ascii_uppercase()).collect();
        let upper: Vec<&str> = upper.iter().map(String::as_str).collect();
        let line = |order| Self::Line(AdminLine { text: text.to_owned(), order });
        Ok(Some(match upper[..] {
            ["REPLICAOF" | "SLAVEOF", "NO", "ONE"] => Self::ReplicaofNoOne {},
            ["REPLICAOF" | "SLAVEOF", _] | ["REPLICAOF" | "SLAVEOF", _, _] => {
                Self::Replicaof { master: words[1].to_owned(), rewrite: false }
            }
            ["FAILOVER", "ABORT"] => line(Order::AbortFailover),
            ["FAILOVER", ..] => failover(&words[1..])?,
            ["CLIENT", "KILL", "TYPE", "REPLICA" | "SLAVE"] => Self::KillReplicas {},
            ["CLIENT", "PAUSE", ref options @ ..] => line(pause(options)?),
            ["CLIENT", "UNPAUSE"] => line(Order::Unpause),
            ["ROLE"] => line(Order::Role),
            ["CLUSTER", "INFO"] => line(Order::ClusterInfo),
            ["SHUTDOWN", ref options @ ..] => line(Order::ShutDown(exit(options)?)),
            ["SAVE"] => line(Order::Save),
            ["BGSAVE"] => line(Order::SaveInBackground),
            ["CONFIG", "SET", _, _, ..] => line(Order::Configure(options(&words[2..], false)?)),
            ["DEBUG", "SLEEP", seconds] => line(Order::Sleep(sleep(seconds)?)),
            ["SENTINEL", "SET", _, _, _, ..] => {
                line(Order::ConfigureSentinel(options(&words[3..], true)?))
            }
            ["SENTINEL", name] | ["SENTINEL", name, _] => Self::Sentinel(match name {
                "FAILOVER" => SentinelAdmin::Failover,
                "RESET" => SentinelAdmin::Reset,
                "CKQUORUM" => SentinelAdmin::Ckquorum,
                "GET-MASTER-ADDR-BY-NAME" => SentinelAdmin::GetMasterAddrByName,
                _ => return Ok(None),
            }),
            ["EVAL", "WHILE TRUE DO END", "0"] => Self::EndlessScript {},
            ["RM", "DUMP.RDB"] => Self::DeleteSnapshot {},
            ["KEYS", "*"] => {
                return Err("`KEYS` needs a prefix; `DBSIZE` counts all keys".to_owned());
            }
            ["KEYS", pattern] if pattern.len() > 1 && pattern.ends_with('*') => {
                Self::Inspect { key: words[1].trim_end_matches('*').parse()? }
            }
            ["SET", _] => Self::Set(series(words[1])?),
            ["RESHARD", slot, "FROM", _, "TO", _] => Self::Reshard(Reshard {
                slot: parse_slot(slot)?,
                from: words[3].to_owned(),
                to: words[5].to_owned(),
                pipeline: None,
                replace: false,
            }),
            [_, .., last] if last.starts_with('(') && last.ends_with(')') => {
                let Some((command, takes)) = text.rsplit_once('(') else { return Ok(None) };
                let takes = bounded(takes.trim_end().trim_end_matches(')').parse()?)?;
                Self::Slow { command: CommandLine::of_client(command.trim())?, takes }
            }
            _ => return Ok(None),
        }))
    }
}

/// Splits a line at spaces that are not within double quotes.
fn split(text: &str) -> Vec<&str> {
    let mut words = Vec::new();
    for (index, part) in text.split('"').enumerate() {
        if index % 2 == 1 {
            words.push(part);
        } else {
            words.extend(part.split_whitespace());
        }
    }
    words
}

fn failover(words: &[&str]) -> Result<Admin, String> {
    let invalid = || "expected `FAILOVER [TO NODE] [TIMEOUT MILLISECONDS] [FORCE]`".to_owned();
    let mut to = None;
    let mut timeout = None;
    let mut force = false;
    let mut words = words.iter().peekable();
    while let Some(word) = words.next() {
        match word.to_ascii_uppercase().as_str() {
            "TO" => {
                to = Some((*words.next().ok_or_else(invalid)?).to_owned());
                // The name of a node stands for its host and its port.
                words.next_if(|port| port.parse::<u16>().is_ok());
            }
            "TIMEOUT" => {
                let millis = words.next().and_then(|millis| millis.parse::<u32>().ok());
                timeout = Some(Duration::millis(millis.ok_or_else(invalid)?.into()));
            }
            "FORCE" => force = true,
            _ => return Err(invalid()),
        }
    }
    Ok(Admin::Failover { to, timeout, force })
}

fn pause(options: &[&str]) -> Result<Order, String> {
    let invalid = || "expected `CLIENT PAUSE MILLISECONDS [WRITE | ALL]`".to_owned();
    let (millis, paused) = match *options {
        [millis] | [millis, "ALL"] => (millis, Paused::All),
        [millis, "WRITE"] => (millis, Paused::Writes),
        _ => return Err(invalid()),
    };
    let millis: u32 = millis.parse().map_err(|_| invalid())?;
    Ok(Order::Pause(paused, bounded(Duration::millis(millis.into()))?))
}

fn exit(options: &[&str]) -> Result<Exit, String> {
    let mut exit = Exit::default();
    for option in options {
        match *option {
            "SAVE" | "NOSAVE" if exit.saves.is_none() => exit.saves = Some(*option == "SAVE"),
            "NOW" => exit.is_now = true,
            "FORCE" => exit.is_forced = true,
            _ => return Err("expected `SHUTDOWN [SAVE | NOSAVE] [NOW] [FORCE]`".to_owned()),
        }
    }
    Ok(exit)
}

/// Pairs of an option and its value. A last value with spaces needs no quotes.
fn options(mut words: &[&str], is_sentinel: bool) -> Result<Overrides, String> {
    let fits = |setting: &str| setting.starts_with("sentinel.") == is_sentinel;
    let mut changes = Map::new();
    while let [name, rest @ ..] = words {
        let Some(spelling) = REDIS.find(name).filter(|known| fits(known.setting)) else {
            let known = REDIS.options.iter().filter(|known| fits(known.setting));
            let known: Vec<&str> = known.map(|known| known.option).collect();
            return Err(format!("unsupported option `{name}`; supported: {}", known.join(", ")));
        };
        let is_option = |word: &&str| REDIS.find(word).is_some() || REDIS.leaves_out(word);
        let (value, later) = rest.split_at(rest.iter().position(is_option).unwrap_or(rest.len()));
        let value = value.join(" ");
        let result = spelling.assign(&Value::from(value.as_str()), &mut changes);
        result.map_err(|expected| format!("`{name}`: expected {expected}; found `{value}`"))?;
        words = later;
    }
    let changes = Overrides(changes);
    changes.apply(&RedisConfig::default())?;
    Ok(changes)
}

/// Seconds with up to three decimals.
fn sleep(seconds: &str) -> Result<Duration, String> {
    let (whole, fraction) = seconds.split_once('.').unwrap_or((seconds, ""));
    let invalid = || format!("expected seconds such as `0.5`; found `{seconds}`");
    if fraction.len() >= 4 {
        return Err(invalid());
    }
    let millis = format!("{whole}{fraction:0<3}").parse::<u32>().ok();
    bounded(Duration::millis(millis.ok_or_else(invalid)?.into()))
}

fn bounded(length: Duration) -> Result<Duration, String> {
    let what = || "a command can take at most one day".to_owned();
    Some(length).filter(|length| *length <= BLOCKING_MAX).ok_or_else(what)
}

/// `k`, or `k0..19`.
fn series(keys: &str) -> Result<Series, String> {
    let series = |key, count| Series { key, count, value_bytes: 0, one_of: 0, next: false };
    let Some((first, last)) = keys.split_once("..") else {
        return Ok(series(keys.parse()?, 1));
    };
    let invalid = || format!("expected keys that count from 0, such as `k0..19`; found `{keys}`");
    let prefix = first.strip_suffix('0').filter(|prefix| !prefix.ends_with(char::is_numeric));
    let last: u16 = last.parse().map_err(|_| invalid())?;
    Ok(series(prefix.ok_or_else(invalid)?.parse()?, u32::from(last) + 1))
}
