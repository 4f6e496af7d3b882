//! The known ways to two masters in one configuration epoch.

use std::collections::BTreeSet;

use sim_engine::{Delivery, Look, NodeId, NodeList, VecMap};

use super::unsaved::Unsaved;
use crate::redis::RedisNode;
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::roles::RedisRole;
use crate::redis::sentinel::evidence::hellos::View;
use crate::redis::sentinel::evidence::sentinel;
use crate::redis::sentinel::known_limits;
use crate::redis::sentinel::start::first_master;
use crate::redis::state::Hello;

/// The failovers of a run, as far as they can explain two masters in one epoch.
#[derive(Clone, Debug, Default)]
pub(crate) struct Failovers {
    promoted: BTreeSet<Configuration>,
    /// The epochs in which a failover began by command.
    forced: BTreeSet<u64>,
    /// The choice of a leader, with the epoch of a later failover that it has adopted.
    overlapping: BTreeSet<Configuration>,
    /// The epoch of the last promotion of each leader, with the master that it replaces.
    replaced: VecMap<NodeId, Configuration>,
    /// Those of them to which a leader has returned by `SENTINEL RESET`.
    abandoned: BTreeSet<Configuration>,
    unsaved: Unsaved,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Configuration {
    epoch: u64,
    master: NodeId,
}

impl View {
    const fn configuration(&self) -> Configuration {
        Configuration { epoch: self.epoch, master: self.master }
    }
}

impl Failovers {
    pub(crate) fn record(&mut self, look: &Look<'_, RedisNode>, fact: &Fact) {
        let sentinel = look.node;
        self.unsaved.note(fact, look);
        match fact {
            Fact::Sentinel(SentinelEvent::PromotedSlave { of, epoch }) => {
                self.promoted.insert(Configuration { epoch: *epoch, master: of.node });
                self.replaced.insert(sentinel, Configuration { epoch: *epoch, master: of.master });
            }
            Fact::Sentinel(SentinelEvent::About { name: "+reset-master", of }) => {
                let replaced = self.replaced.get(&sentinel);
                self.abandoned.extend(replaced.filter(|old| old.master == of.node));
            }
            Fact::Sentinel(SentinelEvent::TryFailover { epoch, is_forced: true, .. }) => {
                self.forced.insert(*epoch);
            }
            _ => {}
        }
    }

    /// Notes a failover that restores the old master before the leader of the last one has
    /// finished. That leader adopts the new epoch, but does not switch: the old master is still its
    /// address (`sentinelProcessHelloMessage` in `sentinel.c`).
    pub(crate) fn note(&mut self, delivery: &Delivery<'_, RedisNode>, hello: &Hello) {
        self.unsaved.delivered(delivery);
        let Some(leader) = sentinel(delivery.memory(delivery.to)) else { return };
        let choice = leader.current_master();
        let is_restored = hello.master == leader.master().node && hello.master != choice;
        if is_restored && hello.config_epoch > leader.config_epoch() {
            self.overlapping.insert(Configuration { epoch: hello.config_epoch, master: choice });
        }
    }

    /// Returns the last epoch of these views if it has two masters because failovers overlapped.
    pub(crate) fn overlap(&self, views: &[View]) -> Option<u64> {
        let epoch = views.iter().map(|view| view.epoch).max()?;
        let mut last = views.iter().filter(|view| view.epoch == epoch);
        last.any(|view| self.overlapping.contains(&view.configuration())).then_some(epoch)
    }

    /// Returns `true` if the epoch has had two masters, whichever Sentinels still name them.
    pub(crate) fn have_overlapped(&self, epoch: u64) -> bool {
        self.overlapping.iter().any(|configuration| configuration.epoch == epoch)
    }

    /// Returns the known limit by which another Sentinel has another master in the same epoch.
    pub(crate) fn limit_of_rival(
        &self,
        sentinel: NodeId,
        views: &[View],
        node_list: &NodeList<RedisRole>,
    ) -> Option<&'static str> {
        let own = views.iter().find(|view| view.sentinel == sentinel)?;
        let mut rivals = views.iter().filter(|view| view.master != own.master);
        rivals.find_map(|rival| self.known_limit([*own, *rival], node_list))
    }

    /// Returns the known limit that explains why two views differ. Other disagreements are bugs.
    pub(crate) fn known_limit(
        &self,
        views: [View; 2],
        node_list: &NodeList<RedisRole>,
    ) -> Option<&'static str> {
        let [View { epoch, .. }, other] = views;
        let is_configured = |view: &View| first_master(node_list, view.sentinel) == view.master;
        let is_promoted = |view: &View| self.promoted.contains(&view.configuration());
        if other.epoch != epoch {
            None
        } else if self.overlap(&views).is_some() {
            Some(known_limits::OVERLAP.reason)
        } else if views.iter().any(|view| self.abandoned.contains(&view.configuration())) {
            Some(known_limits::RESET.reason)
        } else if epoch == 0 && views.iter().all(is_configured) {
            Some(known_limits::CONFIGURED.reason)
        } else if !views.iter().all(is_promoted) {
            None
        } else if self.forced.contains(&epoch) {
            Some(known_limits::FORCED.reason)
        } else {
            self.unsaved.limit_of(epoch)
        }
    }
}
