//! The roles of nodes, their settings and their timers.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Duration, TimerSlot};

use super::map::GroupId;
use crate::kit::ClientTimers;
use crate::raft;

/// The role of a node in a scenario file: `{"server": {}}` or `{"client": {"old_map": true}}`. The
/// settings of the system assign the replicas to the servers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum MultiRaftRole {
    /// A server.
    Server {},
    /// A client.
    Client(ClientSettings),
}

/// The settings of a single client.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(rename = "MultiRaftClientSettings")]
pub struct ClientSettings {
    /// Whether the client starts with the `old_map` of the settings.
    pub old_map: bool,
    /// The time after which the client contacts the next replica; by default as in the settings of
    /// Raft.
    pub retry: Option<Duration>,
    /// The time after which the client gives up; by default as in the settings of Raft.
    pub give_up: Option<Duration>,
}

impl sim_engine::Role for MultiRaftRole {
    fn kind(&self) -> &'static str {
        match self {
            Self::Server {} => "server",
            Self::Client(_) => "client",
        }
    }

    fn is_client(&self) -> bool {
        matches!(self, Self::Client(_))
    }
}

/// The timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Alarm {
    /// A timer of the Raft server of a group.
    Group(GroupId, raft::Alarm),
    /// A client contacts the next replica.
    Retry,
    /// A client gives up.
    GiveUp,
}

impl ClientTimers for Alarm {
    const RETRY: Self = Self::Retry;
    const GIVE_UP: Self = Self::GiveUp;
}

impl sim_engine::Timer for Alarm {
    const PLAIN: u16 = 2;

    fn slot(self) -> TimerSlot {
        match self {
            Self::Retry => TimerSlot::Plain(0),
            Self::GiveUp => TimerSlot::Plain(1),
            Self::Group(group, alarm) => match alarm.slot() {
                TimerSlot::Plain(slot) => TimerSlot::Keyed(slot, group.number()),
                // Raft has no keyed timers.
                TimerSlot::Keyed(slot, _) => TimerSlot::Keyed(slot, 0),
            },
        }
    }

    fn name(self) -> &'static str {
        match self {
            Self::Group(_, alarm) => alarm.name(),
            Self::Retry => "retry",
            Self::GiveUp => "give-up",
        }
    }

    /// `election` is the timer of the first group, `election-g2` that of another one.
    fn named(name: &str) -> Option<Self> {
        match name {
            "retry" => return Some(Self::Retry),
            "give-up" => return Some(Self::GiveUp),
            _ => {}
        }
        let of_group = name
            .rsplit_once('-')
            .and_then(|(timer, group)| Some((raft::Alarm::named(timer)?, GroupId::named(group)?)));
        let (alarm, group) = match of_group {
            Some(pair) => pair,
            None => (raft::Alarm::named(name)?, GroupId::at(0)),
        };
        Some(Self::Group(group, alarm))
    }
}
