//! Synchronization: the learners receive the history of the leader. Once a quorum has it, the
//! leader serves clients.

use std::sync::Arc;

use sim_engine::NodeId;

use super::sessions::set_expiry_timer;
use super::upkeep::set_tick;
use super::{Cx, HandlerStage, Out, Phase, Role, Server};
use crate::kit::LogStart;
use crate::zab::facts::Fact;
use crate::zab::message::{Message, Sync};
use crate::zab::mutants::{FORGETS_SESSIONS, OBSERVER_COUNTS};
use crate::zab::roles::Alarm;
use crate::zab::state::{CommittedLog, Entry, Snapshot, SyncKind, Zxid, decide};

impl Server {
    /// Sends a learner what it lacks, and then NEWLEADER.
    pub(super) fn synchronize(&mut self, cx: &Cx<'_>, to: NodeId, out: &mut Out) {
        let is_voter = self.ensemble.is_voter(to);
        let applied = self.applied;
        let last = self.applied_zxid();
        let Role::Leader(leader) = &mut self.role else { return };
        let Some(handler) = leader.learners.get_mut(&to) else { return };
        assert_ne!(leader.phase, Phase::Discovery, "the history is sent after discovery");
        assert!(handler.stage >= HandlerStage::Accepted, "the learner has accepted the epoch");
        // Only the latest transactions are in memory. A learner that lacks earlier ones needs the
        // log on disk or a snapshot (`LearnerHandler.syncFollower`).
        let kept = (applied + 1).saturating_sub(cx.config().commit_log_count);
        let committed = CommittedLog { first: self.first_cached.max(kept), last: applied };
        let log = &self.durable.log;
        let decision = decide(cx.config(), log, committed, last, handler.last);
        if let Some(acked) = leader.acks.get_mut(&to) {
            // A learner that returns removes the proposals that are not committed yet.
            *acked = decision.after.min(*acked);
        }
        // Observers receive committed transactions only.
        let end = if is_voter { log.last_index() } else { applied };
        let (from, to_index) = self.uncached;
        let entries: Vec<Entry> = (decision.after + 1..=end)
            .filter(|index| !(from..=to_index).contains(index))
            .filter_map(|index| log.entry(index).cloned())
            .collect();
        // Proposals after `end` follow on the same link, so the learner sees no gap
        // (`Leader.startForwarding`).
        (handler.stage, handler.synced) = (HandlerStage::Syncing, end);
        let sent = u64::try_from(entries.len()).unwrap_or(u64::MAX);
        let peer = handler.last;
        let sync = Sync { entries, committed: applied, epoch: leader.epoch };
        let kind = decision.kind.name();
        let message = match decision.kind {
            SyncKind::Diff => Message::Diff(sync),
            SyncKind::Trunc(keep) => Message::Trunc { keep, sync },
            SyncKind::Snap => {
                let term = log.term_at(applied);
                let digest = log.digest_at(applied);
                let term = term.unwrap_or_default();
                let digest = digest.unwrap_or_default();
                let start = LogStart { index: applied, term, digest };
                let snapshot = Snapshot { last: start, zxid: last, tree: self.tree.clone() };
                Message::Snap { snapshot: Arc::new(snapshot), sync }
            }
        };
        out.emit_now(Fact::Sync { learner: to, kind, peer, last, sent });
        leader.send(to, message, out);
        // The link keeps the order, so an acknowledgement of NEWLEADER covers the whole history.
        leader.send(to, Message::NewLeader { epoch: leader.epoch }, out);
    }

    /// The learner has stored the history.
    pub(super) fn on_history_acked(&mut self, cx: &mut Cx<'_>, from: NodeId, out: &mut Out) {
        let Role::Leader(leader) = &mut self.role else { return };
        let Some(handler) = leader.learners.get_mut(&from) else { return };
        (handler.stage, handler.acked) = (HandlerStage::Synced, handler.synced);
        leader.acks.insert(from, handler.acked);
        if leader.phase == Phase::Broadcast {
            leader.send(from, Message::UpToDate { epoch: leader.epoch }, out);
            // The history included open proposals, and this copy can complete their quorum.
            self.advance_commit(cx, out);
        } else {
            self.establish(cx, out);
        }
    }

    /// Begins to serve if a quorum has the history.
    pub(super) fn establish(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let Role::Leader(leader) = &mut self.role else { return };
        assert_ne!(leader.phase, Phase::Broadcast, "an epoch is established once");
        let mut supporters: Vec<NodeId> = leader.acks.keys().copied().collect();
        // Observers do not vote, so the next election could miss a history that only they have.
        if !cx.mutant(OBSERVER_COUNTS) {
            supporters.retain(|id| self.ensemble.is_voter(*id));
        }
        supporters.push(self.id);
        supporters.sort_unstable();
        if supporters.len() < crate::kit::quorum::majority(self.ensemble.voters.len()) {
            return;
        }
        let epoch = leader.epoch;
        let index = leader.inherited;
        assert_eq!(index, self.durable.log.last_index(), "no proposal precedes the broadcast");
        leader.phase = Phase::Broadcast;
        leader.last = Zxid::new(epoch, cx.config().initial_counter);
        // A quorum has the history, so all of it is committed, even what the previous leader had
        // only proposed (ZAB paper, phase 2).
        self.committed = index;
        leader.prepared = self.tree.clone();
        if !cx.mutant(FORGETS_SESSIONS) {
            leader.sessions.restart(cx, &self.tree);
        }
        for learner in leader.learners_at(HandlerStage::Synced) {
            leader.send(learner, Message::UpToDate { epoch }, out);
        }
        let last = self.last_zxid();
        self.new_leader = Zxid::new(epoch, 0);
        // A server that looks for the leader later needs equal votes from a quorum
        // (`QuorumPeer.updateElectionVote`).
        self.election.vote.epoch = epoch;
        out.cancel_timer(Alarm::Init);
        set_tick(cx, out);
        set_expiry_timer(cx, out);
        out.emit_now(Fact::NewEpoch { epoch, supporters, last });
        out.emit_now(Fact::HistoryCommitted { epoch, last, index });
        self.serve(out);
    }

    /// Reports that clients are served from now on.
    pub(super) fn serve(&self, out: &mut Out) {
        assert!(self.is_serving(), "clients are served only in the broadcast phase");
        let zxid = self.applied_zxid();
        let index = self.applied;
        let state = self.tree.digest();
        out.emit_now(Fact::Serving { zxid, index, state });
    }
}
