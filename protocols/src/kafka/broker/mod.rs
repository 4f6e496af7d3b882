//! A broker: its replicas, and its connection to the controller (`ReplicaManager`).

mod flushes;
mod follower;
mod isr;
mod leader;
mod lifecycle;
mod member;
mod replica;
mod shutdown;
mod view;

pub(super) use replica::Replica;
pub(super) use view::cells;

use std::sync::Arc;

use sim_engine::{NodeId, Ticket};

use self::flushes::Flushes;
use self::leader::Leader;
use self::lifecycle::Lifecycle;
use self::member::ZookeeperMember;
use self::shutdown::Phase;
use super::admin::KafkaCommand;
use super::channel::{Caller, line_of};
use super::commands::Forwarder;
use super::config::{Acks, Mode, share};
use super::disk::{Delta, Disk, Log};
use super::facts::Fact;
use super::message::{Api, Error, Message};
use super::metadata::Metadata;
use super::roles::Line;
use super::timers::{Alarm, Timer};
use super::topic::{Partition, Topic};
use super::{Cx, Event, Out};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Broker {
    host: Host,
    replicas: Vec<Replica>,
    membership: Membership,
    forwarder: Forwarder,
    /// The names of all nodes, for tables.
    names: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Membership {
    Kraft(Box<Lifecycle>),
    Zookeeper(Box<ZookeeperMember>),
}

/// What the parts of a broker share.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Host {
    id: NodeId,
    phase: Phase,
    topic: Topic,
    /// Includes the writes that are not synced.
    disk: Disk,
    flushes: Flushes,
    image: Arc<Metadata>,
    controller: Option<NodeId>,
    /// Only with KRaft.
    broker_epoch: Option<u64>,
}

/// A step of a replica.
struct Turn<'a, 'b> {
    cx: &'a mut Cx<'b>,
    host: &'a mut Host,
    out: &'a mut Out,
}

impl Host {
    fn log(&self, partition: Partition) -> &Log {
        &self.disk.replicas[partition.index()].log
    }
}

impl Broker {
    pub(super) fn boot(cx: &Cx<'_>, disk: &Disk) -> Self {
        let topic = Topic::new(cx.config(), cx.node_list());
        let mut disk = disk.clone();
        let mut replicas = Vec::new();
        for partition in topic.partitions() {
            let stored = disk.open(partition);
            if topic.replicas(partition).contains(&cx.id()) {
                replicas
                    .push(Replica::new(partition, stored.checkpoint.min(stored.log.last_index())));
            }
        }
        let (membership, phase) = match cx.config().mode {
            Mode::Kraft => {
                (Membership::Kraft(Box::new(Lifecycle::boot(cx, disk.clean_stop))), Phase::Starting)
            }
            Mode::Zookeeper => {
                (Membership::Zookeeper(Box::new(ZookeeperMember::boot(cx, &disk))), Phase::Running)
            }
        };
        let host = Host {
            id: cx.id(),
            phase,
            flushes: Flushes::new(&topic),
            image: Arc::new(Metadata::new(&topic)),
            topic,
            disk,
            controller: None,
            broker_epoch: None,
        };
        let names = cx.node_list().iter().map(|(_, node_spec)| node_spec.name.clone()).collect();
        Self { host, replicas, membership, forwarder: Forwarder::new(), names }
    }

    pub(super) const fn topic(&self) -> &Topic {
        &self.host.topic
    }

    pub(super) fn log(&self, partition: Partition) -> &Log {
        self.host.log(partition)
    }

    pub(super) fn replicas(&self) -> &[Replica] {
        &self.replicas
    }

    pub(super) fn replica(&self, partition: Partition) -> Option<&Replica> {
        self.replicas.iter().find(|replica| replica.partition() == partition)
    }

    /// The epoch in which ZooKeeper has made it the controller.
    pub(super) fn controller_epoch(&self) -> Option<u64> {
        let Membership::Zookeeper(member) = &self.membership else { return None };
        member.office()
    }

