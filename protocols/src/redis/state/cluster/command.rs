//! The commands that only nodes of a cluster execute.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer};
use sim_engine::{Duration, Key, NodeId};

use super::slots::{Slots, parse_range, parse_slot};
use crate::redis::Admin;
use crate::redis::state::{Command, Item};

/// A command. Names of nodes stand for their IDs and addresses.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ClusterCommand {
    /// `ASKING`, and the one command to which it applies.
    Asking(Command),
    /// `READONLY` and a command: a replica serves reads for the slots of its master.
    ReadOnly(Command),
    /// `CLUSTER MEET`.
    Meet(String),
    /// `CLUSTER REPLICATE`.
    Replicate(String),
    /// `CLUSTER ADDSLOTS` and `ADDSLOTSRANGE`.
    AddSlots(Slots),
    /// `CLUSTER DELSLOTS` and `DELSLOTSRANGE`.
    DelSlots(Slots),
    /// `CLUSTER SET-CONFIG-EPOCH`.
    SetConfigEpoch(u16),
    /// `CLUSTER BUMPEPOCH`.
    BumpEpoch,
    /// `CLUSTER FAILOVER`.
    Failover(FailoverMode),
    /// `CLUSTER SETSLOT` with a node.
    SetSlot(u16, SlotState, String),
    /// `CLUSTER SETSLOT STABLE`.
    Stable(u16),
    /// `CLUSTER KEYSLOT`.
    KeySlot(String),
    /// `CLUSTER COUNTKEYSINSLOT`.
    CountKeys(u16),
    /// `CLUSTER GETKEYSINSLOT`, with the maximum number of keys.
    GetKeys(u16, u16),
    /// `MIGRATE`: copies keys to another node, then deletes them.
    Migrate {
        /// The target.
        to: String,
        /// The keys.
        keys: Vec<Key>,
        /// The time limit.
        timeout: Duration,
        /// Whether keys of the target are overwritten.
        replaces: bool,
        /// Whether the source keeps them.
        copies: bool,
    },
    /// `CLUSTER FORGET`.
    Forget(String),
    /// `CLUSTER RESET`; with `true`, `CLUSTER RESET HARD`.
    Reset(bool),
    /// `RESTORE-ASKING` for the keys of a `MIGRATE`, and whether it overwrites keys.
    Restore(Vec<(Key, Item)>, bool),
}

/// The option of `CLUSTER FAILOVER`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum FailoverMode {
    /// The master stops writes until the replica has all of them.
    Coordinated,
    /// An election without the master.
    Force,
    /// No election.
    Takeover,
}

/// The action of `CLUSTER SETSLOT`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum SlotState {
    /// Accept keys from the node.
    Importing,
    /// Redirect to the node for missing keys.
    Migrating,
    /// The node is the owner.
    Node,
}

impl ClusterCommand {
    pub(crate) fn is_write(&self) -> bool {
        match self {
            Self::Asking(command) | Self::ReadOnly(command) => command.is_write(),
            _ => matches!(self, Self::Migrate { .. } | Self::Restore(..)),
        }
    }
}

impl From<ClusterCommand> for Command {
    fn from(command: ClusterCommand) -> Self {
        Self::Cluster(Box::new(command))
    }
}

impl fmt::Display for ClusterCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Asking(command) => return write!(f, "ASKING; {command}"),
            Self::SetSlot(_, SlotState::Importing, _) => "SETSLOT IMPORTING",
            Self::SetSlot(_, SlotState::Migrating, _) => "SETSLOT MIGRATING",
            Self::SetSlot(_, SlotState::Node, _) => "SETSLOT NODE",
            Self::GetKeys(..) => "GETKEYSINSLOT",
            Self::Migrate { .. } => "MIGRATE",
            Self::Restore(..) => "RESTORE",
            _ => "CLUSTER",
        })
    }
}

/// A command with the text from which it was read.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize)]
#[serde(try_from = "String")]
pub struct CommandLine {
    pub(crate) text: String,
    pub(crate) command: Command,
    /// Present if the line is no command of a client; `command` then has no meaning.
    pub(crate) admin: Option<Box<Admin>>,
}

