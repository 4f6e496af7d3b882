//! The safety invariants. P2, P2b and P2c are the names in Lamport, "Paxos Made Simple", 2001.

use std::collections::BTreeMap;

use sim_engine::{EventId, InvariantInfo, Meaning, NodeId, VecMap, Violation};

use super::observer::{Action, ActionInvariant, Ledger, Look, News, side};
use crate::kit::{Checked, safety};
use crate::paxos::Server;
use crate::paxos::roles::{PaxosRole, majority, nodes};
use crate::paxos::state::{Proposal, Value};

fn name<'a>(look: &Look<'a>) -> &'a str {
    look.node_list().name(look.node)
}

fn server<'a>(look: &Look<'a>) -> Option<&'a Server> {
    look.memory(look.node)?.server()
}

#[derive(Debug, Default)]
pub(super) struct Agreement {
    ledger: Ledger,
    evidence: Vec<Meaning>,
}

impl ActionInvariant for Agreement {
    const INFO: InvariantInfo = safety(
        "agreement",
        "only one value is chosen",
        "all proposals for a slot that a majority has accepted have the same value (P2)",
    );

    fn check(&mut self, action: Action, event: EventId, look: &Look<'_>) -> Checked {
        let Some(News::Chosen(new)) = self.ledger.record(action, event, look) else {
            return Ok(false);
        };
        let other = self.ledger.chosen(new.slot).find(|(old, _)| old.value != new.value);
        let Some((old, earlier)) = other else { return Ok(true) };
        let votes = [old, new].map(|proposal| self.ledger.deciding_vote(proposal, look));
        self.evidence = votes.into_iter().flatten().map(Meaning::from).collect();
        Err(Violation::new(format!("majorities accepted {old} and {new}"), [earlier, event]))
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.evidence.clone()
    }
}

/// The submitted values.
#[derive(Debug, Default)]
pub(super) struct Validity(Vec<Value>);

impl ActionInvariant for Validity {
    const INFO: InvariantInfo = safety(
        "validity",
        "only submitted values are accepted",
        "each accepted value was submitted to a proposer, or is a no-op in a log",
    );

    fn check(&mut self, action: Action, event: EventId, look: &Look<'_>) -> Checked {
        if let Action::Submitted(value) = action {
            self.0.push(value);
        }
        let Action::Stored(Proposal { value, .. }) = action else { return Ok(false) };
        let fills_gap = value == Value::NoOp && look.config().is_multi;
        if fills_gap || self.0.iter().rev().any(|submitted| *submitted == value) {
            return Ok(true);
        }
        let why = format!("{} accepted {value}, which was never submitted", name(look));
        Err(Violation::new(why, [event]))
    }
}

/// The highest ballot in a reply of each acceptor.
#[derive(Debug, Default)]
pub(super) struct PromiseMonotonicity(VecMap<NodeId, (u64, EventId)>);

impl ActionInvariant for PromiseMonotonicity {
    const INFO: InvariantInfo = safety(
        "promise-monotonicity",
        "acceptors keep their promises",
        "an acceptor neither promises nor accepts a ballot below an earlier one, and its promised \
         ballot is at least its accepted one",
    );

    fn check(&mut self, action: Action, event: EventId, look: &Look<'_>) -> Checked {
        let (verb, ballot) = match action {
            Action::Promised(ballot) => ("promised", ballot),
            Action::Accepted(proposal) => ("accepted", proposal.ballot),
            Action::Stored(proposal) if look.durable(look.node).promised < proposal.ballot => {
                let why = format!("{} accepted {proposal} without promising it", name(look));
                return Err(Violation::new(why, [event]));
            }
            _ => return Ok(false),
        };
        match self.0.insert(look.node, (ballot, event)) {
            Some((promised, earlier)) if promised > ballot => {
                let why = format!("{} {verb} ballot {ballot} after ballot {promised}", name(look));
                Err(Violation::new(why, [earlier, event]))
            }
            earlier => Ok(earlier.is_some()),
        }
    }
}

