//! Failovers that overlap and leave two masters in one configuration epoch.

use std::collections::BTreeMap;

use sim_engine::NodeId;

use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::sentinel::Sentinel;
use crate::redis::state::Subject;

/// The replica that was promoted in each epoch, with the master that it replaced.
#[derive(Clone, Debug, Default)]
pub(super) struct Promotions(BTreeMap<u64, Subject>);

impl Promotions {
    pub(super) fn record(&mut self, fact: &Fact) {
        if let Fact::Sentinel(SentinelEvent::PromotedSlave { of, epoch }) = fact {
            self.0.insert(*epoch, *of);
        }
    }

    /// Redis has no remedy if a failover restores the old master before the leader of the last one
    /// has finished: that leader adopts the new epoch, and then switches to its own choice
    /// (`sentinelProcessHelloMessage` in `sentinel.c`). Other disagreements are violations.
    pub(super) fn overlap<'a>(&self, all: impl Iterator<Item = &'a Sentinel>) -> Option<String> {
        let views: Vec<_> = all.map(|it| (it.config_epoch(), it.current_master())).collect();
        let (epoch, _) = *views.iter().max()?;
        let restored = self.0.get(&epoch)?.node;
        let had_replaced = |node: NodeId| {
            self.0.range(..epoch).any(|(_, it)| it.master == restored && it.node == node)
        };
        let differs = views.iter().any(|(own, master)| *own == epoch && had_replaced(*master));
        differs.then(|| format!("failovers overlapped: epoch {epoch} has two masters"))
    }
}