impl TryFrom<String> for CommandLine {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        match Admin::parse(&text)? {
            Some(admin) => Ok(Self { text, command: Command::Ping, admin: Some(Box::new(admin)) }),
            None => Self::of_client(&text),
        }
    }
}

impl CommandLine {
    /// Calls `rename` for the node that a command of a cluster names, and keeps the text in step.
    pub(crate) fn rename_node(&mut self, rename: &mut dyn FnMut(&mut String)) {
        let Command::Cluster(command) = &mut self.command else { return };
        let (ClusterCommand::Meet(node)
        | ClusterCommand::Replicate(node)
        | ClusterCommand::Forget(node)
        | ClusterCommand::SetSlot(_, _, node)
        | ClusterCommand::Migrate { to: node, .. }) = &mut **command
        else {
            return;
        };
        let before = node.clone();
        rename(node);
        if *node != before {
            self.text = self.text.replacen(&format!(" {before}"), &format!(" {node}"), 1);
        }
    }

    /// Reads a command that a client can send.
    pub(crate) fn of_client(text: &str) -> Result<Self, String> {
        let words: Vec<&str> = text.split_whitespace().collect();
        let name = words.first().map(|name| name.to_ascii_uppercase()).unwrap_or_default();
        let command = match (name.as_str(), words.get(1..).unwrap_or_default()) {
            ("ASKING;", rest) => ClusterCommand::Asking(plain(rest)?).into(),
            ("READONLY;", rest) => ClusterCommand::ReadOnly(plain(rest)?).into(),
            ("CLUSTER", rest) => subcommand(rest)?.into(),
            ("MIGRATE", [to, key, "0", timeout, options @ ..]) => {
                migrate(to, key, timeout, options)?.into()
            }
            ("MIGRATE", _) => return Err(MIGRATE.to_owned()),
            _ => plain(&words)?,
        };
        Ok(Self { text: text.to_owned(), command, admin: None })
    }
}

const MIGRATE: &str = "expected `MIGRATE NODE KEY 0 MILLISECONDS [COPY] [REPLACE] [KEYS KEY...]`";

fn migrate(to: &str, key: &str, timeout: &str, rest: &[&str]) -> Result<ClusterCommand, String> {
    let is_keys = |word: &&str| word.eq_ignore_ascii_case("KEYS");
    let (options, listed) = rest.split_at(rest.iter().position(is_keys).unwrap_or(rest.len()));
    let has = |wanted: &str| options.iter().any(|option| option.eq_ignore_ascii_case(wanted));
    let replaces = has("REPLACE");
    let copies = has("COPY");
    if options.len() > usize::from(replaces) + usize::from(copies) {
        return Err(MIGRATE.to_owned());
    }
    let keys = listed.iter().skip(1).copied().chain(Some(key).filter(|key| *key != "\"\""));
    let keys = keys.map(str::parse).collect::<Result<_, _>>()?;
    let timeout = match number(timeout)? {
        0 => Duration::secs(1),
        millis => Duration::millis(millis.into()),
    };
    Ok(ClusterCommand::Migrate { to: to.to_owned(), keys, timeout, replaces, copies })
}

fn plain(words: &[&str]) -> Result<Command, String> {
    let ["MGET" | "mget", keys @ ..] = words else { return words.join(" ").parse() };
    let reads = keys.iter().map(|key| key.parse().map(Command::Get));
    reads.collect::<Result<_, _>>().map(Command::Transaction)
}

fn number(word: &str) -> Result<u16, String> {
    word.parse().map_err(|_| format!("expected a number up to 65535; found `{word}`"))
}

