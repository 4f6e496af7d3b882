//! Full synchronization at the master: snapshots for replicas.

use sim_engine::{Duration, NodeId, Span};

use super::snapshots::Save;
use super::{Replica, Server};
use crate::redis::facts::Fact;
use crate::redis::message::Message;
use crate::redis::roles::Timer;
use crate::redis::state::{Backlog, Position, ReplicaState, ReplicationId};
use crate::redis::{Cx, Out};

/// The longest time for which a process is busy with something else.
pub(super) const BUSY: Duration = Duration::millis(4);

/// Returns a duration with the random delay of a busy process.
pub(super) fn about(length: Duration) -> Span {
    Span { min: length, max: length + BUSY }
}

/// Creates a replication ID.
pub(super) fn new_id(cx: &mut Cx<'_>) -> ReplicationId {
    ReplicationId::of_nonce(cx.id(), cx.nonce())
}

impl Server {
    /// A replica needs a snapshot. The first replica of a master also starts the stream.
    pub(super) fn begin_full_sync(&mut self, cx: &mut Cx<'_>, replica: NodeId, out: &mut Out) {
        self.add_replica(cx, replica, ReplicaState::WaitBgsave);
        if self.backlog.is_none() {
            // Without a backlog, writes have not advanced the offset, so the old ID and offset
            // no longer identify the data.
            let replid = new_id(cx);
            let before = self.position;
            self.position.id = replid;
            self.earlier = None;
            self.backlog = Some(Backlog::new(self.position.offset));
            out.emit(Fact::BacklogCreated { replid, before });
        }
        if let Some(position) = self.shared_snapshot() {
            self.announce_snapshot(position, out);
        } else if self.save.is_some() {
            // The running snapshot cannot be shared, so the replica waits for the next one.
            out.emit(Fact::SyncQueued { replica });
        } else if !cx.config().repl_diskless_sync
            || cx.config().repl_diskless_sync_delay == Duration::ZERO
        {
            self.begin_save(cx, out);
        }
    }

    /// The position of a file that is being saved for another replica, whose buffer has the stream
    /// since then.
    fn shared_snapshot(&self) -> Option<Position> {
        let save = self.save.as_ref().filter(|save| save.is_on_disk)?;
        let position = save.rdb.position?;
        if self.replicas.iter().any(Replica::awaits_snapshot) { Some(position) } else { None }
    }

    /// Tells all replicas that wait which snapshot they will get.
    fn announce_snapshot(&mut self, position: Position, out: &mut Out) {
        for replica in &mut self.replicas {
            if replica.state == ReplicaState::WaitBgsave {
                replica.state = ReplicaState::SendBulk(position.offset);
                replica.synced = position.offset;
                out.transmit(replica.link(), Message::FullResync(position));
            }
        }
    }

    /// Begins a snapshot for all replicas that wait.
    pub(super) fn begin_save(&mut self, cx: &Cx<'_>, out: &mut Out) {
        self.announce_snapshot(self.position, out);
        // The replicas do not know which database the stream has selected.
        self.is_selected = false;
        self.fork(cx, !cx.config().repl_diskless_sync, out);
    }

    /// The snapshot is complete. It is sent to the replicas that waited for it; then the next one
    /// may begin.
    pub(super) fn send_snapshot(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let Some(Save { rdb, is_on_disk, .. }) = self.save.take() else { return };
        let mut ready = Vec::new();
        for replica in &mut self.replicas {
            if let ReplicaState::SendBulk(offset) = replica.state {
                out.transmit(replica.link(), Message::Rdb(rdb.clone()));
                replica.acked_at = cx.local_now();
                // Without a file, the end of the snapshot is known when the replica confirms it.
                replica.state =
                    if is_on_disk { ReplicaState::Online } else { ReplicaState::Loading(offset) };
                out.emit(Fact::ReplicaOnline { replica: replica.node });
                ready.push((replica.node, offset));
            }
        }
        if is_on_disk {
            for (node, offset) in ready {
                self.send_backlog(node, offset + 1, out);
            }
        }
        self.count_good_replicas(cx);
        if self.is_snapshot_due(cx) {
            self.begin_save(cx, out);
        }
    }

    /// Ends the process that saves a snapshot, and drops the replicas that waited for it.
    pub(super) fn kill_save(&mut self, cx: &Cx<'_>, out: &mut Out) {
        if self.save.take().is_some() {
            out.cancel_timer(Timer::Saved);
            self.drop_replicas(cx, out, Replica::awaits_snapshot);
        }
    }

    /// Returns `true` if a replica has waited long enough for a snapshot.
    pub(super) fn is_snapshot_due(&self, cx: &Cx<'_>) -> bool {
        let config = cx.config();
        let delay = if config.repl_diskless_sync {
            config.repl_diskless_sync_delay
        } else {
            Duration::ZERO
        };
        let waits = |replica: &Replica| {
            replica.state == ReplicaState::WaitBgsave
                && cx.local_now().since(replica.acked_at) >= delay
        };
        self.save.is_none() && self.replicas.iter().any(waits)
    }

    /// Ends the process if no replica is left that waits for its snapshot.
    pub(super) fn abort_useless_save(&mut self, out: &mut Out) {
        if let Some(save) = &self.save
            && !save.is_on_disk
            && !self.replicas.iter().any(Replica::awaits_snapshot)
        {
            out.emit(Fact::RdbSaveAborted { target: "sockets" });
            out.cancel_timer(Timer::Saved);
            self.save = None;
        }
    }
}
