//! The broker that holds `/controller` (`KafkaController`): it watches the znodes of the brokers,
//! writes those of the partitions, and sends the result to each broker.
//!
//! Kafka makes each write conditional on the controller epoch, in a transaction. `zab` has none, so
//! this controller ends with its session instead, which excludes the same writes.

use std::sync::Arc;

use sim_engine::{Duration, NodeId, VecMap};

use super::announce;
use super::decisions::{Decisions, Rules};
use crate::kafka::admin::Election;
use crate::kafka::channel::{Caller, Channel, Heard};
use crate::kafka::facts::Fact;
use crate::kafka::message::{Api, Error};
use crate::kafka::metadata::{Metadata, MetadataRecord, Subject};
use crate::kafka::mutants::KEEP_FAILED_LEADER;
use crate::kafka::roles::Line;
use crate::kafka::timers::{Alarm, Timer};
use crate::kafka::topic::{Partition, Topic};
use crate::kafka::{Cx, Event, Out};
use crate::zab::{Path, Znode};
use crate::znodes::Znodes;

const REBALANCE: Timer = Timer::Kafka(Alarm::Rebalance);
/// The time from taking office to the first check for preferred leaders.
const FIRST_REBALANCE: Duration = Duration::secs(5);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::kafka) struct ZookeeperController {
    epoch: u64,
    topic: Topic,
    /// What ZooKeeper has confirmed. Its offset counts the changes.
    stored: Arc<Metadata>,
    /// `None` while the state is read.
    decisions: Option<Decisions>,
    /// The broker epochs in the znodes that exist.
    live: VecMap<NodeId, u64>,
    /// The decisions and the responses that wait for ZooKeeper.
    unconfirmed: Vec<MetadataRecord>,
    responses: Vec<Response>,
    peers: VecMap<NodeId, Peer>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Response {
    caller: Caller,
    body: Api,
}

/// A live broker.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Peer {
    broker_epoch: u64,
    channel: Channel,
    /// The offset of the metadata that it has answered, or that is on its way.
    sent: Option<u64>,
}

impl ZookeeperController {
    pub(in crate::kafka) fn new(epoch: u64, topic: &Topic, znodes: &mut Znodes) -> Self {
        let controller = Self {
            epoch,
            topic: topic.clone(),
            stored: Arc::new(Metadata::new(topic)),
            decisions: None,
            live: VecMap::new(),
            unconfirmed: Vec::new(),
            responses: Vec::new(),
            peers: VecMap::new(),
        };
        controller.watch_brokers(znodes);
        for partition in topic.partitions() {
            znodes.read(Path::of(Subject::Partition(partition).key()));
        }
        controller
    }

    /// Reads all of them, so that brokers whose sessions end together are not elected.
    pub(in crate::kafka) fn watch_brokers(&self, znodes: &mut Znodes) {
        for broker in &self.topic.brokers {
            znodes.watch(Path::of(Subject::Broker(*broker).key()));
        }
    }

    pub(in crate::kafka) fn on_read(&mut self, subject: Subject, znode: Option<Znode>) {
        match (subject, znode) {
            (Subject::Broker(broker), Some(znode)) => {
                self.live.insert(broker, znode.value.cast_unsigned());
            }
            (Subject::Broker(broker), None) => {
                self.live.remove(&broker);
            }
            (Subject::Partition(_), Some(znode)) => {
                Arc::make_mut(&mut self.stored).apply(&subject.record(znode.value, &self.topic));
            }
            (Subject::Partition(_), None) => {}
        }
    }

    pub(in crate::kafka) const fn epoch(&self) -> u64 {
        self.epoch
    }

    pub(in crate::kafka) fn on_request(
        &mut self,
        caller: Caller,
        request: &Api,
        znodes: &mut Znodes,
    ) {
        let body = self.decide(caller.node(), request).unwrap_or_else(Api::Error);
        self.responses.retain(|earlier| !caller.supersedes(earlier.caller));
        self.responses.push(Response { caller, body });
        self.write_decisions(znodes);
    }

    fn decide(&mut self, broker: NodeId, request: &Api) -> Result<Api, Error> {
        let decisions = self.decisions.as_mut().ok_or(Error::NotController(None))?;
        match *request {
            Api::AlterPartition(ref proposal) => {
                decisions.alter(proposal).map(Box::new).map(Api::AlterPartitionResponse)
            }
            Api::ElectLeaders(election) => Ok(Api::ElectLeadersResponse(decisions.hold(election))),
            Api::ControlledShutdown { broker_epoch } => {
                if decisions.metadata.live_epoch(broker) != Some(broker_epoch) {
                    return Err(Error::StaleBrokerEpoch);
                }
                decisions.begin_shutdown(broker);
                let is_replicated = |led: Partition| self.topic.replicas(led).len() > 1;
                let still_leads = decisions.led_by(broker).any(is_replicated);
                Ok(Api::ControlledShutdownResponse { still_leads })
            }
            _ => unreachable!("{request:?} is no request to a controller"),
        }
    }

    pub(in crate::kafka) fn on_alarm(
        &mut self,
        cx: &Cx<'_>,
        alarm: Alarm,
        znodes: &mut Znodes,
        out: &mut Out,
    ) {
        let Some(decisions) = &mut self.decisions else { return };
        match alarm {
            Alarm::CreateTopic => decisions.stop_waiting(),
            Alarm::Rebalance => {
                decisions.hold(Election::Preferred);
                out.set_timer(REBALANCE, cx.config().leader_imbalance_check_interval);
            }
            _ => {}
        }
        self.write_decisions(znodes);
    }

