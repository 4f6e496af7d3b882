//! Whether a server has answered the commands of an administrator.

use crate::redis::Fact;
use crate::redis::admin::Admin;
use crate::redis::state::Command;
use crate::redis::state::cluster::CommandLine;

/// The commands and the replies since the start of a server.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Answers {
    expected: u64,
    given: u64,
}

impl Answers {
    pub(super) fn note_command(&mut self, command: &Admin) {
        self.expected += u64::from(command.exit().is_none() && needs_reply(command));
    }

    pub(super) fn note_fact(&mut self, fact: &Fact) {
        self.given += u64::from(matches!(fact, Fact::Reply { .. } | Fact::CommandRefused { .. }));
    }

    /// Returns `true` if a command has had no reply.
    pub(super) const fn lacks_reply(&self) -> bool {
        self.given < self.expected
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
