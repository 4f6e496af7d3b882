//! The Sentinels that have restarted with an old configuration.

use std::collections::BTreeMap;

use sim_engine::{Look, NodeId};

use crate::redis::RedisNode;
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::process::ProcessFact;
use crate::redis::state::Monitor;
use crate::vec_map::VecMap;

pub(super) const UNSAVED: &str = "a Sentinel continues if it cannot save its configuration (Redis, \
                                  sentinel.c, sentinelFlushConfig)";
const WIPED: &str =
    "a Sentinel without its file begins at epoch 0 (Redis, sentinel.c, initSentinel)";

/// The Sentinels that can have forgotten something.
#[derive(Clone, Debug, Default)]
pub(super) struct Unsaved {
    /// Those whose disk has refused a write, and whether they have restarted since.
    refused: VecMap<NodeId, bool>,
    /// The epochs with a vote of such a Sentinel, or of a wiped one, and that limit.
    votes: BTreeMap<u64, &'static str>,
}

impl Unsaved {
    pub(super) fn note(&mut self, fact: &Fact, look: &Look<'_, RedisNode>) {
        if is_refusal(fact, look) {
            self.refused.entry(look.node).or_default();
        }
        match fact {
            Fact::Sentinel(SentinelEvent::Monitor { .. }) => {
                self.refused
                    .get_mut(&look.node)
                    .into_iter()
                    .for_each(|restarted| *restarted = true);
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
        self.refused.get(&sentinel) == Some(&true)
    }

    /// The known limit by which an epoch can have two leaders.
    pub(super) fn limit_of(&self, epoch: u64) -> Option<&'static str> {
        self.votes.get(&epoch).copied()
    }
}

/// A Sentinel that crashes in the step of a refused write does not report it. Its disk then lacks
/// what it has announced.
fn is_refusal(fact: &Fact, look: &Look<'_, RedisNode>) -> bool {
    let lacks = |is_saved: &dyn Fn(&Monitor) -> bool| {
        look.memory(look.node).is_none()
            && !look.durable(look.node).monitor.as_ref().is_some_and(is_saved)
    };
    match fact {
        Fact::Process(ProcessFact::ConfigNotSaved) => true,
        Fact::Sentinel(SentinelEvent::VoteForLeader { epoch, .. }) => {
            lacks(&|saved| saved.leader_epoch >= *epoch)
        }
        Fact::Sentinel(SentinelEvent::SwitchMaster { epoch, .. }) => {
            lacks(&|saved| saved.config_epoch >= *epoch)
        }
        _ => false,
    }
}
