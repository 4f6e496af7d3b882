//! What a server keeps only while it leads.

use sim_engine::{Instant, LinkId, NodeId, VecMap};

use super::backoff::Backoff;
use super::forwarder::Forwarder;
use crate::consul::facts::Fact;
use crate::consul::message::{Message, Return, Rpc};
use crate::consul::serf::Serf;
use crate::consul::{Cx, Out};
use crate::raft::Membership;
use crate::registry::servers;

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
    contacts: VecMap<NodeId, Instant>,
    /// The followers that it has dialed since their last reply; with a backoff if they refused.
    silent: VecMap<NodeId, Option<Backoff>>,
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
            silent: VecMap::new(),
        }
    }

    pub(super) fn on_reply(&mut self, cx: &Cx<'_>, follower: NodeId) {
        self.contacts.insert(follower, cx.monotonic());
        self.silent.remove(&follower);
    }

    /// Raft sends datagrams, so only a connection shows that the process of a follower has ended.
    pub(super) fn dial_silent_followers(
        &mut self,
        cx: &Cx<'_>,
        voters: &Membership,
        calls: &Forwarder,
        out: &mut Out,
    ) {
        for (&follower, &contact) in self.contacts.iter() {
            // The end of an existing connection leads here, too.
            if cx.monotonic().since(contact) >= cx.config().leader_lease()
                && !self.silent.contains_key(&follower)
                && !calls.has_connection(follower)
                && voters.is_voter(follower)
                && self.has_lease(cx, voters)
            {
                self.silent.insert(follower, None);
                out.dial(follower, ());
            }
        }
    }

    pub(super) fn on_refused(&mut self, cx: &mut Cx<'_>, follower: NodeId, out: &mut Out) {
        if let Some(backoff) = self.silent.get_mut(&follower)
            && let Some(&contact) = self.contacts.get(&follower)
        {
            *backoff = Some(Backoff::new(cx, contact));
            out.emit_now(Fact::BackingOff { follower });
        }
    }

    /// Returns the followers that get no message until the next heartbeat.
    pub(super) fn skipped_followers(&mut self, cx: &mut Cx<'_>) -> Vec<NodeId> {
        let mut skipped = Vec::new();
        for (&follower, backoff) in self.silent.iter_mut() {
            if backoff.as_mut().is_some_and(|backoff| !backoff.take_due_calls(cx)) {
                skipped.push(follower);
            }
        }
        skipped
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
