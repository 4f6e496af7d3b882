//! The copies of a node. It opens, promotes and closes them as the cluster state says
//! (`IndicesClusterStateService`).

mod copy;
mod documents;
mod local;
mod primary;

pub(super) use copy::ShardCopy;
pub(super) use documents::{Documents, ranked};
pub(super) use local::{CopyRole, LocalShard};

use sim_engine::{Duration, Instant, Key, NodeId, Ticket, VecMap};

use super::disk::{Change, StoreChange};
use super::facts::Fact;
use super::io::Io;
use super::message::{
    Alarm, Batch, CopyReport, Index, Lookup, Message, Purpose, Receipt, RecoveryStart,
};
use super::requests::{Block, writable_primary};
use super::routing::{ShardId, shard_of};
use super::state::{AllocationId, Applied, Assignment, Shard};
use copy::AfterSync;
use primary::{Acting, Primary};

/// The precision of the timeout of writes that wait at the node of their primary.
const EXPIRY_INTERVAL: Duration = Duration::millis(250);

/// The copies of a node, and the requests that are ahead of its cluster state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Shards {
    open: VecMap<ShardId, LocalShard>,
    /// The copies that have failed here and may still be assigned.
    failed: VecMap<ShardId, CopyReport>,
    requested: VecMap<ShardId, Requested>,
    early_writes: Vec<EarlyWrite>,
    early_recoveries: Vec<RecoveryStart>,
}

/// A write that waits for a cluster state at the node of its primary.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct EarlyWrite {
    coordinator: NodeId,
    index: Index,
    deadline: Instant,
}

/// A recovery that has received nothing yet. The old copy stays on the disk until then.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Requested {
    primary: NodeId,
    copy: CopyReport,
    open: StoreChange,
}

