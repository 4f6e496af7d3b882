//! Checks the elections and commits of Zen against the messages that their nodes have received.
//!
//! A fork is exempt from `cluster-state-lineage` only if no node has selected a master after a
//! recent pong with a higher version, and `minimum_master_nodes` acceptances have arrived before
//! each commit. Otherwise the fork can be the result of a bug instead of a limit of Zen.

use std::collections::BTreeSet;

use sim_engine::{Delivery, Instant, Look, NodeId, VecMap};

use crate::elasticsearch::Node;
use crate::elasticsearch::facts::Fact;
use crate::elasticsearch::message::Message;
use crate::elasticsearch::roles::eligible_nodes;

#[derive(Debug, Default)]
pub(super) struct ZenRules {
    /// The ids of cluster states, each with a node whose acceptance has reached the master.
    accepted: BTreeSet<(u64, NodeId)>,
    /// The last pong, by receiver and sender.
    pongs: VecMap<(NodeId, NodeId), Heard>,
    is_broken: bool,
}

#[derive(Clone, Copy, Debug)]
struct Heard {
    at: Instant,
    rank: Rank,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    is_recovered: bool,
    version: u64,
}

impl ZenRules {
    pub(super) const fn are_kept(&self) -> bool {
        !self.is_broken
    }

    pub(super) fn note_delivery(&mut self, delivery: &Delivery<'_, Node>) {
        match delivery.message {
            Message::Accepted { state, .. } => {
                self.accepted.insert((*state, delivery.from));
            }
            Message::Pong(pong) => {
                let rank = Rank { is_recovered: pong.is_recovered, version: pong.version };
                self.pongs.insert((delivery.to, delivery.from), Heard { at: delivery.at, rank });
            }
            _ => {}
        }
    }

    pub(super) fn note(&mut self, fact: &Fact, look: &Look<'_, Node>) {
        self.is_broken |= match fact {
            Fact::Committed { state, .. } => {
                // The messages of a node to itself are no deliveries.
                let has_accepted = |node: &NodeId| {
                    *node == look.node || self.accepted.contains(&(state.id, *node))
                };
                let accepted = eligible_nodes(look.node_list()).filter(has_accepted);
                accepted.count() < look.config().zen_minimum()
            }
            Fact::ZenSelected { candidate, version, .. } => {
                let own = Rank { is_recovered: true, version: *version };
                let heard = self.pongs.get(&(look.node, *candidate));
                self.has_heard_of_better(heard.map_or(own, |heard| heard.rank), look)
            }
            _ => false,
        };
    }

    /// Only the pongs of the second half of a round are known to belong to it.
    fn has_heard_of_better(&self, selected: Rank, look: &Look<'_, Node>) -> bool {
        let is_of_round = |at: Instant| {
            look.at.since(at).times(2) < look.config().zen_ping_timeout
                && !look.machine(look.node).had_clock_fault(at)
        };
        let mut pongs = self.pongs.iter().filter(|((to, _), _)| *to == look.node);
        pongs.any(|(_, heard)| selected < heard.rank && is_of_round(heard.at))
    }
}
