//! `FAILOVER`: a master hands over to a replica without losing a write.

use sim_engine::{Duration, Instant, NodeId};

use super::Server;
use crate::redis::facts::Fact;
use crate::redis::mutants::{FAILOVER_NEEDS_TARGET, FORCE_WITHOUT_TARGET, IGNORE_FAILOVER_TARGET};
use crate::redis::roles::Timer;
use crate::redis::state::Refusal;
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
}

impl Server {
    /// Returns `true` if only a connected replica or `FAILOVER ABORT` can end its failover.
    pub(in crate::redis) fn awaits_successor(&self) -> bool {
        let waits = |failover: &Failover| failover.deadline.is_none() && !failover.is_handing_over;
        self.failover.as_ref().is_some_and(waits)
    }

    /// Begins a failover to `target`, or to the first replica that has the whole stream. With
    /// `is_forced`, the target takes over after the timeout even if it does not.
    pub fn fail_over(
        &mut self,
        cx: &mut Cx<'_>,
        target: Option<NodeId>,
        (timeout, is_forced): (Option<Duration>, bool),
        out: &mut Out,
    ) -> Result<(), Refusal> {
        let replica = |node: NodeId| self.replicas.iter().find(|replica| replica.node == node);
        let is_forced =
            if cx.mutant(FORCE_WITHOUT_TARGET) { is_forced && target.is_some() } else { is_forced };
        let why = if timeout == Some(Duration::ZERO) {
            "ERR FAILOVER timeout must be greater than 0"
        } else if self.failover.is_some() {
            "ERR FAILOVER already in progress."
        } else if self.master.is_some() {
            "ERR FAILOVER is not valid when server is a replica."
        } else if self.replicas.is_empty() {
            "ERR FAILOVER requires connected replicas."
        } else if is_forced && (timeout.is_none() || target.is_none()) {
            "ERR FAILOVER with force option requires both a timeout and target HOST and IP."
        } else if target.is_some_and(|node| replica(node).is_none()) {
            "ERR FAILOVER target HOST and PORT is not a replica."
        } else if target.and_then(replica).is_some_and(|replica| !replica.is_online()) {
            "ERR FAILOVER target replica is not online."
        } else if cx.mutant(FAILOVER_NEEDS_TARGET) && target.is_none() {
            "ERR FAILOVER target HOST and PORT is not a replica."
        } else {
            let deadline = timeout.map(|timeout| cx.local_now() + timeout);
            self.failover = Some(Failover { target, deadline, is_forced, is_handing_over: false });
            if let Some(timeout) = timeout {
                out.set_timer(Timer::Failover, timeout);
            }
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
        let wanted = if cx.mutant(IGNORE_FAILOVER_TARGET) { None } else { target };
        let synced = self.replicas.iter().find(|replica| {
            replica.is_streaming()
                && replica.acked == self.position.offset
                && wanted.is_none_or(|wanted| replica.node == wanted)
        });
        let is_late = failover.deadline.is_some_and(|deadline| cx.local_now() >= deadline);
        let next = match synced {
            Some(replica) => {
                out.emit(Fact::FailoverTargetSynced { target: replica.node });
                Some(replica.node)
            }
            None if is_late && failover.is_forced => target,
            None if is_late => return self.abort_failover(cx, out),
            None => None,
        };
        if let Some(node) = next {
            failover.is_handing_over = true;
            self.follow(cx, node, out);
        }
    }

    /// Ends a failover without success. The server is a master again.
    pub(super) fn abort_failover(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        if self.failover.take().is_some() {
            out.emit(crate::redis::process::ProcessFact::FailoverAborted.into());
            self.promote(cx, out);
        }
    }
}
