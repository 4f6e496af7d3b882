//! `WAIT`: a client waits until replicas have acknowledged the stream.

use sim_engine::{Duration, LinkId};

use super::admission::answer;
use super::{Caller, Server};
use crate::redis::facts::Fact;
use crate::redis::mutants::{WAIT_ALWAYS_BLOCKS, WAIT_COUNTS_ALL};
use crate::redis::roles::{Port, Timer};
use crate::redis::state::{Command, Entry, Refusal, Reply};
use crate::redis::{Cx, Out};

/// A client that waits for the acknowledgements of replicas.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Waiting {
    caller: Caller,
    /// The offset after the last command of the client.
    offset: u64,
    replicas: u32,
    timeout: Duration,
}

impl Server {
    /// Executes `WAIT` (`waitCommand`). Replies at once if enough replicas have the writes of the
    /// client. Otherwise returns `None`: the reply follows an acknowledgement, or the timeout.
    pub(super) fn wait(
        &mut self,
        cx: &Cx<'_>,
        caller: Caller,
        (replicas, timeout): (u32, Duration),
        out: &mut Out,
    ) -> Option<Reply> {
        assert!(self.master.is_none(), "only a master executes `WAIT`");

        // Later writes of other clients do not prolong the wait.
        let offset = self.written.get(&caller.link.peer).copied().unwrap_or(0);
        let acknowledged = self.acknowledged(cx, offset);
        let waiting = Waiting { caller, offset, replicas, timeout };
        if cx.mutant(WAIT_ALWAYS_BLOCKS) {
            // Bug: the client waits even if the replicas have its writes.
        } else if acknowledged >= replicas {
            report_wait(cx, &waiting, acknowledged, out);
            return Some(Reply::Number(i64::from(acknowledged)));
        }

        if !self.is_paused() {
            // Otherwise the client would wait for the periodic acknowledgements.
            self.append(cx, Entry::GetAck, out);
        }

        self.waiting.push(waiting);
        if timeout > Duration::ZERO {
            out.set_timer(Timer::Wait(u64::from(caller.link.peer.number())), timeout);
        }
        None
    }

    /// Returns the number of replicas that have acknowledged the stream up to `offset`
    /// (`replicationCountAcksByOffset`). A write that was only sent may never arrive.
    fn acknowledged(&self, cx: &Cx<'_>, offset: u64) -> u32 {
        let online = self.replicas.iter().filter(|replica| replica.is_online());
        let count = if cx.mutant(WAIT_COUNTS_ALL) {
            online.count()
        } else {
            online.filter(|replica| replica.acked >= offset).count()
        };
        u32::try_from(count).unwrap_or(u32::MAX)
    }

    /// Returns `true` if a client waits although enough replicas have its writes.
    pub(super) fn has_satisfied_waiter(&self, cx: &Cx<'_>) -> bool {
        self.waiting.iter().any(|it| self.acknowledged(cx, it.offset) >= it.replicas)
    }

    /// Replies to the clients that wait for no more than the current acknowledgements.
    pub(super) fn on_acknowledged(&mut self, cx: &Cx<'_>, out: &mut Out) {
        self.finish_waiting(cx, out, |it, acknowledged| acknowledged >= it.replicas);
    }

    pub(super) fn on_wait_timeout(&mut self, cx: &Cx<'_>, client: u64, out: &mut Out) {
        self.finish_waiting(cx, out, |it, _| u64::from(it.caller.link.peer.number()) == client);
    }

    /// Ends each `WAIT` that `is_done` selects, with the number of replicas that have its writes.
    fn finish_waiting(
        &mut self,
        cx: &Cx<'_>,
        out: &mut Out,
        is_done: impl Fn(&Waiting, u32) -> bool,
    ) {
        for waiting in std::mem::take(&mut self.waiting) {
            let replicas = self.acknowledged(cx, waiting.offset);
            if is_done(&waiting, replicas) {
                report_wait(cx, &waiting, replicas, out);
                finish(cx, &waiting, Reply::Number(i64::from(replicas)), out);
            } else {
                self.waiting.push(waiting);
            }
        }
    }

    /// The server becomes a replica: `WAIT` cannot end as expected.
    pub(super) fn unblock_waiting(&mut self, cx: &Cx<'_>, out: &mut Out) {
        for waiting in std::mem::take(&mut self.waiting) {
            finish(cx, &waiting, Reply::Error(Refusal::Unblocked), out);
        }
    }

    pub(super) fn on_client_lost(&mut self, link: LinkId<Port>) {
        self.clients.remove(link);
        let client = link.peer;
        self.written.remove(&client);
        self.waiting.retain(|waiting| waiting.caller.link.peer != client);
        self.postponed.retain(|(caller, _)| caller.link != link);
    }
}

/// Reports the number of replicas that `WAIT` returns.
fn report_wait(cx: &Cx<'_>, waiting: &Waiting, replicas: u32, out: &mut Out) {
    let client = waiting.caller.link.peer;
    if client != cx.id() {
        out.emit(Fact::WaitReply { client, replicas, offset: waiting.offset });
    }
}

fn finish(cx: &Cx<'_>, waiting: &Waiting, reply: Reply, out: &mut Out) {
    out.cancel_timer(Timer::Wait(u64::from(waiting.caller.link.peer.number())));
    answer(cx, waiting.caller, &Command::Wait(waiting.replicas, waiting.timeout), reply, out);
}