    /// Goes on once ZooKeeper has answered all calls.
    pub(in crate::kafka) fn advance(
        &mut self,
        cx: &mut Cx<'_>,
        znodes: &mut Znodes,
        out: &mut Out,
    ) {
        if !znodes.is_idle() {
            return;
        }
        if self.decisions.is_some() {
            self.publish(cx, out);
        }
        self.decide_on_brokers(cx, out);
        self.write_decisions(znodes);
        if znodes.is_idle() {
            self.publish(cx, out);
        }
    }

    fn decide_on_brokers(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let Some(decisions) = &mut self.decisions else { return self.take_over(cx, out) };
        let is_known = |broker: &NodeId| {
            decisions.metadata.live_epoch(*broker) == self.live.get(broker).copied()
        };
        let changed: Vec<NodeId> =
            self.topic.brokers.iter().copied().filter(|id| !is_known(id)).collect();
        if changed.is_empty() {
            return;
        }
        if cx.mutant(KEEP_FAILED_LEADER) {
            for (broker, epoch) in self.live.iter().filter(|(id, _)| changed.contains(id)) {
                decisions.set_fenced(*broker, true);
                decisions.register(*broker, *epoch, 0);
                decisions.set_fenced(*broker, false);
            }
            return decisions.elect_leaders();
        }
        // A broker with another epoch has failed and started again.
        for broker in &changed {
            decisions.set_fenced(*broker, true);
        }
        decisions.elect_leaders();
        for (broker, epoch) in self.live.iter().filter(|(broker, _)| changed.contains(broker)) {
            decisions.register(*broker, *epoch, 0);
            decisions.set_fenced(*broker, false);
        }
        decisions.elect_leaders();
    }

    /// ZooKeeper does not tell which brokers have restarted while there was no controller.
    fn take_over(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let mut decisions =
            Decisions::new(self.topic.clone(), Rules::of(cx), (*self.stored).clone());
        for (broker, epoch) in self.live.iter() {
            decisions.register(*broker, *epoch, 0);
            decisions.set_fenced(*broker, false);
        }
        for registration in decisions.take_records() {
            Arc::make_mut(&mut self.stored).apply(&registration);
        }
        decisions.elect_leaders();
        self.decisions = Some(decisions);
        out.emit_now(Fact::MetadataLoaded);
        out.set_timer(Timer::Kafka(Alarm::CreateTopic), cx.config().session_timeout());
        if cx.config().auto_leader_rebalance {
            out.set_timer(REBALANCE, FIRST_REBALANCE);
        }
    }

    fn write_decisions(&mut self, znodes: &mut Znodes) {
        let Some(decisions) = &mut self.decisions else { return };
        for record in decisions.take_records() {
            if let MetadataRecord::Partition(_, state) = &record {
                // The first partition epoch has version 0.
                let version = state.partition_epoch.checked_sub(2);
                znodes.write(Path::of(record.subject().key()), record.value(&self.topic), version);
            }
            self.unconfirmed.push(record);
        }
    }

    fn publish(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        for record in std::mem::take(&mut self.unconfirmed) {
            announce(cx, &self.topic, &self.stored, &record, out);
            let stored = Arc::make_mut(&mut self.stored);
            stored.apply(&record);
            stored.offset += 1;
        }
        for Response { caller, body } in self.responses.drain(..) {
            caller.respond(body, out);
        }
        self.peers.retain(|broker, peer| {
            let is_live = self.stored.live_epoch(*broker) == Some(peer.broker_epoch);
            if !is_live {
                peer.channel.close(out);
            }
            is_live
        });
        for &broker in &self.topic.brokers {
            let Some(broker_epoch) = self.stored.live_epoch(broker) else { continue };
            let channel = Channel::new(Line::Control(broker));
            let peer =
                self.peers.entry(broker).or_insert(Peer { broker_epoch, channel, sent: None });
            peer.update(cx, broker, self.epoch, &self.stored, out);
        }
    }

    /// Processes an event of the channel to a broker.
    pub(in crate::kafka) fn on_peer(
        &mut self,
        cx: &mut Cx<'_>,
        broker: NodeId,
        event: Event,
        out: &mut Out,
    ) {
        let Some(peer) = self.peers.get_mut(&broker) else { return };
        match peer.channel.step(cx, event, out) {
            // A refusal is final, and only ZooKeeper can end the office.
            Some(Heard::Response(_) | Heard::Due) => {
                peer.update(cx, broker, self.epoch, &self.stored, out);
            }
            Some(Heard::Failure { .. }) => {
                peer.sent = None;
                peer.channel.pause(cx.config().controller_backoff(), out);
            }
            Some(Heard::Sent | Heard::Closed) | None => {}
        }
    }

    pub(in crate::kafka) fn resign(mut self, out: &mut Out) {
        out.emit_now(Fact::ControllerResigned);
        for Response { caller, .. } in self.responses {
            caller.refuse(Error::NotController(None), out);
        }
        for (_, peer) in self.peers.iter_mut() {
            peer.channel.close(out);
        }
    }
}

impl Peer {
    fn update(
        &mut self,
        cx: &mut Cx<'_>,
        broker: NodeId,
        controller_epoch: u64,
        image: &Arc<Metadata>,
        out: &mut Out,
    ) {
        if !self.channel.is_idle() || self.sent == Some(image.offset) {
            return;
        }
        self.sent = Some(image.offset);
        let broker_epoch = self.broker_epoch;
        let request =
            Api::LeaderAndIsr { controller_epoch, broker_epoch, image: Arc::clone(image) };
        let config = cx.config();
        self.channel.request(cx, broker, request, config.broker_request_timeout, out);
        self.channel.limit_setup(config.setup_limit(config.controller_socket_timeout), out);
    }
}
