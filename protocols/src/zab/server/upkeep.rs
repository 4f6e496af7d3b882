//! What a leader does every half tick: pings, and the check that a quorum follows.

use sim_engine::{Duration, LinkId, NodeId};

use super::{Cx, Handler, HandlerStage, Out, Role, Server};
use crate::kit::wait_to_retry;
use crate::zab::facts::Fact;
use crate::zab::message::Message;
use crate::zab::mutants::{DROPS_SYNCS, KEEPS_SILENT_LEARNERS, NO_QUORUM_CHECK};
use crate::zab::obstacles;
use crate::zab::roles::{Alarm, Port};
use crate::zab::state::Call;
use crate::zab::{ZabConfig, waits};
use sim_engine::Wait;

/// Sets the timer for the next half tick.
pub(super) fn set_tick(cx: &Cx<'_>, out: &mut Out) {
    out.set_timer(Alarm::Tick, Duration::nanos(cx.config().tick_time.as_nanos() / 2));
}

impl Handler {
    /// Its last packet, or the proposal that it has not acknowledged.
    fn silent_since(&self) -> sim_engine::Instant {
        self.awaited.map_or(self.heard, |(_, at)| at.min(self.heard))
    }
}

impl Server {
    pub(in crate::zab) fn wait(&self, config: &ZabConfig, alarm: Alarm) -> Option<Wait> {
        match (alarm, &self.role) {
            (Alarm::Silence, Role::Learner(learner)) => {
                Some(waits::for_leader(config, learner.leader, learner.has_history))
            }
            (Alarm::Init, _) => Some(waits::for_synchronization(config)),
            (Alarm::Finalize, _) => Some(waits::for_better_vote(config)),
            (Alarm::Notification, _) => Some(waits::for_votes()),
            (Alarm::Queue(_), _) => Some(waits::for_queue()),
            (Alarm::Connect, _) => Some(wait_to_retry()),
            (Alarm::Tick | Alarm::Expiry, _) => Some(waits::for_tick(config)),
            _ => None,
        }
    }

    pub(super) fn on_half_tick(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        if self.has_disk_error() {
            return self.stop_leading(cx, "it cannot write its log", out);
        }
        let now = cx.monotonic();
        let patience = cx.config().sync_time();
        let Role::Leader(leader) = &mut self.role else { return };
        set_tick(cx, out);
        leader.half_ticks += 1;
        let is_full = leader.half_ticks.is_multiple_of(2);
        let last = self.durable.log.last_index();
        for (_, handler) in leader.learners.iter_mut().filter(|it| self.ensemble.is_voter(*it.0)) {
            handler.await_ack(last, now);
        }
        let is_silent = |handler: &Handler| {
            if cx.mutant(KEEPS_SILENT_LEARNERS) {
                return false;
            }
            let is_synced = handler.stage == HandlerStage::Synced;
            now.since(handler.silent_since())
                > if is_synced { patience } else { cx.config().init_time() }
        };
        let silent = leader.learners.iter().filter(|(_, handler)| is_silent(handler));
        for learner in silent.map(|(id, _)| *id).collect::<Vec<_>>() {
            out.close(LinkId::accepted(learner, Port::Quorum));
            let handler = leader.learners.remove(&learner);
            out.explain_wait(|| {
                let silent = now.since(handler?.silent_since());
                Some(waits::for_followers(cx.config(), learner, silent))
            });
            out.emit_now(Fact::LearnerLost { learner });
        }
        // A follower counts while it synchronizes, too (`LearnerHandler.synced`).
        let follows = |id| id == self.id || leader.learners.contains_key(&id);
        // Without a quorum the leader cannot commit. It steps down, so that it and its remaining
        // followers can join another leader (`Leader.lead`).
        if is_full && !self.ensemble.is_quorum(follows) && !cx.mutant(NO_QUORUM_CHECK) {
            out.explain(|| obstacles::silent_followers(cx.config()));
            return self.stop_leading(cx, "no quorum follows", out);
        }
        for learner in leader.learners_at(HandlerStage::Syncing) {
            leader.send(learner, Message::Ping, out);
        }
    }

    /// No quorum is synchronized in time.
    pub(super) fn on_init_timeout(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        if self.leader().is_some() {
            out.explain(|| obstacles::slow_synchronization(cx.config()));
            self.stop_leading(cx, "no quorum was synchronized in time", out);
        }
    }

    pub(super) fn stop_leading(&mut self, cx: &mut Cx<'_>, reason: &'static str, out: &mut Out) {
        let Role::Leader(leader) = &self.role else { return };
        out.emit_now(Fact::LeaderShutdown { reason });
        for learner in leader.learners.keys() {
            out.close(LinkId::accepted(*learner, Port::Quorum));
        }
        self.start_over(cx, out);
    }

    /// The link to a learner is down.
    pub(super) fn remove_learner(&mut self, learner: NodeId, out: &mut Out) {
        if let Role::Leader(leader) = &mut self.role
            && leader.learners.remove(&learner).is_some()
        {
            out.emit_now(Fact::LearnerLost { learner });
        }
    }

    pub(super) fn on_learner_message(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        message: Message,
        out: &mut Out,
    ) {
        let Role::Leader(leader) = &mut self.role else { return };
        if let Some(handler) = leader.learners.get_mut(&from) {
            handler.heard = cx.monotonic();
        }
        match message {
            Message::Ack { zxid } => self.on_ack(cx, from, zxid, out),
            // Any server may close a session.
            Message::Forward { session, call, .. }
                if call != Call::Close && leader.sessions.has_left(session, from) =>
            {
                leader.send(from, Message::SessionMoved { session }, out);
            }
            Message::Forward { session, seq, call } => {
                leader.sessions.touch(cx, session);
                self.request(cx, session, (seq, call), out);
            }
            Message::PingReply { sessions } => {
                for session in sessions {
                    leader.sessions.touch(cx, session);
                }
            }
            Message::FollowerInfo { accepted } => self.on_follower_info(cx, from, accepted, out),
            Message::AckEpoch { current, last, .. } => {
                self.on_ack_epoch(cx, from, (current, last), out);
            }
            Message::CreateSession { session, timeout } => {
                self.create_session(cx, (session, timeout), from, out);
            }
            Message::Revalidate { session } => {
                let is_open = leader.sessions.move_to(cx, session, from);
                leader.send(from, Message::Revalidated { session, is_open }, out);
            }
            Message::SyncRequest { .. }
                if cx.mutant(DROPS_SYNCS) && self.committed < self.durable.log.last_index() => {}
            Message::SyncRequest { client } => self.on_sync_request(from, client, out),
            // Others are not sent to leaders.
            _ => {}
        }
    }
}