    pub(super) fn step(&mut self, cx: &mut Cx<'_>, event: Event, out: &mut Out) {
        match event {
            // A broker exits when its last log directory fails.
            Event::DiskFailed => return out.halt(),
            Event::Synced(ticket) => self.on_synced(cx, ticket, out),
            Event::Timer(shutdown::DEADLINE) => self.on_deadline(out),
            Event::Admin(command) => self.on_command(cx, command, out),
            Event::Received { link, message: Message::Kafka { id, body } } if !link.is_dialed() => {
                self.on_request(cx, Caller { link, id }, body, out);
            }
            event if self.host.phase.has_logs_open() => self.work(cx, event, out),
            event => {
                if let Membership::Zookeeper(member) = &mut self.membership {
                    member.step(cx, &mut self.host, event, out);
                }
            }
        }
        self.advance_shutdown(cx, out);
    }

    fn on_synced(&mut self, cx: &mut Cx<'_>, ticket: Ticket, out: &mut Out) {
        if self.host.phase == Phase::Flushing(ticket) {
            self.on_logs_closed(cx, out);
        } else if let Some(partition) = self.host.flushes.complete(ticket, out)
            && let Some(replica) = find(&mut self.replicas, partition)
        {
            replica.resume(&mut Turn { cx, host: &mut self.host, out });
        }
    }

    fn on_command(&mut self, cx: &mut Cx<'_>, command: KafkaCommand, out: &mut Out) {
        match command.election() {
            None => self.begin_shutdown(cx, out),
            Some(election) if self.host.phase.is_serving() => {
                self.forwarder.forward(cx, election, self.host.controller, out);
            }
            Some(election) => {
                let reply = Error::NotListening.code();
                out.emit_now(Fact::CommandAnswered { command: election.command(), reply });
            }
        }
    }

    /// Processes the timers of a broker, and the responses to its requests.
    fn work(&mut self, cx: &mut Cx<'_>, event: Event, out: &mut Out) {
        let line = line_of(&event);
        let mut turn = Turn { cx, host: &mut self.host, out };
        match (line, event) {
            (Some(line @ (Line::Leader(partition) | Line::Proposal(partition))), event) => {
                if let Some(replica) = find(&mut self.replicas, partition) {
                    replica.on_channel(&mut turn, line, event);
                }
            }
            (Some(Line::Admin), event) => self.forwarder.step(cx, self.host.controller, event, out),
            (_, Event::Timer(Timer::Kafka(Alarm::FetchWait(held)))) => {
                if let Some(leader) = leader_of(&mut self.replicas, held.partition) {
                    leader.release_fetch(&mut turn, NodeId::new(held.follower));
                }
            }
            (_, Event::Timer(Timer::Kafka(Alarm::IsrExpiration))) => {
                for leader in self.replicas.iter_mut().filter_map(Replica::leader_mut) {
                    leader.shrink_isr(&mut turn);
                }
                await_isr_expiration(cx, out);
            }
            (_, Event::Timer(Timer::Kafka(Alarm::Checkpoint))) => {
                self.checkpoint(out);
                out.set_timer(Timer::Kafka(Alarm::Checkpoint), cx.config().checkpoint_interval);
            }
            (_, Event::Timer(Timer::Kafka(Alarm::WriteBack))) => self.write_back(cx, out),
            (_, event) => {
                if matches!(event, Event::Started) {
                    self.start(cx, out);
                }
                let controller = self.host.controller;
                match &mut self.membership {
                    Membership::Kraft(lifecycle) => lifecycle.step(cx, &mut self.host, event, out),
                    Membership::Zookeeper(member) => member.step(cx, &mut self.host, event, out),
                }
                self.show_metadata(cx, controller, out);
            }
        }
    }

    fn start(&mut self, cx: &Cx<'_>, out: &mut Out) {
        if self.host.disk.clean_stop.is_some() {
            out.persist(&mut self.host.disk, Delta::CleanStop(None));
        }
        await_isr_expiration(cx, out);
        out.set_timer(Timer::Kafka(Alarm::WriteBack), cx.config().write_back_interval);
        out.set_timer(Timer::Kafka(Alarm::Checkpoint), cx.config().checkpoint_interval);
        if cx.incarnation() > 0 {
            for replica in &self.replicas {
                let partition = replica.partition();
                let end = self.log(partition).last_index();
                out.emit_now(Fact::LogLoaded {
                    partition,
                    end,
                    high_watermark: replica.high_watermark(),
                });
            }
        }
    }

