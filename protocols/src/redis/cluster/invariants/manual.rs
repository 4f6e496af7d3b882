//! The steps of `CLUSTER FAILOVER`. A fault can make it time out, so each step is judged alone.
//!
//! `replies-follow-tables` checks the steps up to the election. It demands the election only if
//! that is the first one of the process, because a replica pauses between two elections
//! (`clusterHandleSlaveFailover`).

use sim_engine::{Delivery, EventId, Moment, NodeId, Reads, Violation};

use super::violation;
use crate::redis::RedisNode;
use crate::redis::cluster::evidence::{Output, Step, header, member};
use crate::redis::cluster::facts::ClusterFact::{self, ElectionScheduled};
use crate::redis::cluster::node::Member;
use crate::redis::facts::Fact;
use crate::redis::invariants::slot;
use crate::redis::message::Message;

#[derive(Debug, Default)]
pub(super) struct ManualFailovers {
    processes: Vec<Process>,
    /// The last delivery, if it demands the next step of a failover.
    cue: Option<(EventId, Cue)>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Process {
    /// The offset of a master that was paused after its last step.
    paused_offset: Option<u64>,
    /// Whether a message or a command has arrived since the last step.
    has_input: bool,
    has_scheduled_election: bool,
}

#[derive(Clone, Copy, Debug)]
enum Cue {
    /// This replica asks its master to pause.
    Pause(NodeId),
    /// The paused master sends the offset that its replica has.
    CaughtUp,
}

impl Cue {
    fn of(delivery: &Delivery<'_, RedisNode>) -> Option<Self> {
        let Delivery { from, to, message, .. } = *delivery;
        let is_manual = header(message).is_some_and(|it| it.is_manual);
        if !is_manual && !matches!(message, Message::MfStart) {
            return None;
        }
        let node = member(delivery.memory(to))?;
        let table = node.conf();
        if node.server.is_starting() || !table.knows(from) {
            return None;
        }
        if matches!(message, Message::MfStart) {
            return (table.master(from) == Some(to)).then_some(Self::Pause(from));
        }
        let header = header(message).filter(|it| it.is_master)?;
        let is_own_master = node.master() == Some(from) && header.id == table.identity(from).id;
        let has_offset = header.offset == node.server.position().offset;
        (node.awaits_offset() && is_own_master && has_offset).then_some(Self::CaughtUp)
    }

    fn breach(self, node: &Member) -> Option<&'static str> {
        match self {
            Self::Pause(replica) => (node.successor() != Some(replica))
                .then_some("does not pause for the manual failover of its replica"),
            Self::CaughtUp => (node.awaits_offset() || node.is_catching_up())
                .then_some("has the offset of its paused master, but still waits"),
        }
    }
}

/// Returns what a replica has left out after a fact of this step.
fn replica_breach(look: &Step<'_>, node: &Member, process: Process) -> Option<&'static str> {
    let master = node.master()?;
    let outputs = || look.released.iter().filter(|it| it.cause == look.event).map(Output::of);
    outputs().find_map(|output| match output {
        Output::Fact(ClusterFact::ManualFailoverAccepted) => {
            let has_asked = outputs().any(|it| matches!(it, Output::Sent(_, Message::MfStart)));
            (!has_asked && !node.is_forced() && node.is_connected(master))
                .then_some("accepts CLUSTER FAILOVER, but does not ask its master to pause")
        }
        // After an earlier election, a replica can have to wait for the next one.
        Output::Fact(ClusterFact::ManualFailoverReady) => {
            let is_due = node.conf().has_slots(master) && !process.has_scheduled_election;
            is_due.then_some("is ready for a manual failover, but schedules no election")
        }
        _ => None,
    })
}

impl ManualFailovers {
    pub(super) fn commanded(&mut self, node: NodeId) {
        slot(&mut self.processes, node).has_input = true;
    }

    pub(super) fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        slot(&mut self.processes, delivery.to).has_input = true;
        self.cue = Cue::of(delivery).map(|cue| (delivery.event, cue));
    }

    /// `was_idle` means that no request or event waited before the step.
    pub(super) fn look(&mut self, look: &Step<'_>, was_idle: bool) -> Result<(), Violation> {
        let cue = self.cue.take().filter(|(event, _)| *event == look.event);
        let process = slot(&mut self.processes, look.node);
        if look.moment == Moment::Boot {
            *process = Process::default();
        }
        let has_facts = look.has(Reads::FACTS);
        let is_scheduled = |fact: &Fact| matches!(fact, Fact::Cluster(ElectionScheduled { .. }));
        if has_facts && look.facts().any(|(_, fact)| is_scheduled(fact)) {
            process.has_scheduled_election = true;
        }
        let node = member(look.memory(look.node));
        let paused = node.filter(|it| it.is_paused() && it.is_master());
        let offset = paused.map(|it| it.server.position().offset);
        let before = std::mem::replace(&mut process.paused_offset, offset);
        // A claim or the reply to a `MIGRATE` deletes keys also during the pause.
        let has_input = std::mem::take(&mut process.has_input);
        let has_grown = !has_input && before.zip(offset).is_some_and(|(old, new)| old < new);

        if cue.is_none() && !has_facts && !has_grown {
            return Ok(());
        }
        let Some(node) = node.filter(|it| was_idle && !it.server.defers_events()) else {
            return Ok(());
        };
        let mut breach = cue.and_then(|(_, cue)| cue.breach(node));
        if breach.is_none() && has_facts {
            breach = replica_breach(look, node, *process);
        }
        if breach.is_none() && has_grown {
            breach = Some("extends its stream during a manual failover");
        }
        breach.map_or(Ok(()), |what| Err(violation(look, look.event, what)))
    }
}
