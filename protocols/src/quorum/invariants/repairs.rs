//! A client repairs each outdated reply to a read, but only with `read_repair`.
//!
//! `convergence` reports a missing repair. It does not judge a read that writes its value back.

use sim_engine::{
    Delivery, End, EventId, Invariant, Look, Moment, NodeId, NodeList, Reads, VecMap, Violation,
};

use crate::kit::{Round, forward};
use crate::quorum::QuorumNode;
use crate::quorum::config::QuorumConfig;
use crate::quorum::facts::Fact;
use crate::quorum::message::Message;
use crate::quorum::roles::QuorumRole;
use crate::quorum::state::Version;

/// A liveness property with a check of each repair, since later reads make up for a missing one.
#[derive(Debug)]
pub(super) struct WithRepairs {
    property: Box<dyn Invariant<QuorumNode>>,
    /// The last phase of each client.
    phases: VecMap<NodeId, Phase>,
    is_violated: bool,
}

#[derive(Clone, Debug)]
struct Phase {
    round: Round<Version>,
    /// The version that a read has returned without writing it back.
    returned: Option<(Version, EventId)>,
    repaired: Vec<NodeId>,
}

impl Phase {
    fn new(number: u64) -> Self {
        let round = Round::new(number);
        Self { round, returned: None, repaired: Vec::new() }
    }

    fn check_repairs(&self, client: NodeId, nodes: &NodeList<QuorumRole>) -> Result<(), Violation> {
        let Some((latest, event)) = self.returned else { return Ok(()) };
        for (replica, version) in self.round.replies() {
            if *version < latest && !self.repaired.contains(replica) {
                let client = nodes.name(client);
                let name = nodes.name(*replica);
                let why = format!("{client} did not repair {name}, whose reply was outdated");
                return Err(Violation::new(why, [event]));
            }
        }
        Ok(())
    }
}

impl WithRepairs {
    pub(super) fn new(property: Box<dyn Invariant<QuorumNode>>) -> Self {
        Self { property, phases: VecMap::new(), is_violated: false }
    }

    fn check_step(&mut self, look: &Look<'_, QuorumNode>) -> Result<(), Violation> {
        let phase = self.phases.entry(look.node).or_insert_with(|| Phase::new(0));
        if look.moment != Moment::Step {
            *phase = Phase::new(0);
        }
        for (_, to, message) in look.sent() {
            match *message {
                // Late replies count until the next operation begins.
                Message::Read { round, .. } | Message::Write { round, .. }
                    if round != phase.round.number() =>
                {
                    phase.check_repairs(look.node, look.node_list())?;
                    *phase = Phase::new(round);
                }
                Message::Repair { .. } => phase.repaired.push(to),
                _ => {}
            }
        }
        for (event, fact) in look.facts() {
            if let Fact::ReadCompleted { version, .. } = fact {
                phase.returned = Some((*version, event));
            }
        }
        Ok(())
    }
}

fn check_no_repair(look: &Look<'_, QuorumNode>) -> Result<(), Violation> {
    let repair = look.sent().find(|(_, _, message)| matches!(message, Message::Repair { .. }));
    let Some((event, replica, _)) = repair else { return Ok(()) };
    let client = look.node_list().name(look.node);
    let name = look.node_list().name(replica);
    let why = format!("{client} repaired {name}, although `read_repair` is false");
    Err(Violation::new(why, [event]))
}

#[deny(clippy::missing_trait_methods, reason = "a default would drop a part of the check")]
impl Invariant<QuorumNode> for WithRepairs {
    forward!(property, QuorumNode: name, recovery, suspension_reason);
    forward!(property, QuorumNode: commanded, extension, is_undecided);
    forward!(property, QuorumNode: measured, meanings);

    fn reads_role(&self, _: &QuorumRole) -> bool {
        true
    }

    fn deliveries(&self, _: &QuorumConfig) -> Reads {
        Reads::MESSAGES
    }

    fn reads(&self, _: &QuorumConfig) -> Reads {
        Reads::MESSAGES.and(Reads::FACTS).and(Reads::INCARNATIONS)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, QuorumNode>) {
        let Message::ReadReply { round, register } = *delivery.message else { return };
        let Some(phase) = self.phases.get_mut(&delivery.to) else { return };
        phase.round.record(round, delivery.from, register.record.version);
    }

    fn look(&mut self, look: &Look<'_, QuorumNode>) -> Result<(), Violation> {
        let result =
            if look.config().read_repair { self.check_step(look) } else { check_no_repair(look) };
        self.is_violated |= result.is_err();
        result
    }

    fn at_end(&mut self, end: &End<'_, QuorumNode>) -> Result<(), Violation> {
        // A stalled client may still have its repair to send.
        let is_prompt = |client: NodeId| !end.machine(client).was_stalled(end.at);
        let mut phases = self.phases.iter().filter(|(client, _)| is_prompt(**client));
        let result =
            phases.try_for_each(|(client, phase)| phase.check_repairs(*client, end.node_list()));
        self.is_violated |= result.is_err();
        result
    }

    fn duplicate(&self) -> Option<Box<dyn Invariant<QuorumNode>>> {
        let property = self.property.duplicate()?;
        let phases = self.phases.clone();
        Some(Box::new(Self { property, phases, is_violated: self.is_violated }))
    }

    fn exercised(&self) -> u64 {
        self.property.exercised() + u64::from(self.is_violated)
    }
}
