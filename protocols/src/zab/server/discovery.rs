//! Discovery: a quorum without a later history than the leader's accepts a new epoch.
//!
//! The leader waits three times for a quorum: in `Leader.getEpochToPropose`, `waitForEpochAck` and
//! `waitForNewLeaderAck`. Each wait has the whole `initLimit`, without the leader's own writes.

use std::collections::{BTreeSet, VecDeque};

use sim_engine::{LinkId, NodeId, VecMap};

use super::{Cx, Handler, HandlerStage, Leader, Out, Phase, Role, Server, Sessions};
use crate::zab::facts::Fact;
use crate::zab::message::Message;
use crate::zab::mutants::{EPOCH_NOT_DURABLE, OWN_EPOCH_ONLY, VOTE_WITHOUT_ZXID};
use crate::zab::roles::{Alarm, Port};
use crate::zab::state::{Delta, Tree, Zxid};

impl Server {
    pub(super) fn lead(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        assert!(matches!(self.role, Role::Looking), "a leader comes from an election");
        out.emit_now(Fact::Leading { zxid: self.last_zxid() });
        self.role = Role::Leader(Box::new(Leader {
            phase: Phase::Discovery,
            epoch: 0,
            accepted: self.durable.accepted_epoch,
            connected: BTreeSet::from([self.id]),
            learners: VecMap::new(),
            supporters: BTreeSet::new(),
            acks: VecMap::new(),
            epoch_write: None,
            inherited: self.durable.log.last_index(),
            last: Zxid::default(),
            prepared: Tree::default(),
            own_writes: VecDeque::new(),
            own_acked: self.durable.log.last_index(),
            syncs: VecDeque::new(),
            sessions: Sessions::default(),
            listens: cx.monotonic() + cx.config().listen_delay,
            half_ticks: 0,
        }));
        out.set_timer(Alarm::Init, cx.config().init_time());
        self.choose_epoch(cx, out);
    }

    pub(super) fn on_follower_info(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        accepted: u64,
        out: &mut Out,
    ) {
        let Role::Leader(leader) = &mut self.role else { return };
        leader.learners.insert(from, Handler::new(cx.monotonic()));
        if leader.epoch != 0 {
            // The epoch is chosen once. A late learner accepts it or leaves.
            return leader.send(from, Message::LeaderInfo { epoch: leader.epoch }, out);
        }
        if !cx.mutant(OWN_EPOCH_ONLY) {
            leader.accepted = leader.accepted.max(accepted);
        }
        leader.connected.insert(from);
        self.choose_epoch(cx, out);
    }

    /// The epoch is greater than any that a quorum has accepted.
    fn choose_epoch(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let Role::Leader(leader) = &mut self.role else { return };
        assert_eq!(leader.epoch, 0, "a leader chooses its epoch once");
        if !self.ensemble.is_quorum(|id| leader.connected.contains(&id)) {
            return;
        }
        // This quorum overlaps that of every established epoch, so the new one is later than all of
        // them (`Leader.getEpochToPropose`).
        let epoch = leader.accepted + 1;
        assert!(epoch > self.durable.accepted_epoch, "a new epoch is later than the accepted one");
        leader.epoch = epoch;
        if cx.mutant(EPOCH_NOT_DURABLE) {
            self.durable.accepted_epoch = epoch;
            out.set_timer(Alarm::Init, cx.config().init_time());
        } else {
            // LEADERINFO waits for this write: after a crash the epoch must not be chosen again.
            let ticket = out.persist_with_ticket(&mut self.durable, Delta::AcceptedEpoch(epoch));
            leader.epoch_write = Some(ticket);
            out.cancel_timer(Alarm::Init);
        }
        out.emit_now(Fact::Phase { phase: Phase::Discovery.name(), epoch });
        for learner in leader.learners_at(HandlerStage::Connected) {
            leader.send(learner, Message::LeaderInfo { epoch }, out);
        }
        self.confirm_epoch(cx, out);
    }

    pub(super) fn on_ack_epoch(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        (current, last): (Option<u64>, Zxid),
        out: &mut Out,
    ) {
        let own = (self.durable.current_epoch, self.last_zxid());
        let Role::Leader(leader) = &mut self.role else { return };
        let Some(handler) = leader.learners.get_mut(&from) else { return };
        (handler.stage, handler.last) = (HandlerStage::Accepted, last);
        // A quorum has confirmed the leader's history, so that of a late learner yields to it.
        if leader.phase != Phase::Discovery {
            return self.synchronize(cx, from, out);
        }
        // The election is only a hint. A follower with a later history may have committed
        // transactions that this leader lacks (`Leader.waitForEpochAck`).
        let is_ahead = current.is_some_and(|current| (current, last) > own);
        if is_ahead && !cx.mutant(VOTE_WITHOUT_ZXID) {
            // Only this connection ends: the others can still form a quorum.
            out.close(LinkId::accepted(from, Port::Quorum));
            return self.remove_learner(from, out);
        }
        // Two leaders can choose the same epoch. Each server supports only the first, so at most
        // one of them gets a quorum.
        if current.is_some() {
            leader.supporters.insert(from);
        }
        self.confirm_epoch(cx, out);
    }

    /// Begins the synchronization once a quorum has accepted the epoch for the first time.
    fn confirm_epoch(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let Role::Leader(leader) = &mut self.role else { return };
        if !self.ensemble.is_quorum(|id| id == self.id || leader.supporters.contains(&id)) {
            return;
        }
        let epoch = leader.epoch;
        assert_eq!(epoch, self.durable.accepted_epoch, "the leader has accepted its own epoch");
        // This quorum follows no earlier leader any more, and none of it is ahead. The leader's log
        // is therefore the initial history of the epoch (ZAB paper, phase 1).
        leader.phase = Phase::Synchronization;
        let ticket = out.persist_with_ticket(&mut self.durable, Delta::CurrentEpoch(epoch));
        leader.epoch_write = Some(ticket);
        out.cancel_timer(Alarm::Init);
        out.emit_now(Fact::Phase { phase: Phase::Synchronization.name(), epoch });
        for learner in leader.learners_at(HandlerStage::Accepted) {
            self.synchronize(cx, learner, out);
        }
    }
}
