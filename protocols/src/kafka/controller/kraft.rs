//! A KRaft controller: decisions are entries of an embedded Raft server, and brokers fetch what is
//! committed (`QuorumController`).

use std::sync::Arc;

use sim_engine::{NodeId, Operation, VecMap};

use super::announce;
use super::decisions::{Decisions, Rules};
use super::sessions::{Applicant, Sessions};
use crate::embedded::Embedded;
use crate::kafka::admin::{Election, KafkaCommand};
use crate::kafka::channel::{Caller, line_of};
use crate::kafka::commands::Forwarder;
use crate::kafka::disk::Disk;
use crate::kafka::facts::Fact;
use crate::kafka::message::{Api, Error, Message};
use crate::kafka::metadata::{Metadata, MetadataRecord, Subject};
use crate::kafka::roles::{KafkaRole, Line};
use crate::kafka::timers::{Alarm, Timer};
use crate::kafka::topic::Topic;
use crate::kafka::{Cx, Event, Out, Raft, waits};
use crate::kit::ReplicatedService;
use crate::raft::{self, RaftNode};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::kafka) struct QuorumController {
    raft: Embedded<RaftNode>,
    topic: Topic,
    /// The state after the committed entries. Its offset is the index of the last one.
    committed: Arc<Metadata>,
    active: Option<Active>,
    forwarder: Forwarder,
    /// It exits as soon as a successor has deposed it.
    is_leaving: bool,
}

/// The controller whose Raft server leads and has committed all earlier entries.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Active {
    epoch: u64,
    decisions: Decisions,
    sessions: Sessions,
    awaits_rebalance: bool,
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
        let committed = Arc::new(Metadata::new(&topic));
        Self {
            raft,
            topic,
            committed,
            active: None,
            forwarder: Forwarder::new(),
            is_leaving: false,
        }
    }

    pub(in crate::kafka) const fn is_active(&self) -> bool {
        self.active.is_some()
    }

    /// The controller epoch in which it is active.
    pub(in crate::kafka) fn epoch(&self) -> Option<u64> {
        self.active.as_ref().map(|active| active.epoch)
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
            event if line_of(&event) == Some(Line::Admin) => {
                let leader = self.server().leader();
                self.forwarder.step(cx, leader, event, out);
            }
            Event::Received { link, message: Message::Kafka { id, body } } => {
                self.on_request(cx, Caller { link, id }, body, out);
            }
            Event::Admin(command) => self.on_command(cx, command, out),
            Event::Timer(Timer::Kafka(Alarm::Shutdown)) => out.halt(),
            Event::Timer(Timer::Kafka(alarm)) => {
                if let Some(active) = &mut self.active {
                    active.on_alarm(cx, alarm, out);
                }
                self.append_decisions(cx, out);
            }
            event => {
                let Some(event) = Raft::event(event) else { return };
                self.step_raft(cx, event, out);
            }
        }
        self.send_committed_responses(out);
    }

    fn step_raft(&mut self, cx: &mut Cx<'_>, event: sim_engine::Event<RaftNode>, out: &mut Out) {
        self.raft.step(&Raft, cx, &cx.config().raft(), event, out);
        out.revise_waits(|wait| waits::of_quorum(cx.config(), wait));
        self.follow_leadership(cx, out);
    }

    fn on_command(&mut self, cx: &mut Cx<'_>, command: KafkaCommand, out: &mut Out) {
        if let Some(election) = command.election() {
            let leader = self.server().leader();
            return self.forwarder.forward(cx, election, leader, out);
        }
        // `KafkaRaftClient.shutdown`: a leader resigns, and its best follower need not wait.
        let Some(successor) = self.server().successor() else { return out.halt() };
        if !std::mem::replace(&mut self.is_leaving, true) {
            out.set_timer(Timer::Kafka(Alarm::Shutdown), cx.config().resignation_timeout());
            let to = cx.node_list().name(successor).to_owned();
            self.step_raft(cx, sim_engine::Event::Admin(raft::Admin::Transfer { to }), out);
        }
    }

    fn on_request(&mut self, cx: &mut Cx<'_>, caller: Caller, request: Api, out: &mut Out) {
        let log_end = self.log().last_index();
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
            Api::BrokerRegistration { incarnation, previous_epoch } => {
                let applicant = Applicant { broker: caller.node(), incarnation, previous_epoch };
                active.sessions.register(cx, &mut active.decisions, applicant, out)
            }
            Api::BrokerHeartbeat(heartbeat) => {
                let report = (caller.node(), heartbeat);
                active.sessions.renew(cx, &mut active.decisions, report, log_end, out)
            }
            Api::ElectLeaders(election) => {
                Ok(Api::ElectLeadersResponse(active.decisions.hold(election)))
            }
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
        active.await_rebalance(cx, out);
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
        let led_term = (standing.leads && !self.is_leaving).then_some(standing.epoch);
        if let Some(active) = self.active.take_if(|active| Some(active.epoch) != led_term) {
            out.emit_now(Fact::ControllerResigned);
            let waiting = active.responses.iter().map(|deferred| &deferred.caller);
            for caller in waiting.chain(active.fetches.values()) {
                caller.refuse(Error::NotController(self.server().leader()), out);
            }
        }
        if self.is_leaving && !standing.leads && self.server().leader().is_some() {
            return out.halt();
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
    fn new(cx: &Cx<'_>, epoch: u64, topic: &Topic, committed: &Metadata, out: &mut Out) -> Self {
        let mut decisions = Decisions::new(topic.clone(), Rules::of(cx), committed.clone());
        decisions.elect_leaders();
        let sessions = Sessions::new(cx, &decisions, out);
        out.set_timer(Timer::Kafka(Alarm::MetadataWait), cx.config().metadata_wait());
        out.set_timer(Timer::Kafka(Alarm::CreateTopic), cx.config().session_timeout());
        out.emit_now(Fact::ControllerElected { controller_epoch: epoch });
        Self {
            epoch,
            decisions,
            sessions,
            awaits_rebalance: false,
            responses: Vec::new(),
            fetches: VecMap::new(),
        }
    }

    fn on_alarm(&mut self, cx: &Cx<'_>, alarm: Alarm, out: &mut Out) {
        match alarm {
            Alarm::BrokerSession => {
                self.sessions.expire(cx, &mut self.decisions, out);
                self.sessions.await_expiry(cx, out);
            }
            Alarm::CreateTopic => self.decisions.stop_waiting(),
            Alarm::MetadataWait => {
                out.explain_wait(|| Some(waits::for_new_record()));
                self.answer_fetches(None, out);
                out.set_timer(Timer::Kafka(Alarm::MetadataWait), cx.config().metadata_wait());
            }
            Alarm::Rebalance if self.awaits_rebalance => {
                self.awaits_rebalance = false;
                self.decisions.hold(Election::Preferred);
            }
            _ => {}
        }
    }

    /// `maybeScheduleNextBalancePartitionLeaders`: the interval begins with the imbalance.
    fn await_rebalance(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let config = cx.config();
        if config.auto_leader_rebalance && !self.awaits_rebalance && self.decisions.is_imbalanced()
        {
            self.awaits_rebalance = true;
            out.set_timer(Timer::Kafka(Alarm::Rebalance), config.leader_imbalance_check_interval);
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
