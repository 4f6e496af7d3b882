//! A KRaft controller: decisions are entries of an embedded Raft server, and brokers fetch what is
//! committed (`QuorumController`, `ClusterControlManager`).

use std::sync::Arc;

use sim_engine::{Duration, Instant, Meaning, NodeId, Operation};

use super::announce;
use super::decisions::{Decisions, Rules};
use crate::embedded::Embedded;
use crate::kafka::channel::Caller;
use crate::kafka::disk::Disk;
use crate::kafka::facts::Fact;
use crate::kafka::message::{Api, Error, Heartbeat, Message};
use crate::kafka::metadata::{Metadata, MetadataRecord, Subject};
use crate::kafka::roles::KafkaRole;
use crate::kafka::timers::{Alarm, Timer};
use crate::kafka::topic::Topic;
use crate::kafka::{Cx, Event, Out, Raft};
use crate::kit::ReplicatedService;
use crate::raft::{self, RaftNode};
use crate::vec_map::VecMap;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::kafka) struct QuorumController {
    raft: Embedded<RaftNode>,
    topic: Topic,
    /// The state after the committed entries. Its offset is the index of the last one.
    committed: Arc<Metadata>,
    active: Option<Active>,
}

/// The controller whose Raft server leads and has committed all earlier entries.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Active {
    epoch: u64,
    decisions: Decisions,
    /// The end of the session of each unfenced broker.
    sessions: VecMap<NodeId, Instant>,
    /// A response reveals decisions, so it waits until they are committed.
    responses: Vec<Deferred>,
    fetches: VecMap<NodeId, Caller>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Deferred {
    index: u64,
    caller: Caller,
    response: Api,
}

impl QuorumController {
    pub(in crate::kafka) fn boot(cx: &Cx<'_>, disk: &Disk) -> Self {
        let raft = Embedded::boot(cx, &cx.config().raft(), KafkaRole::in_raft, &disk.raft);
        let topic = Topic::new(cx.config(), cx.node_list());
        Self { raft, committed: Arc::new(Metadata::new(&topic)), topic, active: None }
    }

    pub(in crate::kafka) const fn is_active(&self) -> bool {
        self.active.is_some()
    }

    pub(in crate::kafka) fn server(&self) -> &raft::Server {
        self.raft.node.server().expect("the nodes of the quorum are servers of Raft")
    }

    fn log(&self) -> &raft::Log {
        &self.server().memory().log
    }

    /// The record in an entry; `None` for the first entry of a term.
    pub(in crate::kafka) fn record_at(&self, index: u64) -> Option<MetadataRecord> {
        let Operation::Write { key, value } = self.server().command_at(index)? else { return None };
        Some(Subject::with_key(key, &self.topic)?.record(value, &self.topic))
    }

    pub(in crate::kafka) fn step(&mut self, cx: &mut Cx<'_>, event: Event, out: &mut Out) {
        match event {
            Event::Received { link, message: Message::Kafka { id, body } } => {
                self.on_request(cx, Caller { link, id }, body, out);
            }
            Event::Timer(Timer::Kafka(Alarm::BrokerSession)) => {
                if let Some(active) = &mut self.active {
                    active.expire_sessions(cx);
                    active.await_sessions(cx, out);
                }
                self.append_decisions(cx, out);
            }
            Event::Timer(Timer::Kafka(Alarm::CreateTopic)) => {
                if let Some(active) = &mut self.active {
                    active.decisions.stop_waiting();
                }
                self.append_decisions(cx, out);
            }
            Event::Timer(Timer::Kafka(Alarm::MetadataWait)) => {
                if let Some(active) = &mut self.active {
                    active.answer_fetches(None, out);
                    out.set_timer(Timer::Kafka(Alarm::MetadataWait), cx.config().metadata_wait());
                }
            }
            event => {
                let Some(event) = Raft::event(event) else { return };
                self.raft.step(&Raft, cx, &cx.config().raft(), event, out);
                self.follow_leadership(cx, out);
            }
        }
        self.send_committed_responses(out);
    }

    fn on_request(&mut self, cx: &mut Cx<'_>, caller: Caller, request: Api, out: &mut Out) {
        let Some(active) = &mut self.active else {
            return caller.refuse(Error::NotController(self.server().leader()), out);
        };
        let result = match request {
            Api::MetadataFetch { controller_epoch, offset } => {
                let is_behind = offset < self.committed.offset || controller_epoch != active.epoch;
                if is_behind {
                    return caller.respond(active.fetched(Some(&self.committed)), out);
                }
                active.fetches.insert(caller.node(), caller);
                return;
            }
            Api::BrokerRegistration { incarnation } => {
                active.register(cx, caller.node(), incarnation, out)
            }
            Api::BrokerHeartbeat(heartbeat) => active.renew(cx, caller.node(), heartbeat, out),
            Api::AlterPartition(proposal) => {
                active.decisions.alter(&proposal).map(Box::new).map(Api::AlterPartitionResponse)
            }
            _ => return,
        };
        self.append_decisions(cx, out);
        let index = self.log().last_index();
        if let Some(active) = &mut self.active {
            active.responses.retain(|earlier| !caller.supersedes(earlier.caller));
            active.responses.push(Deferred {
                index,
                caller,
                response: result.unwrap_or_else(Api::Error),
            });
        }
    }

    /// The controller is a client of its own Raft server, and ignores the replies.
    fn append_decisions(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let Some(active) = &mut self.active else { return };
        let session = active.epoch;
        for record in active.decisions.take_records() {
            let seq = self.log().last_index() + 1;
            let value = record.value(&self.topic);
            let operation = Operation::Write { key: record.subject().key(), value };
            let message = raft::Message::ClientRequest { session, seq, operation };
            let event = sim_engine::Event::Message { from: cx.id(), message };
            self.raft.step(&Raft, cx, &cx.config().raft(), event, out);
            assert_eq!(self.log().last_index(), seq, "a leader appends each new request");
        }
    }

