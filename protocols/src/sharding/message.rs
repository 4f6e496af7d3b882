//! The messages and the timers.

use sim_engine::{Key, Meaning};

use super::admin::Admin;
use super::state::{Plan, Records, Stage, label};
use crate::kit::{self, Request, Response, message_bytes};

/// A message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
pub enum Message {
    /// A client reads or writes.
    #[message(request)]
    Request(Request),
    /// The owner replies.
    #[message(response)]
    Response(Response),
    /// In this version of the map, the key belongs to another server.
    #[message(label = "wrong owner")]
    WrongOwner { version: u64 },
    /// A client requests the map.
    #[message(label = "get map")]
    GetMap,
    /// The coordinator replies to a client.
    #[message(label = format!("map {}", plan.stage.version))]
    Map { plan: Plan },
    /// The coordinator announces or commits a map.
    #[message(label = "{plan}", routine = plan.stage.is_committed)]
    Install { plan: Plan },
    /// A server has sent this number of keys; after the commit, it holds this number.
    #[message(label = "done", routine)]
    #[message(means = Meaning::Acknowledgment)]
    Done { stage: Stage, keys: u64 },
    /// A server copies keys to their new owner.
    #[message(label = label(records), bytes = message_bytes(32, records.len(), 32))]
    Transfer { plan: Plan, records: Records },
    /// The transfer that begins with this key is on disk.
    #[message(label = "ack", routine)]
    #[message(means = Meaning::Acknowledgment)]
    Stored { stage: Stage, first: Key },
    /// A range is too large, and this is its median.
    #[message(label = "split at {key}")]
    Split { stage: Stage, key: Key },
    /// A server forwards a command to the coordinator.
    #[message(label = "{command}")]
    Command { command: Admin },
}

/// A timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, kit::Timer)]
#[timer(of = super::Sharding)]
pub enum Alarm {
    /// A client repeats its request.
    Retry,
    /// A client gives up.
    GiveUp,
    /// The coordinator repeats its plan, and the servers then repeat their transfers.
    #[timer(pause = "{node} pauses before it tries again", by = resend_after)]
    Resend,
    /// A server has received a key completely.
    #[timer(deadline = "{node} waits for the transfer of a key")]
    Copy,
}
