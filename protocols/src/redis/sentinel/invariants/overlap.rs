//! Failovers that overlap and leave two masters in one configuration epoch.

use std::collections::BTreeMap;

use sim_engine::{Look, NodeId};

use super::sentinel;
use crate::redis::RedisNode;
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::roles::sentinels;
use crate::redis::sentinel::Sentinel;
use crate::redis::state::Subject;

#[derive(Clone, Debug)]
struct Promotion {
    /// The replica, with the master that it replaced.
    of: Subject,
    leader: NodeId,
    /// The Sentinels for which this replica was still the address of the master.
    behind: Vec<NodeId>,
}

/// The promotion of each epoch.
#[derive(Clone, Debug, Default)]
pub(super) struct Promotions(BTreeMap<u64, Promotion>);

impl Promotions {
    pub(super) fn record(&mut self, fact: &Fact, look: &Look<'_, RedisNode>) {
        if let Fact::Sentinel(SentinelEvent::PromotedSlave { of, epoch }) = fact {
            let is_behind = |id: &NodeId| {
                sentinel(look.memory(*id)).is_some_and(|it| it.master().node == of.node)
            };
            let behind = sentinels(look.node_list()).filter(is_behind).collect();
            self.0.insert(*epoch, Promotion { of: *of, leader: look.node, behind });
        }
    }

    /// Redis has no remedy if a failover restores the old master before the leader of the last one
    /// has finished: that leader adopts the new epoch, and then switches to its own choice
    /// (`sentinelProcessHelloMessage` in `sentinel.c`). Other disagreements are violations.
    pub(super) fn overlap<'a>(&self, all: impl Iterator<Item = &'a Sentinel>) -> Option<String> {
        let views: Vec<_> = all.map(|it| (it.config_epoch(), it.current_master())).collect();
        let (epoch, _) = *views.iter().max()?;
        let last = self.0.get(&epoch)?;
        let had_replaced = |node: NodeId| {
            let mut unfinished =
                self.0.range(..epoch).filter(|(_, it)| last.behind.contains(&it.leader));
            unfinished.any(|(_, it)| it.of.master == last.of.node && it.of.node == node)
        };
        let differs = views.iter().any(|(own, master)| *own == epoch && had_replaced(*master));
        differs.then(|| format!("failovers overlapped: epoch {epoch} has two masters"))
    }
}
