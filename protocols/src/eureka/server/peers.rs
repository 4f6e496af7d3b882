//! What a server forwards to one peer (`PeerEurekaNode`). It waits for no peer, and drops what
//! stays undelivered for a renewal interval: the next heartbeat repairs that.

use sim_engine::{Instant, NodeId};

use crate::eureka::facts::Fact;
use crate::eureka::message::{Action, Alarm, Message, Task};
use crate::eureka::mutants::NO_REGISTER_AFTER_404;
use crate::eureka::{Cx, Out};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Peer {
    pub(super) id: NodeId,
    /// The tasks without an answer, with the times at which they expire.
    queue: Vec<(Task, Instant)>,
    sent: Option<Sent>,
}

/// The batch that is under way.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Sent {
    id: u64,
    /// It consists of this many tasks at the front of the queue.
    tasks: u32,
}

impl Peer {
    pub(super) const fn new(id: NodeId) -> Self {
        Self { id, queue: Vec::new(), sent: None }
    }

    const fn timer(&self) -> Alarm {
        Alarm::Batch(self.id.number())
    }

    pub(super) fn forward(&mut self, cx: &Cx<'_>, task: Task, out: &mut Out) {
        if self.queue.is_empty() {
            out.set_timer(self.timer(), cx.config().batch_delay);
        }
        self.queue.push((task, cx.monotonic() + cx.config().renewal_interval));
    }

    /// Sends the queue, which includes a batch that has timed out.
    pub(super) fn on_timer(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        self.sent = None;
        self.queue.retain(|(_, expiry)| cx.monotonic() < *expiry);
        if self.queue.is_empty() {
            return;
        }
        let id = cx.nonce();
        self.sent = Some(Sent { id, tasks: self.queue.len().try_into().expect("tasks expire") });
        let tasks = self.queue.iter().map(|(task, _)| *task).collect();
        out.send(self.id, Message::Batch { id, tasks });
        out.set_timer(self.timer(), cx.config().request_timeout);
    }

    pub(super) fn on_reply(&mut self, cx: &Cx<'_>, id: u64, missing: &[NodeId], out: &mut Out) {
        let Some(sent) = self.sent.take_if(|sent| sent.id == id) else { return };
        self.queue.drain(..usize::try_from(sent.tasks).expect("it was a length"));
        if self.queue.is_empty() {
            out.cancel_timer(self.timer());
        } else {
            out.set_timer(self.timer(), cx.config().batch_delay);
        }
        if cx.mutant(NO_REGISTER_AFTER_404) {
            return;
        }
        for &instance in missing {
            out.emit(Fact::MissingEntry { peer: self.id, instance });
            self.forward(cx, Task { instance, action: Action::Register }, out);
        }
    }
}