    /// Kafka syncs this file but not the logs. A simulated sync covers the whole disk, so it is
    /// left to [`write_back`](Self::write_back).
    fn checkpoint(&mut self, out: &mut Out) {
        for replica in &self.replicas {
            if self.host.disk.open(replica.partition()).checkpoint != replica.high_watermark() {
                let delta = Delta::Checkpoint(replica.partition(), replica.high_watermark());
                out.persist_lazily(&mut self.host.disk, delta);
            }
        }
    }

    /// Includes a checkpoint, so that a power failure keeps the high watermark as far as the log.
    fn write_back(&mut self, cx: &Cx<'_>, out: &mut Out) {
        for replica in &self.replicas {
            let delta = Delta::Checkpoint(replica.partition(), replica.high_watermark());
            out.persist_in_background(&mut self.host.disk, delta);
        }
        out.set_timer(Timer::Kafka(Alarm::WriteBack), cx.config().write_back_interval);
    }

    /// Shows the replicas what the membership has learned.
    fn show_metadata(&mut self, cx: &mut Cx<'_>, old_controller: Option<NodeId>, out: &mut Out) {
        let image = Arc::clone(&self.host.image);
        let has_new_controller = self.host.controller != old_controller;
        let mut turn = Turn { cx, host: &mut self.host, out };
        for replica in &mut self.replicas {
            replica.adopt(&mut turn, image.partition(replica.partition()));
            if has_new_controller
                && let Some(leader) = replica.leader_mut()
                && leader.controller.is_idle()
            {
                leader.send_proposal(&mut turn);
            }
        }
    }

    fn on_request(&mut self, cx: &mut Cx<'_>, caller: Caller, request: Api, out: &mut Out) {
        let expects_nothing =
            matches!(request, Api::Produce { .. }) && cx.config().acks == Acks::Zero;
        if !self.host.phase.is_serving() {
            if expects_nothing {
                return out.close(caller.link);
            }
            return caller.refuse(Error::NotListening, out);
        }
        let partition = match &request {
            Api::Metadata => {
                return caller.respond(Api::MetadataResponse(Arc::clone(&self.host.image)), out);
            }
            Api::Produce { partition, .. } | Api::Consume { partition, .. } => *partition,
            Api::Fetch(fetch) => fetch.partition,
            _ => {
                let controller = self.host.controller;
                if let Membership::Zookeeper(member) = &mut self.membership {
                    member.on_request(cx, &mut self.host, caller, request, out);
                }
                return self.show_metadata(cx, controller, out);
            }
        };
        let mut turn = Turn { cx, host: &mut self.host, out };
        match (leader_of(&mut self.replicas, partition), request) {
            (Some(leader), Api::Produce { record, .. }) => {
                leader.produce(&mut turn, caller, record);
            }
            (Some(leader), Api::Consume { request, .. }) => {
                leader.consume(&mut turn, caller, request);
            }
            (Some(leader), Api::Fetch(fetch)) => leader.on_fetch(&mut turn, caller, fetch),
            // Only a closed connection tells a producer that expects no response.
            (None, _) if expects_nothing => out.close(caller.link),
            _ => caller.refuse(Error::NotLeader, out),
        }
    }
}

fn await_isr_expiration(cx: &Cx<'_>, out: &mut Out) {
    out.set_timer(Timer::Kafka(Alarm::IsrExpiration), share(cx.config().replica_lag_time_max, 2));
}

fn find(replicas: &mut [Replica], partition: Partition) -> Option<&mut Replica> {
    replicas.iter_mut().find(|replica| replica.partition() == partition)
}

fn leader_of(replicas: &mut [Replica], partition: Partition) -> Option<&mut Leader> {
    find(replicas, partition)?.leader_mut()
}
