//! Invariants about an old and a new primary.

use std::collections::BTreeMap;

use sim_engine::{EventId, Instant, Invariant, Look, NodeId, Payload, Reads, Violation};

use super::{FENCING, SINGLE_PRIMARY};
use crate::primary_backup::BackupNode;
use crate::primary_backup::config::BackupConfig;
use crate::primary_backup::message::Message;
use crate::primary_backup::server::Server;

/// The lease of a paused server ends without a change of its memory. So a server counts as primary
/// only as long as its own steps prove, and an overlap is reported at the old primary's next step.
#[derive(Debug, Default)]
pub(super) struct SinglePrimary {
    /// For each primary: its clock in its latest step, and the end of its lease on that clock.
    primaries: BTreeMap<NodeId, (Instant, Instant)>,
    /// The server that became primary last, with the true time and the event.
    latest: Option<(NodeId, Instant, EventId)>,
    exercised: u64,
}

impl Invariant<BackupNode> for SinglePrimary {
    fn name(&self) -> &'static str {
        SINGLE_PRIMARY.name
    }

    fn look(&mut self, look: &Look<'_, BackupNode>) -> Result<(), Violation> {
        let node = look.node;
        let Some(Server::Replica(server)) = look.memory(node).and_then(BackupNode::server) else {
            self.primaries.remove(&node);
            return Ok(());
        };
        let before = match server.serves_until {
            Some(until) => self.primaries.insert(node, (server.clock, until)),
            None => self.primaries.remove(&node),
        };
        let other = self.latest.filter(|(latest, ..)| *latest != node);
        if before.is_none() && server.serves_until.is_some() {
            self.exercised += u64::from(other.is_some());
            self.latest = Some((node, look.at, look.event));
        }
        let (Some((clock, until)), Some((other, since, event))) = (before, other) else {
            return Ok(());
        };
        // The slowest possible clock has half the true rate.
        let factor = if server.serves_until.is_some() { 0 } else { 2 };
        let stopped_for = server.clock.since(until.min(server.clock)).times(factor);
        if clock == server.clock || since + stopped_for >= look.at {
            return Ok(());
        }
        let [old, new] = [node, other].map(|id| look.node_list().name(id));
        let overlap = look.at - (since + stopped_for);
        let why = format!("{old} is still primary {overlap} after {new} became primary");
        Err(Violation::new(why, [event, look.event]))
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

/// Exercised by each rejection.
#[derive(Debug, Default)]
pub(super) struct Fencing {
    /// The highest epoch that each node has sent, and its first message with it.
    epochs: BTreeMap<NodeId, (u64, EventId)>,
    exercised: u64,
}

impl Invariant<BackupNode> for Fencing {
    fn name(&self) -> &'static str {
        FENCING.name
    }

    fn reads(&self, _: &BackupConfig) -> Reads {
        Reads::MESSAGES
    }

    fn look(&mut self, look: &Look<'_, BackupNode>) -> Result<(), Violation> {
        for (event, to, message) in look.sent() {
            let Some(epoch) = message.epoch() else { continue };
            let (highest, first) = self.epochs.entry(look.node).or_insert((epoch, event));
            if epoch > *highest {
                (*highest, *first) = (epoch, event);
            }
            let is_breach = epoch < *highest && matches!(message, Message::Ack { .. });
            self.exercised += u64::from(is_breach || matches!(message, Message::Rejection { .. }));
            if is_breach {
                let [backup, old] = [look.node, to].map(|id| look.node_list().name(id));
                let why = format!(
                    "{backup} is in epoch {highest} but confirms entries to {old} in epoch {epoch}"
                );
                return Err(Violation::new(why, [*first, event]));
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
