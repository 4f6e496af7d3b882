//! Whether a server executes a command: `processCommand`.

use super::administration::report;
use super::{Caller, Server};
use crate::redis::admin::Paused;
use crate::redis::message::Message;
use crate::redis::mutants::LOADING_AFTER_RESTART;
use crate::redis::state::{Command, Refusal, Reply};
use crate::redis::{Cx, Out};

/// The flags of a command that decide when it is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::redis) enum Access {
    /// It changes keys.
    Write,
    /// It fails like a write after a disk error, so that a health check notices that.
    Ping,
    /// It needs current data.
    Read,
    /// It also works at a replica without its master.
    Stale,
    /// It also works while the server loads its data.
    Loading,
}

impl Access {
    pub(in crate::redis) fn of(command: &Command) -> Self {
        match command {
            _ if command.is_write() => Self::Write,
            Command::Ping => Self::Ping,
            Command::Info | Command::ConfigRewrite | Command::ClientKill | Command::Publish(_) => {
                Self::Loading
            }
            Command::ReplicaOf(_) | Command::Cluster(_) => Self::Stale,
            Command::Transaction(_) if command.key().is_none() => Self::Stale,
            _ => Self::Read,
        }
    }
}

impl Server {
    /// Returns why the server does not execute such a command now. The order is that of Redis.
    pub(in crate::redis) fn refusal(&self, cx: &Cx<'_>, access: Access) -> Option<Refusal> {
        // A postponed `CONFIG SET` can have run in this step.
        let config = self.own_config.as_deref().unwrap_or(cx.config());
        if let (Access::Write | Access::Ping, Some(why)) = (access, self.disk_error(config)) {
            return Some(why);
        }
        let lacks_replicas = self.good_replicas < config.min_replicas_to_write
            && config.min_replicas_max_lag > sim_engine::Duration::ZERO;
        let is_stale =
            |master: &super::MasterLink| !master.is_up() && !config.replica_serve_stale_data;
        match (access, &self.master) {
            (Access::Write, None) if lacks_replicas => Some(Refusal::NoReplicas),
            (Access::Write, Some(_)) => Some(Refusal::ReadOnly),
            (Access::Write, None) if cx.mutant(LOADING_AFTER_RESTART) && cx.incarnation() > 0 => {
                Some(Refusal::Loading)
            }
            (Access::Ping | Access::Read, Some(master)) if is_stale(master) => {
                Some(Refusal::MasterDown)
            }
            _ if access != Access::Loading && self.is_loading() => Some(Refusal::Loading),
            _ => self.is_busy.then_some(Refusal::Busy),
        }
    }

    /// Returns `true` while the replication stream must not grow: during a failover by command or a
    /// `CLIENT PAUSE`, or while the server waits for its replicas before it exits.
    pub(super) const fn is_paused(&self) -> bool {
        self.failover.is_some()
            || self.shutdown.is_some()
            || self.client_pause.is_some()
            || self.is_paused_by_cluster
    }

    /// Postpones a command that would extend the stream of a paused server, and all later ones of
    /// its connection. Returns whether it did.
    pub(super) fn postpone(&mut self, cx: &Cx<'_>, caller: Caller, command: &Command) -> bool {
        // An administrator opens a connection for each command.
        let is_behind = |(earlier, _): &(Caller, Command)| {
            earlier.link == caller.link && caller.link.peer != cx.id()
        };
        let waits = self.is_paused()
            && (command.is_write()
                || self.paused_commands() == Some(Paused::All)
                || matches!(command, Command::Publish(_))
                || self.postponed.iter().any(is_behind));
        if waits {
            self.postponed.push((caller, command.clone()));
        }
        waits
    }

    /// Executes the postponed commands; a replica refuses the writes.
    pub(super) fn resume_commands(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        for (caller, command) in std::mem::take(&mut self.postponed) {
            if let Some(reply) = self.execute(cx, caller, &command, out) {
                answer(cx, caller, &command, reply, out);
            }
        }
    }
}

/// Sends a reply to a client, or reports it to the administrator.
pub(super) fn answer(cx: &Cx<'_>, caller: Caller, command: &Command, reply: Reply, out: &mut Out) {
    if caller.link.peer == cx.id() {
        report(command, &reply, out);
    } else {
        out.transmit(caller.link, Message::Reply { number: caller.number, reply });
    }
}
