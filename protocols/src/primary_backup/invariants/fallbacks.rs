//! When `semi-sync` may acknowledge writes without backups: from the time at which an entry has
//! waited for `ack_timeout`, until enough backups have confirmed the whole log.

use std::collections::BTreeMap;

use sim_engine::{Delivery, Instant, Look, NodeId, VecMap};

use crate::primary_backup::BackupNode;
use crate::primary_backup::config::{Acknowledgment, BackupConfig};
use crate::primary_backup::message::Message;
use crate::primary_backup::server::Server;

#[derive(Debug, Default)]
pub(super) struct Fallbacks {
    /// The monotonic clock of each node at its last delivery. Only a delivery appends entries.
    received: VecMap<NodeId, Instant>,
    /// By primary and epoch.
    waits: BTreeMap<(NodeId, u64), Wait>,
}

/// The entries of a primary, and the confirmations that have reached it.
#[derive(Debug, Default)]
struct Wait {
    /// Each last index that the log has had, with the clock of the primary when it was appended.
    appended: Vec<(u64, Instant)>,
    confirmed: VecMap<NodeId, u64>,
    /// The last index that `wait_count` backups have confirmed.
    replicated: u64,
    is_due: bool,
}

impl Wait {
    fn last_index(&self) -> u64 {
        self.appended.last().map_or(0, |(index, _)| *index)
    }

    fn is_due_at(&self, clock: Instant, config: &BackupConfig) -> bool {
        let oldest = self.appended.partition_point(|(index, _)| *index <= self.replicated);
        let waited = self.appended.get(oldest).map(|(_, at)| clock.since(*at));
        self.is_due || config.ack_timeout.is_some_and(|timeout| waited >= Some(timeout))
    }

    fn confirm(&mut self, backup: NodeId, index: u64, config: &BackupConfig) {
        let confirmed = self.confirmed.entry(backup).or_default();
        *confirmed = index.max(*confirmed);
        let has_copies = |index: &u64| {
            let copies = self.confirmed.values().filter(|other| **other >= *index);
            copies.count() >= usize::from(config.wait_count)
        };
        self.replicated = self.confirmed.values().copied().filter(has_copies).max().unwrap_or(0);
        if self.replicated >= self.last_index() {
            self.is_due = false;
        }
    }
}

impl Fallbacks {
    pub(super) fn note_delivery(&mut self, delivery: &Delivery<'_, BackupNode>) {
        let Delivery { from, to, .. } = *delivery;
        let config = delivery.config();
        if !can_fall_back(config) {
            return;
        }
        self.note_log(to, delivery.memory(to));
        let clock = delivery.machine(to).monotonic;
        self.received.insert(to, clock);
        let (epoch, index) = match *delivery.message {
            Message::Ack { epoch, index } => (epoch, index),
            Message::Fetch { epoch, after } if after.epoch == epoch => (epoch, after.index),
            _ => return,
        };
        if let Some(wait) = self.waits.get_mut(&(to, epoch)) {
            // A fallback outlasts the confirmation of the entry that has caused it.
            wait.is_due = wait.is_due_at(clock, config);
            wait.confirm(from, index, config);
        }
    }

    pub(super) fn note_step(&mut self, look: &Look<'_, BackupNode>) {
        if can_fall_back(look.config()) {
            self.note_log(look.node, look.memory(look.node));
        }
    }

    /// The wait of an entry begins before it is on disk, so the end of the log is read from memory.
    fn note_log(&mut self, node: NodeId, memory: Option<&BackupNode>) {
        let Some(Server::Replica(replica)) = memory.and_then(BackupNode::server) else { return };
        let Some((epoch, last)) = replica.led_log() else { return };
        let wait = self.waits.entry((node, epoch)).or_default();
        if last > wait.last_index() {
            wait.appended.push((last, self.received.get(&node).copied().unwrap_or_default()));
        }
    }

    /// The number of entries that enough backups have confirmed to the primary of `epoch`.
    pub(super) fn confirmed(&self, primary: NodeId, epoch: u64) -> usize {
        let wait = self.waits.get(&(primary, epoch));
        wait.and_then(|wait| usize::try_from(wait.replicated).ok()).unwrap_or(0)
    }

    /// Returns `true` if `look.node`, the primary of `epoch`, need not wait for backups now.
    pub(super) fn is_due(&self, look: &Look<'_, BackupNode>, epoch: u64) -> bool {
        let wait = self.waits.get(&(look.node, epoch));
        wait.is_some_and(|wait| wait.is_due_at(look.machine(look.node).monotonic, look.config()))
    }
}

fn can_fall_back(config: &BackupConfig) -> bool {
    config.acknowledgment == Acknowledgment::SemiSync && config.ack_timeout.is_some()
}
