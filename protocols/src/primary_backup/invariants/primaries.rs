//! Invariants about an old and a new primary.

use sim_engine::{
    Duration, End, EventId, Instant, Invariant, Look, NodeId, NodeList, Payload, Reads, Violation,
};

use super::{FENCING, SINGLE_PRIMARY};
use crate::primary_backup::BackupNode;
use crate::primary_backup::config::{BackupConfig, BackupRole};
use crate::primary_backup::message::Message;
use crate::primary_backup::server::Server;
use crate::vec_map::VecMap;

/// The lease of a paused server ends without a change of its memory. So a server counts as primary
/// only as long as its own steps prove. An overlap is reported at the old primary's next step, at
/// its crash or at the end of the run. An accepted request counts whatever the lease says.
#[derive(Debug, Default)]
pub(super) struct SinglePrimary {
    primaries: VecMap<NodeId, Serving>,
    /// The server that became primary last, with the true time and the event.
    latest: Option<(NodeId, Instant, EventId)>,
    /// The number of requests that each server had accepted at its latest step.
    requests: VecMap<NodeId, u64>,
    exercised: u64,
}

/// The latest step of a primary.
#[derive(Clone, Copy, Debug)]
struct Serving {
    /// The true time.
    at: Instant,
    event: EventId,
    /// The clock of the primary, and the end of its lease on that clock.
    clock: Instant,
    until: Instant,
}

impl Serving {
    /// The true time, at most `now`, until which the lease lasts on a clock of twice the true rate.
    fn certain_until(self, now: Instant) -> Instant {
        let rest = Duration::nanos(self.until.since(self.clock.min(self.until)).as_nanos() / 2);
        self.at + rest.min(now - self.at)
    }
}

impl SinglePrimary {
    /// Checks that no other server became primary before `old` stopped, at the true time `until`.
    fn check(
        &self,
        node_list: &NodeList<BackupRole>,
        old: NodeId,
        until: Instant,
        witness: EventId,
    ) -> Result<(), Violation> {
        let successor = self.latest.filter(|(new, since, _)| *new != old && *since < until);
        let Some((new, since, event)) = successor else { return Ok(()) };
        let [old, new] = [old, new].map(|id| node_list.name(id));
        let overlap = until - since;
        let why = format!("{old} is still primary {overlap} after {new} became primary");
        Err(Violation::new(why, [event, witness]))
    }
}

impl Invariant<BackupNode> for SinglePrimary {
    fn name(&self) -> &'static str {
        SINGLE_PRIMARY.name
    }

    fn look(&mut self, look: &Look<'_, BackupNode>) -> Result<(), Violation> {
        let Look { node, at, event, .. } = *look;
        let Some(Server::Replica(server)) = look.memory(node).and_then(BackupNode::server) else {
            let Some(last) = self.primaries.remove(&node) else { return Ok(()) };
            return self.check(look.node_list(), node, last.certain_until(at), event);
        };
        if self.requests.insert(node, server.requests()).unwrap_or(0) < server.requests() {
            self.check(look.node_list(), node, at, event)?;
        }
        let (clock, last) = (server.clock, self.primaries.get(&node).copied());
        // A write that becomes durable does not read the clock.
        let at = last.filter(|last| last.clock == clock).map_or(at, |last| last.at);
        match server.serves_until {
            Some(until) => self.primaries.insert(node, Serving { at, event, clock, until }),
            None => self.primaries.remove(&node),
        };
        let Some(last) = last else {
            if server.serves_until.is_some() {
                let previous = self.latest.replace((node, at, event));
                self.exercised += u64::from(previous.is_some_and(|(other, ..)| other != node));
            }
            return Ok(());
        };
        // The slowest possible clock has half the true rate.
        let factor = if server.serves_until.is_some() { 0 } else { 2 };
        let stopped_for = clock.since(last.until.min(clock)).times(factor);
        let until = Instant::from_nanos(at.nanos().saturating_sub(stopped_for.as_nanos()));
        self.check(look.node_list(), node, until.max(last.certain_until(at)), event)
    }

    fn at_end(&mut self, end: &End<'_, BackupNode>) -> Result<(), Violation> {
        self.primaries.iter().try_for_each(|(old, last)| {
            self.check(end.node_list(), *old, last.certain_until(end.at), last.event)
        })
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

/// Exercised by each rejection.
#[derive(Debug, Default)]
pub(super) struct Fencing {
    /// The highest epoch that each node has sent, and its first message with it.
    epochs: VecMap<NodeId, (u64, EventId)>,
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
