//! What each Sentinel can know of the others: the hello messages that have reached it.

use std::collections::BTreeSet;

use sim_engine::{Delivery, Look, Moment, NodeId, NodeList};

use super::sentinel;
use crate::redis::RedisNode;
use crate::redis::invariants::slot;
use crate::redis::roles::{RedisRole, sentinels};
use crate::redis::state::Hello;

/// The configuration that a Sentinel announces.
#[derive(Clone, Copy, Debug)]
pub(crate) struct View {
    pub(crate) sentinel: NodeId,
    pub(crate) master: NodeId,
    pub(crate) epoch: u64,
}

impl View {
    pub(crate) const fn of(hello: &Hello) -> Self {
        Self { sentinel: hello.sentinel, master: hello.master, epoch: hello.config_epoch }
    }

    /// Returns the views of all Sentinels that run.
    pub(crate) fn all<'a>(
        node_list: &NodeList<RedisRole>,
        memory: impl Fn(NodeId) -> Option<&'a RedisNode>,
    ) -> Vec<Self> {
        let view = |node| {
            let running = sentinel(memory(node))?;
            let master = running.current_master();
            Some(Self { sentinel: node, master, epoch: running.config_epoch() })
        };
        sentinels(node_list).filter_map(view).collect()
    }
}

/// The delivered hello messages.
#[derive(Clone, Debug, Default)]
pub(crate) struct Hellos {
    /// By receiver.
    received: Vec<Received>,
    /// The last configuration of each sender.
    published: Vec<Option<View>>,
}

#[derive(Clone, Debug, Default)]
struct Received {
    /// The latest configuration epoch since the start of the receiver, or in its file before that.
    config_epoch: u64,
    /// By sender.
    identities: Vec<Identity>,
    /// The former identities of the senders whose ID and address have changed at once.
    abandoned: BTreeSet<(NodeId, Identity)>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Identity {
    id: u32,
    address: u32,
}

impl Hellos {
    pub(crate) fn note(&mut self, delivery: &Delivery<'_, RedisNode>, hello: &Hello) {
        if hello.sentinel == delivery.from {
            *slot(&mut self.published, hello.sentinel) = Some(View::of(hello));
        }
        // A Sentinel ignores its own messages, also those from before a restart.
        if hello.sentinel == delivery.to {
            return;
        }
        let received = slot(&mut self.received, delivery.to);
        received.config_epoch = received.config_epoch.max(hello.config_epoch);
        let known = slot(&mut received.identities, hello.sentinel);
        if known.id < hello.id && known.address < hello.address {
            received.abandoned.insert((hello.sentinel, *known));
        }
        *known = Identity { id: hello.id, address: hello.address }.max(*known);
    }

    /// A Sentinel that starts knows only what its file has.
    pub(crate) fn look(&mut self, look: &Look<'_, RedisNode>) {
        if look.moment != Moment::Boot {
            return;
        }
        let received = slot(&mut self.received, look.node);
        let Some(file) = &look.durable(look.node).monitor else {
            *received = Received::default();
            return;
        };
        received.config_epoch = file.config_epoch;
        for peer in sentinels(look.node_list()) {
            let id = file.ids.get(&peer).copied().unwrap_or(0);
            let address = file.addresses.get(&peer).copied().unwrap_or(0);
            *slot(&mut received.identities, peer) = Identity { id, address };
        }
    }

    /// The latest configuration epoch that the Sentinel of this step has received or saved.
    pub(crate) fn known_epoch(&self, look: &Look<'_, RedisNode>) -> u64 {
        let received = self.received.get(look.node.index()).map_or(0, |it| it.config_epoch);
        let saved = look.durable(look.node).monitor.as_ref().map_or(0, |it| it.config_epoch);
        received.max(saved)
    }

    /// The configuration in the last message that a Sentinel has published.
    pub(crate) fn view_of(&self, sentinel: NodeId) -> Option<View> {
        self.published.get(sentinel.index()).copied().flatten()
    }

    /// The number of entries that a Sentinel keeps for IDs and addresses that no longer exist.
    pub(crate) fn abandoned_entries(&self, sentinel: NodeId) -> usize {
        self.received.get(sentinel.index()).map_or(0, |it| it.abandoned.len())
    }
}
