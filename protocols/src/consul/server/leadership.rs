//! What a server keeps only while it leads.

use sim_engine::{Instant, LinkId, NodeId};

use crate::consul::message::{Message, Return, Rpc};
use crate::consul::serf::Serf;
use crate::consul::{Cx, Out};
use crate::raft::Membership;
use crate::registry::servers;
use crate::vec_map::VecMap;

/// A call, with the link of the agent or the follower that waits for its result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Received {
    pub(super) link: LinkId<()>,
    pub(super) rpc: Rpc,
    /// Its arrival, on the monotonic clock.
    pub(super) at: Instant,
}

impl Received {
    /// No result depends on a write that only this disk has.
    pub(super) fn answer(self, result: Return, out: &mut Out) {
        out.transmit_now(self.link, Message::Return { rpc: self.rpc, result });
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Leadership {
    pub(super) term: u64,
    /// By the index of their entries.
    pub(super) writes: VecMap<u64, Received>,
    /// The consistent lookups, by the numbers of their reads in Raft.
    pub(super) lookups: VecMap<u64, Received>,
    /// Whether its last entry about a node says critical.
    pub(super) marked: VecMap<NodeId, bool>,
    /// The last reply of each follower.
    pub(super) contacts: VecMap<NodeId, Instant>,
}

impl Leadership {
    pub(super) fn new(cx: &Cx<'_>, term: u64) -> Self {
        let followers = servers(cx.node_list()).filter(|id| *id != cx.id());
        let contacts = followers.map(|id| (id, cx.monotonic())).collect();
        Self {
            term,
            writes: VecMap::new(),
            lookups: VecMap::new(),
            marked: VecMap::new(),
            contacts,
        }
    }

    /// The lease is half an election timeout. So unless the leader pauses, it resigns before its
    /// successor is elected.
    pub(super) fn has_lease(&self, cx: &Cx<'_>, voters: &Membership) -> bool {
        let is_recent = |at: &Instant| cx.monotonic().since(*at) < cx.config().leader_lease();
        voters.is_quorum(|id| id == cx.id() || self.contacts.get(&id).is_some_and(is_recent))
    }

    /// A follower about which gossip and the last entry of this leader disagree.
    pub(super) fn changed_follower(&self, members: &Serf) -> Option<NodeId> {
        let is_marked = |id: NodeId| self.marked.get(&id) == Some(&true);
        self.contacts.keys().copied().find(|id| members.is_dead(*id) != is_marked(*id))
    }

    pub(super) fn end(&self, out: &mut Out) {
        for call in self.writes.values().chain(self.lookups.values()) {
            call.answer(Return::LeadershipLost, out);
        }
    }
}
