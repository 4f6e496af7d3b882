//! The sessions of brokers with the active KRaft controller (`ClusterControlManager`,
//! `BrokerHeartbeatManager`).

use sim_engine::{Instant, Meaning, NodeId, VecMap};

use super::decisions::Decisions;
use crate::kafka::message::{Api, Error, Heartbeat};
use crate::kafka::timers::{Alarm, Timer, time_until};
use crate::kafka::{Cx, Out, waits};

/// Each broker that is not fenced has one.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Sessions(VecMap<NodeId, Session>);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Session {
    end: Instant,
    /// How far the broker has read the metadata.
    metadata_offset: u64,
    /// In a controlled shutdown, the offset of the metadata at which it has no partition.
    left_at: Option<u64>,
}

impl Sessions {
    /// The times of heartbeats are not stored, so each unfenced broker gets a whole session.
    pub(super) fn new(cx: &Cx<'_>, decisions: &Decisions, out: &mut Out) -> Self {
        let end = cx.monotonic() + cx.config().broker_session_timeout;
        let mut sessions = Self(VecMap::new());
        for (&broker, registration) in decisions.metadata.brokers.iter() {
            if !registration.is_fenced {
                sessions.0.insert(broker, Session { end, ..Session::default() });
            }
        }
        sessions.await_expiry(cx, out);
        sessions
    }

    /// `registerBroker`
    pub(super) fn register(
        &mut self,
        cx: &Cx<'_>,
        decisions: &mut Decisions,
        applicant: Applicant,
        out: &mut Out,
    ) -> Result<Api, Error> {
        let Applicant { broker, incarnation, previous_epoch } = applicant;
        self.expire(cx, decisions, out);
        let broker_epoch = match decisions.metadata.brokers.get(&broker).copied() {
            Some(known) if known.incarnation == incarnation => known.epoch,
            Some(known) if !known.is_fenced => {
                let timeout = cx.config().broker_session_timeout.as_millis();
                out.explain(|| Meaning::BlockedBy {
                    rule: "a restarted broker registers only when its old session has expired"
                        .to_owned(),
                    setting: format!("broker.session.timeout.ms {timeout}"),
                });
                return Err(Error::DuplicateRegistration);
            }
            known => {
                if known.is_some_and(|known| Some(known.epoch) != previous_epoch) {
                    decisions.end_eligibility(broker);
                }
                let epoch = known.map_or(1, |known| known.epoch + 1);
                decisions.register(broker, epoch, incarnation);
                decisions.elect_leaders();
                epoch
            }
        };
        Ok(Api::BrokerRegistrationResponse { broker_epoch })
    }

    /// `processBrokerHeartbeat`. `log_end` is the offset of the last decision that was taken.
    pub(super) fn renew(
        &mut self,
        cx: &Cx<'_>,
        decisions: &mut Decisions,
        (broker, heartbeat): (NodeId, Heartbeat),
        log_end: u64,
        out: &mut Out,
    ) -> Result<Api, Error> {
        let known = decisions.metadata.brokers.get(&broker);
        if known.is_none_or(|known| known.epoch != heartbeat.broker_epoch) {
            return Err(Error::StaleBrokerEpoch);
        }
        decisions.log_ends.insert(broker, heartbeat.log_ends);
        if heartbeat.wants_to_exit && self.may_exit(decisions, broker, log_end) {
            self.fence(decisions, broker);
            return Ok(Api::BrokerHeartbeatResponse { may_exit: true });
        }
        if heartbeat.is_caught_up {
            let is_new = !self.0.contains_key(&broker);
            let session = self.0.entry(broker).or_default();
            session.end = cx.monotonic() + cx.config().broker_session_timeout;
            session.metadata_offset = heartbeat.metadata_offset;
            if is_new {
                decisions.set_fenced(broker, false);
                decisions.elect_leaders();
                self.await_expiry(cx, out);
            }
        }
        Ok(Api::BrokerHeartbeatResponse { may_exit: false })
    }

    /// `calculateNextBrokerState`: a leader stays until all other brokers know its successors.
    fn may_exit(&mut self, decisions: &mut Decisions, broker: NodeId, log_end: u64) -> bool {
        let Some(session) = self.0.get_mut(&broker) else { return true };
        if let Some(left_at) = session.left_at {
            let mut staying = self.0.values().filter(|other| other.left_at.is_none());
            return staying.all(|other| other.metadata_offset >= left_at);
        }
        if decisions.led_by(broker).next().is_none() {
            return true;
        }
        decisions.begin_shutdown(broker);
        session.left_at = Some(log_end + decisions.untaken());
        false
    }

    fn fence(&mut self, decisions: &mut Decisions, broker: NodeId) {
        self.0.remove(&broker);
        decisions.set_fenced(broker, true);
        decisions.elect_leaders();
    }

    /// Fences one broker after the other, the one that has been silent longest first.
    pub(super) fn expire(&mut self, cx: &Cx<'_>, decisions: &mut Decisions, out: &mut Out) {
        while let Some((&broker, session)) = self.0.iter().min_by_key(|(_, session)| session.end)
            && session.end <= cx.monotonic()
        {
            out.explain_wait(|| Some(waits::session(cx.config(), broker)));
            self.fence(decisions, broker);
        }
    }

    pub(super) fn await_expiry(&self, cx: &Cx<'_>, out: &mut Out) {
        if let Some(end) = self.0.values().map(|session| session.end).min() {
            out.set_timer(Timer::Kafka(Alarm::BrokerSession), time_until(cx, end));
        }
    }
}

/// A process that asks for a broker epoch.
#[derive(Clone, Copy, Debug)]
pub(super) struct Applicant {
    pub(super) broker: NodeId,
    pub(super) incarnation: u32,
    /// The broker epoch in which its predecessor stopped in order.
    pub(super) previous_epoch: Option<u64>,
}
