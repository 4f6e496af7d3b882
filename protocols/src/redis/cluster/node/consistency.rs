//! The rules that the state of a node obeys between two steps.

use sim_engine::NodeId;

use super::{Member, count};
use crate::redis::Cx;
use crate::redis::state::cluster::SLOTS;

impl Member {
    /// Runs before the work of a tick.
    pub(super) fn assert_consistent(&self, cx: &Cx<'_>) {
        assert!(!self.is_edited, "each step saves its changes of the table");
        assert_eq!(self.server.is_paused_by_cluster, self.is_paused(), "a pause stops the server");
        self.assert_failover_fits_role();
        // These rules read all nodes.
        if self.is_small() && self.ticks.is_multiple_of(16) {
            self.assert_peers_are_known();
            self.assert_peers_are_watched(cx);
            self.assert_unclaimed_slots_keep_owner();
            self.assert_health_is_current(cx);
        }
    }

    fn assert_failover_fits_role(&self) {
        let is_epoch_known = self.election.epoch.is_none_or(|it| it <= self.conf().current_epoch);
        assert!(is_epoch_known, "no election is ahead of the current epoch");
        if self.is_master() {
            assert!(!self.election.is_open, "a master is no candidate");
            assert!(self.manual.is_none() || self.is_paused(), "a master replaces no master");
            assert!(self.stream_lost_at.is_none(), "the data of a master has no age");
        }
    }

    fn assert_peers_are_known(&self) {
        let conf = self.conf();
        assert_eq!(count(&self.nodes), count(conf.nodes()), "the list of nodes follows the table");
        let is_peer = |node: &NodeId| *node != self.id && conf.knows(*node);
        assert!(self.pfail.iter().chain(self.fail.keys()).all(is_peer), "only peers are suspected");
        assert!(self.pings.keys().all(is_peer), "only peers owe a pong");
        self.reports.assert_consistent(is_peer);
        let mut noted = self.offsets.keys().chain(self.voted_at.keys()).chain(self.orphans.keys());
        assert!(noted.all(|node| conf.knows(*node)), "a removed node leaves no state");
    }

    fn assert_peers_are_watched(&self, cx: &Cx<'_>) {
        for &peer in self.nodes.iter().filter(|node| **node != self.id) {
            let is_pinged = self.pings.contains_key(&peer);
            if self.conf().identity(peer).address.is_some() {
                assert!(is_pinged || self.pongs.can_be_overdue(peer), "each peer gets pings");
            } else {
                assert!(!is_pinged, "a node without an address owes no pong");
            }
        }
        // `self.disk` lacks the flags that an earlier process has written.
        if cx.incarnation() == 0 {
            assert!(self.fail.keys().eq(&self.disk.failed), "FAIL is written to `nodes.conf`");
        }
    }

    fn assert_unclaimed_slots_keep_owner(&self) {
        for (slots, former) in self.unclaimed.parts(0..SLOTS).filter(|(_, it)| it.is_some()) {
            let is_kept = self.conf().map.parts(slots).all(|(_, owner)| owner == former);
            assert!(is_kept, "a slot with a new owner is not open to weaker claims");
        }
    }
}