/// The ballot of each acceptor's last `Promise` (without a slot) and last `Accepted` in each slot.
#[derive(Debug, Default)]
pub(super) struct AcceptorDurability(VecMap<NodeId, BTreeMap<Option<u64>, (u64, EventId)>>);

impl ActionInvariant for AcceptorDurability {
    const INFO: InvariantInfo = safety(
        "acceptor-durability",
        "acceptor state survives a restart",
        "a restarted acceptor has the promises and accepted proposals that it has reported",
    );

    fn check(&mut self, action: Action, event: EventId, look: &Look<'_>) -> Checked {
        let (slot, ballot) = match action {
            Action::Promised(ballot) => (None, ballot),
            Action::Accepted(proposal) => (Some(proposal.slot), proposal.ballot),
            Action::Booted => return self.check_restart(look),
            _ => return Ok(false),
        };
        self.0.entry(look.node).or_default().insert(slot, (ballot, event));
        Ok(false)
    }
}

impl AcceptorDurability {
    fn check_restart(&self, look: &Look<'_>) -> Checked {
        let Some((replies, Server { disk, .. })) = self.0.get(&look.node).zip(server(look)) else {
            return Ok(false);
        };
        for (slot, (ballot, sent)) in replies {
            let (what, kept) = match slot {
                None => ("promise", disk.promised),
                Some(slot) => ("value", disk.accepted.get(slot).map_or(0, |it| it.ballot)),
            };
            if kept < *ballot {
                let why = format!("{} lost its {what} of ballot {ballot}", name(look));
                return Err(Violation::new(why, [*sent, look.event]));
            }
        }
        Ok(true)
    }
}

/// The first proposal for each slot and ballot.
#[derive(Debug, Default)]
pub(super) struct OneValuePerBallot {
    first: BTreeMap<(u64, u64), (Proposal, NodeId, EventId)>,
    evidence: Vec<Meaning>,
}

impl ActionInvariant for OneValuePerBallot {
    const INFO: InvariantInfo = safety(
        "one-value-per-ballot",
        "each ballot has one value",
        "all proposals for a slot with the same ballot have the same value",
    );

    fn check(&mut self, action: Action, event: EventId, look: &Look<'_>) -> Checked {
        let Action::Proposed(new) = action else { return Ok(false) };
        let (old, proposer, earlier) =
            *self.first.entry((new.slot, new.ballot)).or_insert((new, look.node, event));
        if old == new {
            return Ok(true);
        }
        let first = side(proposer, earlier, "proposes", old);
        self.evidence = vec![first.into(), side(look.node, event, "proposes", new).into()];
        Err(Violation::new(format!("both {old} and {new} were proposed"), [earlier, event]))
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.evidence.clone()
    }
}

#[derive(Debug, Default)]
pub(super) struct SafeProposal(Ledger);

impl ActionInvariant for SafeProposal {
    const INFO: InvariantInfo = safety(
        "safe-proposal",
        "proposers adopt the latest value",
        "for each proposal, some majority has accepted nothing in a lower ballot, or has accepted \
         its value in the highest of these ballots (P2c)",
    );

    fn check(&mut self, action: Action, event: EventId, look: &Look<'_>) -> Checked {
        let Some(News::Proposed(new)) = self.0.record(action, event, look) else {
            return Ok(false);
        };
        let last_vote = |id| {
            let lower = self.0.slot(new.slot).iter().filter(|it| it.proposal.ballot < new.ballot);
            lower.filter(|it| it.acceptors.contains(&id)).max_by_key(|it| it.proposal.ballot)
        };
        let mut votes: Vec<_> =
            nodes(look.node_list(), PaxosRole::accepts).map(last_vote).collect();
        votes.sort_by_key(|vote| vote.map(|it| it.proposal.ballot));
        // Each of these is the highest vote of some majority.
        let highest = &votes[majority(look.node_list()) - 1..];
        let is_adopted = highest.iter().flatten().any(|it| it.proposal.value == new.value);
        if is_adopted {
            return Ok(true);
        }
        let Some(old) = highest[0] else { return Ok(true) };
        let why = format!("{} proposed {new} instead of adopting {}", name(look), old.proposal);
        Err(Violation::new(why, [old.chosen.unwrap_or(old.proposed), event]))
    }
}

