//! The state of links, and their reset to the default.

use super::Network;
use super::filter::FilterAction;
use super::scoped::Scope;
use crate::conditions::Link;
use crate::id::NodeId;
use crate::protocol::invariants::Links;

impl Network {
    pub(crate) fn node_count(&self) -> u16 {
        u16::try_from(self.rng.len()).unwrap_or(u16::MAX)
    }

    /// Removes all faults. Directives and the queues of limited links stay.
    pub(crate) fn reset_to_base(&mut self) {
        self.usual = self.base;
        self.changed.clear();
        self.groups.clear();
        self.cuts.clear();
        self.impairments.clear();
        self.bandwidth.remove_limits();
        if let Some(rooms) = &mut self.rooms {
            rooms.heal_all();
        }
        self.update_flags();
    }

    /// Clears the queues of links without a bandwidth limit.
    pub(crate) fn forget_queues(&mut self) {
        self.bandwidth.forget_queues();
    }

    /// Resets the links among these nodes. A partition stays.
    pub(crate) fn recover(&mut self, core: &[NodeId]) {
        let scope = || Scope::among(core);
        self.cuts.heal_links(&scope(), false);
        self.impairments.unset(&scope());
        self.bandwidth.unset(scope());
        let base = self.base;
        for link in scope().links(0) {
            self.changed.insert(link, base);
        }
        let usual = self.usual;
        self.changed.retain(|_, link| *link != usual);
        if let Some(rooms) = &mut self.rooms {
            rooms.recover(core);
        }
        self.update_flags();
    }
}

impl Links for Network {
    fn usual_link(&self) -> &Link {
        &self.slowest
    }

    fn is_as_usual(&self, from: NodeId, to: NodeId) -> bool {
        self.is_unimpaired
            || from == to
            || *self.changed.get(&(from, to)).unwrap_or(&self.usual) == self.base
                && !self.is_severed(from, to)
                && !self.is_rerouted(from, to)
                && self.impairments.is_clean(from, to)
                && self.bandwidth.is_unlimited(from, to)
                && !self.filters.iter().any(|filter| {
                    filter.action != FilterAction::Deliver && filter.is_about(from, to)
                })
    }

    fn is_delayed(&self, from: NodeId, to: NodeId) -> bool {
        self.changed.get(&(from, to)).unwrap_or(&self.usual).delay != self.base.delay
    }

    fn is_severed(&self, from: NodeId, to: NodeId) -> bool {
        self.separates(from, to) || self.cuts.has(from, to) || self.separates_rooms(from, to)
    }
}
