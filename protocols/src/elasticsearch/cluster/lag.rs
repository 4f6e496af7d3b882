//! A node that answers checks, but does not apply cluster states, is removed (`LagDetector`).

use sim_engine::{Instant, NodeId};

use crate::elasticsearch::io::Io;
use crate::elasticsearch::message::Alarm;

/// The reason for its removal.
pub(super) const LAGGING: &str = "lagging";

/// The states that nodes had not applied when their publication ended, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct LagDetector(Vec<Overdue>);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Overdue {
    node: NodeId,
    state: u64,
    deadline: Instant,
}

impl LagDetector {
    pub(super) fn start(&mut self, io: &mut Io<'_, '_>, node: NodeId, state: u64) {
        let deadline = io.cx.monotonic() + io.config().follower_lag_timeout;
        self.0.push(Overdue { node, state, deadline });
        self.await_oldest(io, node);
    }

    /// A state replaces all earlier ones. `is_latest` tells that its publication is still open.
    pub(super) fn on_applied(
        &mut self,
        io: &mut Io<'_, '_>,
        node: NodeId,
        state: u64,
        is_latest: bool,
    ) {
        let applied = self.0.iter().find(|own| own.node == node && own.state == state).copied();
        let is_replaced =
            |own: &Overdue| is_latest || applied.is_some_and(|last| own.deadline <= last.deadline);
        if self.0.extract_if(.., |own| own.node == node && is_replaced(own)).count() > 0 {
            self.await_oldest(io, node);
        }
    }

    pub(super) fn forget(&mut self, node: NodeId) {
        self.0.retain(|own| own.node != node);
    }

    pub(super) fn awaits(&self, node: NodeId) -> bool {
        self.0.iter().any(|own| own.node == node)
    }

    fn await_oldest(&self, io: &mut Io<'_, '_>, node: NodeId) {
        if let Some(oldest) = self.0.iter().find(|own| own.node == node) {
            let remaining = oldest.deadline.since(io.cx.monotonic());
            io.out.set_timer(Alarm::Lag(node.number()), remaining);
        }
    }
}
