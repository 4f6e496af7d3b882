//! The messages, the facts and the command of an administrator.

use std::fmt;

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Key, Mark, Meaning};

use super::state::{Copies, Version};
use crate::kit::{self, Request, Response};

/// A message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
pub enum Message {
    /// A client sends a request.
    #[message(request)]
    Request(Request),
    /// The primary responds.
    #[message(response)]
    Response(Response),
    /// A server wants to become primary in this epoch.
    #[message(label = "new epoch {epoch}", epoch = epoch)]
    NewEpoch { epoch: u64 },
    /// A server enters the epoch and returns its copies.
    #[message(label = "{copies}", epoch = epoch)]
    EpochReply { epoch: u64, copies: Copies },
    /// The primary writes copies, or confirms that its epoch is the latest.
    #[message(
        label = if copies.registers.is_empty() { "confirm".to_owned() } else { copies.to_string() },
        epoch = epoch,
        routine = copies.registers.is_empty()
    )]
    Write { epoch: u64, round: u64, copies: Copies },
    /// The copies are on disk.
    #[message(label = "ack", epoch = epoch)]
    #[message(means = Meaning::Acknowledgment)]
    WriteReply { epoch: u64, round: u64 },
    /// The receiver is in an old epoch.
    #[message(label = "epoch is {epoch}", epoch = epoch)]
    Rejection { epoch: u64 },
}

/// A timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, kit::Timer)]
#[timer(of = super::QuorumPrimary)]
pub enum Alarm {
    /// A client repeats its request.
    Retry,
    /// A client gives up.
    GiveUp,
    /// A server has not heard from a primary.
    #[timer(deadline = "{node} waits for a heartbeat of the primary", by = takeover_timeout)]
    Takeover,
    /// The primary repeats what has not been acknowledged.
    #[timer(pause = "{node} waits until its next heartbeat", by = heartbeat_interval)]
    Heartbeat,
}

/// A fact.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
pub enum Fact {
    /// A server begins to replace the primary.
    #[fact(
        weight = 60,
        caption = "{node} reads the copies of a majority to become primary of epoch {epoch}."
    )]
    TakeoverBegan { epoch: u64 },
    /// The highest versions in a majority of copies are known.
    #[fact(
        weight = 84,
        caption = "{node} takes the newest of {replies} replies, {copies}. It must write this to a \
                   majority before it serves requests."
    )]
    CopiesChosen { epoch: u64, copies: Copies, replies: u64 },
    /// A majority has the copies of the new primary.
    #[fact(
        weight = 86,
        caption = "A majority has the copies of {node}: it is primary of epoch {epoch}.",
        mark = Mark::Majority
    )]
    BecamePrimary { epoch: u64 },
    /// A server stored a copy.
    #[fact(weight = 45, caption = "{node} stores {key}={value} as version {version}.")]
    Stored { key: Key, value: i64, version: Version },
    /// The primary completed a write.
    #[fact(weight = 70, caption = "{key}={value} is on a majority: {node} completes the write.")]
    WriteCompleted { key: Key, value: i64 },
    /// A primary learned about a later epoch.
    #[fact(
        weight = 80,
        caption = "{node}, primary of an earlier epoch, learns about epoch {epoch}."
    )]
    Deposed { epoch: u64 },
}

/// A command in a scenario file: `{"take-over": {}}`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[schemars(rename = "QuorumPrimaryCommand")]
pub enum Admin {
    /// The server replaces the primary.
    TakeOver {},
}

impl sim_engine::Admin for Admin {}

impl fmt::Display for Admin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("take over")
    }
}
