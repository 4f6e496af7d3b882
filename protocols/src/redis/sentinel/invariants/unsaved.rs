//! The Sentinels that have restarted with an old configuration.

use sim_engine::{Look, NodeId};

use crate::redis::RedisNode;
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::process::ProcessFact;
use crate::vec_map::VecMap;

pub(super) const UNSAVED: &str = "a Sentinel continues if it cannot save its configuration (Redis, \
                                  sentinel.c, sentinelFlushConfig)";
pub(super) const WIPED: &str =
    "a Sentinel without its file begins at epoch 0 (Redis, sentinel.c, initSentinel)";

/// The Sentinels whose disk has refused a write, and whether they have restarted since.
#[derive(Clone, Debug, Default)]
pub(super) struct Unsaved(VecMap<NodeId, bool>);

impl Unsaved {
    pub(super) fn note(&mut self, fact: &Fact, look: &Look<'_, RedisNode>) {
        match fact {
            Fact::Process(ProcessFact::ConfigNotSaved) => _ = self.0.entry(look.node).or_default(),
            Fact::Sentinel(SentinelEvent::Monitor { .. }) if self.0.contains_key(&look.node) => {
                self.0.insert(look.node, true);
            }
            _ => {}
        }
    }

    /// Returns `true` if the Sentinel can have forgotten a vote or an epoch.
    pub(super) fn has(&self, sentinel: NodeId) -> bool {
        self.0.get(&sentinel) == Some(&true)
    }
}