fn subcommand(words: &[&str]) -> Result<ClusterCommand, String> {
    let slots = |width: usize| -> Result<Slots, String> {
        words[1..]
            .chunks(width)
            .map(|ends| parse_range(ends[0], ends.get(width - 1).unwrap_or(&"")))
            .collect()
    };
    let set_slot = |slot, state, node: &str| {
        parse_slot(slot).map(|slot| ClusterCommand::SetSlot(slot, state, node.to_owned()))
    };
    let upper = words.join(" ").to_ascii_uppercase();
    Ok(match upper.split_whitespace().collect::<Vec<_>>()[..] {
        ["MEET", _] | ["MEET", _, _] => ClusterCommand::Meet(words[1].to_owned()),
        ["REPLICATE", _] => ClusterCommand::Replicate(words[1].to_owned()),
        ["FORGET", _] => ClusterCommand::Forget(words[1].to_owned()),
        ["RESET"] | ["RESET", "SOFT"] => ClusterCommand::Reset(false),
        ["RESET", "HARD"] => ClusterCommand::Reset(true),
        ["ADDSLOTS", _, ..] => ClusterCommand::AddSlots(slots(1)?),
        ["ADDSLOTSRANGE", _, ..] => ClusterCommand::AddSlots(slots(2)?),
        ["DELSLOTS", _, ..] => ClusterCommand::DelSlots(slots(1)?),
        ["DELSLOTSRANGE", _, ..] => ClusterCommand::DelSlots(slots(2)?),
        ["SET-CONFIG-EPOCH", epoch] => ClusterCommand::SetConfigEpoch(number(epoch)?),
        ["BUMPEPOCH"] => ClusterCommand::BumpEpoch,
        ["FAILOVER"] => ClusterCommand::Failover(FailoverMode::Coordinated),
        ["FAILOVER", "FORCE"] => ClusterCommand::Failover(FailoverMode::Force),
        ["FAILOVER", "TAKEOVER"] => ClusterCommand::Failover(FailoverMode::Takeover),
        ["SETSLOT", slot, "IMPORTING", _] => set_slot(slot, SlotState::Importing, words[3])?,
        ["SETSLOT", slot, "MIGRATING", _] => set_slot(slot, SlotState::Migrating, words[3])?,
        ["SETSLOT", slot, "NODE", _] => set_slot(slot, SlotState::Node, words[3])?,
        ["SETSLOT", slot, "STABLE"] => ClusterCommand::Stable(parse_slot(slot)?),
        ["KEYSLOT", _] => ClusterCommand::KeySlot(words[1].trim_matches('"').to_owned()),
        ["COUNTKEYSINSLOT", slot] => ClusterCommand::CountKeys(parse_slot(slot)?),
        ["GETKEYSINSLOT", slot, max] => ClusterCommand::GetKeys(parse_slot(slot)?, number(max)?),
        _ => {
            let typed = words.join(" ");
            return Err(format!("unsupported command `CLUSTER {typed}`; supported: {SUBCOMMANDS}"));
        }
    })
}

const SUBCOMMANDS: &str = "MEET, FORGET, RESET, REPLICATE, FAILOVER, ADDSLOTS, ADDSLOTSRANGE, \
                           DELSLOTS, DELSLOTSRANGE, SETSLOT, SET-CONFIG-EPOCH, BUMPEPOCH, KEYSLOT, \
                           COUNTKEYSINSLOT, GETKEYSINSLOT";

/// The migration of one slot, as `redis-cli --cluster reshard` executes it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "RedisReshard")]
pub struct Reshard {
    /// The slot, from 0 to 16383.
    #[serde(deserialize_with = "slot")]
    pub slot: u16,
    /// The source.
    pub from: String,
    /// The target.
    pub to: String,
    /// The number of keys in one `MIGRATE`; default: 10.
    pub pipeline: Option<std::num::NonZeroU16>,
    /// `--cluster-replace`: overwrite keys that the target has, instead of giving up.
    #[serde(default)]
    pub replace: bool,
}

fn slot<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u16, D::Error> {
    parse_slot(&u64::deserialize(deserializer)?.to_string()).map_err(serde::de::Error::custom)
}

/// The reply `MOVED` or `ASK`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Redirect {
    pub(crate) is_ask: bool,
    pub(crate) slot: u16,
    pub(crate) to: NodeId,
    pub(crate) address: String,
}

impl fmt::Display for Redirect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} {}", if self.is_ask { "ASK" } else { "MOVED" }, self.slot, self.address)
    }
}
