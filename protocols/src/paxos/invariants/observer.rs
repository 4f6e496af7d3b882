//! What the safety invariants observe. Proposals and votes are read from messages and disks, so a
//! value counts as chosen even if no node has learned it.

use std::collections::BTreeMap;
use std::fmt::Debug;

use sim_engine::{
    EventId, Evidence, Invariant, InvariantInfo, Meaning, Moment, NodeId, Operation, Reads,
    Violation,
};

use crate::kit::Checked;
use crate::paxos::facts::Fact;
use crate::paxos::message::Message;
use crate::paxos::roles::majority;
use crate::paxos::state::{Change, Proposal, Value};
use crate::paxos::{PaxosConfig, PaxosNode};

pub(super) type Look<'a> = sim_engine::Look<'a, PaxosNode>;

/// An action of the node that took the step. It can be observed more than once.
#[derive(Clone, Copy)]
pub(super) enum Action {
    Booted,
    Submitted(Value),
    Promised(u64),
    Proposed(Proposal),
    /// The acceptor has sent `Accepted`.
    Accepted(Proposal),
    /// The acceptor's disk has the proposal.
    Stored(Proposal),
    Learned(Proposal),
    Applied(u64),
}

/// A condition on actions.
pub(super) trait ActionInvariant: Debug + Default + 'static {
    const INFO: InvariantInfo;

    fn check(&mut self, action: Action, event: EventId, look: &Look<'_>) -> Checked;

    fn meanings(&self) -> Vec<Meaning> {
        Vec::new()
    }
}

#[derive(Debug, Default)]
pub(super) struct EachAction<I> {
    condition: I,
    exercised: u64,
}

impl<I: ActionInvariant> Invariant<PaxosNode> for EachAction<I> {
    fn name(&self) -> &'static str {
        I::INFO.name
    }

    fn reads(&self, _: &PaxosConfig) -> Reads {
        Reads::FACTS.and(Reads::MESSAGES).and(Reads::DISKS)
    }

    fn look(&mut self, look: &Look<'_>) -> Result<(), Violation> {
        visit_actions(look, &mut |action, event| {
            let result = self.condition.check(action, event, look);
            self.exercised += u64::from(result != Ok(false));
            result.map(drop)
        })
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.condition.meanings()
    }
}

fn visit_actions(
    look: &Look<'_>,
    visit: &mut dyn FnMut(Action, EventId) -> Result<(), Violation>,
) -> Result<(), Violation> {
    if look.moment == Moment::Boot {
        visit(Action::Booted, look.event)?;
    }
    for (event, fact) in look.facts() {
        let action = match *fact {
            Fact::ValueSubmitted { value } => Action::Submitted(value),
            Fact::Chosen { proposal, .. } | Fact::Learned { proposal, .. } => {
                Action::Learned(proposal)
            }
            Fact::Applied { slot, .. } => Action::Applied(slot),
            _ => continue,
        };
        visit(action, event)?;
    }
    let mut previous = None;
    for (event, _, message) in look.sent() {
        let action = match *message {
            _ if previous.replace(message) == Some(message) => continue,
            Message::Request(request) => Action::Submitted(Value::Command(request)),
            Message::Promise { ballot, .. } => Action::Promised(ballot),
            Message::Accept(proposal) => Action::Proposed(proposal),
            Message::Accepted(proposal) => Action::Accepted(proposal),
            _ => continue,
        };
        visit(action, event)?;
    }
    look.synced.iter().try_for_each(|change| match change {
        Change::Accept(proposal) => visit(Action::Stored(*proposal), look.event),
        _ => Ok(()),
    })
}

/// A proposal and all acceptors that have ever accepted it.
#[derive(Debug)]
pub(super) struct Tally {
    pub(super) proposal: Proposal,
    /// The proposer.
    pub(super) by: NodeId,
    pub(super) proposed: EventId,
    pub(super) acceptors: Vec<NodeId>,
    /// The event that completed a majority.
    pub(super) chosen: Option<EventId>,
}

/// What a node does with a proposal, with the client's write in it.
pub(super) fn side(node: NodeId, event: EventId, verb: &str, proposal: Proposal) -> Evidence {
    let evidence = Evidence::new(node, event, format!("{verb} {proposal}"));
    if let Value::Command(request) = proposal.value
        && let Operation::Write { key, value } = request.operation
    {
        return evidence.about_write(key, value);
    }
    evidence
}

/// All proposals of a run, by slot.
#[derive(Debug, Default)]
pub(super) struct Ledger(BTreeMap<u64, Vec<Tally>>);

/// What an action has added to the ledger.
pub(super) enum News {
    Proposed(Proposal),
    Chosen(Proposal),
}

impl Ledger {
    pub(super) fn slot(&self, slot: u64) -> &[Tally] {
        self.0.get(&slot).map_or(&[], Vec::as_slice)
    }

    /// Returns the chosen proposals of a slot, each with the event that completed its majority.
    pub(super) fn chosen(&self, slot: u64) -> impl Iterator<Item = (Proposal, EventId)> {
        self.slot(slot).iter().filter_map(|tally| Some((tally.proposal, tally.chosen?)))
    }

    /// Returns the vote with which a proposal was chosen.
    pub(super) fn deciding_vote(&self, proposal: Proposal, look: &Look<'_>) -> Option<Evidence> {
        let tally = self.slot(proposal.slot).iter().find(|tally| tally.proposal == proposal)?;
        let acceptor = *tally.acceptors.get(majority(look.node_list()) - 1)?;
        Some(side(acceptor, tally.chosen?, "completes a majority for", proposal))
    }

    pub(super) fn record(
        &mut self,
        action: Action,
        event: EventId,
        look: &Look<'_>,
    ) -> Option<News> {
        let (proposal, is_vote) = match action {
            Action::Proposed(proposal) => (proposal, false),
            Action::Accepted(proposal) | Action::Stored(proposal) => (proposal, true),
            _ => return None,
        };
        let tallies = self.0.entry(proposal.slot).or_default();
        let known = tallies.iter().rposition(|tally| tally.proposal == proposal);
        let position = known.unwrap_or_else(|| {
            let acceptors = Vec::new();
            let by = look.node;
            tallies.push(Tally { proposal, by, proposed: event, acceptors, chosen: None });
            tallies.len() - 1
        });
        let tally = &mut tallies[position];
        if is_vote && !tally.acceptors.contains(&look.node) {
            tally.acceptors.push(look.node);
            if tally.chosen.is_none() && tally.acceptors.len() == majority(look.node_list()) {
                tally.chosen = Some(event);
                return Some(News::Chosen(proposal));
            }
        }
        known.is_none().then_some(News::Proposed(proposal))
    }
}
