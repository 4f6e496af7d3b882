//! The connections of clients and subscribers.

use std::sync::Arc;

use sim_engine::{LinkId, VecMap};

use crate::redis::Out;
use crate::redis::message::Message;
use crate::redis::roles::Port;
use crate::redis::state::Hello;

/// The accepted connections, except those of replicas.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Clients(VecMap<LinkId<Port>, ()>);

impl Clients {
    pub(super) fn add(&mut self, link: LinkId<Port>) {
        if link.port != Port::Replication {
            self.0.insert(link, ());
        }
    }

    pub(super) fn remove(&mut self, link: LinkId<Port>) {
        self.0.remove(&link);
    }

    /// Sends a message to all subscribers. Returns their number.
    pub(super) fn publish(&self, hello: &Arc<Hello>, out: &mut Out) -> u64 {
        let mut receivers = 0;
        for link in self.0.keys().filter(|link| link.port == Port::Subscription) {
            out.transmit(*link, Message::Hello(Arc::clone(hello)));
            receivers += 1;
        }
        receivers
    }

    /// Closes all connections except one.
    pub(super) fn disconnect_others(&mut self, caller: LinkId<Port>, out: &mut Out) {
        for link in self.0.keys().filter(|link| **link != caller) {
            out.close(*link);
        }
        self.0.retain(|link, ()| *link == caller);
    }
}
