//! Which incarnations of a broker follow a clean stop. Only these may stay in the ELR.

use std::collections::{BTreeMap, BTreeSet};

use sim_engine::{Instant, NodeId};

use super::Look;
use crate::kafka::metadata::Registration;

#[derive(Debug, Default)]
pub(super) struct Restarts {
    /// For a broker and its incarnation, the broker epoch in which its predecessor stopped cleanly.
    /// A registration can arrive after the next crash, so earlier incarnations still matter.
    clean_stops: BTreeMap<(NodeId, u32), u64>,
    /// The brokers whose latest stop can't have been clean, whatever they report.
    unclean: BTreeSet<NodeId>,
}

impl Restarts {
    /// A clean stop flushes the logs, so lost records disprove it. However, a faulty disk can lose
    /// them anyway, so we believe a broker whose disk has had any fault.
    pub(super) fn note_boot(&mut self, look: &Look<'_>, has_lost_records: bool) {
        if has_lost_records && !look.machine(look.node).had_disk_fault(Instant::ZERO) {
            self.unclean.insert(look.node);
        } else {
            self.unclean.remove(&look.node);
        }
    }

    /// The broker asks to be registered, and reports a clean stop in `broker_epoch`.
    pub(super) fn note_clean_stop(&mut self, broker: NodeId, incarnation: u32, broker_epoch: u64) {
        if !self.unclean.contains(&broker) {
            self.clean_stops.insert((broker, incarnation), broker_epoch);
        }
    }

    /// Returns `true` if the broker stopped cleanly between these two registrations.
    pub(super) fn is_clean(&self, broker: NodeId, old: &Registration, new: &Registration) -> bool {
        self.clean_stops.get(&(broker, new.incarnation)) == Some(&old.epoch)
    }
}
