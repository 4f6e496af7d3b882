//! `REPLICAOF`: a master becomes a replica, and a replica a master.

use std::sync::Arc;

use sim_engine::NodeId;

use super::full_sync::new_id;
use super::{MasterLink, Server};
use crate::redis::facts::Fact;
use crate::redis::mutants::{FLUSH_ON_PROMOTION, TRIM_PINGS};
use crate::redis::roles::Timer;
use crate::redis::state::{Backlog, Change, Entry};
use crate::redis::{Cx, Out};

impl Server {
    /// `REPLICAOF NO ONE`: becomes a master. The current history ends here, so that a server with
    /// other writes after this offset is not mistaken for a replica.
    pub fn promote(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        // Redis executes no command before the snapshot is loaded.
        self.on_loaded(cx, out);
        let Some(master) = self.master.take() else { return };
        close(&master, out);
        if cx.mutant(FLUSH_ON_PROMOTION) {
            self.keyspace = Arc::default();
        }
        let (replid2, offset) = (self.position.id, self.position.offset);
        let replid = new_id(cx);
        self.change_id(cx, replid, "promotion", out);
        self.drop_replicas(cx, out, |_| true);
        self.is_selected = false;
        self.last_replica = cx.monotonic();
        if self.backlog.is_none() {
            self.backlog = Some(Backlog::new(offset));
        }
        out.emit(Fact::Promoted { replid, replid2, offset });
    }

    /// `REPLICAOF host port`: follows `to`. The server keeps its data until `to` sends a snapshot,
    /// and offers its position to continue from. Its own replicas stay connected.
    pub fn follow(&mut self, cx: &mut Cx<'_>, to: NodeId, out: &mut Out) {
        self.on_loaded(cx, out);
        let (was_master, has_position) = match self.master.take() {
            Some(master) if master.node == to => {
                self.master = Some(master);
                return;
            }
            Some(master) => {
                close(&master, out);
                (false, master.has_position)
            }
            None => {
                self.unblock_waiting(out);
                self.trim_pings(cx);
                (true, true)
            }
        };
        self.master = Some(MasterLink::new(to, has_position, cx.monotonic()));
        let is_demotion = was_master && self.backlog.is_some();
        out.emit(if is_demotion { Fact::Demoted { to } } else { Fact::ReplicaOf { master: to } });
        self.connect(cx, out);
    }

    /// The mutant `trim-pings`: the offset is that of the last write.
    fn trim_pings(&mut self, cx: &Cx<'_>) {
        if cx.mutant(TRIM_PINGS)
            && let Some(backlog) = &mut self.backlog
        {
            self.position.offset -= backlog.remove_last(|entry| *entry == Entry::Ping);
        }
    }

    /// `CONFIG REWRITE`: the role survives a restart.
    pub fn rewrite_config(&mut self, out: &mut Out) {
        let master = self.master.as_ref().map(MasterLink::node);
        out.persist(&mut self.disk, Change::ReplicaOf(master));
    }
}

fn close(master: &MasterLink, out: &mut Out) {
    out.close(master.link());
    out.cancel_timer(Timer::Reconnect);
    out.cancel_timer(Timer::Loaded);
    if master.is_up() {
        out.emit(Fact::MasterLost { master: master.node });
    }
}
