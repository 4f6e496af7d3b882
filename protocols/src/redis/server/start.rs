//! The start of a server, with the data and the position on its disk.

use std::sync::Arc;

use sim_engine::{Duration, VecMap};

use super::append_only::AppendOnly;
use super::blocking::Blocking;
use super::clients::Clients;
use super::full_sync::new_id;
use super::snapshots::Snapshots;
use super::{MasterLink, Server};
use crate::redis::config::{RedisConfig, transfer_time};
use crate::redis::facts::Fact;
use crate::redis::mutants::EMPTY_RESTART;
use crate::redis::process::ProcessFact;
use crate::redis::roles::{RedisRole, ServerSettings, Timer};
use crate::redis::state::{Backlog, Disk, Position, ReplicationId};
use crate::redis::{Cx, Out};

/// A shorter load ends before the server processes its first command.
const LOADING_MIN: Duration = Duration::millis(10);

impl Server {
    /// Creates a server from its disk. It draws its random IDs when it processes
    /// [`Started`](sim_engine::Event::Started).
    pub fn boot(cx: &Cx<'_>, disk: &Disk) -> Self {
        let own_config = RedisConfig::at_boot(cx, disk);
        let loaded = if own_config.as_deref().unwrap_or(cx.config()).appendonly {
            // Redis ignores `dump.rdb` then. The initial keys of a scenario stand for both files.
            disk.append_only
                .clone()
                .or_else(|| disk.rdb.clone().filter(|rdb| rdb.position.is_none()))
        } else {
            disk.rdb.clone()
        };
        Self {
            run_id: 0,
            own_config,
            keyspace: loaded.as_ref().map(|rdb| rdb.keyspace.clone()).unwrap_or_default(),
            position: Position { id: ReplicationId { node: cx.id(), number: 0 }, offset: 0 },
            earlier: None,
            backlog: None,
            is_selected: false,
            master: None,
            replicas: Vec::new(),
            last_replica: cx.local_now(),
            good_replicas: 0,
            save: None,
            written: VecMap::new(),
            waiting: Vec::new(),
            clients: Clients::default(),
            failover: None,
            shutdown: None,
            is_paused_by_cluster: false,
            client_pause: None,
            postponed: Vec::new(),
            blocking: Blocking::default(),
            snapshots: Snapshots::new(cx.local_now()),
            append_only: None,
            loaded,
            resets: 0,
            disk: disk.clone(),
            cron_loops: 0,
            is_starting: false,
            is_busy: false,
            is_rewriting: false,
            series_next: 0,
            administered: Vec::new(),
        }
    }

    /// Draws the IDs and begins to load the snapshot.
    pub(super) fn start(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let settings = settings(cx);
        let run_id = if cx.incarnation() == 0 { settings.run_id } else { None };
        self.run_id = run_id.unwrap_or_else(|| cx.choose(u64::MAX));
        self.position.id = new_id(cx);
        let configured = settings.replica_of.as_deref().and_then(|name| cx.node_list().find(name));
        let master = self.disk.replica_of.unwrap_or(configured);
        let has_position = self.saved_position().is_some();
        let address = self.disk.master_address;
        self.master =
            master.map(|node| MasterLink::new(node, address, has_position, cx.local_now()));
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
        self.loaded.as_ref().filter(|rdb| rdb.is_resumable)?.position
    }

    fn report_ignored_file(&self, cx: &Cx<'_>, out: &mut Out) {
        let (ignored, file, setting) = if cx.config().appendonly {
            (&self.disk.rdb, "dump.rdb", "appendonly yes")
        } else {
            (&self.disk.append_only, "appendonly.aof", "appendonly no")
        };
        let loaded = self.loaded.as_ref().map_or(0, |data| data.keyspace.len());
        if ignored.as_ref().is_some_and(|data| data.keyspace.len() > loaded) {
            out.emit(ProcessFact::FileIgnored { file, setting }.into());
        }
    }

    /// A replica continues at the position of its snapshot. A master begins a new history there,
    /// which its replicas can continue.
    pub(super) fn finish_start(&mut self, cx: &Cx<'_>, out: &mut Out) {
        if !std::mem::take(&mut self.is_starting) {
            return;
        }
        self.report_ignored_file(cx, out);
        let saved = self.saved_position();
        let has_log = cx.config().appendonly && self.loaded == self.disk.append_only;
        if let Some(rdb) = &self.loaded {
            let keys = rdb.keyspace.len();
            let log = ProcessFact::AofLoaded { keys }.into();
            out.emit(if has_log { log } else { Fact::RdbLoaded { keys } });
            if let (Some(before), None) = (rdb.position, saved) {
                let replid = self.position.id;
                let cause = "restart";
                let replid2 = None;
                let second_offset = None;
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
        if has_log && self.loaded.is_some() {
            self.append_only = Some(AppendOnly::new(self.position));
        } else {
            self.rewrite_append_only(cx.config(), out);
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
