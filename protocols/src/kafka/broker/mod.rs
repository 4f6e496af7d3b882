//! A broker: its replicas, and its connection to the controller (`ReplicaManager`).

mod follower;
mod isr;
mod leader;
mod lifecycle;
mod member;
mod replica;
mod view;

pub(super) use replica::Replica;
pub(super) use view::cells;

use std::sync::Arc;

use sim_engine::NodeId;

use self::leader::Leader;
use self::lifecycle::Lifecycle;
use self::member::ZookeeperMember;
use super::channel::{Caller, line_of};
use super::config::{Acks, Mode, share};
use super::disk::{Delta, Disk, Entry, Log};
use super::facts::Fact;
use super::message::{Api, Error, Message};
use super::metadata::Metadata;
use super::roles::Line;
use super::timers::{Alarm, Timer};
use super::topic::{Partition, Topic};
use super::{Cx, Event, Out};
use crate::kit::to_u64;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Broker {
    host: Host,
    replicas: Vec<Replica>,
    membership: Membership,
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
    topic: Topic,
    /// Includes the writes that are not synced.
    disk: Disk,
    /// By partition, the records since the last sync that `flush_interval_messages` has caused.
    unflushed: Vec<u64>,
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

impl Turn<'_, '_> {
    /// Kafka relies on replication: records stay in the page cache unless a setting forces a sync.
    fn append(&mut self, partition: Partition, records: Vec<Entry>) {
        let unflushed = &mut self.host.unflushed[partition.index()];
        *unflushed += to_u64(records.len());
        let delta = Delta::Append(partition, records);
        if self.cx.config().flush_interval_messages.is_some_and(|most| *unflushed >= most) {
            *unflushed = 0;
            self.out.persist(&mut self.host.disk, delta);
        } else {
            self.out.persist_lazily(&mut self.host.disk, delta);
        }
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
        let membership = match cx.config().mode {
            Mode::Kraft => Membership::Kraft(Box::new(Lifecycle::boot(cx))),
            Mode::Zookeeper => Membership::Zookeeper(Box::new(ZookeeperMember::boot(cx, &disk))),
        };
        let host = Host {
            unflushed: vec![0; disk.replicas.len()],
            image: Arc::new(Metadata::new(&topic)),
            topic,
            disk,
            controller: None,
            broker_epoch: None,
        };
        let names = cx.node_list().iter().map(|(_, node_spec)| node_spec.name.clone()).collect();
        Self { host, replicas, membership, names }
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

    pub(super) fn step(&mut self, cx: &mut Cx<'_>, event: Event, out: &mut Out) {
        let line = line_of(&event);
        let mut turn = Turn { cx, host: &mut self.host, out };
        match (line, event) {
            (Some(line @ (Line::Leader(partition) | Line::Proposal(partition))), event) => {
                if let Some(replica) = find(&mut self.replicas, partition) {
                    replica.on_channel(&mut turn, line, event);
                }
            }
            (None, Event::Received { link, message: Message::Kafka { id, body } }) => {
                self.on_request(cx, Caller { link, id }, body, out);
            }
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
            (_, Event::Timer(Timer::Kafka(Alarm::Checkpoint))) => self.checkpoint(cx, out),
            (_, Event::Timer(Timer::Kafka(Alarm::WriteBack))) => self.write_back(cx, out),
            // A broker exits when its last log directory fails.
            (_, Event::DiskFailed) => out.halt(),
            (_, Event::Synced(_)) => {}
            (_, event) => {
                if matches!(event, Event::Started) {
                    self.start(cx, out);
                }
                let controller = self.host.controller;
                match &mut self.membership {
                    Membership::Kraft(lifecycle) => lifecycle.step(cx, &mut self.host, event, out),
                    Membership::Zookeeper(member) => member.step(cx, &self.host.topic, event, out),
                }
                self.show_metadata(cx, controller, out);
            }
        }
    }

    fn start(&self, cx: &Cx<'_>, out: &mut Out) {
        await_isr_expiration(cx, out);
        out.set_timer(Timer::Kafka(Alarm::WriteBack), cx.config().write_back_interval);
        out.set_timer(Timer::Kafka(Alarm::Checkpoint), cx.config().checkpoint_interval);
        for replica in self.replicas.iter().filter(|_| cx.incarnation() > 0) {
            let partition = replica.partition();
            let end = self.log(partition).last_index();
            out.emit_now(Fact::LogLoaded {
                partition,
                end,
                high_watermark: replica.high_watermark(),
            });
        }
    }

    /// Kafka syncs this file but not the logs. A simulated sync covers the whole disk, so it is
    /// left to [`write_back`](Self::write_back).
    fn checkpoint(&mut self, cx: &Cx<'_>, out: &mut Out) {
        for replica in &self.replicas {
            if self.host.disk.open(replica.partition()).checkpoint != replica.high_watermark() {
                let delta = Delta::Checkpoint(replica.partition(), replica.high_watermark());
                out.persist_lazily(&mut self.host.disk, delta);
            }
        }
        out.set_timer(Timer::Kafka(Alarm::Checkpoint), cx.config().checkpoint_interval);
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
            if let Some(leader) = replica.leader_mut().filter(|_| has_new_controller) {
                leader.send_proposal(&mut turn);
            }
        }
    }

    fn on_request(&mut self, cx: &mut Cx<'_>, caller: Caller, request: Api, out: &mut Out) {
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
            (None, Api::Produce { .. }) if cx.config().acks == Acks::Zero => out.close(caller.link),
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
