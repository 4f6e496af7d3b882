//! The copies of a node. It opens, promotes and closes them as the cluster state says
//! (`IndicesClusterStateService`).

mod copy;
mod documents;
mod primary;

pub(super) use copy::ShardCopy;
pub(super) use documents::{Documents, ranked};

use sim_engine::{Key, NodeId, Ticket};

use super::disk::{Change, StoreChange};
use super::facts::Fact;
use super::io::Io;
use super::message::{Batch, CopyReport, Index, Lookup, Message, Receipt, RecoveryStart};
use super::requests::{Block, writable_primary};
use super::routing::{ShardId, shard_of};
use super::state::{AllocationId, Applied, Assignment, Shard};
use crate::vec_map::VecMap;
use copy::AfterSync;
use primary::{Acting, Primary};

/// The copies of a node, and the requests that are ahead of its cluster state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Shards {
    open: VecMap<ShardId, LocalShard>,
    /// The copies that have failed here and may still be assigned.
    failed: VecMap<ShardId, CopyReport>,
    /// With their coordinating nodes.
    early_writes: Vec<(NodeId, Index)>,
    early_recoveries: VecMap<(ShardId, NodeId), RecoveryStart>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct LocalShard {
    pub(super) copy: ShardCopy,
    pub(super) part: Part,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Part {
    /// It will be the primary, and syncs what it has found on the disk.
    Opening,
    /// It receives the history from this node.
    Recovering(NodeId),
    /// It waits until the master has started it.
    Recovered,
    Replica,
    Primary(Primary),
}

fn report(io: &mut Io<'_, '_>, applied: &Applied, message: Message) {
    if let Some(master) = applied.master {
        io.send(master, message);
    }
}

impl LocalShard {
    const fn report(&self) -> CopyReport {
        CopyReport { shard: self.copy.shard, id: self.copy.id, term: self.copy.term }
    }

    fn acting<'p>(&'p mut self, applied: &'p Applied) -> Option<Acting<'p>> {
        let Part::Primary(primary) = &mut self.part else { return None };
        Some(Acting { primary, copy: &mut self.copy, applied })
    }

    /// Returns `true` if this open copy can become what the cluster state says.
    fn fits(&self, assignment: &Assignment, term: u64) -> bool {
        let is_same_term = self.copy.term == term;
        self.copy.id == assignment.id
            && match self.part {
                Part::Primary(_) => assignment.is_primary && assignment.is_started && is_same_term,
                Part::Opening | Part::Recovering(_) => !assignment.is_started && is_same_term,
                Part::Recovered => assignment.is_started || is_same_term,
                Part::Replica => assignment.is_started,
            }
    }

    fn finish_recovery(&mut self, io: &mut Io<'_, '_>, applied: &Applied) {
        self.part = Part::Recovered;
        self.copy.documents.refresh();
        report(io, applied, Message::ShardStarted(self.report()));
    }

    fn update(&mut self, io: &mut Io<'_, '_>, applied: &Applied, assignment: Assignment) {
        let term = applied.state.shard(self.copy.shard).primary_term;
        let is_promoted = assignment.is_primary && !matches!(self.part, Part::Primary(_));
        if !assignment.is_started {
            if self.part == Part::Recovered {
                report(io, applied, Message::ShardStarted(self.report()));
            }
            return;
        }
        if is_promoted {
            let no_ops = self.copy.promote(io, term);
            io.emit(Fact::BecamePrimary { shard: self.copy.shard.into(), term, no_ops });
            self.part = Part::Primary(Primary::default());
        }
        let Some(mut primary) = self.acting(applied) else {
            self.part = Part::Replica;
            return;
        };
        primary.apply(io);
        if is_promoted {
            primary.resync(io);
        }
    }
}

impl Shards {
    /// Opens the empty copies of the first cluster state.
    pub(super) fn found(&mut self, io: &Io<'_, '_>) {
        for (shard, routing) in io.disk.accepted.numbered_shards() {
            let Some(assignment) = routing.copy_on(io.me()) else { continue };
            let copy = ShardCopy::open(io, shard, routing.primary_term);
            let part = if assignment.is_primary {
                Part::Primary(Primary::default())
            } else {
                Part::Replica
            };
            self.open.insert(shard, LocalShard { copy, part });
        }
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &LocalShard> {
        self.open.values()
    }

    /// The copy of a node that has exactly one.
    pub(super) fn only(&self) -> Option<&LocalShard> {
        self.all().next().filter(|_| self.open.len() == 1)
    }

    /// The copy of a shard, if it has recovered.
    pub(super) fn readable(&self, shard: ShardId) -> Option<&ShardCopy> {
        let local = self.open.get(&shard)?;
        (!matches!(local.part, Part::Opening | Part::Recovering(_))).then_some(&local.copy)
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
            let Some(assignment) = assignment else { continue };
            let copy = CopyReport { shard, id: assignment.id, term };
            if let Some(local) = self.open.get_mut(&shard) {
                local.update(io, applied, assignment);
            } else if self.failed.get(&shard) == Some(&copy) || !self.create(io, shard, routing) {
                report(io, applied, Message::ShardFailed(copy));
            }
        }
        for (coordinator, index) in std::mem::take(&mut self.early_writes) {
            self.on_index(io, applied, coordinator, index);
        }
        for (_, start) in std::mem::take(&mut self.early_recoveries) {
            self.on_recovery_start(io, applied, start);
        }
    }

    /// Opens an initializing copy. Returns `false` if this node does not have what it needs.
    fn create(&mut self, io: &mut Io<'_, '_>, shard: ShardId, routing: &Shard) -> bool {
        let assignment = routing.copy_on(io.me()).filter(|copy| !copy.is_started);
        let Some(&Assignment { id, is_primary, .. }) = assignment else { return false };
        let store = io.disk.stores.get(&shard);
        let (part, keep) = match routing.started_primary() {
            // Zen stands for the versions that copied the files instead of replaying operations.
            Some(primary) => {
                let store = store.filter(|store| store.history == routing.history);
                let store = store.filter(|_| !io.config().is_zen());
                (Part::Recovering(primary), store.map_or(0, |store| store.global_checkpoint))
            }
            None if is_primary && io.disk.copy(shard, id).is_some() => (Part::Opening, u64::MAX),
            None => return false,
        };
        let change = StoreChange::Open { id, history: routing.history, keep };
        io.out.persist_lazily(io.disk, Change::Shard(shard, change));
        let mut copy = ShardCopy::open(io, shard, routing.primary_term);
        if let Part::Recovering(primary) = part {
            io.send(primary, Message::StartRecovery(RecoveryStart { shard, id, above: keep }));
        } else {
            copy.sync(io, AfterSync::Opened);
        }
        self.open.insert(shard, LocalShard { copy, part });
        true
    }

    fn close(&mut self, io: &mut Io<'_, '_>, shard: ShardId) {
        let Some(local) = self.open.remove(&shard) else { return };
        local.copy.close(io);
        if let Part::Primary(primary) = local.part {
            primary.close(io);
        }
    }

    fn fail(&mut self, io: &mut Io<'_, '_>, applied: &Applied, shard: ShardId) {
        let Some(local) = self.open.get(&shard) else { return };
        let copy = CopyReport { term: applied.state.shard(shard).primary_term, ..local.report() };
        self.close(io, shard);
        self.failed.insert(shard, copy);
        report(io, applied, Message::ShardFailed(copy));
    }

    /// Fails the copies that have lost writes. The node and its other copies go on.
    pub(super) fn on_disk_error(
        &mut self,
        io: &mut Io<'_, '_>,
        applied: &Applied,
        lost: &[ShardId],
    ) {
        for shard in 0..io.config().number_of_shards {
            let is_syncing = self.open.get(&shard).is_some_and(|local| local.copy.is_syncing());
            if is_syncing || lost.contains(&shard) {
                io.out.emit_now(Fact::TranslogFailed { shard: shard.into() });
                self.fail(io, applied, shard);
            }
        }
    }

    pub(super) fn on_demoted(&mut self, io: &mut Io<'_, '_>, rejected: CopyReport) {
        let is_demoted = |local: &LocalShard| {
            matches!(local.part, Part::Primary(_)) && local.copy.term == rejected.term
        };
        if self.open.get(&rejected.shard).is_some_and(is_demoted) {
            io.emit(Fact::Demoted { shard: rejected.shard.into() });
            self.close(io, rejected.shard);
        }
    }

    pub(super) fn on_disconnected(&mut self, io: &mut Io<'_, '_>, applied: &Applied, peer: NodeId) {
        for shard in 0..io.config().number_of_shards {
            let Some(local) = self.open.get_mut(&shard) else { continue };
            if let Some(mut primary) = local.acting(applied) {
                primary.on_disconnected(io, peer);
            } else if local.part == Part::Recovering(peer) {
                self.fail(io, applied, shard);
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
        let writable = writable_primary(io.config(), applied, index.shard);
        if let Some(mut primary) = self.primary(applied, index.shard).filter(|_| writable.is_ok()) {
            primary.index(io, from, index);
        } else if applied.state.version < index.version || writable == Err(Block::NoMaster) {
            self.early_writes.push((from, index));
        } else {
            io.reply(from, Message::IndexReply { request: index.request, is_done: false });
        }
    }

    pub(super) fn on_batch(&mut self, io: &mut Io<'_, '_>, from: NodeId, batch: &Batch) {
        let accepts = |local: &&mut LocalShard| {
            let is_replica = !matches!(local.part, Part::Primary(_) | Part::Opening);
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
        if let Some(mut primary) = self.primary(applied, start.shard).filter(|_| is_known) {
            primary.recover(io, start);
        } else {
            self.early_recoveries.insert((start.shard, start.id.node), start);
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
        if local.copy.id == id && matches!(local.part, Part::Recovering(_)) {
            local.finish_recovery(io, applied);
        }
    }

    pub(super) fn on_synced(&mut self, io: &mut Io<'_, '_>, applied: &Applied, ticket: Ticket) {
        for (_, local) in self.open.iter_mut() {
            while let Some(then) = local.copy.complete_sync(ticket) {
                match then {
                    AfterSync::Confirm { primary, receipt } => {
                        local.copy.confirm(io, primary, receipt)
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
