//! The primary of a shard: it replicates writes, and tracks the other copies
//! (`ReplicationOperation`, `ReplicationTracker`).

use sim_engine::{Instant, NodeId, VecMap};

use super::copy::{AfterSync, ShardCopy, store};
use crate::elasticsearch::disk::Entry;
use crate::elasticsearch::facts::Fact;
use crate::elasticsearch::io::Io;
use crate::elasticsearch::message::{
    Batch, Checkpoints, CopyReport, Index, Message, Purpose, Receipt, RecoveryStart,
};
use crate::elasticsearch::mutants::{ACK_EARLY, NO_RESYNC};
use crate::elasticsearch::state::{AllocationId, Applied};
use crate::kit::to_u64;

/// What a primary has besides its copy.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::elasticsearch) struct Primary {
    replicas: Vec<Replica>,
    /// The writes that are not acknowledged, by sequence number.
    writes: VecMap<u64, Write>,
}

/// Another copy: one that is in the in-sync set, or has begun its recovery.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Replica {
    id: AllocationId,
    stage: Stage,
    /// Absent until it has replied.
    checkpoints: Option<Checkpoints>,
    sent_checkpoint: u64,
    /// The number of its batches with operations that have no reply.
    unconfirmed: u32,
    /// The master is asked to remove it.
    has_failed: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Stage {
    Recovering,
    /// It has the history, and must reach the global checkpoint, which waits for it.
    Pending,
    InSync,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Write {
    coordinator: NodeId,
    index: Index,
    began: Instant,
    /// The copies, also the primary, that have neither confirmed it nor been removed.
    missing: Vec<AllocationId>,
    confirmed: u32,
}

/// A primary in a step, with its copy and the cluster state.
#[derive(Debug)]
pub(super) struct Acting<'p> {
    pub(super) primary: &'p mut Primary,
    pub(super) copy: &'p mut ShardCopy,
    pub(super) applied: &'p Applied,
}

impl Replica {
    const fn new(id: AllocationId, stage: Stage) -> Self {
        Self { id, stage, checkpoints: None, sent_checkpoint: 0, unconfirmed: 0, has_failed: false }
    }

    fn send(
        &mut self,
        io: &mut Io<'_, '_>,
        copy: &ShardCopy,
        purpose: Purpose,
        entries: Vec<Entry>,
    ) {
        let message = match purpose {
            Purpose::Write { .. } => Message::Replicate,
            Purpose::Trim { .. } | Purpose::Resync => Message::Resync,
            Purpose::Recovery => Message::Recover,
            Purpose::Checkpoint => Message::CheckpointSync,
        };
        self.unconfirmed += u32::from(purpose != Purpose::Checkpoint);
        self.sent_checkpoint = copy.checkpoints.global;
        let batch = Batch {
            shard: copy.shard,
            target: self.id,
            term: copy.term,
            purpose,
            global_checkpoint: copy.checkpoints.global,
            entries,
        };
        io.send(self.id.node, message(batch));
    }
}

impl Primary {
    /// Lets the coordinating nodes repeat the open writes at the next primary.
    pub(super) fn close(self, io: &mut Io<'_, '_>) {
        for (_, Write { coordinator, index, .. }) in self.writes {
            io.reply(coordinator, index.reply(false));
        }
    }
}

