//! How a master takes the WAL from a server that may still run: rename, recover the lease, read,
//! and write the edits by region (`MasterWalManager`, `RecoverLeaseFSUtils`, `WALSplitter`).
//! Each step can be repeated, so a new master begins again.

use super::turn::Turn;
use crate::hbase::facts::Fact;
use crate::hbase::message::{Call, Return};
use crate::hbase::mutants::{
    LEASE_RECOVERY_RETRIED_FAST, NO_DIRECTORY_RENAME, SPLIT_WITHOUT_LEASE_RECOVERY,
};
use crate::hbase::state::ServerName;
use crate::hbase::timers::Alarm;
use crate::hbase::waits;
use sim_engine::VecMap;

/// The servers that a master has declared dead.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Splits(VecMap<ServerName, Stage>);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Stage {
    Fencing,
    FirstPause,
    Polling,
    Done,
}

impl Splits {
    pub(super) fn is_dead(&self, server: ServerName) -> bool {
        self.0.contains_key(&server)
    }

    pub(super) fn is_done(&self, server: ServerName) -> bool {
        self.0.get(&server) == Some(&Stage::Done)
    }

    pub(super) fn are_all_done(&self) -> bool {
        self.0.values().all(|stage| *stage == Stage::Done)
    }

    pub(super) fn begin(&mut self, turn: &mut Turn<'_, '_>, server: ServerName) {
        let earlier = self.0.insert(server, Stage::Fencing);
        assert!(earlier.is_none(), "a server dies once");
        if turn.cx.mutant(NO_DIRECTORY_RENAME) {
            return turn.dfs.call(Call::RecoverLease(server));
        }
        // The rename comes first: otherwise the server could roll to a file that stays open.
        turn.dfs.call(Call::Rename(server));
    }

    pub(super) fn on_return(&mut self, turn: &mut Turn<'_, '_>, call: &Call, result: Return) {
        match (call, result) {
            (&Call::Rename(server), _) => {
                turn.out.emit_now(Fact::WalRenamed { server: server.node() });
                if turn.cx.mutant(SPLIT_WITHOUT_LEASE_RECOVERY) {
                    return turn.dfs.call(Call::ReadWal(server));
                }
                turn.dfs.call(Call::RecoverLease(server));
            }
            (&(Call::RecoverLease(server) | Call::IsFileClosed(server)), result) => {
                // While the file is open, its server can acknowledge puts that a read would miss.
                if result == Return::StillOpen {
                    self.pause(turn, server);
                } else {
                    turn.dfs.call(Call::ReadWal(server));
                }
            }
            (&Call::ReadWal(server), Return::Edits(edits)) => {
                turn.dfs.call(Call::WriteRecovered { server, edits });
            }
            (&Call::WriteRecovered { server, .. }, _) => {
                self.0.insert(server, Stage::Done);
                turn.out.emit_now(Fact::WalSplit { server: server.node() });
            }
            _ => {}
        }
    }

    fn pause(&mut self, turn: &mut Turn<'_, '_>, server: ServerName) {
        let config = turn.cx.config();
        let (stage, pause) = match self.0.get(&server) {
            _ if turn.cx.mutant(LEASE_RECOVERY_RETRIED_FAST) => {
                (Stage::FirstPause, config.lease_pause)
            }
            Some(Stage::Fencing) => (Stage::FirstPause, config.lease_first_pause),
            _ => (Stage::Polling, config.lease_pause),
        };
        self.0.insert(server, stage);
        turn.set_timer(Alarm::LeaseRecovery(server), pause);
    }

    /// A request restarts the recovery, so after the second one the master only polls.
    pub(super) fn on_timer(&self, turn: &mut Turn<'_, '_>, server: ServerName) {
        let config = turn.cx.config();
        match self.0.get(&server) {
            Some(Stage::FirstPause) => {
                turn.out.explain_wait(|| Some(waits::for_first_check(config, server.node())));
                turn.dfs.call(Call::RecoverLease(server));
            }
            Some(Stage::Polling) => {
                turn.out.explain_wait(|| Some(waits::for_next_check(config, server.node())));
                turn.dfs.call(Call::IsFileClosed(server));
            }
            Some(Stage::Fencing | Stage::Done) | None => {}
        }
    }
}
