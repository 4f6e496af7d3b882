//! `FAILOVER`: a master hands over to a replica without losing a write.

use sim_engine::{Duration, Instant, NodeId};

use super::{Caller, Server};
use crate::redis::facts::Fact;
use crate::redis::message::Message;
use crate::redis::state::{Command, Refusal};
use crate::redis::{Cx, Out};

/// The reply to `REPLICAOF` during a failover (`replicaofCommand`).
pub(super) const FAILING_OVER: Refusal =
    Refusal::NoFailover("ERR REPLICAOF not allowed while failing over.");

/// A failover under way.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Failover {
    target: Option<NodeId>,
    /// The time at which it ends without success, or with the target as it is.
    deadline: Option<Instant>,
    is_forced: bool,
    /// Whether the server has become a replica of the target, which does not know it yet.
    pub(super) is_handing_over: bool,
    /// The writes that arrived meanwhile.
    postponed: Vec<(Caller, Command)>,
}

impl Server {
    /// Begins a failover to `target`, or to the first replica that has the whole stream. With
    /// `is_forced`, the target takes over after the timeout even if it does not.
    pub fn fail_over(
        &mut self,
        cx: &mut Cx<'_>,
        target: Option<NodeId>,
        (timeout, is_forced): (Option<Duration>, bool),
        out: &mut Out,
    ) -> Result<(), Refusal> {
        let is_known = |node: NodeId| self.replicas.iter().any(|replica| replica.node == node);
        let why = if self.failover.is_some() {
            "ERR FAILOVER already in progress."
        } else if self.master.is_some() {
            "ERR FAILOVER is not valid when server is a replica."
        } else if self.replicas.is_empty() {
            "ERR FAILOVER requires connected replicas."
        } else if target.is_some_and(|node| !is_known(node)) {
            "ERR FAILOVER target HOST and PORT is not a replica."
        } else {
            let deadline = timeout.map(|timeout| cx.monotonic() + timeout);
            let postponed = Vec::new();
            self.failover =
                Some(Failover { target, deadline, is_forced, is_handing_over: false, postponed });
            out.emit(Fact::FailoverRequested { target });
            self.continue_failover(cx, out);
            return Ok(());
        };
        Err(Refusal::NoFailover(why))
    }

    /// Returns `true` during a failover without `FORCE`.
    pub(in crate::redis) fn is_in_coordinated_failover(&self) -> bool {
        self.failover.as_ref().is_some_and(|failover| !failover.is_forced)
    }

    /// Hands over if a replica has the whole stream, or if the time is over.
    pub(super) fn continue_failover(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let Some(failover) = &mut self.failover else { return };
        if failover.is_handing_over {
            return;
        }
        let target = failover.target;
        let synced = self.replicas.iter().find(|replica| {
            replica.is_streaming()
                && replica.acked == self.position.offset
                && target.is_none_or(|target| replica.node == target)
        });
        let is_late = failover.deadline.is_some_and(|deadline| cx.monotonic() >= deadline);
        let next = match synced {
            Some(replica) => {
                out.emit(Fact::FailoverTargetSynced { target: replica.node });
                Some(replica.node)
            }
            None if is_late && failover.is_forced => target,
            None if is_late => return self.end_failover(cx, out),
            None => None,
        };
        if let Some(node) = next {
            failover.is_handing_over = true;
            self.follow(cx, node, out);
        }
    }

    /// Executes the postponed writes; a replica refuses them.
    pub(super) fn end_failover(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let Some(failover) = self.failover.take() else { return };
        for (caller, command) in failover.postponed {
            if let Some(reply) = self.execute(cx, caller, &command, out) {
                out.transmit(caller.link, Message::Reply { number: caller.number, reply });
            }
        }
    }

    /// Postpones a write during a failover. Returns whether it did.
    pub(super) fn postpone(&mut self, caller: Caller, command: &Command) -> bool {
        match &mut self.failover {
            Some(failover) if command.is_write() => {
                failover.postponed.push((caller, command.clone()));
                true
            }
            Some(_) | None => false,
        }
    }
}
