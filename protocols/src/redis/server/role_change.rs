//! `REPLICAOF`: a master becomes a replica, and a replica a master.

use std::sync::Arc;

use sim_engine::{Meaning, NodeId};

use super::full_sync::new_id;
use super::{LinkState, MasterLink, Server};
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
        let replid2 = self.position.id;
        let offset = self.position.offset;
        let replid = new_id(cx);
        self.change_id(cx, replid, "promotion", out);
        // They get the new ID when they reconnect, and can continue with the previous one
        // (`replicationUnsetMaster`).
        self.drop_replicas(cx, out, |_| true);
        // The new stream begins with `SELECT`, although no full synchronization precedes it.
        self.is_selected = false;
        // The backlog would otherwise expire before the first replica connects.
        self.last_replica = cx.local_now();
        if self.backlog.is_none() {
            self.backlog = Some(Backlog::new(offset));
        }
        out.emit(Fact::Promoted { replid, replid2, offset });
    }

    /// `REPLICAOF host port`: follows `to`. The server keeps its data until `to` sends a snapshot,
    /// and offers its position to continue from. Its own replicas stay connected.
    pub fn follow(&mut self, cx: &mut Cx<'_>, to: NodeId, out: &mut Out) {
        self.follow_at(cx, to, cx.node_list().address(to), out);
    }

    /// Follows a master at an address that can be an old one.
    pub(in crate::redis) fn follow_at(
        &mut self,
        cx: &mut Cx<'_>,
        to: NodeId,
        address: u32,
        out: &mut Out,
    ) {
        self.on_loaded(cx, out);
        if self.master.as_ref().is_some_and(|master| (master.node, master.address) == (to, address))
        {
            return;
        }
        let mut link = MasterLink::new(to, address, true, cx.local_now());
        let was_master = self.master.is_none();
        if let Some(old) = self.master.take() {
            close(&old, out);
            link.has_position = old.has_position;
            link.had_stream = old.had_stream;
            if !old.is_up() {
                link.down_since = old.down_since;
            }
        } else {
            self.unblock_waiting(cx, out);
            self.trim_pings(cx);
        }
        self.master = Some(link);
        out.explain(|| Meaning::Replicates { leader: to });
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

    /// `CLUSTER RESET` at a replica: becomes a master without data. No history leads to that, and
    /// its files keep the keys.
    pub(in crate::redis) fn reset(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        self.promote(cx, out);
        self.kill_save(cx, out);
        self.keyspace = Arc::default();
        self.position.id = new_id(cx);
        self.earlier = None;
        self.backlog = None;
        self.resets += 1;
    }

    /// `CONFIG REWRITE`: the role and the settings survive a restart.
    pub fn rewrite_config(&mut self, out: &mut Out) {
        let address = self.master.as_ref().map_or(0, |master| master.address);
        if (&self.own_config, address) != (&self.disk.config, self.disk.master_address) {
            out.persist(&mut self.disk, Change::Config(self.own_config.clone(), address));
        }
        let master = self.master.as_ref().map(MasterLink::node);
        out.persist(&mut self.disk, Change::ReplicaOf(master));
    }
}

fn close(master: &MasterLink, out: &mut Out) {
    assert!(!matches!(master.state, LinkState::Loading(_)), "a load ends before its link");
    out.close(master.link());
    out.cancel_timer(Timer::Reconnect);
    out.cancel_timer(Timer::Loaded);
    if master.is_up() {
        out.emit(Fact::MasterLost { master: master.node });
    }
}
