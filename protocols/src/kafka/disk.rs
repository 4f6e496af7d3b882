//! The disk of a node. Each role uses one part of it.

use std::fmt;

use sim_engine::{Durable, Never, NodeId, Operation};

use super::topic::Partition;
use crate::kit::{self, Request, message_bytes};
use crate::{raft, zab};

/// A record with its leader epoch. The session and the number of the request stand for the id of
/// its producer and its sequence number.
pub(super) type Entry = kit::Entry<Request>;
pub(super) type Log = kit::Log<Request>;

/// The disk of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Disk {
    /// By partition.
    pub(super) replicas: Vec<StoredReplica>,
    /// The broker epoch in which the last process stopped in order (`.kafka_cleanshutdown`).
    pub(super) clean_stop: Option<u64>,
    pub(super) raft: raft::Durable,
    pub(super) zookeeper: zab::Durable,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct StoredReplica {
    pub(super) log: Log,
    /// The high watermark of the last checkpoint.
    pub(super) checkpoint: u64,
}

/// A change of a disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Delta {
    Append(Partition, Vec<Entry>),
    /// Removes the records from this offset on.
    Truncate(Partition, u64),
    Checkpoint(Partition, u64),
    CleanStop(Option<u64>),
    Raft(raft::Delta),
    Zookeeper(zab::Delta),
}

impl Disk {
    /// Returns the files of a partition, which are created if necessary.
    pub(super) fn open(&mut self, partition: Partition) -> &mut StoredReplica {
        if self.replicas.len() <= partition.index() {
            self.replicas.resize_with(partition.index() + 1, StoredReplica::default);
        }
        &mut self.replicas[partition.index()]
    }
}

impl Durable for Disk {
    type Delta = Delta;
    type Initial = Never;

    fn apply(&mut self, delta: &Delta) {
        match delta {
            Delta::Append(partition, entries) => self.open(*partition).log.append(entries),
            Delta::Truncate(partition, offset) => {
                let replica = self.open(*partition);
                replica.log.truncate_after(*offset);
                replica.checkpoint = replica.checkpoint.min(*offset);
            }
            Delta::Checkpoint(partition, offset) => self.open(*partition).checkpoint = *offset,
            Delta::CleanStop(broker_epoch) => self.clean_stop = *broker_epoch,
            Delta::Raft(delta) => self.raft.apply(delta),
            Delta::Zookeeper(delta) => self.zookeeper.apply(delta),
        }
    }

    fn bytes(delta: &Delta) -> u32 {
        match delta {
            Delta::Append(_, entries) => message_bytes(0, entries.len(), 64),
            Delta::Truncate(..) | Delta::Checkpoint(..) | Delta::CleanStop(_) => 16,
            Delta::Raft(delta) => raft::Durable::bytes(delta),
            Delta::Zookeeper(delta) => zab::Durable::bytes(delta),
        }
    }

    fn is_awaited(delta: &Delta) -> bool {
        matches!(delta, Delta::Append(..) | Delta::CleanStop(_))
    }

    fn is_unwatched(delta: &Delta) -> bool {
        matches!(delta, Delta::Checkpoint(..))
    }

    fn initial(initial: &Never, _: &dyn Fn(&str) -> Option<NodeId>) -> Result<Self, String> {
        match *initial {}
    }
}

impl fmt::Display for Delta {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Append(_, entries) => f.write_str(&labels(entries)),
            Self::Truncate(_, offset) => write!(f, "truncate to {offset}"),
            Self::Checkpoint(_, offset) => write!(f, "HW {offset}"),
            Self::CleanStop(Some(_)) => f.write_str("clean stop"),
            Self::CleanStop(None) => f.write_str("no clean stop"),
            Self::Raft(delta) => delta.fmt(f),
            Self::Zookeeper(delta) => delta.fmt(f),
        }
    }
}

/// The short form of a record: `x=1`.
pub(super) fn label(record: &Request) -> String {
    match record.operation {
        Operation::Write { key, value } => format!("{key}={value}"),
        Operation::Append { key, value } => format!("{key}+{value}"),
        other => other.to_string(),
    }
}

/// The short form of consecutive records.
pub(super) fn labels(entries: &[Entry]) -> String {
    match entries {
        [] => "no records".to_owned(),
        [only] => label(only.payload()),
        [first, second] => format!("{}, {}", label(first.payload()), label(second.payload())),
        [first, .., last] => format!("{} … {}", label(first.payload()), label(last.payload())),
    }
}
