//! The start of a server, with the data and the position on its disk.

use std::sync::Arc;

use sim_engine::Duration;

use super::clients::Clients;
use super::full_sync::new_id;
use super::{MasterLink, Server};
use crate::redis::config::transfer_time;
use crate::redis::facts::Fact;
use crate::redis::mutants::EMPTY_RESTART;
use crate::redis::roles::{RedisRole, ServerSettings, Timer};
use crate::redis::state::{Backlog, Disk, Position, ReplicationId};
use crate::redis::{Cx, Out};
use crate::vec_map::VecMap;

/// A shorter load ends before the server processes its first command.
const LOADING_MIN: Duration = Duration::millis(10);

impl Server {
    /// Creates a server from its disk. It draws its random IDs when it processes
    /// [`Started`](sim_engine::Event::Started).
    pub fn boot(cx: &Cx<'_>, disk: &Disk) -> Self {
        let settings = settings(cx);
        Self {
            run_id: 0,
            priority: settings.replica_priority,
            keyspace: disk.rdb.as_ref().map(|rdb| rdb.keyspace.clone()).unwrap_or_default(),
            position: Position { id: ReplicationId { node: cx.id(), number: 0 }, offset: 0 },
            earlier: None,
            backlog: None,
            is_selected: false,
            master: None,
            replicas: Vec::new(),
            last_replica: cx.monotonic(),
            good_replicas: 0,
            save: None,
            written: VecMap::new(),
            waiting: Vec::new(),
            clients: Clients::default(),
            failover: None,
            buffer_limit: cx.config().replica_output_buffer_limit,
            disk: disk.clone(),
            cron_loops: 0,
            is_starting: false,
            is_busy: false,
            series_next: 0,
            administered: Vec::new(),
        }
    }

    /// Draws the IDs and begins to load the snapshot.
    pub(super) fn start(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let settings = settings(cx);
        let run_id = settings.run_id.filter(|_| cx.incarnation() == 0);
        self.run_id = run_id.unwrap_or_else(|| cx.choose(u64::MAX));
        self.position.id = new_id(cx);
        let configured = settings.replica_of.as_deref().and_then(|name| cx.node_list().find(name));
        let master = self.disk.replica_of.unwrap_or(configured);
        let has_position = self.saved_position().is_some();
        self.master = master.map(|node| MasterLink::new(node, has_position, cx.monotonic()));
        if cx.mutant(EMPTY_RESTART) && self.master.is_none() {
            self.keyspace = Arc::default();
        }
        let length = transfer_time(self.keyspace.bytes(), cx.config().rdb_load_rate);
        self.is_starting = true;
        if length < LOADING_MIN {
            self.finish_start(cx, out);
        } else {
            out.set_timer(Timer::Ready, length);
        }
    }

    /// Returns `true` from the start until the snapshot on the disk is loaded.
    pub(in crate::redis) const fn is_starting(&self) -> bool {
        self.is_starting
    }

    fn saved_position(&self) -> Option<Position> {
        self.disk.rdb.as_ref().filter(|rdb| rdb.is_resumable)?.position
    }

    /// A replica continues at the position of its snapshot. A master begins a new history there,
    /// which its replicas can continue.
    pub(super) fn finish_start(&mut self, cx: &Cx<'_>, out: &mut Out) {
        if !std::mem::take(&mut self.is_starting) {
            return;
        }
        let saved = self.saved_position();
        if let Some(rdb) = &self.disk.rdb {
            out.emit(Fact::RdbLoaded { keys: rdb.keyspace.len() });
            if let (Some(before), None) = (rdb.position, saved) {
                let (replid, cause) = (self.position.id, "restart");
                let (replid2, second_offset) = (None, None);
                out.emit(Fact::IdChange { replid, replid2, second_offset, cause, before });
            }
        }
        if let Some(position) = saved {
            let replid = std::mem::replace(&mut self.position, position).id;
            if self.master.is_none() {
                self.change_id(cx, replid, "restart", out);
                self.backlog = Some(Backlog::new(position.offset));
            }
        }
        out.emit(Fact::Ready);
        self.connect(cx, out);
        out.set_timer_between(Timer::Cron, Duration::millis(1), Duration::secs(1));
    }
}

/// The settings of this server.
pub(super) fn settings(cx: &Cx<'_>) -> ServerSettings {
    match &cx.node_spec().role {
        RedisRole::Server(settings) => settings.clone(),
        RedisRole::Client(_) | RedisRole::Sentinel(_) => ServerSettings::default(),
    }
}
