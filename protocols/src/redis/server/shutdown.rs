//! `SHUTDOWN` and `SAVE`, which write a snapshot in the thread of the server.

use sim_engine::{Duration, Instant, Ticket};

use super::Server;
use super::administration::report;
use super::blocking::Task;
use crate::redis::admin::{Admin, Exit};
use crate::redis::facts::Fact;
use crate::redis::process::ProcessFact;
use crate::redis::roles::Timer;
use crate::redis::state::{Change, Entry, Refusal, Reply};
use crate::redis::{Cx, Out};

/// The period of `serverCron`.
const CHECK_PERIOD: Duration = Duration::millis(100);

/// A shutdown that waits for replicas.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Shutdown {
    command: Admin,
    deadline: Instant,
}

impl Server {
    /// Pauses writes until all replicas have them, or for `shutdown_timeout`.
    pub(super) fn shut_down(&mut self, cx: &Cx<'_>, command: &Admin, out: &mut Out) {
        let exit = command.exit().unwrap_or_default();
        let timeout = cx.config().shutdown_timeout;
        if exit.is_now || timeout == Duration::ZERO || self.are_replicas_current() {
            return self.save_and_exit(cx, command, out);
        }
        // A replica relays the stream of its master and adds nothing.
        if self.master.is_none() && !self.is_paused() {
            self.append(cx, Entry::GetAck, out);
        }
        self.shutdown =
            Some(Shutdown { command: command.clone(), deadline: cx.local_now() + timeout });
        out.emit(ProcessFact::ShutdownWaits { timeout }.into());
        out.set_timer(Timer::Shutdown, CHECK_PERIOD);
    }

    fn are_replicas_current(&self) -> bool {
        self.replicas.iter().all(|replica| replica.acked == self.position.offset)
    }

    pub(super) fn continue_shutdown(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let is_ready = self.are_replicas_current();
        match self.shutdown.take_if(|shutdown| is_ready || cx.local_now() >= shutdown.deadline) {
            Some(shutdown) => self.save_and_exit(cx, &shutdown.command, out),
            None if self.shutdown.is_some() => out.set_timer(Timer::Shutdown, CHECK_PERIOD),
            None => {}
        }
    }

    fn save_and_exit(&mut self, cx: &Cx<'_>, command: &Admin, out: &mut Out) {
        self.kill_save(cx, out);
        self.flush_append_only(cx, true, out);
        let saves = command.exit().and_then(|exit| exit.saves);
        if saves.unwrap_or(cx.config().saves_snapshots()) && !self.is_loading() {
            self.block(command, self.save_time(cx.config()), out);
        } else if let Some(ticket) = self.append_only.as_ref().and_then(|file| file.syncing) {
            self.blocking.task = Some(Task::Syncing(command.clone(), ticket));
        } else {
            exit(out);
        }
    }

    /// Writes the snapshot of a command. The server waits until it is on disk.
    pub(super) fn write_snapshot(&mut self, command: &Admin, out: &mut Out) {
        assert!(self.save.is_none(), "no older snapshot can replace this one");
        let file = Change::Rdb(Some(self.snapshot()));
        let ticket = out.persist_with_ticket(&mut self.disk, file);
        self.blocking.task = Some(Task::Syncing(command.clone(), ticket));
    }

    /// Ends the command that waits for this sync, or for any if the disk has failed.
    pub(super) fn end_sync(&mut self, cx: &Cx<'_>, synced: Option<Ticket>, out: &mut Out) {
        let is_meant = |ticket: Ticket| synced.is_none_or(|synced| synced == ticket);
        let is_over = |task: &mut Task| matches!(task, Task::Syncing(_, own) if is_meant(*own));
        let Some(Task::Syncing(command, _)) = self.blocking.task.take_if(is_over) else { return };
        let reply = match (command.exit(), synced) {
            (Some(Exit { is_forced: false, saves, .. }), None)
                if saves.unwrap_or(cx.config().saves_snapshots()) =>
            {
                Reply::Error(Refusal::Invalid("ERR Errors trying to SHUTDOWN. Check logs."))
            }
            (Some(_), _) => return exit(out),
            (None, None) => Reply::Error(Refusal::Invalid("ERR")),
            (None, Some(_)) => {
                self.snapshots.note_success(cx.local_now(), u64::MAX);
                Reply::Ok
            }
        };
        report(&command, &reply, out);
    }
}

fn exit(out: &mut Out) {
    out.emit_now(Fact::Shutdown);
    out.halt();
}
