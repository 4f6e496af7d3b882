//! The commands that only nodes of a cluster execute.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer};
use sim_engine::{Duration, Key, NodeId};

use super::slots::{Slots, parse_range, parse_slot};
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
    },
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
}

impl TryFrom<String> for CommandLine {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let words: Vec<&str> = text.split_whitespace().collect();
        let command = match words.as_slice() {
            ["ASKING;", rest @ ..] => ClusterCommand::Asking(plain(rest)?).into(),
            ["READONLY;", rest @ ..] => ClusterCommand::ReadOnly(plain(rest)?).into(),
            ["CLUSTER", rest @ ..] => subcommand(rest)?.into(),
            ["MIGRATE", to, key, "0", timeout, options @ ..] => {
                let listed = options.iter().skip_while(|word| **word != "KEYS").skip(1);
                let keys = listed.chain(Some(key).filter(|key| **key != "\"\""));
                Command::from(ClusterCommand::Migrate {
                    to: (*to).to_owned(),
                    keys: keys.map(|key| key.parse()).collect::<Result<_, _>>()?,
                    timeout: Duration::millis(number(timeout)?.into()),
                    replaces: options.contains(&"REPLACE"),
                })
            }
            _ => plain(&words)?,
        };
        Ok(Self { text, command })
    }
}

fn plain(words: &[&str]) -> Result<Command, String> {
    let ["MGET", keys @ ..] = words else { return words.join(" ").parse() };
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
    Ok(match *words {
        ["MEET", node] => ClusterCommand::Meet(node.to_owned()),
        ["REPLICATE", node] => ClusterCommand::Replicate(node.to_owned()),
        ["ADDSLOTS", _, ..] => ClusterCommand::AddSlots(slots(1)?),
        ["ADDSLOTSRANGE", _, ..] => ClusterCommand::AddSlots(slots(2)?),
        ["DELSLOTS", _, ..] => ClusterCommand::DelSlots(slots(1)?),
        ["DELSLOTSRANGE", _, ..] => ClusterCommand::DelSlots(slots(2)?),
        ["SET-CONFIG-EPOCH", epoch] => ClusterCommand::SetConfigEpoch(number(epoch)?),
        ["BUMPEPOCH"] => ClusterCommand::BumpEpoch,
        ["FAILOVER"] => ClusterCommand::Failover(FailoverMode::Coordinated),
        ["FAILOVER", "FORCE"] => ClusterCommand::Failover(FailoverMode::Force),
        ["FAILOVER", "TAKEOVER"] => ClusterCommand::Failover(FailoverMode::Takeover),
        ["SETSLOT", slot, "IMPORTING", node] => set_slot(slot, SlotState::Importing, node)?,
        ["SETSLOT", slot, "MIGRATING", node] => set_slot(slot, SlotState::Migrating, node)?,
        ["SETSLOT", slot, "NODE", node] => set_slot(slot, SlotState::Node, node)?,
        ["SETSLOT", slot, "STABLE"] => ClusterCommand::Stable(parse_slot(slot)?),
        ["KEYSLOT", key] => ClusterCommand::KeySlot(key.trim_matches('"').to_owned()),
        ["COUNTKEYSINSLOT", slot] => ClusterCommand::CountKeys(parse_slot(slot)?),
        ["GETKEYSINSLOT", slot, max] => ClusterCommand::GetKeys(parse_slot(slot)?, number(max)?),
        _ => return Err(format!("unsupported command `CLUSTER {}`", words.join(" "))),
    })
}

/// The migration of one slot, as `redis-cli --cluster reshard` executes it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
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
