//! The content of messages on the cluster bus.

use std::hash::{Hash, Hasher};
use std::ops::Range;

use sim_engine::NodeId;

use super::nodes_conf::Identity;
use super::slots::Slots;

/// The size of a header, of which 2,048 bytes are the bitmap of slots.
pub(crate) const HEADER_BYTES: u32 = 2256;
const ENTRY_BYTES: u32 = 104;

/// A master with its slots and its `configEpoch`. For each slot the greatest epoch wins.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Claim {
    pub(crate) owner: NodeId,
    pub(crate) epoch: u32,
    pub(crate) slots: Slots,
}

/// The state of the sender.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Header {
    /// The ID of the sender.
    pub(crate) id: u32,
    /// `NOFAILOVER`: the sender starts no election by itself.
    pub(crate) no_failover: bool,
    pub(crate) current_epoch: u32,
    /// A replica sends the claim of its master.
    pub(crate) claim: Claim,
    pub(crate) is_master: bool,
    pub(crate) offset: u64,
    /// A manual failover is under way: `PAUSED` from a master, `FORCEACK` from a replica.
    pub(crate) is_manual: bool,
}

/// What the sender knows about some other nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Gossip {
    /// The numbers of the randomly drawn nodes.
    pub(crate) drawn: Vec<Range<u16>>,
    /// The time of the last pong of each of them.
    pub(crate) pongs: Vec<u32>,
    /// The drawn nodes with FAIL and all nodes with PFAIL, in order.
    pub(crate) failing: Vec<NodeId>,
    /// The drawn nodes whose ID or address is not the first one.
    pub(crate) moved: Vec<(NodeId, Identity)>,
    pub(crate) entries: u32,
}

impl Hash for Gossip {
    fn hash<H: Hasher>(&self, state: &mut H) {
        // Hashing each time would cost as much as all other work for a message.
        let sum = self.pongs.iter().fold(0_u32, |sum, pong| sum.wrapping_add(*pong));
        (&self.drawn, sum, &self.failing).hash(state);
    }
}

/// A `PING`, `PONG` or `MEET`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Packet {
    pub(crate) header: Header,
    pub(crate) gossip: Gossip,
}

impl Packet {
    pub(crate) const fn bytes(&self) -> u32 {
        HEADER_BYTES + ENTRY_BYTES * self.gossip.entries
    }

    pub(crate) const fn label(&self, kind: &'static str) -> &'static str {
        if self.gossip.failing.is_empty() { kind } else { "gossip: failing" }
    }
}
