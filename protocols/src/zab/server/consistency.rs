//! Assertions about the state of a server between two steps.

use super::{Cx, HandlerStage, Leader, Learner, Phase, Role, Server};
use crate::kit::quorum;
use crate::zab::mutants::{FORGETS_SESSIONS, OBSERVER_COUNTS};

impl Server {
    /// Checks the whole state, which is too slow for each step.
    #[cold]
    pub(super) fn assert_consistent(&self, cx: &Cx<'_>) {
        let vote = self.election.vote;
        if self.is_serving() {
            assert!(vote.epoch >= self.durable.accepted_epoch, "the vote names the served epoch");
        } else {
            assert!(self.clients.is_empty(), "only a server that serves has clients");
        }
        match &self.role {
            Role::Looking => self.assert_election(cx),
            Role::Learner(learner) => self.assert_learner(learner),
            Role::Leader(leader) => self.assert_leader(cx, leader),
        }
    }

    /// In the broadcast phase, this holds for the step in which the phase begins.
    fn assert_learner(&self, learner: &Learner) {
        if learner.phase == Phase::Broadcast {
            assert!(learner.is_linked, "a learner serves only with a connection");
            assert!(learner.has_history, "a learner serves only after NEWLEADER");
            let has_next = self.durable.log.entry(self.applied + 1).is_some();
            assert!(self.applied >= self.committed || !has_next, "commits are delivered");
        }
    }

    fn assert_leader(&self, cx: &Cx<'_>, leader: &Leader) {
        let ensemble = &self.ensemble;
        let is_connected = ensemble.is_quorum(|id| leader.connected.contains(&id));
        assert_eq!(leader.epoch != 0, is_connected, "the epoch is chosen once a quorum connects");
        let is_supported =
            || ensemble.is_quorum(|id| id == self.id || leader.supporters.contains(&id));
        match leader.phase {
            Phase::Discovery => assert!(!is_supported(), "a quorum ends the discovery"),
            Phase::Synchronization => assert!(is_supported(), "a quorum has accepted the epoch"),
            Phase::Broadcast => self.assert_broadcast(cx, leader),
        }
    }

    /// This holds when the phase begins, and after each half tick.
    fn assert_broadcast(&self, cx: &Cx<'_>, leader: &Leader) {
        let last = self.durable.log.last_index();
        let acked =
            |id| if id == self.id { Some(leader.own_acked) } else { leader.acks.get(&id).copied() };
        // A scripted timer can make an observer lead.
        if self.is_voter() && !cx.mutant(OBSERVER_COUNTS) {
            assert!(self.ensemble.is_quorum(|id| acked(id).is_some()), "a quorum has the history");
        }
        let stored = quorum::majority_index(&self.ensemble.voters, |id| acked(id).unwrap_or(0));
        assert!(stored.min(last) <= self.committed, "what a quorum has stored is committed");
        if !self.has_disk_error() {
            let written = leader.own_writes.back().map_or(leader.own_acked, |(_, index)| *index);
            assert_eq!(written, last, "each own proposal is synced or pending");
        }
        for (index, ..) in &leader.syncs {
            assert!(*index > self.committed, "a sync waits only for open proposals");
        }
        for (id, handler) in leader.learners.iter() {
            let is_behind = handler.stage == HandlerStage::Synced && handler.acked < last;
            if is_behind && last > leader.inherited && self.ensemble.is_voter(*id) {
                assert!(handler.awaited.is_some(), "a missing acknowledgement has a time limit");
            }
        }
        if !cx.mutant(FORGETS_SESSIONS) {
            for session in leader.prepared.sessions().keys() {
                assert!(leader.sessions.is_open(*session), "each session in the tree can expire");
            }
        }
    }
}
