//! The volatile state of a leader: the replication progress of its peers and its pending writes.

use std::collections::VecDeque;
use std::sync::Arc;

use sim_engine::{NodeId, Ticket};

use super::reads::ReadQueue;
use crate::raft::state::{Membership, Snapshot};

/// Up to this number of peers, a linear search is faster than a binary search.
const LINEAR_SEARCH_MAX: usize = 8;

/// The volatile state of a leader.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Leadership {
    /// The progress of all other members, ordered by ID.
    pub(super) progress: Vec<Progress>,
    /// The last index that the leader's own disk has.
    pub(super) own_match: u64,
    /// Pending writes, each with its last index.
    pub(super) pending_writes: VecDeque<(Ticket, u64)>,
    /// Reads that wait for a confirmation of leadership.
    pub(super) reads: ReadQueue,
    /// The target of a leadership transfer, and whether `TimeoutNow` was sent to it.
    pub(super) transfer: Option<(NodeId, bool)>,
    /// True once the leader has sent a `TimeoutNow` in this term. The message can arrive at any
    /// time, and its receiver can win an election during the lease. The lease is therefore invalid
    /// from then on.
    pub(super) has_sent_timeout_now: bool,
    /// Whether the etcd server waits for a write of an earlier step, and the last time it did not.
    pub(super) is_saving: bool,
    pub(super) idle_at: sim_engine::Instant,
    /// The last tick that the leader has missed because it waited for its disk.
    pub(super) missed_tick_at: Option<sim_engine::Instant>,
    /// The commit index at the last heartbeat, and since when later entries wait behind it.
    pub(super) stall: Option<(u64, sim_engine::Instant)>,
    /// The peers to which the host of an embedded server lets it send nothing.
    pub(super) muted: Vec<NodeId>,
}

/// The replication progress of a peer.
///
/// Invariant: `matched < next`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Progress {
    pub(super) peer: NodeId,
    /// The highest index known to be on the peer's disk: `matchIndex`. Never decreases.
    pub(super) matched: u64,
    /// The next index to send: `nextIndex`.
    pub(super) next: u64,
    pub(super) state: ProgressState,
    /// True if a probe is pending. The next one is sent after its reply or with the next heartbeat.
    pub(super) probe_sent: bool,
    /// True if the peer replied since the last CheckQuorum.
    pub(super) is_active: bool,
    /// The last index of each unacknowledged message with entries, oldest first.
    pub(super) inflight: VecDeque<u64>,
    /// The snapshot of the last transfer to the peer.
    pub(super) snapshot: Option<Arc<Snapshot>>,
}

/// How the leader sends to a peer, as in etcd.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ProgressState {
    /// Searches for the last matching index, with one message at a time.
    Probe,
    /// Sends entries without waiting for replies, until the window is full.
    Replicate,
    /// Sends a snapshot in parts, and entries only after it.
    Snapshot {
        /// The index of the snapshot.
        index: u64,
        /// The number of records that the peer has.
        offset: u32,
    },
}

impl Leadership {
    pub(super) fn new(me: NodeId, members: &Membership, last_index: u64) -> Self {
        let mut leadership = Self {
            progress: Vec::new(),
            // The vote requests waited for all earlier writes, so the whole log is on disk.
            own_match: last_index,
            pending_writes: VecDeque::new(),
            reads: ReadQueue::default(),
            transfer: None,
            has_sent_timeout_now: false,
            is_saving: false,
            idle_at: sim_engine::Instant::ZERO,
            missed_tick_at: None,
            stall: None,
            muted: Vec::new(),
        };
        leadership.set_members(me, members, last_index);
        // The first CheckQuorum counts only replies to this leader.
        leadership.progress.iter_mut().for_each(|progress| progress.is_active = false);
        leadership
    }

    /// Adds new members, removes old ones and keeps the progress of the others.
    pub(super) fn set_members(&mut self, me: NodeId, members: &Membership, last_index: u64) {
        let mut known = std::mem::take(&mut self.progress);
        for peer in members.all_nodes().into_iter().filter(|peer| *peer != me) {
            let position = known.iter().position(|progress| progress.peer == peer);
            let progress = position.map(|position| known.swap_remove(position));
            // A new member counts as active until the next check of the quorum (etcd).
            self.progress.push(progress.unwrap_or_else(|| Progress::new(peer, last_index)));
        }
    }

