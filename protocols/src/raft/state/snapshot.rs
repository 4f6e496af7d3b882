//! Snapshots: the state at an index, which replaces the log up to it (section 7).

use std::sync::Arc;

use super::log::LogStart;
use super::membership::Membership;
use crate::kit::Record;

/// The state of the state machine and the configuration at an applied index.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Snapshot {
    /// The last log entry that the snapshot covers.
    pub last: LogStart,
    /// The configuration at that index.
    pub members: Arc<Membership>,
    /// The records of the state machine, sessions included.
    pub records: Vec<Record>,
}

/// The arguments of InstallSnapshot.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Chunk {
    /// The leader's term.
    pub term: u64,
    /// The last log entry that the snapshot covers.
    pub last: LogStart,
    /// The configuration at that index.
    pub members: Arc<Membership>,
    /// The number of records in earlier parts.
    pub offset: u32,
    /// The records of this part.
    pub records: Vec<Record>,
    /// True for the last part.
    pub done: bool,
}

/// The reply to a part, except the last one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ChunkReply {
    /// The follower's term.
    pub term: u64,
    /// The last index that the snapshot covers.
    pub index: u64,
    /// The number of records that the follower has.
    pub received: u32,
}

/// The received part of a snapshot. It is lost in a crash, and the transfer starts again.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Incoming {
    last: LogStart,
    records: Vec<Record>,
}

impl Snapshot {
    /// Returns a part with at most `max` records from `offset` on.
    pub(in crate::raft) fn chunk(self: &Arc<Self>, term: u64, offset: u32, max: u32) -> Chunk {
        let position = |n: u32| usize::try_from(n).unwrap_or(usize::MAX).min(self.records.len());
        let from = position(offset);
        let until = position(offset.saturating_add(max));
        Chunk {
            term,
            last: self.last,
            members: Arc::clone(&self.members),
            offset,
            records: self.records[from..until].to_vec(),
            done: until == self.records.len(),
        }
    }
}

impl Incoming {
    /// Adds a part. A part of another snapshot starts a new transfer; a part with the wrong offset
    /// is ignored.
    pub(in crate::raft) fn take(incoming: Option<Self>, chunk: &Chunk) -> Self {
        let mut incoming = incoming
            .filter(|incoming| incoming.last == chunk.last)
            .unwrap_or(Self { last: chunk.last, records: Vec::new() });
        if incoming.received() == chunk.offset {
            incoming.records.extend_from_slice(&chunk.records);
        }
        incoming
    }

    /// The number of received records.
    pub(in crate::raft) fn received(&self) -> u32 {
        u32::try_from(self.records.len()).unwrap_or(u32::MAX)
    }

    /// Returns the complete snapshot if `chunk` is its last part.
    pub(in crate::raft) fn whole(&self, chunk: &Chunk) -> Option<Snapshot> {
        let all = chunk.offset.saturating_add(u32::try_from(chunk.records.len()).unwrap_or(0));
        (chunk.done && self.received() == all).then(|| Snapshot {
            last: self.last,
            members: Arc::clone(&chunk.members),
            records: self.records.clone(),
        })
    }
}
