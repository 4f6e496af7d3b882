//! Each event of a one-time watch answers a watch that was set on its connection.

use sim_engine::{Delivery, Invariant, Look, NodeId, Operation, Reads, VecMap, Violation};

use super::notifications::Notifications;
use super::sessions::WatchOrder;
use crate::kit::FactInvariant;
use crate::zab::ZabNode;
use crate::zab::config::ZabConfig;
use crate::zab::facts::Fact;
use crate::zab::message::Message;
use crate::zab::state::{Call, Path};
use crate::zab::topics::{APPLIES, REPLIES};

/// [`WatchOrder`], and the requests behind the events.
#[derive(Debug, Default)]
pub(super) struct RequestedWatches {
    order: WatchOrder,
    notifications: Notifications,
    /// By client and server, the number of watches on each node that no event has answered. The
    /// kind of a watch depends on the result of its call, so all kinds count together.
    open: VecMap<(NodeId, NodeId), VecMap<Path, u64>>,
    /// The sender of the last event, if that answered no watch.
    unrequested: Option<NodeId>,
    exercised: u64,
}

impl RequestedWatches {
    fn count(&mut self, connection: (NodeId, NodeId), path: Path) -> &mut u64 {
        self.open.entry(connection).or_default().entry(path).or_default()
    }
}

const fn watched_path(call: Call) -> Option<Path> {
    match call {
        Call::Read { path, watch: true, .. } => Some(path),
        Call::Operation { operation: Operation::Read { key }, watch: true } => Some(Path::of(key)),
        _ => None,
    }
}

impl Invariant<ZabNode> for RequestedWatches {
    fn name(&self) -> &'static str {
        WatchOrder::INFO.name
    }

    fn reads(&self, config: &ZabConfig) -> Reads {
        WatchOrder::reads(config).and(Reads::facts(APPLIES)).and(Reads::messages(REPLIES))
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, ZabNode>) {
        self.notifications.note_delivery(delivery);
        let Delivery { from, to, .. } = *delivery;
        match delivery.message {
            Message::Connect { .. } => {
                self.open.remove(&(from, to));
            }
            Message::ClientRequest { call, .. } => {
                let Some(path) = watched_path(*call) else { return };
                *self.count((from, to), path) += 1;
            }
            Message::SetWatches { watches, .. } => {
                for (_, path) in watches {
                    *self.count((from, to), *path) += 1;
                }
            }
            Message::WatchEvent { watch: (kind, _), .. } if kind.stays() => self.unrequested = None,
            Message::WatchEvent { watch: (_, path), .. } => {
                let count = self.count((to, from), *path);
                let is_unrequested = *count == 0;
                *count = count.saturating_sub(1);
                self.unrequested = is_unrequested.then_some(from);
            }
            _ => {}
        }
    }

    fn look(&mut self, look: &Look<'_, ZabNode>) -> Result<(), Violation> {
        for (event, fact) in look.facts() {
            if let Fact::WatchTriggered { key, .. } = fact
                && let Some(server) = self.unrequested.take()
            {
                self.exercised += 1;
                let name = look.node_list().name(look.node);
                let server = look.node_list().name(server);
                let why =
                    format!("{name} received an event of {key}, but has no watch at {server}");
                return Err(Violation::new(why, [event]));
            }
            let result = self.order.check(fact, event, look);
            self.exercised += u64::from(result != Ok(false));
            result?;
        }
        let result = self.notifications.check(look);
        self.exercised += u64::from(result.is_err());
        result
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
