//! The messages and the timers.

use sim_engine::{Key, Meaning, NodeId};

use super::state::tree::NodeHash;
use super::state::{Context, Siblings, Version};
use crate::kit::{self, RequestId, message_bytes};

/// A message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
pub enum Message {
    /// A client reads a key.
    #[message(label = "get {key}")]
    Get { id: RequestId, key: Key },
    /// The coordinator returns the versions of the key.
    #[message(label = "{siblings}")]
    GetReply { id: RequestId, siblings: Siblings },
    /// A client writes a key. `context` contains what it has seen.
    #[message(label = "put {key}={value}")]
    Put { id: RequestId, key: Key, value: i64, context: Context },
    /// The put is complete. `context` includes it.
    #[message(label = "ok")]
    PutReply { id: RequestId, context: Context },
    /// A coordinator requests the versions of a key.
    #[message(label = "fetch {key}")]
    Fetch { round: u64, key: Key },
    /// A server returns its versions.
    #[message(label = "{siblings}")]
    FetchReply { round: u64, siblings: Siblings },
    /// A coordinator sends a version. The receiver stands in for `home`, or is a home itself.
    #[message(label = "{key}={version}")]
    Store { round: u64, key: Key, version: Version, home: Option<NodeId> },
    /// The version is on disk.
    #[message(label = "ack")]
    #[message(means = Meaning::Acknowledgment)]
    StoreReply { round: u64 },
    /// A coordinator updates a home that replied to a get with older versions.
    #[message(label = "repair {key}={siblings}")]
    Repair { key: Key, siblings: Siblings },
    /// A server delivers a hint to the home.
    #[message(label = "hint {key}={siblings}")]
    Handoff { key: Key, siblings: Siblings },
    /// The home has stored the hint.
    #[message(label = "ack")]
    #[message(means = Meaning::Acknowledgment)]
    HandoffReply { key: Key, siblings: Siblings },
    /// The hashes of some nodes of a level of the hash tree.
    #[message(label = "hashes", routine, bytes = message_bytes(32, hashes.len(), 16))]
    Compare { level: u32, hashes: Vec<NodeHash> },
    /// The keys in leaves with different hashes. The receiver replies with those that differ.
    #[message(label = "keys", bytes = message_bytes(32, entries.len(), 64))]
    Exchange { leaves: Vec<u64>, entries: Vec<(Key, Siblings)>, is_reply: bool },
}

/// A timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, kit::Timer)]
#[timer(of = super::Dynamo)]
pub enum Alarm {
    /// A client repeats its request.
    Retry,
    /// A client gives up.
    GiveUp,
    /// A server delivers its hints.
    #[timer(pause = "{node} waits until its next delivery of hints", by = handoff_interval)]
    Handoff,
    /// A server compares its keys with those of another home.
    AntiEntropy,
    /// Other servers stand in for the homes that have not replied in this round.
    #[timer(deadline = "{node} waits for the homes of a key before others stand in")]
    #[timer(by = stand_in_after)]
    StandIn(u64),
}
