//! Invariants about an old and a new primary.

use sim_engine::{
    Delivery, Duration, End, EventId, Evidence, Instant, Invariant, Look, Meaning, NodeId,
    NodeList, Payload, Reads, VecMap, Violation,
};

use super::drift::Reading;
use super::mandates::{Mandates, Tenure};
use super::{FENCING, SINGLE_PRIMARY};
use crate::primary_backup::BackupNode;
use crate::primary_backup::config::{BackupConfig, BackupRole};
use crate::primary_backup::message::Message;
use crate::primary_backup::server::Server;

/// The lease of a paused server ends without a change of its memory. So a server counts as primary
/// only as long as its own steps prove. An overlap is reported at the old primary's next step, at
/// its crash or at the end of the run. An accepted request counts whatever the lease says.
#[derive(Debug, Default)]
pub(super) struct SinglePrimary {
    primaries: VecMap<NodeId, Serving>,
    latest: Option<Latest>,
    mandates: Mandates,
    /// The number of requests that each server had accepted at its latest step.
    requests: VecMap<NodeId, u64>,
    /// The event in which the second of two primaries began.
    overlap_began: Option<(EventId, Instant)>,
    exercised: u64,
    evidence: Vec<Meaning>,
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

/// The server that became primary last.
#[derive(Clone, Copy, Debug)]
struct Latest {
    server: NodeId,
    /// The true time.
    since: Instant,
    event: EventId,
    /// The known limit that let it begin although it already had a successor.
    limit: Option<&'static str>,
}

/// A server has acted as primary until a true time.
#[derive(Clone, Copy, Debug)]
struct Acted {
    server: NodeId,
    until: Instant,
    witness: EventId,
    /// The time on its clock until which it claims or uses its lease.
    claim: Instant,
}

impl SinglePrimary {
    /// Checks that no other server became primary before `old` stopped.
    fn check(
        &self,
        old: Acted,
        node_list: &NodeList<BackupRole>,
        config: &BackupConfig,
        read: impl Fn(NodeId) -> Reading,
    ) -> Result<(), Violation> {
        let successor = self.latest.filter(|new| new.server != old.server && new.since < old.until);
        let Some(new) = successor else { return Ok(()) };
        let tenure = Tenure { at: old.until, claim: old.claim };
        let exemption = new.limit.or(self.mandates.limit(old.server, tenure, config, read));
        let overlap = old.until - new.since;
        let witness = [new.event, old.witness];
        let [old, new] = [old.server, new.server].map(|id| node_list.name(id));
        let why = format!("{new} becomes primary while {old} still is, for at least {overlap}");
        Err(Violation { exemption, ..Violation::new(why, witness) })
    }

    fn check_step(&mut self, look: &Look<'_, BackupNode>) -> Result<(), Violation> {
        let Look { node, at, event, .. } = *look;
        self.mandates.note_step(look);
        let read = |id| Reading::new(look.at, look.machine(id));
        let check = |all: &Self, until, claim| {
            let acted = Acted { server: node, until, witness: event, claim };
            all.check(acted, look.node_list(), look.config(), read)
        };
        let Some(Server::Replica(server)) = look.memory(node).and_then(BackupNode::server) else {
            let Some(last) = self.primaries.remove(&node) else { return Ok(()) };
            return check(self, last.certain_until(at), last.until);
        };
        let clock = server.clock;
        let has_accepted =
            self.requests.insert(node, server.requests()).unwrap_or(0) < server.requests();
        let accepted = if has_accepted { check(self, at, clock) } else { Ok(()) };
        let last = self.primaries.get(&node).copied();
        // A write that becomes durable does not read the clock.
        let at = last.filter(|last| last.clock == clock).map_or(at, |last| last.at);
        match server.serves_until {
            Some(until) => self.primaries.insert(node, Serving { at, event, clock, until }),
            None => self.primaries.remove(&node),
        };
        let Some(last) = last else {
            if let Some(until) = server.serves_until {
                let tenure = Tenure { at, claim: until };
                let limit = self.mandates.limit(node, tenure, look.config(), read);
                let previous =
                    self.latest.replace(Latest { server: node, since: at, event, limit });
                self.exercised += u64::from(previous.is_some_and(|other| other.server != node));
            }
            return accepted;
        };
        accepted?;
        // The slowest possible clock has half the true rate.
        let factor = if server.serves_until.is_some() { 0 } else { 2 };
        let stopped_for = clock.since(last.until.min(clock)).times(factor);
        let until = Instant::from_nanos(at.nanos().saturating_sub(stopped_for.as_nanos()));
        check(self, until.max(last.certain_until(at)), last.until)
    }

    /// An overlap with `old` begins with the latest primary.
    fn note_overlap(&mut self, old: NodeId, violation: &Violation) {
        self.overlap_began = self.latest.map(|new| (new.event, new.since));
        self.evidence.clear();
        let Some(new) = self.latest.filter(|new| new.server != old) else { return };
        let sides = violation.witness.iter().map(|event| {
            if *event == new.event {
                Evidence::new(new.server, *event, "becomes primary")
            } else {
                Evidence::new(old, *event, "is still primary")
            }
        });
        self.evidence.extend(sides.map(Meaning::from));
    }
}

impl Invariant<BackupNode> for SinglePrimary {
    fn name(&self) -> &'static str {
        SINGLE_PRIMARY.name
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, BackupNode>) {
        self.mandates.note_delivery(delivery);
    }

    fn look(&mut self, look: &Look<'_, BackupNode>) -> Result<(), Violation> {
        self.check_step(look).inspect_err(|violation| self.note_overlap(look.node, violation))
    }

    fn at_end(&mut self, end: &End<'_, BackupNode>) -> Result<(), Violation> {
        let read = |id| Reading::new(end.at, end.machine(id));
        let violations = self.primaries.iter().filter_map(|(&server, last)| {
            let until = last.certain_until(end.at);
            let acted = Acted { server, until, witness: last.event, claim: last.until };
            Some((server, self.check(acted, end.node_list(), end.config(), read).err()?))
        });
        let worst = violations.min_by_key(|(_, violation)| violation.exemption.is_some());
        let Some((old, violation)) = worst else { return Ok(()) };
        self.note_overlap(old, &violation);
        Err(violation)
    }

    fn meanings(&self) -> Vec<Meaning> {
        let dated = |(event, at)| [Meaning::ShowsAt(event), Meaning::ViolatedAt(at)];
        let began = self.overlap_began.into_iter().flat_map(dated);
        began.chain(self.evidence.iter().cloned()).collect()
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
