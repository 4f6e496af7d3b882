//! The rules that the state of a Sentinel obeys.

use super::Sentinel;
use super::failover::Phase;
use super::mutants::{FORGET_VOTE, ODOWN_FOR_REPLICAS, VANISHED_SENTINELS};
use crate::redis::Cx;
use crate::redis::admin::{Admin, AdminLine, Order, SentinelAdmin};

impl Sentinel {
    /// What holds between any two steps.
    pub(super) fn assert_consistent(&self, cx: &Cx<'_>) {
        assert!(
            !self.is_odown || self.master.is_down() || cx.mutant(ODOWN_FOR_REPLICAS),
            "ODOWN needs SDOWN"
        );
        for replica in &self.replicas {
            let instance = &replica.instance;
            let entries = self.replicas.iter().filter(|it| it.instance.node == instance.node);
            assert_eq!(entries.count(), 1, "a replica is listed once");
            assert!(instance.is_down() || !instance.is_kill_sent, "the next script is killed, too");
        }
        let Some(file) = &self.disk.monitor else { return };
        assert!(
            file.leader_epoch == self.leader_epoch || cx.mutant(FORGET_VOTE),
            "a vote is saved"
        );
        assert!(
            self.failover.phase < Phase::ReconfSlaves
                || self.failover.promoted == Some(file.master),
            "a promotion is saved"
        );
        assert!(
            self.sentinels.len() <= file.sentinels.len(),
            "each peer is saved, and listed once"
        );
        for peer in &self.sentinels {
            let saved = file.ids.get(&peer.instance.node).copied().unwrap_or(0);
            assert_eq!(saved, peer.id, "the ID of a peer is saved");
        }
    }

    /// What holds when a command of an administrator is answered.
    pub(super) fn assert_executed(&self, cx: &Cx<'_>, admin: &Admin) {
        match admin {
            Admin::Sentinel(SentinelAdmin::Failover) => {
                assert!(
                    self.failover.phase != Phase::None || self.select(cx).is_none(),
                    "a forced failover needs only a replica"
                );
            }
            Admin::Sentinel(SentinelAdmin::Reset) => {
                assert!(self.replicas.is_empty(), "a reset leaves no replica");
                assert!(
                    self.voters() == 1 || cx.mutant(VANISHED_SENTINELS),
                    "a reset leaves no peer"
                );
            }
            Admin::Line(AdminLine { order: Order::ConfigureSentinel(changes), .. }) => {
                let wanted = changes.apply(cx.config()).ok();
                assert_eq!(self.disk.config.as_deref(), wanted.as_ref(), "new settings are saved");
            }
            _ => {}
        }
    }
}
