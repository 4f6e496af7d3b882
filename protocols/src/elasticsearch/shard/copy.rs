//! One open copy of a shard: its translog, its documents and its checkpoints (`IndexShard`).

use std::collections::{BTreeSet, VecDeque};

use sim_engine::{Durable, Instant, NodeId, Ticket};

use super::documents::Documents;
use crate::elasticsearch::disk::{Change, Disk, Entry, Store, StoreChange};
use crate::elasticsearch::facts::Fact;
use crate::elasticsearch::io::Io;
use crate::elasticsearch::message::{Batch, Checkpoints, Message, Purpose, Receipt};
use crate::elasticsearch::mutants::{CHECKPOINT_EARLY, NO_RESTORE, NO_ROLLBACK};
use crate::elasticsearch::routing::ShardId;
use crate::elasticsearch::state::AllocationId;
use crate::kit::to_u64;

/// What a primary and a replica have in common.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::elasticsearch) struct ShardCopy {
    pub(in crate::elasticsearch) shard: ShardId,
    pub(in crate::elasticsearch) id: AllocationId,
    /// The highest primary term that it has seen.
    pub(in crate::elasticsearch) term: u64,
    pub(in crate::elasticsearch) documents: Documents,
    pub(in crate::elasticsearch) checkpoints: Checkpoints,
    /// The documents contain all operations up to this one.
    pub(in crate::elasticsearch) processed: u64,
    /// The processed operations behind a gap.
    ahead: BTreeSet<u64>,
    /// The changes since the last sync began. They die with the process: a translog is read only
    /// up to its last synced checkpoint (`TranslogWriter`).
    buffer: Vec<StoreChange>,
    syncs: VecDeque<Sync>,
    last_search: Instant,
    /// A refresh was skipped because the copy was idle.
    owes_refresh: bool,
    /// A search waits for the next refresh.
    is_refresh_awaited: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Sync {
    ticket: Ticket,
    /// The local checkpoint after it.
    checkpoint: u64,
    then: AfterSync,
}

/// What waits for a sync of the translog.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum AfterSync {
    Nothing,
    Confirm { primary: NodeId, receipt: Receipt },
    OwnWrite { seq_no: u64 },
    Opened,
}

impl ShardCopy {
    /// Opens the copy on the disk, and replays its translog.
    pub(super) fn open(io: &Io<'_, '_>, shard: ShardId, term: u64) -> Self {
        let store = store(io, shard);
        let mut copy = Self {
            shard,
            id: store.id,
            term,
            documents: Documents::default(),
            checkpoints: Checkpoints { local: 0, global: store.global_checkpoint },
            processed: 0,
            ahead: BTreeSet::new(),
            buffer: Vec::new(),
            syncs: VecDeque::new(),
            last_search: io.cx.monotonic(),
            owes_refresh: false,
            is_refresh_awaited: false,
        };
        copy.reset(store, u64::MAX);
        copy.checkpoints.local = copy.processed.min(store.global_checkpoint);
        copy
    }

    /// Builds the documents anew from the translog, up to a sequence number.
    fn reset(&mut self, store: &Store, up_to: u64) {
        self.documents = Documents::default();
        self.processed = 0;
        self.ahead.clear();
        for entry in store.above(0).take_while(|entry| entry.seq_no <= up_to) {
            self.process(entry);
        }
        self.documents.refresh();
    }

    fn process(&mut self, entry: &Entry) {
        self.documents.apply(entry);
        if entry.seq_no == self.processed + 1 {
            self.processed += 1;
            while self.ahead.remove(&(self.processed + 1)) {
                self.processed += 1;
            }
        } else if entry.seq_no > self.processed {
            self.ahead.insert(entry.seq_no);
        }
    }

    pub(in crate::elasticsearch) const fn owes_refresh(&self) -> bool {
        self.owes_refresh
    }

    pub(in crate::elasticsearch) fn has_gaps(&self) -> bool {
        !self.ahead.is_empty()
    }

    fn write(&mut self, io: &mut Io<'_, '_>, change: StoreChange) {
        io.disk.apply(&Change::Shard(self.shard, change));
        self.buffer.push(change);
    }

    pub(super) fn append(&mut self, io: &mut Io<'_, '_>, entry: Entry) {
        self.write(io, StoreChange::Append(entry));
        self.process(&entry);
        if io.mutant(CHECKPOINT_EARLY) {
            self.checkpoints.local = self.processed;
        }
    }

    /// Syncs the translog together with the global checkpoint. Other work goes on meanwhile.
    pub(super) fn sync(&mut self, io: &mut Io<'_, '_>, then: AfterSync) {
        // The memory has these changes already.
        let mut unused = Disk::default();
        for change in self.buffer.drain(..) {
            io.out.persist_lazily(&mut unused, Change::Shard(self.shard, change));
        }
        let change = Change::Shard(self.shard, StoreChange::Checkpoint(self.checkpoints.global));
        let ticket = io.out.persist_in_background(io.disk, change);
        self.syncs.push_back(Sync { ticket, checkpoint: self.processed, then });
    }

    pub(in crate::elasticsearch) fn is_syncing(&self) -> bool {
        !self.syncs.is_empty()
    }

    pub(super) fn needs_sync(&self, io: &Io<'_, '_>) -> bool {
        !self.buffer.is_empty()
            || self.checkpoints.local < self.processed
            || store(io, self.shard).global_checkpoint < self.checkpoints.global
    }

