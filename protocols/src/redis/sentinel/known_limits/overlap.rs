//! Recognizes the known ways in which two Sentinels name different masters in the same epoch.
//!
//! A hello message only replaces a configuration with one of a greater epoch, so such Sentinels
//! never come to agree. The main cause is an *overlap* of two failovers:
//!
//! 1. A leader promotes a replica, but hasn't finished its failover yet.
//! 2. Another leader restores the old master in a later epoch.
//! 3. The first leader adopts that epoch, but keeps its own choice. It sees no reason to switch,
//!    because the old master is still the address that it monitors (`sentinelProcessHelloMessage`).

use std::collections::BTreeSet;

use sim_engine::{Delivery, Look, NodeId, NodeList, VecMap};

use super::unsaved::Unsaved;
use super::{CONFIGURED, FORCED, OVERLAP, RESET};
use crate::redis::RedisNode;
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::roles::RedisRole;
use crate::redis::sentinel::evidence::hellos::View;
use crate::redis::sentinel::evidence::sentinel;
use crate::redis::sentinel::start::first_master;
use crate::redis::state::Hello;

/// The failovers of a run, as far as they can explain two masters in one epoch.
#[derive(Clone, Debug, Default)]
pub(crate) struct Failovers {
    /// Each promoted server, with the epoch of its promotion.
    promoted: BTreeSet<Configuration>,
    /// The epochs in which a failover began by command.
    forced: BTreeSet<u64>,
    /// The choice of each leader that has come to step 3 of an overlap, with the adopted epoch.
    overlapping: BTreeSet<Configuration>,
    /// For each leader, the epoch of its last promotion with the master that this replaces.
    replaced: VecMap<NodeId, Configuration>,
    /// The entries of `replaced` that became the leader's configuration by `SENTINEL RESET`.
    after_reset: BTreeSet<Configuration>,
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
    /// Notes a fact of the node of this step.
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
                self.after_reset.extend(replaced.filter(|old| old.master == of.node));
            }
            Fact::Sentinel(SentinelEvent::TryFailover { epoch, is_forced: true, .. }) => {
                self.forced.insert(*epoch);
            }
            _ => {}
        }
    }

    /// Notes a hello message, which can lead to step 3 of an overlap.
    pub(crate) fn note(&mut self, delivery: &Delivery<'_, RedisNode>, hello: &Hello) {
        self.unsaved.delivered(delivery);
        let Some(leader) = sentinel(delivery.memory(delivery.to)) else { return };

        let choice = leader.current_master();
        let names_old_master = hello.master == leader.master().node && hello.master != choice;
        if names_old_master && hello.config_epoch > leader.config_epoch() {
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
        let [one, other] = views;
        if one.epoch != other.epoch {
            return None;
        }

        let epoch = one.epoch;
        let configurations = views.map(|view| view.configuration());
        let are_initial = epoch == 0
            && views.iter().all(|view| first_master(node_list, view.sentinel) == view.master);
        let are_both_promoted = configurations.iter().all(|it| self.promoted.contains(it));

        if self.overlap(&views).is_some() {
            Some(OVERLAP.reason)
        } else if configurations.iter().any(|it| self.after_reset.contains(it)) {
            Some(RESET.reason)
        } else if are_initial {
            Some(CONFIGURED.reason)
        } else if are_both_promoted && self.forced.contains(&epoch) {
            Some(FORCED.reason)
        } else if are_both_promoted {
            // The epoch had two leaders, and each has promoted a server.
            self.unsaved.limit_of(epoch)
        } else {
            None
        }
    }
}
