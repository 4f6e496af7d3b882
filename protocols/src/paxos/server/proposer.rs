//! The proposer: ballots, and phases 1a and 2a.

use std::collections::BTreeMap;

use sim_engine::{Duration, Key, NodeId, Ticket};

use super::{Cx, Out, Server};
use crate::kit::Round;
use crate::paxos::facts::Fact;
use crate::paxos::message::{Alarm, Message};
use crate::paxos::mutants::{ADOPT_EMPTY, ANY_ACCEPTED, BALLOT_CLASH, IGNORE_ACCEPTED, NO_RETRY};
use crate::paxos::roles::{PaxosRole, majority, nodes};
use crate::paxos::state::{Ballot, Change, DECREE, Proposal, Proposals, Slot, Value};

/// The progress of the ballot `Disk::tried`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Phase {
    Idle,
    Preparing {
        /// The first slot that promises must report.
        first: Slot,
        promises: Round<Proposals>,
        /// The write of the ballot. Phase 2 waits for it, so that a restarted proposer cannot
        /// propose a second value in the same ballot.
        unsynced: Option<Ticket>,
    },
    Proposing {
        /// The proposals that are not known to be chosen, by slot.
        open: BTreeMap<Slot, Proposal>,
        /// The last used slot, now and at the previous heartbeat.
        last: Slot,
        overdue: Slot,
    },
}

impl Phase {
    pub(super) fn record_promise(
        &mut self,
        from: NodeId,
        ballot: Ballot,
        slot: Slot,
        accepted: Proposals,
    ) {
        // An earlier incarnation can have prepared the same ballot for fewer slots.
        if let Self::Preparing { first, promises, .. } = self
            && slot == *first
        {
            promises.record(ballot, from, accepted);
        }
    }
}

impl Server {
    pub(super) fn on_propose(&mut self, cx: &Cx<'_>, word: Option<Key>, out: &mut Out) {
        let word = word.or_else(|| format!("v{}", self.next_ballot(cx)).parse().ok());
        let value = match word {
            Some(word) if self.role.proposes() => Value::Word(word),
            _ => return out.emit_now(Fact::CommandIgnored),
        };
        out.emit_now(Fact::ValueSubmitted { value });
        if !self.is_multi {
            self.queue.clear();
        }
        self.queue.push_back(value);
        let first = nodes(cx.node_list(), PaxosRole::proposes).next();
        if let Some(to) = first.filter(|id| cx.config().distinguished_proposer && *id != cx.id()) {
            out.emit_now(Fact::Forwarded { value, to });
            out.send_now(to, Message::Forward(value));
            out.set_timer(Alarm::Ballot, cx.config().ballot_timeout());
        } else if self.is_multi && self.phase != Phase::Idle {
            self.fill_window(cx, out);
        } else {
            self.begin_ballot(cx, out);
        }
    }

    pub(super) fn on_forward(&mut self, cx: &Cx<'_>, from: NodeId, value: Value, out: &mut Out) {
        if self.disk.chosen.contains_key(&DECREE) {
            self.on_query(from, DECREE, out);
        } else if self.queue.is_empty() {
            self.queue.push_back(value);
            self.begin_ballot(cx, out);
        }
    }

    pub(super) fn on_ballot_timer(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let has_work = self.is_multi || !self.queue.is_empty();
        if self.role.proposes() && has_work && !cx.mutant(NO_RETRY) {
            self.begin_ballot(cx, out);
        }
    }

    /// Of n proposers, the i-th has the ballots i, i + n, i + 2n and so on.
    fn next_ballot(&self, cx: &Cx<'_>) -> Ballot {
        let proposers = || (1..).zip(nodes(cx.node_list(), PaxosRole::proposes));
        match (proposers().find(|(_, id)| *id == cx.id()), proposers().last()) {
            (Some((i, _)), Some((n, _))) if !cx.mutant(BALLOT_CLASH) => {
                i + (self.highest + n - i) / n * n
            }
            _ => self.highest + 1,
        }
    }

    fn begin_ballot(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let ballot = self.next_ballot(cx);
        assert!(ballot > self.disk.tried.max(self.disk.promised), "a new ballot is the highest");
        let first = if self.is_multi { self.applied + 1 } else { DECREE };
        let unsynced = Some(out.persist_with_ticket(&mut self.disk, Change::Try(ballot)));
        self.highest = ballot;
        self.leader = None;
        self.phase = Phase::Preparing { first, promises: Round::new(ballot), unsynced };
        out.emit_now(Fact::BallotBegan { ballot });
        out.set_timer(Alarm::Ballot, cx.config().ballot_timeout());
        self.send_to_acceptors(cx, Message::Prepare { ballot, first }, out);
    }