    fn follow_leadership(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let standing = self.server().standing();
        let led_term = standing.leads.then_some(standing.epoch);
        if let Some(active) = self.active.take_if(|active| Some(active.epoch) != led_term) {
            out.emit_now(Fact::ControllerResigned);
            let waiting = active.responses.iter().map(|deferred| &deferred.caller);
            for caller in waiting.chain(active.fetches.values()) {
                caller.refuse(Error::NotController(self.server().leader()), out);
            }
        }
        self.apply_committed(cx, out);
        if let Some(epoch) = led_term
            && self.active.is_none()
            && self.log().term_at(self.committed.offset) == Some(epoch)
        {
            self.active = Some(Active::new(cx, epoch, &self.topic, &self.committed, out));
            self.append_decisions(cx, out);
        }
    }

    fn apply_committed(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let commit = self.server().commit();
        if commit <= self.committed.offset {
            return;
        }
        for index in self.committed.offset + 1..=commit {
            let Some(record) = self.record_at(index) else { continue };
            if self.is_active() {
                announce(cx, &self.topic, &self.committed, &record, out);
            }
            Arc::make_mut(&mut self.committed).apply(&record);
        }
        Arc::make_mut(&mut self.committed).offset = commit;
        if let Some(active) = &mut self.active {
            active.answer_fetches(Some(&self.committed), out);
        }
    }

    fn send_committed_responses(&mut self, out: &mut Out) {
        let Some(active) = &mut self.active else { return };
        let commit = self.committed.offset;
        for deferred in active.responses.extract_if(.., |deferred| deferred.index <= commit) {
            deferred.caller.respond(deferred.response, out);
        }
    }
}

impl Active {
    /// The times of heartbeats are not stored, so each unfenced broker gets a whole session.
    fn new(cx: &Cx<'_>, epoch: u64, topic: &Topic, committed: &Metadata, out: &mut Out) -> Self {
        let mut decisions = Decisions::new(topic.clone(), Rules::of(cx), committed.clone());
        decisions.elect_leaders();
        let mut sessions = VecMap::new();
        for broker in topic.brokers.iter().filter(|broker| committed.is_active(**broker)) {
            sessions.insert(*broker, cx.monotonic() + cx.config().broker_session_timeout);
        }
        let active =
            Self { epoch, decisions, sessions, responses: Vec::new(), fetches: VecMap::new() };
        active.await_sessions(cx, out);
        out.set_timer(Timer::Kafka(Alarm::MetadataWait), cx.config().metadata_wait());
        out.set_timer(Timer::Kafka(Alarm::CreateTopic), cx.config().session_timeout());
        out.emit_now(Fact::ControllerElected { controller_epoch: epoch });
        active
    }

    fn register(
        &mut self,
        cx: &Cx<'_>,
        broker: NodeId,
        incarnation: u32,
        out: &mut Out,
    ) -> Result<Api, Error> {
        self.expire_sessions(cx);
        let broker_epoch = match self.decisions.metadata.brokers.get(&broker).copied() {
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
                let epoch = known.map_or(1, |known| known.epoch + 1);
                self.decisions.register(broker, epoch, incarnation);
                self.decisions.elect_leaders();
                epoch
            }
        };
        Ok(Api::BrokerRegistrationResponse { broker_epoch })
    }

    fn renew(
        &mut self,
        cx: &Cx<'_>,
        broker: NodeId,
        heartbeat: Heartbeat,
        out: &mut Out,
    ) -> Result<Api, Error> {
        let known = self.decisions.metadata.brokers.get(&broker);
        if known.is_none_or(|known| known.epoch != heartbeat.broker_epoch) {
            return Err(Error::StaleBrokerEpoch);
        }
        self.decisions.log_ends.insert(broker, heartbeat.log_ends);
        if heartbeat.is_caught_up {
            let end = cx.monotonic() + cx.config().broker_session_timeout;
            if self.sessions.insert(broker, end).is_none() {
                self.decisions.set_fenced(broker, false);
                self.decisions.elect_leaders();
                self.await_sessions(cx, out);
            }
        }
        Ok(Api::BrokerHeartbeatResponse)
    }

    /// Fences one broker after the other, the one that has been silent longest first.
    fn expire_sessions(&mut self, cx: &Cx<'_>) {
        while let Some((&broker, &end)) = self.sessions.iter().min_by_key(|(_, end)| **end)
            && end <= cx.monotonic()
        {
            self.sessions.remove(&broker);
            self.decisions.set_fenced(broker, true);
            self.decisions.elect_leaders();
        }
    }

    fn await_sessions(&self, cx: &Cx<'_>, out: &mut Out) {
        if let Some(end) = self.sessions.values().min() {
            // On a drifting clock, a timer for the last nanoseconds would take no time.
            let left = (*end).max(cx.monotonic() + Duration::micros(1)).since(cx.monotonic());
            out.set_timer(Timer::Kafka(Alarm::BrokerSession), left);
        }
    }

    fn fetched(&self, image: Option<&Arc<Metadata>>) -> Api {
        Api::MetadataFetchResponse { controller_epoch: self.epoch, image: image.cloned() }
    }

    fn answer_fetches(&mut self, image: Option<&Arc<Metadata>>, out: &mut Out) {
        for caller in self.fetches.values() {
            caller.respond(self.fetched(image), out);
        }
        self.fetches.clear();
    }
}
