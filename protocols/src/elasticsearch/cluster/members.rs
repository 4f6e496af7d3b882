//! The messages that can change the mode of a node: votes, joins, publications and checks.

use sim_engine::{LinkId, NodeId};

use super::{Cluster, Election, Mode, has_me};
use crate::elasticsearch::disk::Change;
use crate::elasticsearch::io::{Io, Notice};
use crate::elasticsearch::message::{Check, Join, Message, Pong};
use crate::elasticsearch::mutants::JOIN_TWICE;
use crate::elasticsearch::state::ClusterState;

impl Cluster {
    /// Enters a later term, which is a vote for the node that has named it.
    fn enter_term(&mut self, io: &mut Io<'_, '_>, candidate: NodeId, term: u64) {
        if let Election::Coordination(coordination) = &mut self.election
            && term > io.disk.term
        {
            coordination.vote_for(io, candidate, term);
            self.become_candidate(io, "a later term has begun");
        }
    }

    /// A master that hears of a later term runs for the one after it.
    pub(super) fn note_term(&mut self, io: &mut Io<'_, '_>, term: u64) {
        let Election::Coordination(coordination) = &mut self.election else { return };
        coordination.note_term(term);
        if self.is_master() && term > io.disk.term {
            self.renew_term(io);
        }
    }

    fn send_join(&self, io: &mut Io<'_, '_>, to: NodeId) {
        let Election::Coordination(coordination) = &self.election else { return };
        let vote = coordination.vote_given_to(to);
        let join = Join { term: io.disk.term, incarnation: io.cx.incarnation(), vote };
        io.promise(LinkId::dialed(to, ()), Message::Join(join));
    }

    pub(super) fn on_pong(&mut self, io: &mut Io<'_, '_>, from: NodeId, pong: Pong) {
        if !self.is_candidate() {
            return;
        }
        match &mut self.election {
            Election::Zen(zen) => zen.on_pong(from, pong),
            Election::Coordination(coordination) => {
                coordination.on_peer_found(io, from);
                if pong.master == Some(from) {
                    self.enter_term(io, from, pong.term);
                    self.send_join(io, from);
                }
            }
        }
    }

    pub(super) fn on_pre_vote(&mut self, io: &mut Io<'_, '_>, from: NodeId, term: u64) {
        self.note_term(io, term);
        if self.master(io).is_none_or(|master| master == from) {
            io.reply(from, Message::PreVoteReply(super::coordination::own_vote(io)));
        }
    }

    pub(super) fn on_start_join(&mut self, io: &mut Io<'_, '_>, from: NodeId, term: u64) {
        if term > io.disk.term {
            self.enter_term(io, from, term);
            self.send_join(io, from);
        } else if io.mutant(JOIN_TWICE) && term == io.disk.term {
            let vote = Some(super::coordination::own_vote(io));
            io.send(from, Message::Join(Join { term, incarnation: io.cx.incarnation(), vote }));
        }
    }

    pub(super) fn on_join(&mut self, io: &mut Io<'_, '_>, from: NodeId, join: Join) {
        self.note_term(io, join.term);
        if let (Election::Coordination(coordination), Some(vote)) = (&mut self.election, join.vote)
        {
            coordination.count(io, from, vote);
        }
        match (&mut self.mode, &mut self.election) {
            (Mode::Master(master), _) => master.add(from, join.incarnation),
            (Mode::Candidate, Election::Coordination(coordination)) => {
                self.joins.insert(from, join.incarnation);
                if coordination.wins(io) {
                    self.become_master(io);
                }
            }
            (Mode::Candidate, Election::Zen(zen)) if zen.collects_joins() => {
                self.joins.insert(from, join.incarnation);
                self.count_zen_joins(io);
            }
            (_, Election::Zen(_)) => io.reply(from, Message::Rejoin),
            (Mode::Follower(_), Election::Coordination(_)) => {}
        }
    }

    pub(super) fn count_zen_joins(&mut self, io: &mut Io<'_, '_>) {
        if matches!(&self.election, Election::Zen(zen) if zen.wins(io, &self.joins)) {
            self.become_master(io);
        }
    }

    pub(super) fn on_rejoin(&mut self, io: &mut Io<'_, '_>, from: NodeId) {
        match (&self.mode, &mut self.election) {
            (Mode::Candidate, Election::Zen(zen)) => zen.on_refused(io, from),
            (Mode::Master(_), _) => self.become_candidate(io, "there is another master"),
            _ => {}
        }
    }

    /// Of two masters that meet with Zen, the one with the lower version rejoins
    /// (`ZenDiscovery.handleAnotherMaster`).
    fn meet_master(&mut self, io: &mut Io<'_, '_>, other: NodeId, version: u64) {
        if !self.is_master() || other == io.me() {
            return;
        }
        if version > io.disk.accepted.version {
            self.become_candidate(io, "there is another master");
        } else {
            io.reply(other, Message::Rejoin);
        }
    }

    pub(super) fn on_publish(
        &mut self,
        io: &mut Io<'_, '_>,
        from: NodeId,
        state: Box<ClusterState>,
    ) {
        let id = state.id;
        if io.config().is_zen() {
            self.meet_master(io, from, state.version);
        }
        self.enter_term(io, from, state.term);
        let has_other_master = self.master(io).is_some_and(|master| master != from);
        let reply = match &mut self.election {
            Election::Zen(zen) if has_me(io, &state) && !has_other_master => {
                zen.hold(state);
                Message::Accepted { state: id, vote: None }
            }
            Election::Coordination(coordination)
                if has_me(io, &state) && super::coordination::accepts(io, &state) =>
            {
                let vote = coordination.vote_given_to(from);
                io.persist_if_eligible(Change::Accept(state));
                if from != io.me() {
                    self.follow(io, from);
                }
                Message::Accepted { state: id, vote }
            }
            _ => Message::PublishDone { state: id, term: io.disk.term },
        };
        io.promise(LinkId::accepted(from, ()), reply);
    }

    pub(super) fn on_commit(&mut self, io: &mut Io<'_, '_>, from: NodeId, id: u64) {
        let has_other_master = self.master(io).is_some_and(|master| master != from);
        let is_stored = match &mut self.election {
            Election::Zen(zen) => !has_other_master && zen.commit(io, id),
            Election::Coordination(_) => super::coordination::commit(io, id),
        };
        // The master applies a state last, when its publication is complete.
        if is_stored && from != io.me() {
            if io.config().is_zen() {
                self.follow(io, from);
            }
            if self.master(io) == Some(from) {
                io.notices.push_front(Notice::Apply);
            }
        }
        let done = Message::PublishDone { state: id, term: io.disk.term };
        io.promise(LinkId::accepted(from, ()), done);
    }

    pub(super) fn on_follower_check(&mut self, io: &mut Io<'_, '_>, from: NodeId, check: Check) {
        let mut is_ok = check.incarnation == io.cx.incarnation();
        if io.config().is_zen() {
            self.meet_master(io, from, check.version);
        } else if is_ok {
            self.enter_term(io, from, check.term);
            is_ok = check.term == io.disk.term;
            // A candidate that has a state of this term must join again to receive the next one.
            if is_ok && io.disk.accepted.term < check.term {
                self.follow(io, from);
            }
        }
        io.reply(from, Message::CheckReply { number: check.number, is_ok });
    }
}