    pub(super) fn on_ballot_synced(&mut self, cx: &Cx<'_>, synced: Ticket, out: &mut Out) {
        if let Phase::Preparing { unsynced, .. } = &mut self.phase {
            unsynced.take_if(|ticket| *ticket <= synced);
            self.finish_phase_one(cx, out);
        }
    }

    /// Begins phase 2 if a majority has promised.
    pub(super) fn finish_phase_one(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let Phase::Preparing { first, ref promises, unsynced: None } = self.phase else { return };
        assert_eq!(promises.number(), self.disk.tried, "the promises are for the last ballot");
        // A majority includes an acceptor of each value that a lower ballot has chosen.
        if promises.replies().len() < majority(cx.node_list()) {
            return;
        }
        let mut quorum: Vec<_> = promises.replies().iter().map(|(id, _)| *id).collect();
        quorum.sort_unstable();
        let mut reported: Vec<_> =
            promises.replies().iter().flat_map(|it| &it.1.0).copied().collect();
        self.phase = Phase::Proposing { open: BTreeMap::new(), last: 0, overdue: 0 };
        if self.is_multi {
            out.emit_now(Fact::BecameLeader { ballot: self.disk.tried, first, quorum });
            self.take_over_log(cx, &adopted(cx, &reported), out);
        } else {
            reported.dedup();
            self.propose_decree(cx, Proposals(reported), quorum, out);
        }
    }

    fn propose_decree(
        &mut self,
        cx: &Cx<'_>,
        reported: Proposals,
        quorum: Vec<NodeId>,
        out: &mut Out,
    ) {
        let own = if cx.mutant(ADOPT_EMPTY) { Value::NoOp } else { self.queue[0] };
        let adopted = adopted(cx, &reported.0).get(&DECREE).map(|it| it.value);
        let ballot = self.disk.tried;
        let proposal = Proposal { slot: DECREE, ballot, value: adopted.unwrap_or(own) };
        out.emit_now(match adopted {
            Some(value) => Fact::Adopted { ballot, value, own, reported, quorum },
            None => Fact::Proposed { proposal, quorum },
        });
        self.propose(cx, proposal, out);
    }

    pub(super) fn propose(&mut self, cx: &Cx<'_>, proposal: Proposal, out: &mut Out) {
        let Phase::Proposing { open, last, .. } = &mut self.phase else { return };
        assert_eq!(proposal.ballot, self.highest, "a preempted proposer proposes nothing");
        let earlier = open.insert(proposal.slot, proposal);
        assert!(earlier.is_none(), "a ballot has one value for each slot");
        *last = proposal.slot;
        self.send_to_acceptors(cx, Message::Accept(proposal), out);
    }

    /// Abandons the own ballot if `ballot` is higher.
    pub(super) fn observe_ballot(&mut self, cx: &Cx<'_>, ballot: Ballot, out: &mut Out) {
        if ballot <= self.highest {
            return;
        }
        self.highest = ballot;
        self.leader = None;
        self.await_leader(cx, out);
        if std::mem::replace(&mut self.phase, Phase::Idle) == Phase::Idle {
            return;
        }
        out.emit_now(Fact::Preempted { ballot: self.disk.tried, by: ballot });
        if self.is_multi {
            // Clients repeat their requests at the next leader.
            self.queue.clear();
            self.requests.clear();
        } else {
            // With equal waits, two proposers could preempt each other forever.
            out.set_timer_between(Alarm::Ballot, Duration::ZERO, cx.config().backoff);
        }
    }
}

/// Returns the reported proposal with the highest ballot in each slot. No other value can have been
/// chosen in a lower ballot than the proposer's.
fn adopted(cx: &Cx<'_>, reported: &[Proposal]) -> BTreeMap<Slot, Proposal> {
    if cx.mutant(IGNORE_ACCEPTED) {
        return BTreeMap::new();
    }
    let mut adopted = BTreeMap::new();
    for proposal in reported {
        let highest = adopted.entry(proposal.slot).or_insert(*proposal);
        if proposal.ballot > highest.ballot && !cx.mutant(ANY_ACCEPTED) {
            *highest = *proposal;
        }
    }
    adopted
}
