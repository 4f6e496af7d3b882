//! The messages: those of Raft with their group, and those about the partition map.

use std::sync::Arc;

use sim_engine::Operation;

use super::map::{GroupId, PartitionMap};
use crate::kit::{self, message_bytes};
use crate::raft;

/// A message. Colors represent groups.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
pub enum Message {
    /// A message of the Raft server of a group, such as a reply to a client.
    #[message(kind = message.kind(), kinds = raft::Message::KINDS, label = label(*group, message))]
    #[message(bytes = message.bytes() + 8, routine = message.is_routine())]
    #[message(epoch = message.epoch().map(|_| group.number()))]
    #[message(meanings = message.meanings())]
    Raft { group: GroupId, message: raft::Message },
    /// A command of a client.
    #[message(label = format!("{} {}", it.group, it.operation), bytes = 80)]
    Request(Request),
    /// The command was rejected because the client's map is too old. Contains the server's map.
    #[message(label = format!("map {}", map.epoch))]
    #[message(bytes = message_bytes(32, map.ranges.len(), 24))]
    StaleMap { seq: u64, map: Arc<PartitionMap> },
}

/// A command of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Request {
    /// The group of the key in the client's map.
    pub group: GroupId,
    /// The epoch of the client's map.
    pub epoch: u64,
    /// The client's session.
    pub session: u64,
    /// The sequence number in the session. Retries have the same number.
    pub seq: u64,
    /// The command.
    pub operation: Operation,
}

impl Request {
    /// Returns the command as a message of Raft.
    pub(super) fn for_raft(&self) -> raft::Message {
        let Self { session, seq, operation, .. } = *self;
        raft::Message::ClientRequest { session, seq, operation }
    }
}

fn label(group: GroupId, message: &raft::Message) -> String {
    match message {
        // The client has only one pending command, so the group is omitted.
        raft::Message::ClientReply { .. } => message.to_string(),
        _ => format!("{group} {message}"),
    }
}
