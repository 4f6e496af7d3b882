//! The states in which a command keeps a server from its usual work. Invariants compare them with
//! the commands that it has received.

use super::Server;

/// What keeps a server from executing writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::redis) enum Hold {
    /// A command runs, or the events behind it wait.
    Command,
    /// A script runs for longer than `busy-reply-threshold`.
    Script,
    /// `CLIENT PAUSE`.
    Pause,
    /// `SHUTDOWN` waits for replicas.
    Shutdown,
    /// `FAILOVER` waits for a replica.
    Failover,
}

impl Server {
    pub(in crate::redis) fn hold(&self) -> Option<Hold> {
        if self.blocking.is_active() {
            Some(Hold::Command)
        } else if self.is_busy {
            Some(Hold::Script)
        } else if self.client_pause.is_some() {
            Some(Hold::Pause)
        } else if self.shutdown.is_some() {
            Some(Hold::Shutdown)
        } else if self.failover.as_ref().is_some_and(|failover| !failover.is_handing_over) {
            Some(Hold::Failover)
        } else {
            None
        }
    }

    /// Returns `true` from `FAILOVER` until the new master has accepted this server as a replica.
    pub(in crate::redis) const fn is_failing_over(&self) -> bool {
        self.failover.is_some()
    }

    /// Returns `true` if its periodic work cannot save now.
    pub(in crate::redis) fn postpones_saving(&self) -> bool {
        let is_sending = self.save.as_ref().is_some_and(|save| !save.is_on_disk);
        self.blocking.is_active() || self.is_busy || is_sending
    }

    /// Returns `true` while a process writes the first append-only file.
    pub(in crate::redis) const fn is_rewriting(&self) -> bool {
        self.is_rewriting
    }
}
