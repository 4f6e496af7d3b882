//! What a node has on its disk: the cluster state, and the translogs of its copies.

use std::fmt;

use sim_engine::{Cell, Durable, Key, Never, NodeId, VecMap};

use super::routing::ShardId;
use super::state::{AllocationId, ClusterState, Shard};
use crate::kit::to_u64;

/// A document: its id and one number, by which searches sort.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Document {
    pub(super) key: Key,
    pub(super) value: i64,
}

/// An entry of a translog.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Entry {
    /// Counted from 1.
    pub(super) seq_no: u64,
    pub(super) term: u64,
    /// Absent in a no-op.
    pub(super) document: Option<Document>,
}

/// One copy of a shard. Its translog is never flushed, and can have gaps.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Store {
    pub(super) id: AllocationId,
    pub(super) history: u64,
    pub(super) global_checkpoint: u64,
    translog: Vec<Option<Entry>>,
}

/// The disk of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Disk {
    /// Whether the disk has received the state with which the run begins.
    pub(super) is_bootstrapped: bool,
    pub(super) term: u64,
    /// The last accepted state; with Zen, the last committed one.
    pub(super) accepted: ClusterState,
    /// With Zen, the metadata of the index while the accepted state lacks it.
    pub(super) dangling: Vec<Shard>,
    pub(super) stores: VecMap<ShardId, Store>,
}

/// A write to the disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Change {
    /// The first cluster state, with the empty copies of this node.
    Bootstrap(NodeId, Box<ClusterState>),
    /// The current term.
    Term(u64),
    /// The last accepted state.
    Accept(Box<ClusterState>),
    /// With Zen, a data node stores the metadata of the index in a committed state.
    Remember(Box<ClusterState>),
    /// The voting configuration of the accepted state is committed.
    CommitVoters,
    /// A change of one copy.
    Shard(ShardId, StoreChange),
}

/// A change of a copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum StoreChange {
    /// The copy gets another identity, and keeps its operations up to `keep`.
    Open {
        id: AllocationId,
        history: u64,
        keep: u64,
    },
    /// Replaces an operation with the same sequence number.
    Append(Entry),
    /// Removes the operations of earlier terms above a sequence number.
    Trim {
        above: u64,
        term: u64,
    },
    Checkpoint(u64),
    Delete,
}

fn index(count: u64) -> usize {
    usize::try_from(count).unwrap_or(usize::MAX)
}

impl Store {
    const fn new(id: AllocationId) -> Self {
        Self { id, history: 0, global_checkpoint: 0, translog: Vec::new() }
    }

    pub(super) fn max_seq_no(&self) -> u64 {
        to_u64(self.translog.len())
    }

    pub(super) fn entry(&self, seq_no: u64) -> Option<&Entry> {
        self.translog.get(index(seq_no.checked_sub(1)?))?.as_ref()
    }

    pub(super) fn above(&self, seq_no: u64) -> impl DoubleEndedIterator<Item = &Entry> {
        self.translog.get(index(seq_no)..).unwrap_or_default().iter().flatten()
    }

    /// The end of the translog for figures.
    pub(super) fn cells(&self, global_checkpoint: u64) -> Vec<Cell> {
        const CELLS_MAX: u64 = 64;
        let cell = |entry: &Entry| Cell {
            index: entry.seq_no,
            value: entry.to_string(),
            epoch: entry.term,
            committed: entry.seq_no <= global_checkpoint,
        };
        self.above(self.max_seq_no().saturating_sub(CELLS_MAX)).map(cell).collect()
    }

