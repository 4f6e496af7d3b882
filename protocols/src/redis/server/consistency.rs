//! The rules that the state of a server obeys.

use super::{Access, MasterLink, Replica, Server};
use crate::redis::Cx;
use crate::redis::admin::Paused;
use crate::redis::state::Command;

impl Server {
    /// What holds between any two steps of a server that is not blocked.
    pub(super) fn assert_consistent(&self, cx: &Cx<'_>) {
        assert!(self.postponed.is_empty() || self.is_paused(), "commands wait only in a pause");
        assert!(self.append_only.is_none() || cx.config().appendonly, "only `appendonly` logs");
        assert!(
            self.save.is_some() || !self.replicas.iter().any(Replica::awaits_snapshot),
            "an announced snapshot is being saved"
        );
        assert!(
            usize::try_from(self.good_replicas).is_ok_and(|good| good <= self.replicas.len()),
            "good replicas are connected"
        );
        let Some(master) = &self.master else { return };
        assert!(self.waiting.is_empty(), "only a master has clients in `WAIT`");
        assert!(
            !master.is_up() || (self.backlog.is_some() && master.has_position && master.had_stream),
            "a replica can resume and relay its stream"
        );
        assert!(
            master.unread.is_empty()
                || !master.is_up()
                || self.is_busy
                || self.client_pause.is_some(),
            "the stream waits only for a snapshot, a script or a pause"
        );
        if let Some(failover) = &self.failover {
            assert!(failover.is_handing_over, "only a master waits for a successor");
            assert!(!master.is_up() && !master.is_syncing(), "an accepted `PSYNC` ends a failover");
        }
    }

    /// What holds whenever a command is executed.
    pub(super) fn assert_admitted(&self, command: &Command) {
        assert!(!self.is_busy || *command == Command::ScriptKill, "a script is atomic");
        assert!(
            !self.is_loading() || Access::of(command) == Access::Loading,
            "data is loaded before its use"
        );
        assert!(
            !self.is_paused()
                || (!command.is_write() && self.paused_commands() != Some(Paused::All)),
            "a paused command waits"
        );
    }

    /// Returns `true` if a restart would keep the role and the settings.
    pub(super) fn is_config_saved(&self) -> bool {
        let master = self.master.as_ref().map(MasterLink::node);
        (self.disk.replica_of, &self.disk.config) == (Some(master), &self.own_config)
    }

    /// Returns `true` if a running or an automatic snapshot can bring keys back.
    pub(super) fn can_restore_keys(&self, cx: &Cx<'_>) -> bool {
        let has_keys = self.disk.rdb.as_ref().is_some_and(|rdb| !rdb.keyspace.is_empty());
        self.save.is_some() || (has_keys && cx.config().saves_snapshots())
    }
}
