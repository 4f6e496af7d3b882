//! Full synchronization at the replica: it stores the snapshot of its master, then loads it.

use std::sync::Arc;

use sim_engine::{Disconnection, Ticket};

use super::full_sync::about;
use super::{LinkState, MasterLink, Server};
use crate::redis::config::transfer_time;
use crate::redis::facts::Fact;
use crate::redis::mutants::{KEEP_BACKLOG, SERVE_WITHOUT_MASTER};
use crate::redis::process::ProcessFact;
use crate::redis::roles::Timer;
use crate::redis::state::{Backlog, Change, Rdb};
use crate::redis::{Cx, Out};

/// A snapshot of the master, and the sync of its file.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Received {
    rdb: Rdb,
    sync: Ticket,
}

impl Server {
    /// A snapshot is complete. The server keeps its data until the file is on disk.
    pub(super) fn on_rdb(&mut self, rdb: Rdb, out: &mut Out) {
        if let Some(master @ MasterLink { state: LinkState::Transfer(_), .. }) = &mut self.master {
            let sync = out.persist_in_background(&mut self.disk, Change::Rdb(Some(rdb.clone())));
            master.received = Some(Received { rdb, sync });
        }
    }

    /// The periodic work requests another snapshot.
    pub(super) fn on_received_failed(&mut self, out: &mut Out) {
        if let Some(master) = &mut self.master
            && master.received.take().is_some()
        {
            out.emit(ProcessFact::RdbSaveFailed.into());
            out.close(master.link());
            master.state = LinkState::Connect;
            master.is_lost = false;
            master.unread.clear();
        }
    }

    /// Deletes the data and begins to load the master's snapshot, once that is complete and on
    /// disk (`readSyncBulkPayload`).
    ///
    /// Not earlier: if the master fails during the transfer, the old data may be the last copy.
    pub(super) fn on_received_snapshot_on_disk(
        &mut self,
        cx: &Cx<'_>,
        ticket: Ticket,
        out: &mut Out,
    ) {
        // Other writes arrive here, too. The ticket identifies that of the snapshot.
        let Some(master) = &mut self.master else { return };
        let LinkState::Transfer(position) = master.state else { return };
        let Some(received) = master.received.take_if(|received| received.sync == ticket) else {
            return;
        };
        master.state = LinkState::Loading(position);

        // Nothing may continue the old history: no `PSYNC`, no file, no own replica, no backlog.
        master.has_position = false;
        self.append_only = None;
        self.kill_save(cx, out);
        self.drop_replicas(cx, out, |_| true);
        if !cx.mutant(KEEP_BACKLOG) {
            self.backlog = None;
        }

        // The old keys go now, and `on_loaded` installs the new ones.
        self.keyspace = Arc::default();
        let load_time = transfer_time(received.rdb.keyspace.bytes(), cx.config().rdb_load_rate);
        self.loaded = Some(received.rdb);
        out.set_timer(Timer::Loaded, about(load_time));
    }

    pub(super) fn on_loaded(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let Some(LinkState::Loading(position)) = self.master.as_ref().map(MasterLink::state) else {
            return;
        };
        assert!(
            (self.replicas.is_empty() && self.save.is_none()) || cx.mutant(SERVE_WITHOUT_MASTER),
            "no replica and no snapshot continues the replaced history"
        );
        if let Some(rdb) = &self.loaded {
            self.keyspace = rdb.keyspace.clone();
        }
        self.position = position;
        self.earlier = None;
        let kept = self.backlog.take().map(|backlog| backlog.moved_to(position.offset));
        self.backlog = Some(kept.unwrap_or_else(|| Backlog::new(position.offset)));
        self.rewrite_append_only(cx.config(), out);
        out.emit(Fact::RdbLoaded { keys: self.keyspace.len() });
        self.link_is_up(cx, "full", out);
        self.send_ack(out);
        if self.master.as_mut().is_some_and(|master| std::mem::take(&mut master.is_lost)) {
            self.on_master_lost(cx, Disconnection::Closed, out);
        }
    }
}