    fn apply(&mut self, change: StoreChange) {
        match change {
            StoreChange::Open { id, history, keep } => {
                self.id = id;
                self.history = history;
                self.translog.truncate(index(keep));
                self.global_checkpoint = self.global_checkpoint.min(keep);
            }
            StoreChange::Append(entry) => {
                let length = self.translog.len().max(index(entry.seq_no));
                self.translog.resize(length, None);
                self.translog[index(entry.seq_no - 1)] = Some(entry);
            }
            StoreChange::Trim { above, term } => {
                for slot in self.translog.iter_mut().skip(index(above)) {
                    slot.take_if(|entry| entry.term < term);
                }
            }
            StoreChange::Checkpoint(checkpoint) => self.global_checkpoint = checkpoint,
            StoreChange::Delete => unreachable!("the disk removes a deleted copy"),
        }
        while self.translog.last() == Some(&None) {
            self.translog.pop();
        }
    }
}

impl Disk {
    /// Returns the copy with this id, unless another one has replaced it.
    pub(super) fn copy(&self, shard: ShardId, id: AllocationId) -> Option<&Store> {
        self.stores.get(&shard).filter(|store| store.id == id)
    }

    fn accept(&mut self, state: &ClusterState) {
        if state.has_index() {
            self.dangling.clear();
        } else if self.accepted.has_index() {
            self.dangling.clone_from(&self.accepted.shards);
            self.dangling.iter_mut().for_each(Shard::forget_routing);
        }
        self.accepted.clone_from(state);
    }
}

impl Durable for Disk {
    type Delta = Change;
    type Initial = Never;

    fn apply(&mut self, change: &Change) {
        match change {
            Change::Bootstrap(node, state) => {
                let store = |(shard, routing): (ShardId, &Shard)| {
                    Some((shard, Store::new(routing.copy_on(*node)?.id)))
                };
                self.stores = state.numbered_shards().filter_map(store).collect();
                self.is_bootstrapped = true;
                self.term = state.term;
                self.accepted.clone_from(state);
            }
            Change::Term(term) => self.term = *term,
            Change::Accept(state) | Change::Remember(state) => self.accept(state),
            Change::CommitVoters => self.accepted.committed_voters = self.accepted.voters.clone(),
            Change::Shard(shard, StoreChange::Delete) => {
                self.stores.remove(shard);
            }
            Change::Shard(shard, change) => {
                if let StoreChange::Open { id, .. } = change {
                    self.stores.entry(*shard).or_insert(Store::new(*id));
                }
                if let Some(store) = self.stores.get_mut(shard) {
                    store.apply(*change);
                }
            }
        }
    }

    fn bytes(change: &Change) -> u32 {
        match change {
            Change::Bootstrap(..) | Change::Accept(_) | Change::Remember(_) => 512,
            Change::Term(_) | Change::CommitVoters | Change::Shard(..) => 64,
        }
    }

    /// No effect waits for a write of a copy: its failure concerns only that copy.
    fn may_fail(change: &Change) -> bool {
        matches!(change, Change::Shard(..) | Change::Remember(_))
    }

    /// Replies and votes wait for the sync, although the node goes on.
    fn is_awaited(_: &Change) -> bool {
        true
    }

    fn initial(initial: &Never, _: &dyn Fn(&str) -> Option<NodeId>) -> Result<Self, String> {
        match *initial {}
    }
}

impl fmt::Display for Document {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.key, self.value)
    }
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.document {
            Some(document) => document.fmt(f),
            None => f.write_str("no-op"),
        }
    }
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Bootstrap(_, state) | Self::Accept(state) | Self::Remember(state) => {
                write!(f, "state {}", state.version)
            }
            Self::Term(term) => write!(f, "term {term}"),
            Self::CommitVoters => f.write_str("voters"),
            Self::Shard(shard, StoreChange::Open { .. }) => write!(f, "shard {shard}"),
            Self::Shard(_, StoreChange::Append(entry)) => entry.fmt(f),
            Self::Shard(_, StoreChange::Trim { above, .. }) => write!(f, "trim {above}"),
            Self::Shard(_, StoreChange::Checkpoint(seq_no)) => write!(f, "checkpoint {seq_no}"),
            Self::Shard(shard, StoreChange::Delete) => write!(f, "delete shard {shard}"),
        }
    }
}
