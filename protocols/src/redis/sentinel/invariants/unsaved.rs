//! The Sentinels that have restarted with an old configuration.

use std::collections::{BTreeMap, BTreeSet};

use sim_engine::{Look, NodeId};

use crate::redis::RedisNode;
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;

pub(super) const UNSAVED: &str = "a Sentinel continues if it cannot save its configuration (Redis, \
                                  sentinel.c, sentinelFlushConfig)";
const WIPED: &str =
    "a Sentinel without its file begins at epoch 0 (Redis, sentinel.c, initSentinel)";

/// The Sentinels that can have forgotten something.
#[derive(Clone, Debug, Default)]
pub(super) struct Unsaved {
    /// Those that have started after their disk refused a write.
    restarted: BTreeSet<NodeId>,
    /// The epochs with a vote of such a Sentinel, or of a wiped one, and that limit.
    votes: BTreeMap<u64, &'static str>,
}

impl Unsaved {
    pub(super) fn note(&mut self, fact: &Fact, look: &Look<'_, RedisNode>) {
        match fact {
            Fact::Sentinel(SentinelEvent::Monitor { .. })
                if look.node_list().had_disk_error(look.node) =>
            {
                self.restarted.insert(look.node);
            }
            Fact::Sentinel(SentinelEvent::VoteForLeader { epoch, .. }) => {
                if look.node_list().wipes(look.node) > 0 {
                    self.votes.insert(*epoch, WIPED);
                } else if self.has(look.node) {
                    self.votes.insert(*epoch, UNSAVED);
                }
            }
            _ => {}
        }
    }

    /// Returns `true` if the Sentinel can have forgotten a vote or an epoch.
    pub(super) fn has(&self, sentinel: NodeId) -> bool {
        self.restarted.contains(&sentinel)
    }

    /// The known limit by which an epoch can have two leaders.
    pub(super) fn limit_of(&self, epoch: u64) -> Option<&'static str> {
        self.votes.get(&epoch).copied()
    }
}
