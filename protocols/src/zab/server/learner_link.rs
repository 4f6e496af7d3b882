//! The connection of a learner to its leader, and how long the learner waits on it.

use sim_engine::{Duration, LinkId, NodeId, Ticket};

use super::{Cx, Out, Role, Server};
use crate::zab::facts::Fact;
use crate::zab::message::Message;
use crate::zab::roles::{Alarm, Port};
use crate::zab::state::Delta;

/// Refused connections after which a learner gives its leader up (`Learner.connectToLeader`).
const TRIES_MAX: u64 = 5;
/// The time between them.
const RETRY: Duration = Duration::millis(100);

impl Server {
    pub(super) fn dial_leader(&self, out: &mut Out) {
        if let Role::Learner(learner) = &self.role {
            out.dial(learner.leader, Port::Quorum);
        }
    }

    pub(super) fn connected(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let Role::Learner(learner) = &mut self.role else { return };
        learner.is_linked = true;
        self.await_leader(cx, out);
        self.to_leader(Message::FollowerInfo { accepted: self.durable.accepted_epoch }, out);
    }

    /// A new leader may not listen yet.
    pub(super) fn on_refused(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let Role::Learner(learner) = &mut self.role else { return };
        assert!(learner.tries < TRIES_MAX, "a learner leaves after its last try");
        out.emit_now(Fact::ConnectFailed { to: learner.leader, tries: learner.tries });
        learner.is_linked = false;
        learner.tries += 1;
        if learner.tries >= TRIES_MAX {
            return self.leave_leader(cx, out);
        }
        out.close(LinkId::dialed(learner.leader, Port::Quorum));
        out.set_timer(Alarm::Connect, RETRY);
    }

    /// The link is down. A connection that was accepted is never dialed again
    /// (`Follower.followLeader`).
    pub(super) fn leader_unlinked(&mut self, cx: &mut Cx<'_>, peer: NodeId, out: &mut Out) {
        match &self.role {
            Role::Learner(learner) if learner.leader != peer => {}
            Role::Learner(learner) if learner.is_linked => self.leave_leader(cx, out),
            Role::Learner(_) => self.on_refused(cx, out),
            Role::Looking | Role::Leader(_) => {}
        }
    }

    /// Sets the limit for the next packet: `initLimit` up to NEWLEADER, then `syncLimit`. A learner
    /// reads nothing while it writes an epoch, so that time does not count.
    pub(super) fn await_leader(&self, cx: &Cx<'_>, out: &mut Out) {
        let Role::Learner(learner) = &self.role else { return };
        if learner.epoch_write.is_some() {
            out.cancel_timer(Alarm::Silence);
        } else if learner.has_history {
            out.set_timer(Alarm::Silence, cx.config().sync_time());
        } else {
            out.set_timer(Alarm::Silence, cx.config().init_time());
        }
    }

    pub(super) fn store_epoch(&mut self, delta: Delta, out: &mut Out) {
        if let Role::Learner(learner) = &mut self.role {
            learner.epoch_write = Some(out.persist_with_ticket(&mut self.durable, delta));
        }
    }

    pub(super) fn on_learner_synced(&mut self, cx: &Cx<'_>, ticket: Ticket, out: &mut Out) {
        if let Role::Learner(learner) = &mut self.role
            && learner.epoch_write.take_if(|write| *write <= ticket).is_some()
        {
            self.await_leader(cx, out);
        }
    }

    /// Sends a message to the leader, after all earlier writes are on disk.
    pub(super) fn to_leader(&self, message: Message, out: &mut Out) {
        if let Role::Learner(learner) = &self.role {
            out.transmit(LinkId::dialed(learner.leader, Port::Quorum), message);
        }
    }

    /// Sends a message that does not depend on the disk.
    pub(super) fn to_leader_now(&self, message: Message, out: &mut Out) {
        if let Role::Learner(learner) = &self.role {
            out.transmit_now(LinkId::dialed(learner.leader, Port::Quorum), message);
        }
    }
}
