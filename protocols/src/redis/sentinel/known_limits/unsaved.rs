//! Recognizes the known ways in which Sentinels elect two leaders in one epoch.
//!
//! Normally, each Sentinel votes once and a leader needs a majority, so there can only be one. That
//! argument fails in three cases:
//!
//! - A Sentinel forgets its vote, because its file was wiped or couldn't be saved, and votes again.
//! - A candidate forgets some peers, in the same ways or by `SENTINEL RESET`, and so needs too few
//!   votes.
//! - A candidate counts votes that it got in a later epoch.
//!
//! Forgetting alone excuses nothing: it must have affected the election of that very epoch.

use std::collections::BTreeSet;

use sim_engine::{Delivery, Effect, EventId, Instant, Look, NodeId, VecMap};

use super::{ALONE, LATER_VOTES, UNSAVED, WIPED};
use crate::kit::quorum::majority;
use crate::redis::RedisNode;
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::invariants::own_config;
use crate::redis::roles::sentinels;
use crate::redis::sentinel::evidence::quorum;
use crate::redis::sentinel::evidence::replies::hello_in;

/// What each Sentinel may have forgotten, and which elections that has affected.
#[derive(Clone, Debug, Default)]
pub(crate) struct Unsaved {
    /// The result: the reason of the known limit that has affected each epoch.
    limits: VecMap<u64, &'static str>,

    /// The last start of each Sentinel.
    starts: VecMap<NodeId, Start>,
    /// The Sentinels that have started after their disk refused a write.
    with_old_file: BTreeSet<NodeId>,
    /// By voter and epoch, the last start before the first vote.
    starts_at_vote: VecMap<(NodeId, u64), Start>,
    /// The latest epoch in which each Sentinel has received the vote of another one.
    latest_support: VecMap<NodeId, u64>,

    /// The peers that each Sentinel hasn't discovered again since its last reset.
    dropped_peers: VecMap<NodeId, BTreeSet<NodeId>>,
    /// For each Sentinel that has lost peers, the first hello message of each peer since then.
    first_hellos: VecMap<NodeId, VecMap<NodeId, EventId>>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Start {
    at: Instant,
    /// How often the disk had been wiped until then.
    wipes: u32,
}

impl Unsaved {
    /// Returns the known limit by which an epoch can have two leaders.
    pub(crate) fn limit_of(&self, epoch: u64) -> Option<&'static str> {
        self.limits.get(&epoch).copied()
    }

    /// Returns `true` if a Sentinel has restarted with a file that may lack a vote or an epoch.
    pub(crate) fn has_old_file(&self, sentinel: NodeId) -> bool {
        self.with_old_file.contains(&sentinel)
    }

    #[inline]
    pub(crate) fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        if !self.first_hellos.is_empty()
            && let Some(hello) = hello_in(delivery.message)
            && let Some(first_hellos) = self.first_hellos.get_mut(&delivery.to)
        {
            first_hellos.entry(hello.sentinel).or_insert(delivery.event);
        }
    }

    pub(crate) fn note(&mut self, fact: &Fact, look: &Look<'_, RedisNode>) {
        let Fact::Sentinel(event) = fact else { return };
        match event {
            SentinelEvent::Monitor { .. } => self.note_start(look),
            SentinelEvent::About { name: "+reset-master", .. } => {
                let peers = sentinels(look.node_list()).filter(|peer| *peer != look.node);
                self.dropped_peers.insert(look.node, peers.collect());
                self.first_hellos.insert(look.node, VecMap::new());
            }
            SentinelEvent::About { name: "+sentinel", of } => {
                self.dropped_peers.entry(look.node).or_default().remove(&of.node);
            }
            SentinelEvent::VoteForLeader { leader, epoch, .. } => {
                self.note_vote(look.node, *leader, *epoch);
            }
            SentinelEvent::ElectedLeader { epoch, is_forced: false, .. } => {
                if let Some(limit) = self.limit_of_win(*epoch, look) {
                    self.limits.insert(*epoch, limit);
                }
            }
            _ => {}
        }
    }

    fn note_start(&mut self, look: &Look<'_, RedisNode>) {
        let own = look.node;
        let wipes = look.node_list().wipes(own);
        self.starts.insert(own, Start { at: look.at, wipes });
        if look.node_list().had_disk_error(own) {
            self.with_old_file.insert(own);
        }

        // If its file can lack peers, it only knows them again once they have said hello.
        if wipes > 0 || self.has_old_file(own) || self.first_hellos.contains_key(&own) {
            self.first_hellos.insert(own, VecMap::new());
        }

        // A restart can undo a reset, because the file keeps the peers until the next change.
        let file = look.durable(own).monitor.as_ref();
        if let Some(dropped) = self.dropped_peers.get_mut(&own) {
            dropped.retain(|peer| file.is_some_and(|file| !file.sentinels.contains(peer)));
        }
    }

    fn note_vote(&mut self, voter: NodeId, candidate: NodeId, epoch: u64) {
        if candidate != voter {
            let latest = self.latest_support.entry(candidate).or_default();
            *latest = (*latest).max(epoch);
        }

        // A second vote in an epoch is a known limit if a fault of the disk has erased the first.
        let start = self.starts.get(&voter).copied().unwrap_or_default();
        let at_first_vote = *self.starts_at_vote.entry((voter, epoch)).or_insert(start);
        if at_first_vote.wipes < start.wipes {
            self.limits.insert(epoch, WIPED.reason);
        } else if at_first_vote.at < start.at && self.has_old_file(voter) {
            self.limits.insert(epoch, UNSAVED.reason);
        }
    }

    /// Returns the known limit by which the Sentinel of this step has won without a true majority.
    fn limit_of_win(&self, epoch: u64, look: &Look<'_, RedisNode>) -> Option<&'static str> {
        let winner = look.node;
        let true_majority = majority(sentinels(look.node_list()).count());

        let dropped = self.dropped_peers.get(&winner);
        let after_reset =
            self.count_known(look, |peer| dropped.is_none_or(|it| !it.contains(peer)));
        if majority(after_reset).max(quorum(&own_config(look))) < true_majority {
            return Some(ALONE.reason);
        }

        if self.latest_support.get(&winner).is_some_and(|latest| *latest > epoch) {
            return Some(LATER_VOTES.reason);
        }

        let file = look.durable(winner).monitor.as_ref();
        let by_file =
            self.count_known(look, |peer| file.is_some_and(|it| it.sentinels.contains(peer)));
        if majority(by_file) >= true_majority {
            None
        } else if look.node_list().wipes(winner) > 0 {
            Some(WIPED.reason)
        } else {
            self.has_old_file(winner).then_some(UNSAVED.reason)
        }
    }

    /// Returns how many Sentinels the winner of this step had to count as voters: itself, the peers
    /// that it `remembers`, and those whose hello message had reached it before it won.
    fn count_known(
        &self,
        look: &Look<'_, RedisNode>,
        remembers: impl Fn(&NodeId) -> bool,
    ) -> usize {
        // The fact of the win can have waited for the disk, so use the event that caused it.
        let win = look.released.iter().find(|released| {
            matches!(
                released.effect,
                Effect::Emit(Fact::Sentinel(SentinelEvent::ElectedLeader { .. }))
            )
        });
        let won_in = win.map_or(look.event, |released| released.cause);

        let first_hellos = self.first_hellos.get(&look.node);
        let known = sentinels(look.node_list()).filter(|peer| {
            let hello = first_hellos.and_then(|hellos| hellos.get(peer));
            *peer == look.node || remembers(peer) || hello.is_some_and(|hello| *hello < won_in)
        });
        known.count()
    }
}
