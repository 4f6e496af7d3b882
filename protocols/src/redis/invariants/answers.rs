//! Whether a server has answered the commands of an administrator.

use crate::redis::Fact;
use crate::redis::admin::{Admin, AdminLine, Order, Paused};
use crate::redis::state::Command;
use crate::redis::state::cluster::CommandLine;

/// The commands and the replies since the start of a server.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Answers {
    expected: u64,
    given: u64,
    /// The commands that block the server.
    tasks: u64,
    has_full_pause: bool,
}

impl Answers {
    pub(super) fn note_command(&mut self, command: &Admin) {
        let is_exit = command.exit().is_some();
        let is_task = matches!(
            command,
            Admin::Slow { .. }
                | Admin::Line(AdminLine { order: Order::Sleep(_) | Order::Save, .. })
        );
        self.tasks += u64::from(is_task || is_exit);
        self.expected += u64::from(!is_exit && needs_reply(command));
        self.has_full_pause |=
            matches!(command, Admin::Line(AdminLine { order: Order::Pause(Paused::All, _), .. }));
    }

    pub(super) fn note_fact(&mut self, fact: &Fact) {
        self.given += u64::from(matches!(fact, Fact::Reply { .. } | Fact::CommandRefused { .. }));
    }

    /// Returns `true` if a command has had no reply.
    pub(super) const fn lacks_reply(&self) -> bool {
        // The end of a pause begins all tasks in one step, and only the last one completes.
        let may_overlap = self.has_full_pause && self.tasks > 1;
        self.given < self.expected && !may_overlap
    }
}

fn needs_reply(admin: &Admin) -> bool {
    match admin {
        Admin::Run(command)
        | Admin::Cli(CommandLine { command, .. })
        | Admin::RunLine(CommandLine { command, .. })
        | Admin::Slow { command: CommandLine { command, .. }, .. } => {
            !matches!(command, Command::Wait(..))
        }
        Admin::Replicaof { .. }
        | Admin::ReplicaofNoOne {}
        | Admin::Failover { .. }
        | Admin::KillReplicas {}
        | Admin::OutputBufferLimit { .. }
        | Admin::Line(_) => true,
        _ => false,
    }
}