impl Acting<'_> {
    fn is_assigned(&self, id: AllocationId) -> bool {
        self.applied.state.shard(self.copy.shard).is_assigned(id)
    }

    /// Follows the in-sync set of a cluster state. Only this releases a write from a failed copy.
    pub(super) fn apply(&mut self, io: &mut Io<'_, '_>) {
        let shard = self.applied.state.shard(self.copy.shard);
        let is_kept = |id: AllocationId| shard.in_sync.contains(&id) || shard.is_assigned(id);
        let replicas = &mut self.primary.replicas;
        replicas.retain(|replica| is_kept(replica.id));
        for &id in shard.in_sync.iter().filter(|id| **id != self.copy.id) {
            if replicas.iter().all(|replica| replica.id != id) {
                replicas.push(Replica::new(id, Stage::InSync));
            }
        }
        // The master may be another one than that which was asked.
        for replica in self.primary.replicas.iter().filter(|replica| replica.has_failed) {
            self.report_failure(io, replica.id);
        }
        self.release(io, |id| !is_kept(id));
        self.advance_checkpoint(io);
    }

    /// Makes the replicas equal to a new primary above the global checkpoint
    /// (`PrimaryReplicaSyncer`).
    pub(super) fn resync(&mut self, io: &mut Io<'_, '_>) {
        let store = store(io, self.copy.shard);
        let above = store.max_seq_no();
        let mut entries: Vec<Entry> = store.above(self.copy.checkpoints.global).copied().collect();
        if io.mutant(NO_RESYNC) {
            entries.clear();
        }
        let shard = self.applied.state.shard(self.copy.shard);
        for replica in self.primary.replicas.iter_mut().filter(|one| shard.is_assigned(one.id)) {
            replica.send(io, self.copy, Purpose::Trim { above }, Vec::new());
            if !entries.is_empty() {
                replica.send(io, self.copy, Purpose::Resync, entries.clone());
            }
        }
    }

    pub(super) fn index(&mut self, io: &mut Io<'_, '_>, coordinator: NodeId, index: Index) {
        assert!(!self.copy.has_gaps(), "a primary fills its gaps first");
        let seq_no = self.copy.processed + 1;
        let entry = Entry { seq_no, term: self.copy.term, document: Some(index.document) };
        self.copy.append(io, entry);
        let replicas = self.primary.replicas.iter().map(|replica| replica.id);
        let missing = replicas.chain([self.copy.id]).collect();
        let write = Write { coordinator, index, began: io.cx.monotonic(), missing, confirmed: 0 };
        self.primary.writes.insert(seq_no, write);
        for position in 0..self.primary.replicas.len() {
            let id = self.primary.replicas[position].id;
            if self.is_assigned(id) {
                let purpose = Purpose::Write { seq_no };
                self.primary.replicas[position].send(io, self.copy, purpose, vec![entry]);
            } else {
                self.fail(io, id);
            }
        }
        if io.config().is_async() {
            self.confirm(io, self.copy.id, seq_no);
        } else {
            self.copy.sync(io, AfterSync::OwnWrite { seq_no });
        }
    }

    pub(super) fn confirm(&mut self, io: &mut Io<'_, '_>, id: AllocationId, seq_no: u64) {
        let Some(write) = self.primary.writes.get_mut(&seq_no) else { return };
        write.missing.retain(|missing| *missing != id);
        write.confirmed += 1;
        if id != self.copy.id {
            let lag = io.cx.monotonic().since(write.began);
            io.emit(Fact::Replicated { replica: id.node, seq_no, lag });
        }
        if write.missing.is_empty() {
            acknowledge(io, seq_no, write);
            self.primary.writes.remove(&seq_no);
        }
    }

    /// Lets no write wait for these copies any longer.
    fn release(&mut self, io: &mut Io<'_, '_>, is_gone: impl Fn(AllocationId) -> bool) {
        self.primary.writes.retain(|seq_no, write| {
            write.missing.retain(|id| !is_gone(*id));
            if write.missing.is_empty() {
                acknowledge(io, *seq_no, write);
            }
            !write.missing.is_empty()
        });
    }

    fn fail(&mut self, io: &mut Io<'_, '_>, id: AllocationId) {
        let replica = self.primary.replicas.iter_mut().find(|replica| replica.id == id);
        if replica.is_some_and(|replica| !std::mem::replace(&mut replica.has_failed, true)) {
            io.emit(Fact::ReplicaFailed { shard: self.copy.shard, replica: id.node });
            self.report_failure(io, id);
        }
        if io.mutant(ACK_EARLY) {
            self.release(io, |missing| missing == id);
        }
    }

    fn report_failure(&self, io: &mut Io<'_, '_>, id: AllocationId) {
        let report = CopyReport { shard: self.copy.shard, id, term: self.copy.term };
        io.send_to_master(self.applied, Message::ShardFailed(report));
    }

    pub(super) fn on_disconnected(&mut self, io: &mut Io<'_, '_>, peer: NodeId) {
        let shard = self.applied.state.shard(self.copy.shard);
        let is_affected = |replica: &&Replica| {
            let is_recovering = !shard.in_sync.contains(&replica.id);
            replica.id.node == peer && (replica.unconfirmed > 0 || is_recovering)
        };
        let affected = self.primary.replicas.iter().filter(is_affected);
        for id in affected.map(|replica| replica.id).collect::<Vec<_>>() {
            self.fail(io, id);
        }
    }

    pub(super) fn on_receipt(&mut self, io: &mut Io<'_, '_>, receipt: Receipt) {
        if receipt.term != self.copy.term {
            return;
        }
        let replica = self.primary.replicas.iter_mut().find(|replica| replica.id == receipt.id);
        let Some(replica) = replica else { return };
        if receipt.purpose != Purpose::Checkpoint {
            replica.unconfirmed = replica.unconfirmed.saturating_sub(1);
        }
        let Some(checkpoints) = receipt.checkpoints else {
            // A deposed primary, too, leaves the verdict to the master.
            if receipt.purpose != Purpose::Checkpoint {
                self.fail(io, receipt.id);
            }
            return;
        };
        replica.checkpoints = Some(checkpoints);
        match receipt.purpose {
            Purpose::Write { seq_no } => self.confirm(io, receipt.id, seq_no),
            Purpose::Recovery => replica.stage = Stage::Pending,
            Purpose::Resync => {
                let shard = self.copy.shard;
                io.emit(Fact::ResyncCompleted { shard, replica: receipt.id.node });
            }
            Purpose::Trim { .. } | Purpose::Checkpoint => {}
        }
        self.advance_checkpoint(io);
    }

    /// Sends a copy its history. It receives all new writes from now on.
    pub(super) fn recover(&mut self, io: &mut Io<'_, '_>, start: RecoveryStart) {
        let entries: Vec<Entry> = store(io, start.shard).above(start.above).copied().collect();
        io.emit(Fact::RecoveryStarted {
            shard: start.shard,
            replica: start.id.node,
            above: start.above,
            operations: to_u64(entries.len()),
        });
        let mut replica = Replica::new(start.id, Stage::Recovering);
        replica.send(io, self.copy, Purpose::Recovery, entries);
        self.primary.replicas.retain(|replica| replica.id != start.id);
        self.primary.replicas.push(replica);
    }

    /// The global checkpoint is the least local checkpoint of the in-sync copies.
    pub(super) fn advance_checkpoint(&mut self, io: &mut Io<'_, '_>) {
        let global = self.copy.checkpoints.global;
        let mut least = self.copy.checkpoints.local;
        for replica in &mut self.primary.replicas {
            let local = replica.checkpoints.map_or(0, |checkpoints| checkpoints.local);
            if replica.stage == Stage::Pending && local >= global {
                replica.stage = Stage::InSync;
                let message = Message::FinalizeRecovery { shard: self.copy.shard, id: replica.id };
                io.send(replica.id.node, message);
            }
            if replica.stage != Stage::Recovering {
                least = least.min(local);
            }
        }
        if least > global {
            self.copy.checkpoints.global = least;
            let history = store(io, self.copy.shard).history;
            io.emit(Fact::GlobalCheckpoint { history, shard: self.copy.shard, seq_no: least });
        }
        // Otherwise the next write carries the checkpoint.
        if self.copy.checkpoints.global == self.copy.processed {
            let global = self.copy.checkpoints.global;
            self.sync_checkpoint(io, |replica| replica.sent_checkpoint < global);
        }
    }

    /// Exchanges checkpoints with the replicas that are not known to be up to date.
    pub(super) fn poll(&mut self, io: &mut Io<'_, '_>) {
        let own = Checkpoints { local: self.copy.processed, global: self.copy.checkpoints.global };
        self.sync_checkpoint(io, |replica| replica.checkpoints.unwrap_or_default() != own);
    }

    fn sync_checkpoint(&mut self, io: &mut Io<'_, '_>, is_behind: impl Fn(&Replica) -> bool) {
        let shard = self.applied.state.shard(self.copy.shard);
        for replica in &mut self.primary.replicas {
            if is_behind(replica) && shard.is_assigned(replica.id) {
                replica.send(io, self.copy, Purpose::Checkpoint, Vec::new());
            }
        }
    }
}

fn acknowledge(io: &mut Io<'_, '_>, seq_no: u64, write: &Write) {
    let Index { shard, document, .. } = write.index;
    let copies = write.confirmed;
    io.emit(Fact::Acknowledged { write: document, shard, seq_no, copies });
    io.reply(write.coordinator, write.index.reply(true));
}
