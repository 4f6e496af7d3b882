//! The nodes that are no clients.

use sim_engine::{Detail, Key, LedShards, Meaning, Node, NodeView, RoleClass, Standing};

use super::admin::KafkaCommand;
use super::broker::{Broker, cells};
use super::client::Connector;
use super::config::{KafkaConfig, Mode};
use super::controller::QuorumController;
use super::disk::Disk;
use super::facts::Fact;
use super::message::Message;
use super::roles::{KafkaRole, Port};
use super::timers::{Alarm, Timer};
use super::{Cx, Event, Out, Zookeeper, waits};
use crate::embedded::Embedded;
use crate::kit::{APPEND, ClientOptions, ClientTimes, Only, READ, Service, WRITE};
use crate::zab::{Tree, ZabNode};

/// A broker or a node of the quorum.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server(Process);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Process {
    Broker(Box<Broker>),
    Controller(Box<QuorumController>),
    Zookeeper(Embedded<ZabNode>),
}

impl Server {
    pub(super) fn broker(&self) -> Option<&Broker> {
        if let Process::Broker(broker) = &self.0 { Some(broker) } else { None }
    }

    pub(super) fn controller(&self) -> Option<&QuorumController> {
        if let Process::Controller(controller) = &self.0 { Some(controller) } else { None }
    }

    pub(super) fn zookeeper_server(&self) -> Option<&ZabNode> {
        if let Process::Zookeeper(server) = &self.0 { Some(&server.node) } else { None }
    }

    /// The tree of a ZooKeeper server that serves clients.
    pub(super) fn tree(&self) -> Option<&Tree> {
        self.zookeeper_server()?.server()?.served_tree()
    }
}

/// ZooKeeper hands nothing over when it stops, and knows no partitions.
fn command_zookeeper(command: KafkaCommand, out: &mut Out) {
    match command.election() {
        Some(election) => {
            let command = election.command();
            out.emit_now(Fact::CommandAnswered { command, reply: "not a broker" });
        }
        None => out.halt(),
    }
}

impl Service for Server {
    type Config = KafkaConfig;
    type Role = KafkaRole;
    type Message = Message;
    type Port = Port;
    type Timer = Timer;
    type Durable = Disk;
    type Command = Only<{ READ | WRITE | APPEND }>;
    type Admin = KafkaCommand;
    type Fact = Fact;
    type Router = Connector;

    fn client(cx: &Cx<'_>) -> ClientOptions {
        let settings = cx.node_spec().role.client().cloned().unwrap_or_default();
        let client_give_up = settings.give_up.unwrap_or(cx.config().delivery_timeout());
        // The connector repeats requests by itself.
        let times = ClientTimes { client_retry: client_give_up.times(2), client_give_up };
        ClientOptions { times, ..settings.options(times, cx.node_list()) }
    }

    fn boot(cx: &Cx<'_>, disk: &Disk) -> Self {
        Self(match (&cx.node_spec().role, cx.config().mode) {
            (KafkaRole::Quorum {}, Mode::Kraft) => {
                Process::Controller(Box::new(QuorumController::boot(cx, disk)))
            }
            (KafkaRole::Quorum {}, Mode::Zookeeper) => {
                let config = cx.config().zookeeper();
                let role = KafkaRole::in_zookeeper;
                Process::Zookeeper(Embedded::boot(cx, &config, role, &disk.zookeeper))
            }
            _ => Process::Broker(Box::new(Broker::boot(cx, disk))),
        })
    }

    fn step(&mut self, cx: &mut Cx<'_>, event: Event, out: &mut Out) {
        match &mut self.0 {
            Process::Broker(broker) => broker.step(cx, event, out),
            Process::Controller(controller) => controller.step(cx, event, out),
            Process::Zookeeper(zookeeper) => {
                if let Event::Admin(command) = event {
                    command_zookeeper(command, out);
                } else if let Some(event) = Zookeeper::event(event) {
                    zookeeper.step(&Zookeeper, cx, &cx.config().zookeeper(), event, out);
                    out.revise_waits(|wait| waits::of_zookeeper(cx.config(), wait));
                }
            }
        }
    }

    fn reread(&mut self, disk: &Disk) {
        if let Process::Zookeeper(zookeeper) = &mut self.0 {
            zookeeper.node.reread(&disk.zookeeper);
        }
    }

    /// Only a broker leads, so that `leader` selects the leader of the first partition.
    fn standing(&self) -> Standing {
        let idle = |role, class| Standing { role, class, leads: false, epoch: 0 };
        match &self.0 {
            Process::Broker(broker) => broker.standing(),
            Process::Controller(own) if own.is_active() => idle("controller", RoleClass::Follower),
            Process::Controller(_) => idle("standby", RoleClass::Observer),
            Process::Zookeeper(_) => idle("zookeeper", RoleClass::Observer),
        }
    }

    fn wait(&self, cx: &Cx<'_>, timer: Timer) -> Option<sim_engine::Wait> {
        matches!(timer, Timer::Kafka(Alarm::FetchWait(_))).then(|| waits::held_fetch(cx.config()))
    }

    fn term_of_office(&self, office: &str) -> Option<u64> {
        let controller_epoch = match &self.0 {
            Process::Broker(broker) => broker.controller_epoch(),
            Process::Controller(controller) => controller.epoch(),
            Process::Zookeeper(_) => None,
        };
        if office == "controller" { controller_epoch } else { None }
    }

    fn view(&self) -> NodeView {
        self.broker().map(Broker::view).unwrap_or_default()
    }

    fn details(&self) -> Vec<(&'static str, Detail)> {
        self.broker().map(Broker::details).unwrap_or_default()
    }

    fn meanings(&self) -> Vec<Meaning> {
        match &self.0 {
            Process::Broker(broker) => broker.meanings(),
            Process::Controller(own) if own.is_active() => {
                vec![Meaning::Part("controller"), Meaning::ShownAs("active")]
            }
            Process::Controller(_) => vec![Meaning::Part("controller")],
            Process::Zookeeper(_) => vec![Meaning::Part("ZooKeeper")],
        }
    }

    fn shard_of(&self, _: &KafkaConfig, key: Key) -> Option<usize> {
        Some(self.broker()?.topic().partition_of(key).index())
    }

    fn led_shards(&self) -> Option<impl Iterator<Item = LedShards>> {
        self.broker()?.led_partitions()
    }

    fn disk_view(disk: &Disk) -> Option<NodeView> {
        let first = disk.replicas.first()?;
        Some(NodeView { cells: cells(&first.log, first.checkpoint), rows: Vec::new() })
    }
}