#[derive(Debug, Default)]
pub(super) struct ChosenValueKept {
    ledger: Ledger,
    evidence: Vec<Meaning>,
}

impl ActionInvariant for ChosenValueKept {
    const INFO: InvariantInfo = safety(
        "chosen-value-kept",
        "higher ballots keep a chosen value",
        "if a value is chosen in a ballot, all proposals for its slot in higher ballots have that \
         value (P2b)",
    );

    fn check(&mut self, action: Action, event: EventId, look: &Look<'_>) -> Checked {
        // A value can be chosen after a proposal in a higher ballot.
        let Some(News::Proposed(new) | News::Chosen(new)) = self.ledger.record(action, event, look)
        else {
            return Ok(false);
        };
        let lowest = self.ledger.chosen(new.slot).min_by_key(|(proposal, _)| proposal.ballot);
        let Some((chosen, completed)) = lowest else { return Ok(false) };
        let tallies = self.ledger.slot(new.slot);
        let higher = tallies.iter().filter(|it| it.proposal.ballot > chosen.ballot);
        let Some(other) = higher.clone().find(|it| it.proposal.value != chosen.value) else {
            return Ok(higher.count() > 0);
        };
        let why = format!("{chosen} is chosen, but {} was proposed", other.proposal);
        let mut sides = vec![side(other.by, other.proposed, "proposes", other.proposal)];
        sides.extend(self.ledger.deciding_vote(chosen, look));
        if completed < other.proposed {
            sides.reverse();
        }
        self.evidence = sides.into_iter().map(Meaning::from).collect();
        Err(Violation::new(why, [completed, other.proposed]))
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.evidence.clone()
    }
}

#[derive(Debug, Default)]
pub(super) struct LearnedIsChosen(Ledger);

impl ActionInvariant for LearnedIsChosen {
    const INFO: InvariantInfo = safety(
        "learned-is-chosen",
        "only chosen values are learned",
        "a node learns a value only after a majority has accepted it in one ballot",
    );

    fn check(&mut self, action: Action, event: EventId, look: &Look<'_>) -> Checked {
        self.0.record(action, event, look);
        let Action::Learned(learned) = action else { return Ok(false) };
        if self.0.chosen(learned.slot).any(|(chosen, _)| chosen.value == learned.value) {
            return Ok(true);
        }
        let why = format!("{} learned {learned}, which no majority has accepted", name(look));
        Err(Violation::new(why, [event]))
    }
}

/// The last applied slot of each learner.
#[derive(Debug, Default)]
pub(super) struct AppliedInOrder(VecMap<NodeId, u64>);

impl ActionInvariant for AppliedInOrder {
    const INFO: InvariantInfo = safety(
        "applied-in-order",
        "slots are applied in order",
        "a learner applies each slot once, after all earlier slots",
    );

    fn check(&mut self, action: Action, event: EventId, look: &Look<'_>) -> Checked {
        if let Action::Booted = action {
            self.0.insert(look.node, server(look).map_or(0, |server| server.applied));
        }
        let Action::Applied(slot) = action else { return Ok(false) };
        let next = self.0.insert(look.node, slot).unwrap_or(0) + 1;
        if slot == next {
            return Ok(true);
        }
        let why = format!("{} applied slot {slot} instead of slot {next}", name(look));
        Err(Violation::new(why, [event]))
    }
}
