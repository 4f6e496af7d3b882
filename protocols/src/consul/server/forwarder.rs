//! The calls that a server cannot answer (`Server.forward`). It passes them on to the leader, or
//! holds them until it has one.

use sim_engine::{Duration, Meaning, NodeId};

use super::leadership::Received;
use crate::consul::message::{Alarm, Return, Timer};
use crate::consul::pool::{Outcome, Pool};
use crate::consul::{Cx, Event, Out};

pub(super) const HOLD: Timer = Timer::Consul(Alarm::Hold);
pub(super) const FORWARD: Timer = Timer::Consul(Alarm::Forward);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Forwarder {
    pool: Pool<Received>,
    /// The oldest one is first.
    held: Vec<Received>,
    is_release_due: bool,
}

impl Forwarder {
    pub(super) const fn new() -> Self {
        Self { pool: Pool::new(), held: Vec::new(), is_release_due: false }
    }

    /// A call cannot go in circles: a former leader knows only leaders of later terms.
    pub(super) fn forward(
        &mut self,
        cx: &Cx<'_>,
        leader: Option<NodeId>,
        call: Received,
        out: &mut Out,
    ) {
        if let Some(leader) = leader {
            return self.pool.call(cx, leader, call.rpc, call, out);
        }
        let deadline = call.at + cx.config().hold_timeout;
        if cx.monotonic() >= deadline {
            out.explain(|| Meaning::BlockedBy {
                rule: "a server without a leader serves only stale lookups".to_owned(),
                setting: String::new(),
            });
            return call.answer(Return::NoLeader, out);
        }
        if self.held.is_empty() {
            let rest = deadline.since(cx.monotonic());
            out.set_timer_between(HOLD, rest, rest + cx.config().retry_interval);
        }
        self.held.push(call);
    }

    pub(super) fn has_connection(&self, server: NodeId) -> bool {
        self.pool.has_connection(server)
    }

    /// True if calls are held, and only a leader or their deadline will release them.
    pub(super) const fn awaits_leader(&self) -> bool {
        !self.held.is_empty() && !self.is_release_due
    }

    /// Consul checks for a leader after random pauses. Only the last one has an effect.
    pub(super) fn on_leader(&mut self, cx: &Cx<'_>, out: &mut Out) {
        self.is_release_due = true;
        out.set_timer_between(FORWARD, Duration::ZERO, cx.config().retry_interval);
    }

    /// Returns the held calls, for another try.
    pub(super) fn release(&mut self, out: &mut Out) -> Vec<Received> {
        self.is_release_due = false;
        out.cancel_timer(HOLD);
        out.cancel_timer(FORWARD);
        std::mem::take(&mut self.held)
    }

    /// Passes results and errors back.
    pub(super) fn step(&mut self, cx: &Cx<'_>, event: Event, out: &mut Out) {
        match self.pool.step(cx, event, out) {
            Some(Outcome::Returned(call, result)) => call.answer(result, out),
            Some(Outcome::Lost { calls, .. }) => {
                for call in calls {
                    call.answer(Return::RpcFailed, out);
                }
            }
            None => {}
        }
    }
}
