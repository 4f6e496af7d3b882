//! The calls of a NameNode to one JournalNode (`IPCLoggerChannel`): one at a time, in order.

use std::collections::VecDeque;

use sim_engine::{Duration, Instant, LinkId, NodeId};

use crate::hdfs::facts::Fact;
use crate::hdfs::message::{Call, Invocation, Message, Refusal, Return};
use crate::hdfs::roles::Port;
use crate::hdfs::timers::{Alarm, Timer};
use crate::hdfs::{Cx, Event, Out, waits};

/// `dfs.qjournal.queued-edits.limit.mb`: 10 MB, at 100 bytes a call.
const QUEUE_MAX: usize = 100_000;

/// On a drifting clock, a timer for the last nanoseconds would take no time.
const TIMER_MIN: Duration = Duration::micros(1);

/// A call that has succeeded or failed.
pub(super) struct Ended {
    pub(super) journal: NodeId,
    pub(super) serial: u64,
    pub(super) result: Return,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Logger {
    pub(super) journal: NodeId,
    is_connected: bool,
    queue: VecDeque<Invocation>,
    /// Set while the first call of the queue is under way.
    deadline: Option<Instant>,
    /// Edits have failed, so the rest of their segment would not fit.
    is_out_of_sync: bool,
}

impl Logger {
    pub(super) const fn new(journal: NodeId) -> Self {
        Self {
            journal,
            is_connected: false,
            queue: VecDeque::new(),
            deadline: None,
            is_out_of_sync: false,
        }
    }

    const fn link(&self) -> LinkId<Port> {
        LinkId::dialed(self.journal, Port::Journal)
    }

    const fn timer(&self) -> Timer {
        Timer::Hdfs(Alarm::Call(self.journal.number()))
    }

    pub(super) fn close(&mut self, out: &mut Out) {
        out.close(self.link());
        out.cancel_timer(self.timer());
        *self = Self::new(self.journal);
    }

    pub(super) fn submit(
        &mut self,
        cx: &Cx<'_>,
        invocation: Invocation,
        ended: &mut Vec<Ended>,
        out: &mut Out,
    ) {
        if self.queue.len() == QUEUE_MAX {
            let result = Return::Refused(Refusal::Unreachable);
            ended.push(Ended { journal: self.journal, serial: invocation.serial, result });
            return;
        }
        self.queue.push_back(invocation);
        self.begin_next(cx, ended, out);
    }

    /// Processes an event of its link or its timer.
    pub(super) fn step(
        &mut self,
        cx: &Cx<'_>,
        event: Event,
        ended: &mut Vec<Ended>,
        out: &mut Out,
    ) {
        let unreachable = Return::Refused(Refusal::Unreachable);
        match (event, self.deadline) {
            (Event::LinkUp(_), _) => {
                self.is_connected = true;
                self.attempt(cx, out);
            }
            // A refused connection is tried again, but a call that may have arrived is not.
            (Event::LinkDown { .. }, Some(_)) if self.is_connected => {
                self.is_connected = false;
                self.end(unreachable, ended, out);
            }
            (Event::LinkDown { .. }, Some(_)) => {
                out.set_timer(self.timer(), cx.config().redial_interval());
            }
            (Event::LinkDown { .. }, None) => self.is_connected = false,
            (Event::Received { message: Message::Return { serial, result }, .. }, Some(_))
                if self.queue.front().is_some_and(|first| first.serial == serial) =>
            {
                self.end(result, ended, out);
            }
            (Event::Timer(_), Some(deadline))
                if self.is_connected || cx.monotonic() >= deadline =>
            {
                out.explain_wait(|| {
                    Some(waits::for_journal_nodes(cx.config(), &self.queue.front()?.call))
                });
                out.close(self.link());
                self.is_connected = false;
                self.end(unreachable, ended, out);
            }
            (Event::Timer(_), Some(_)) => {
                out.explain_wait(|| Some(waits::for_redial(cx.config())));
                self.attempt(cx, out);
            }
            _ => {}
        }
        self.begin_next(cx, ended, out);
    }

    fn begin_next(&mut self, cx: &Cx<'_>, ended: &mut Vec<Ended>, out: &mut Out) {
        while self.deadline.is_none()
            && let Some(Invocation { call, .. }) = self.queue.front()
        {
            let continues_segment =
                matches!(call, Call::Journal { .. } | Call::FinalizeLogSegment { .. });
            if self.is_out_of_sync && continues_segment {
                self.end(Return::Refused(Refusal::OutOfSync), ended, out);
            } else {
                self.deadline = Some(cx.monotonic() + call.timeout(cx.config()));
                self.attempt(cx, out);
            }
        }
    }

    /// Sends the first call, or dials for it.
    fn attempt(&self, cx: &Cx<'_>, out: &mut Out) {
        let (Some(deadline), Some(first)) = (self.deadline, self.queue.front()) else { return };
        let left = deadline.since(cx.monotonic().min(deadline));
        if self.is_connected {
            out.transmit(self.link(), Message::Call(first.clone()));
            out.set_timer(self.timer(), left);
        } else {
            // Another dial would cancel this handshake, so it gets the time of a write.
            out.dial(self.journal, Port::Journal);
            out.set_timer(self.timer(), left.min(cx.config().write_timeout).max(TIMER_MIN));
        }
    }

    fn end(&mut self, result: Return, ended: &mut Vec<Ended>, out: &mut Out) {
        let Invocation { serial, call, .. } = self.queue.pop_front().expect("a call is under way");
        self.deadline = None;
        out.cancel_timer(self.timer());
        match (call, &result) {
            (Call::Journal { .. }, Return::Refused(_)) if !self.is_out_of_sync => {
                self.is_out_of_sync = true;
                out.emit_now(Fact::JournalOutOfSync { journal: self.journal });
            }
            (Call::StartLogSegment { .. }, Return::Done) => self.is_out_of_sync = false,
            _ => {}
        }
        ended.push(Ended { journal: self.journal, serial, result });
    }
}