    /// The highest index known to be on a member's disk.
    pub(super) fn matched(&self, me: NodeId, id: NodeId) -> u64 {
        if id == me {
            return self.own_match;
        }
        self.position_of(id).map_or(0, |position| self.progress[position].matched)
    }

    /// The position of a peer in `progress`.
    pub(super) fn position_of(&self, peer: NodeId) -> Option<usize> {
        if self.progress.len() > LINEAR_SEARCH_MAX {
            // Members usually have consecutive IDs, of which only that of the leader is missing.
            let is_peer =
                |at: &usize| self.progress.get(*at).is_some_and(|known| known.peer == peer);
            if let Some(at) = [peer.index(), peer.index().wrapping_sub(1)].into_iter().find(is_peer)
            {
                return Some(at);
            }
            return self.progress.binary_search_by_key(&peer, |progress| progress.peer).ok();
        }
        self.progress.iter().position(|progress| progress.peer == peer)
    }

    /// Records that a write of the leader's log is synced. Returns true if entries may be committed
    /// by it.
    pub(super) fn note_synced(&mut self, ticket: Ticket, last_index: u64) -> bool {
        let Some((oldest, index)) = self.pending_writes.front().copied() else { return false };
        if oldest != ticket {
            // A write from an earlier term: its entries can have been overwritten.
            return false;
        }
        self.pending_writes.pop_front();
        self.own_match = self.own_match.max(index.min(last_index));
        true
    }
}

impl Progress {
    fn new(peer: NodeId, last_index: u64) -> Self {
        Self {
            peer,
            // The peer's log is unknown. The first probe assumes that it is complete (§5.3).
            matched: 0,
            next: last_index + 1,
            state: ProgressState::Probe,
            probe_sent: false,
            is_active: true,
            inflight: VecDeque::new(),
            snapshot: None,
        }
    }

    /// Allows the transfer of a newer snapshot if the peer has acknowledged the current one.
    pub(super) fn end_transfer(&mut self, acknowledged: u64) {
        if let ProgressState::Snapshot { index, offset } = &mut self.state
            && acknowledged >= *index
        {
            *offset = 0;
        }
    }

    /// Returns true if flow control allows another message with entries.
    pub(super) fn is_ready(&self, max_inflight: u32) -> bool {
        match self.state {
            ProgressState::Probe => !self.probe_sent,
            ProgressState::Replicate => {
                u32::try_from(self.inflight.len()).unwrap_or(u32::MAX) < max_inflight
            }
            ProgressState::Snapshot { .. } => false,
        }
    }

    /// Records a sent message with entries up to `last`.
    pub(super) fn note_sent(&mut self, last: u64) {
        match self.state {
            ProgressState::Replicate => {
                assert!(last >= self.next, "a message in the window has at least one entry");
                // Pipelining: the next message does not wait for the reply (dissertation §10.2.2).
                self.next = last + 1;
                self.inflight.push_back(last);
            }
            ProgressState::Probe => self.probe_sent = true,
            ProgressState::Snapshot { .. } => {}
        }
    }

    /// Records an acknowledgement up to `index`. Returns true if it is new, or if it ends a probe.
    pub(super) fn note_match(&mut self, index: u64) -> bool {
        let is_new = index > self.matched || self.state == ProgressState::Probe;
        // Replies can be reordered, so neither index moves back (etcd `MaybeUpdate`).
        self.matched = self.matched.max(index);
        self.next = self.next.max(index + 1);
        // An acknowledgement covers all earlier messages, whose replies may be lost.
        while self.inflight.front().is_some_and(|last| *last <= index) {
            self.inflight.pop_front();
        }
        self.state = ProgressState::Replicate;
        is_new
    }

    /// Restarts the search for the last matching index at `next`.
    pub(super) fn probe(&mut self, next: u64) {
        self.state = ProgressState::Probe;
        self.probe_sent = false;
        // The logs are known to match up to `matched`, so the search ends there.
        self.next = next.max(self.matched + 1);
        self.inflight.clear();
    }
}