impl Shards {
    /// Opens the empty copies of the first cluster state.
    pub(super) fn bootstrap(&mut self, io: &Io<'_, '_>) {
        for (shard, routing) in io.disk.accepted.numbered_shards() {
            let Some(assignment) = routing.copy_on(io.me()) else { continue };
            let copy = ShardCopy::open(io, shard, routing.primary_term);
            let role = if assignment.is_primary {
                CopyRole::Primary(Primary::default())
            } else {
                CopyRole::Replica
            };
            self.open.insert(shard, LocalShard { copy, role });
        }
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &LocalShard> {
        self.open.values()
    }

    /// The copy of a node that has exactly one.
    pub(super) fn only(&self) -> Option<&LocalShard> {
        if self.open.len() == 1 { self.all().next() } else { None }
    }

    pub(super) fn open_copy(&self, shard: ShardId) -> Option<&ShardCopy> {
        self.open.get(&shard).map(|local| &local.copy)
    }

    /// The copy of a shard, if it has recovered.
    pub(super) fn readable(&self, shard: ShardId) -> Option<&ShardCopy> {
        let local = self.open.get(&shard)?;
        (!matches!(local.role, CopyRole::Opening | CopyRole::Recovering(_))).then_some(&local.copy)
    }

    pub(super) fn readable_mut(&mut self, shard: ShardId) -> Option<&mut ShardCopy> {
        self.readable(shard)?;
        self.open.get_mut(&shard).map(|local| &mut local.copy)
    }

    fn primary<'p>(&'p mut self, applied: &'p Applied, shard: ShardId) -> Option<Acting<'p>> {
        self.open.get_mut(&shard)?.acting(applied)
    }

    pub(super) fn apply(&mut self, io: &mut Io<'_, '_>, applied: &Applied) {
        for (shard, routing) in applied.state.numbered_shards() {
            let assignment = routing.copy_on(io.me()).copied();
            let term = routing.primary_term;
            let fits = |local: &LocalShard| assignment.is_some_and(|one| local.fits(&one, term));
            if !self.open.get(&shard).is_none_or(fits) {
                self.close(io, shard);
            }
            let requested = self.requested.remove(&shard);
            let Some(assignment) = assignment else { continue };
            let copy = CopyReport { shard, id: assignment.id, term };
            if let Some(local) = self.open.get_mut(&shard) {
                local.update(io, applied, assignment);
            } else if let Some(requested) = requested.filter(|requested| requested.copy == copy) {
                self.requested.insert(shard, requested);
            } else if self.failed.get(&shard) == Some(&copy) || !self.create(io, shard, routing) {
                io.send_to_master(applied, Message::ShardFailed(copy));
            }
        }
        self.expire_writes(io);
        for write in std::mem::take(&mut self.early_writes) {
            self.execute(io, applied, write);
        }
        for start in std::mem::take(&mut self.early_recoveries) {
            self.on_recovery_start(io, applied, start);
        }
    }

    /// Opens an initializing copy. Returns `false` if this node does not have what it needs.
    fn create(&mut self, io: &mut Io<'_, '_>, shard: ShardId, routing: &Shard) -> bool {
        let assignment = routing.copy_on(io.me()).filter(|copy| !copy.is_started);
        let Some(&Assignment { id, is_primary, .. }) = assignment else { return false };
        let copy = CopyReport { shard, id, term: routing.primary_term };
        let history = routing.history;
        if let Some(primary) = routing.started_primary() {
            let store = io.disk.stores.get(&shard).filter(|store| store.history == history);
            // With Zen the whole shard is copied, as it was before version 6.0.
            let store = if io.config().is_zen() { None } else { store };
            let keep = store.map_or(0, |store| store.global_checkpoint);
            let open = StoreChange::Open { id, history, keep };
            self.requested.insert(shard, Requested { primary, copy, open });
            io.send(primary, Message::StartRecovery(RecoveryStart { shard, id, above: keep }));
            return true;
        }
        let can_open = is_primary && (routing.is_emptied || io.disk.copy(shard, id).is_some());
        if can_open {
            let keep = if routing.is_emptied { 0 } else { u64::MAX };
            let open = StoreChange::Open { id, history, keep };
            self.open(io, copy, open, CopyRole::Opening).sync(io, AfterSync::Opened);
        }
        can_open
    }

    fn open(
        &mut self,
        io: &mut Io<'_, '_>,
        copy: CopyReport,
        open: StoreChange,
        role: CopyRole,
    ) -> &mut ShardCopy {
        io.out.persist_lazily(io.disk, Change::Shard(copy.shard, open));
        let local = LocalShard { copy: ShardCopy::open(io, copy.shard, copy.term), role };
        &mut self.open.entry(copy.shard).or_insert(local).copy
    }

    fn close(&mut self, io: &mut Io<'_, '_>, shard: ShardId) {
        let Some(local) = self.open.remove(&shard) else { return };
        local.copy.close(io);
        if let CopyRole::Primary(primary) = local.role {
            primary.close(io);
        }
    }

    fn fail(&mut self, io: &mut Io<'_, '_>, applied: &Applied, shard: ShardId) {
        let requested = self.requested.remove(&shard).map(|requested| requested.copy);
        let Some(copy) = self.open.get(&shard).map(LocalShard::report).or(requested) else {
            return;
        };
        let copy = CopyReport { term: applied.state.shard(shard).primary_term, ..copy };
        self.close(io, shard);
        self.failed.insert(shard, copy);
        io.send_to_master(applied, Message::ShardFailed(copy));
    }

    /// Fails the copies that have lost writes. The node and its other copies go on.
    pub(super) fn on_disk_error(
        &mut self,
        io: &mut Io<'_, '_>,
        applied: &Applied,
        lost: &[ShardId],
    ) {
        for &shard in lost {
            if let Some(local) = self.open.get_mut(&shard) {
                local.copy.discard_buffer();
            }
            io.out.emit_now(Fact::TranslogFailed { shard });
            self.fail(io, applied, shard);
        }
    }

    pub(super) fn on_demoted(&mut self, io: &mut Io<'_, '_>, rejected: CopyReport) {
        let is_demoted = |local: &LocalShard| {
            matches!(local.role, CopyRole::Primary(_)) && local.copy.term == rejected.term
        };
        if self.open.get(&rejected.shard).is_some_and(is_demoted) {
            io.emit(Fact::Demoted { shard: rejected.shard });
            self.close(io, rejected.shard);
        }
    }

    pub(super) fn on_disconnected(&mut self, io: &mut Io<'_, '_>, applied: &Applied, peer: NodeId) {
        for shard in 0..io.config().number_of_shards {
            if self.requested.get(&shard).is_some_and(|requested| requested.primary == peer) {
                self.fail(io, applied, shard);
            }
            let Some(local) = self.open.get_mut(&shard) else { continue };
            if let Some(mut primary) = local.acting(applied) {
                primary.on_disconnected(io, peer);
            } else if local.role == CopyRole::Recovering(peer) {
                self.fail(io, applied, shard);
            }
        }
    }

    /// For a mutant: like version 1, a node without a master fails its requests to replicas.
    pub(super) fn give_up_replicas(&mut self, io: &mut Io<'_, '_>, applied: &Applied) {
        for (_, local) in self.open.iter_mut() {
            let Some(mut primary) = local.acting(applied) else { continue };
            for peer in applied.state.nodes.keys() {
                primary.on_disconnected(io, *peer);
            }
        }
    }

    pub(super) fn on_index(
        &mut self,
        io: &mut Io<'_, '_>,
        applied: &Applied,
        from: NodeId,
        index: Index,
    ) {
        let deadline = io.cx.monotonic() + index.timeout;
        self.early_writes
            .retain(|early| early.coordinator != from || early.index.request != index.request);
        self.execute(io, applied, EarlyWrite { coordinator: from, index, deadline });
    }

    fn execute(&mut self, io: &mut Io<'_, '_>, applied: &Applied, write: EarlyWrite) {
        let EarlyWrite { coordinator, index, .. } = write;
        let writable = writable_primary(io.config(), applied, index.shard);
        if let Some(mut primary) = self.primary(applied, index.shard)
            && writable.is_ok()
        {
            primary.index(io, coordinator, index);
        } else if applied.state.version < index.version || writable == Err(Block::NoMaster) {
            if self.early_writes.is_empty() {
                io.out.set_timer(Alarm::EarlyWrites, EXPIRY_INTERVAL);
            }
            self.early_writes.push(write);
        } else {
            io.reply(coordinator, index.reply(false));
        }
    }

    pub(super) fn expire_writes(&mut self, io: &mut Io<'_, '_>) {
        let now = io.cx.monotonic();
        for write in self.early_writes.extract_if(.., |write| write.deadline <= now) {
            io.reply(write.coordinator, write.index.reply(false));
        }
        if !self.early_writes.is_empty() {
            io.out.set_timer(Alarm::EarlyWrites, EXPIRY_INTERVAL);
        }
    }

    pub(super) fn on_batch(&mut self, io: &mut Io<'_, '_>, from: NodeId, batch: &Batch) {
        if let Some(&Requested { primary, copy, open }) = self.requested.get(&batch.shard)
            && copy.id == batch.target
            && copy.term == batch.term
            && batch.purpose == Purpose::Recovery
        {
            self.requested.remove(&batch.shard);
            self.open(io, copy, open, CopyRole::Recovering(primary));
        }
        let accepts = |local: &&mut LocalShard| {
            let is_replica = !matches!(local.role, CopyRole::Primary(_) | CopyRole::Opening);
            is_replica && local.copy.id == batch.target && local.copy.term <= batch.term
        };
        match self.open.get_mut(&batch.shard).filter(accepts) {
            Some(local) => local.copy.replicate(io, from, batch),
            None => io.reply(from, Message::ReplicateReply(batch.receipt(None))),
        }
    }

    pub(super) fn on_receipt(&mut self, io: &mut Io<'_, '_>, applied: &Applied, receipt: Receipt) {
        if let Some(mut primary) = self.primary(applied, receipt.shard) {
            primary.on_receipt(io, receipt);
        }
    }

    /// A recovery waits until the primary knows of the copy, so that it tracks it.
    pub(super) fn on_recovery_start(
        &mut self,
        io: &mut Io<'_, '_>,
        applied: &Applied,
        start: RecoveryStart,
    ) {
        let is_known = applied.state.shard(start.shard).is_assigned(start.id);
        if let Some(mut primary) = self.primary(applied, start.shard)
            && is_known
        {
            primary.recover(io, start);
        } else {
            let is_other = |early: &RecoveryStart| {
                early.shard != start.shard || early.id.node != start.id.node
            };
            self.early_recoveries.retain(is_other);
            self.early_recoveries.push(start);
        }
    }

    pub(super) fn on_recovered(
        &mut self,
        io: &mut Io<'_, '_>,
        applied: &Applied,
        shard: ShardId,
        id: AllocationId,
    ) {
        let Some(local) = self.open.get_mut(&shard) else { return };
        if local.copy.id == id && matches!(local.role, CopyRole::Recovering(_)) {
            local.finish_recovery(io, applied);
        }
    }

    pub(super) fn on_synced(&mut self, io: &mut Io<'_, '_>, applied: &Applied, ticket: Ticket) {
        for (_, local) in self.open.iter_mut() {
            while let Some(then) = local.copy.complete_sync(ticket) {
                match then {
                    AfterSync::Confirm { primary, receipt } => {
                        local.copy.confirm(io, primary, receipt);
                    }
                    AfterSync::Opened => local.finish_recovery(io, applied),
                    AfterSync::Nothing | AfterSync::OwnWrite { .. } => {}
                }
                if let Some(mut primary) = local.acting(applied) {
                    if let AfterSync::OwnWrite { seq_no } = then {
                        primary.confirm(io, primary.copy.id, seq_no);
                    }
                    primary.advance_checkpoint(io);
                }
            }
        }
    }

    pub(super) fn sync_in_background(&mut self, io: &mut Io<'_, '_>, applied: &Applied) {
        for (_, local) in self.open.iter_mut() {
            if local.copy.needs_sync(io) {
                local.copy.sync(io, AfterSync::Nothing);
            }
            if let Some(mut primary) = local.acting(applied) {
                primary.poll(io);
            }
        }
    }

    pub(super) fn refresh(&mut self, io: &mut Io<'_, '_>) {
        for (_, local) in self.open.iter_mut() {
            local.copy.refresh(io);
        }
    }

    pub(super) fn get(&self, io: &Io<'_, '_>, key: Key) -> Lookup {
        let copy = self.readable(shard_of(key, io.config().number_of_shards));
        copy.map_or(Lookup::NoCopy, |copy| Lookup::Value(copy.documents.get(key)))
    }
}
