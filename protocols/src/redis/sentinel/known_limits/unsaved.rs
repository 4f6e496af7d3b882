//! The known ways to two leaders in one epoch: an old configuration after a restart, dropped peers,
//! and votes of a later epoch.
//!
//! A lost or old file excuses an epoch only if it has affected the election. Either the Sentinel
//! has voted in that epoch both before and after the loss, or it was elected while it needed fewer
//! votes, because neither its file nor a hello message had named some of the others.

use std::collections::BTreeSet;

use sim_engine::{Delivery, Effect, EventId, Instant, Look, NodeId, VecMap};

use crate::kit::quorum::majority;
use crate::redis::RedisNode;
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::invariants::own_config;
use crate::redis::roles::sentinels;
use crate::redis::sentinel::evidence::replies::hello_in;
use crate::redis::sentinel::known_limits;

/// The Sentinels that can have forgotten something.
#[derive(Clone, Debug, Default)]
pub(crate) struct Unsaved {
    /// Those that have started after their disk refused a write.
    restarted: BTreeSet<NodeId>,
    /// The peers that each Sentinel has not discovered since its last reset.
    dropped: VecMap<NodeId, BTreeSet<NodeId>>,
    /// For each Sentinel that has lost peers, the first hello message of each other one since then.
    heard: VecMap<NodeId, VecMap<NodeId, EventId>>,
    /// The latest epoch in which another Sentinel has voted for each one.
    supported: VecMap<NodeId, u64>,
    /// The last start of each Sentinel.
    starts: VecMap<NodeId, Start>,
    /// The start after which each Sentinel has first voted in an epoch.
    voted: VecMap<(NodeId, u64), Start>,
    /// The epochs whose election one of the limits has affected, and that limit.
    votes: VecMap<u64, &'static str>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Start {
    at: Instant,
    /// The wipes of the disk before it.
    wipes: u32,
}

impl Unsaved {
    #[inline]
    pub(crate) fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        if !self.heard.is_empty()
            && let Some(hello) = hello_in(delivery.message)
            && let Some(heard) = self.heard.get_mut(&delivery.to)
        {
            heard.entry(hello.sentinel).or_insert(delivery.event);
        }
    }

    pub(crate) fn note(&mut self, fact: &Fact, look: &Look<'_, RedisNode>) {
        match fact {
            Fact::Sentinel(SentinelEvent::Monitor { .. }) => {
                let wipes = look.node_list().wipes(look.node);
                self.starts.insert(look.node, Start { at: look.at, wipes });
                if look.node_list().had_disk_error(look.node) {
                    self.restarted.insert(look.node);
                }
                if wipes > 0 || self.has(look.node) || self.heard.contains_key(&look.node) {
                    self.heard.insert(look.node, VecMap::new());
                }
                // The file keeps the peers until the first change after the reset.
                let saved = look.durable(look.node).monitor.as_ref();
                if let Some(dropped) = self.dropped.get_mut(&look.node) {
                    dropped.retain(|peer| saved.is_some_and(|it| !it.sentinels.contains(peer)));
                }
            }
            Fact::Sentinel(SentinelEvent::About { name: "+reset-master", .. }) => {
                let peers = sentinels(look.node_list()).filter(|peer| *peer != look.node);
                self.dropped.insert(look.node, peers.collect());
                self.heard.insert(look.node, VecMap::new());
            }
            Fact::Sentinel(SentinelEvent::About { name: "+sentinel", of }) => {
                self.dropped.entry(look.node).or_default().remove(&of.node);
            }
            Fact::Sentinel(SentinelEvent::ElectedLeader { epoch, is_forced: false, .. })
                if self.needs_no_majority(look) =>
            {
                self.votes.insert(*epoch, known_limits::ALONE.reason);
            }
            Fact::Sentinel(SentinelEvent::ElectedLeader { epoch, is_forced: false, .. })
                if self.supported.get(&look.node).is_some_and(|latest| latest > epoch) =>
            {
                self.votes.insert(*epoch, known_limits::LATER_VOTES.reason);
            }
            Fact::Sentinel(SentinelEvent::ElectedLeader { epoch, is_forced: false, .. }) => {
                if let Some(limit) = self.limit_of_lost_peers(look) {
                    self.votes.insert(*epoch, limit);
                }
            }
            Fact::Sentinel(SentinelEvent::VoteForLeader { leader, epoch, .. }) => {
                if *leader != look.node {
                    let latest = self.supported.entry(*leader).or_default();
                    *latest = (*latest).max(*epoch);
                }
                self.note_vote(look.node, *epoch);
            }
            _ => {}
        }
    }

    /// Notes a second vote in an epoch, if a fault of the disk has taken the first one.
    fn note_vote(&mut self, voter: NodeId, epoch: u64) {
        let start = self.starts.get(&voter).copied().unwrap_or_default();
        let first = *self.voted.entry((voter, epoch)).or_insert(start);
        if first.wipes < start.wipes {
            self.votes.insert(epoch, known_limits::WIPED.reason);
        } else if first.at < start.at && self.has(voter) {
            self.votes.insert(epoch, known_limits::UNSAVED.reason);
        }
    }

    /// The known limit by which the file of the Sentinel of this step lacks some of the others.
    fn limit_of_lost_peers(&self, look: &Look<'_, RedisNode>) -> Option<&'static str> {
        let file = look.durable(look.node).monitor.as_ref();
        let known =
            self.count_known(look, |peer| file.is_some_and(|it| it.sentinels.contains(peer)));
        if majority(known) >= majority(sentinels(look.node_list()).count()) {
            None
        } else if look.node_list().wipes(look.node) > 0 {
            Some(known_limits::WIPED.reason)
        } else {
            self.has(look.node).then_some(known_limits::UNSAVED.reason)
        }
    }

    /// The number of Sentinels that the winner of an election in this step had to count: itself,
    /// the listed ones, and those whose hello message had reached it.
    fn count_known(
        &self,
        look: &Look<'_, RedisNode>,
        is_listed: impl Fn(&NodeId) -> bool,
    ) -> usize {
        // The fact of the election can have waited for the disk.
        let election = look.released.iter().find(|released| {
            matches!(
                released.effect,
                Effect::Emit(Fact::Sentinel(SentinelEvent::ElectedLeader { .. }))
            )
        });
        let elected_in = election.map_or(look.event, |released| released.cause);
        let first_hello = |peer: &NodeId| self.heard.get(&look.node)?.get(peer);
        let was_heard = |peer: &NodeId| first_hello(peer).is_some_and(|hello| *hello < elected_in);
        let all = sentinels(look.node_list());
        all.filter(|peer| *peer == look.node || is_listed(peer) || was_heard(peer)).count()
    }

    /// Returns `true` if a reset lets a minority of all Sentinels elect the one of this step.
    fn needs_no_majority(&self, look: &Look<'_, RedisNode>) -> bool {
        let all = sentinels(look.node_list()).count();
        let dropped = self.dropped.get(&look.node);
        let known = self.count_known(look, |peer| dropped.is_none_or(|it| !it.contains(peer)));
        let quorum = usize::try_from(own_config(look).sentinel.quorum).unwrap_or(usize::MAX);
        majority(known).max(quorum) < majority(all)
    }

    /// Returns `true` if the Sentinel can have forgotten a vote or an epoch.
    pub(crate) fn has(&self, sentinel: NodeId) -> bool {
        self.restarted.contains(&sentinel)
    }

    /// The known limit by which an epoch can have two leaders.
    pub(crate) fn limit_of(&self, epoch: u64) -> Option<&'static str> {
        self.votes.get(&epoch).copied()
    }
}