    /// Completes the oldest sync, if the ticket covers it.
    pub(super) fn complete_sync(&mut self, ticket: Ticket) -> Option<AfterSync> {
        self.syncs.front().filter(|sync| sync.ticket <= ticket)?;
        let sync = self.syncs.pop_front()?;
        self.checkpoints.local = self.checkpoints.local.max(sync.checkpoint);
        assert!(self.checkpoints.local <= self.processed, "only processed operations are synced");
        Some(sync.then)
    }

    pub(super) fn confirm(&self, io: &mut Io<'_, '_>, primary: NodeId, receipt: Receipt) {
        let receipt = Receipt { checkpoints: Some(self.checkpoints), ..receipt };
        io.reply(primary, Message::ReplicateReply(receipt));
    }

    /// Drops the buffer after a disk error, which has lost what came before it.
    pub(super) fn discard_buffer(&mut self) {
        self.buffer.clear();
    }

    /// Syncs the buffer, and rejects the batches that wait for a sync.
    pub(super) fn close(mut self, io: &mut Io<'_, '_>) {
        if !self.buffer.is_empty() {
            self.sync(io, AfterSync::Nothing);
        }
        for sync in self.syncs {
            if let AfterSync::Confirm { primary, receipt } = sync.then {
                io.reply(primary, Message::ReplicateReply(receipt));
            }
        }
    }

    /// Applies a batch of the current or of a later primary.
    pub(super) fn replicate(&mut self, io: &mut Io<'_, '_>, primary: NodeId, batch: &Batch) {
        assert!(batch.term >= self.term, "the caller rejects earlier terms");
        if batch.term > self.term {
            self.roll_back(io, batch);
        }
        if let Purpose::Trim { above } = batch.purpose {
            self.write(io, StoreChange::Trim { above, term: batch.term });
        }
        for entry in &batch.entries {
            self.append(io, *entry);
        }
        let reached = batch.global_checkpoint.min(self.checkpoints.local);
        self.checkpoints.global = self.checkpoints.global.max(reached);
        let receipt = batch.receipt(None);
        if io.config().is_async() && batch.purpose != Purpose::Recovery {
            self.confirm(io, primary, receipt);
        } else {
            self.sync(io, AfterSync::Confirm { primary, receipt });
        }
    }

    /// Undoes what the new primary may not have. The translog keeps it: acknowledged writes can be
    /// among it, and this copy can be promoted before they are resent.
    fn roll_back(&mut self, io: &mut Io<'_, '_>, batch: &Batch) {
        let shard = self.shard;
        self.term = batch.term;
        io.emit(Fact::DetectedNewPrimary { shard, term: batch.term });
        if io.mutant(NO_ROLLBACK) {
            return;
        }
        let checkpoint = self.checkpoints.global.max(batch.global_checkpoint);
        let undone = self.processed.saturating_sub(checkpoint) + to_u64(self.ahead.len());
        if undone > 0 || self.processed < checkpoint {
            self.reset(store(io, self.shard), checkpoint);
        }
        self.checkpoints = Checkpoints { local: self.processed, global: self.processed };
        for sync in &mut self.syncs {
            sync.checkpoint = sync.checkpoint.min(self.processed);
        }
        if undone > 0 {
            io.emit(Fact::RolledBack { shard, seq_no: self.processed, undone });
        }
    }

    /// Restores the history from the translog, and fills its gaps. Returns the number of no-ops.
    pub(super) fn promote(&mut self, io: &mut Io<'_, '_>, term: u64) -> u64 {
        self.term = term;
        let mut no_ops = 0;
        for seq_no in self.processed + 1..=store(io, self.shard).max_seq_no() {
            let mut entry = store(io, self.shard).entry(seq_no).copied();
            if io.mutant(NO_RESTORE) && !self.ahead.contains(&seq_no) && seq_no > self.processed {
                entry = None;
            }
            if let Some(entry) = entry {
                self.process(&entry);
            } else {
                self.append(io, Entry { seq_no, term, document: None });
                no_ops += 1;
            }
        }
        self.sync(io, AfterSync::Nothing);
        no_ops
    }

    /// The scheduled refresh. Unless its interval is set, an idle copy skips it.
    pub(super) fn refresh(&mut self, io: &mut Io<'_, '_>) {
        let config = io.config();
        let is_idle = io.cx.monotonic().since(self.last_search) >= config.search_idle_after;
        let is_awaited = self.is_refresh_awaited;
        self.is_refresh_awaited = false;
        self.owes_refresh = false;
        if !self.documents.needs_refresh() {
            return;
        }
        if is_idle && !is_awaited && config.refresh_interval.is_none() {
            self.owes_refresh = true;
        } else {
            let documents = to_u64(self.documents.refresh());
            io.emit(Fact::Refreshed { shard: self.shard, documents });
        }
    }

    /// Notes a search. Returns `true` if it must wait for the next refresh.
    pub(in crate::elasticsearch) fn note_search(&mut self, now: Instant) -> bool {
        self.last_search = now;
        self.is_refresh_awaited = self.owes_refresh;
        self.owes_refresh
    }
}

/// Returns the store of an open copy.
pub(super) fn store<'d>(io: &'d Io<'_, '_>, shard: ShardId) -> &'d Store {
    io.disk.stores.get(&shard).unwrap_or_else(|| unreachable!("an open copy is on the disk"))
}
