//! The nodes that are no clients.

mod assignments;
mod daemon;
mod file_system;
mod master;
mod region_server;
mod splits;
mod turn;

use sim_engine::{Key, LedShards, Node, NodeView, RoleClass, Standing};

use self::daemon::{Daemon, Process};
use self::file_system::FileSystem;
use self::region_server::RegionServer;
use super::admin::Admin;
use super::config::HbaseConfig;
use super::disk::Disk;
use super::facts::Fact;
use super::message::Message;
use super::roles::{HbaseRole, Port};
use super::state::Region;
use super::timers::{Alarm, Timer};
use super::{Cx, Event, Locator, Out, Zookeeper, waits};
use crate::embedded::Embedded;
use crate::kit::{ClientOptions, Only, READ, Service, WRITE};
use crate::zab::ZabNode;

/// A master, a RegionServer, HDFS or a ZooKeeper server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server(Kind);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Kind {
    Daemon(Box<Daemon>),
    Hdfs(Box<FileSystem>),
    Zookeeper(Embedded<ZabNode>),
}

impl Server {
    pub(super) fn zookeeper_server(&self) -> Option<&ZabNode> {
        if let Kind::Zookeeper(server) = &self.0 { Some(&server.node) } else { None }
    }

    pub(super) fn region_server(&self) -> Option<&RegionServer> {
        let Kind::Daemon(daemon) = &self.0 else { return None };
        if let Process::RegionServer(server) = &daemon.process { Some(server) } else { None }
    }
}

impl Service for Server {
    type Config = HbaseConfig;
    type Role = HbaseRole;
    type Message = Message;
    type Port = Port;
    type Timer = Timer;
    type Durable = Disk;
    type Command = Only<{ READ | WRITE }>;
    type Admin = Admin;
    type Fact = Fact;
    type Router = Locator;

    fn client(cx: &Cx<'_>) -> ClientOptions {
        cx.config().client_times().into()
    }

    fn boot(cx: &Cx<'_>, disk: &Disk) -> Self {
        let config = cx.config().zookeeper();
        Self(match cx.node_spec().role {
            HbaseRole::Master {} | HbaseRole::RegionServer {} => {
                Kind::Daemon(Box::new(Daemon::boot(cx, disk)))
            }
            HbaseRole::Hdfs {} => Kind::Hdfs(Box::new(FileSystem::new(disk.clone()))),
            HbaseRole::Zookeeper {} => {
                let server = Embedded::boot(cx, &config, HbaseRole::in_zookeeper, &disk.zookeeper);
                Kind::Zookeeper(server)
            }
            HbaseRole::Client {} => unreachable!("the kit starts clients"),
        })
    }

    fn step(&mut self, cx: &mut Cx<'_>, event: Event, out: &mut Out) {
        if let Event::Admin(command) = &event
            && !self.standing().leads
        {
            let reply = "it is not the active master".to_owned();
            return out.emit_now(Fact::CommandAnswered { command: command.to_string(), reply });
        }
        match &mut self.0 {
            Kind::Daemon(daemon) => daemon.step(cx, event, out),
            Kind::Hdfs(file_system) => file_system.step(cx, event, out),
            Kind::Zookeeper(zookeeper) => {
                if let Some(event) = Zookeeper::event(event) {
                    zookeeper.step(&Zookeeper, cx, &cx.config().zookeeper(), event, out);
                }
            }
        }
        out.revise_waits(|wait| waits::of_zookeeper(cx.config(), wait));
    }

    fn reread(&mut self, disk: &Disk) {
        match &mut self.0 {
            Kind::Daemon(_) => {}
            Kind::Hdfs(file_system) => file_system.disk.clone_from(disk),
            Kind::Zookeeper(zookeeper) => zookeeper.node.reread(&disk.zookeeper),
        }
    }

    /// `leader` selects the active master.
    fn standing(&self) -> Standing {
        let (role, class) = match &self.0 {
            Kind::Daemon(daemon) => match &daemon.process {
                Process::Master(master) => master.role(),
                Process::RegionServer(_) => ("online", RoleClass::Follower),
                Process::Stopped => ("stopped", RoleClass::Observer),
            },
            Kind::Hdfs(_) => ("hdfs", RoleClass::Observer),
            Kind::Zookeeper(_) => ("zookeeper", RoleClass::Observer),
        };
        let leads = class == RoleClass::Leader;
        Standing { role, class, leads, epoch: u64::from(leads) }
    }

    fn shard_of(&self, config: &HbaseConfig, row: Key) -> Option<usize> {
        Some(Region::of_row(config, row).0.into())
    }

    /// The times with two leaders or none are those of the regions of the table.
    fn led_shards(&self) -> Option<impl Iterator<Item = LedShards>> {
        let open = self.region_server().into_iter().flat_map(RegionServer::open_regions);
        let numbers = open.filter(|region| *region != Region::META).map(|region| region.0.into());
        Some(numbers.map(|number: u64| LedShards::new(number..number + 1)))
    }

    fn view(&self) -> NodeView {
        let rows = self.region_server().map(RegionServer::rows).unwrap_or_default();
        NodeView { cells: Vec::new(), rows }
    }

    fn wait(&self, cx: &Cx<'_>, timer: Timer) -> Option<sim_engine::Wait> {
        match (timer, &self.0) {
            (Timer::Hbase(Alarm::LeaseRecovery(server)), Kind::Hdfs(_)) => {
                Some(waits::for_lease_recovery(cx.config(), server.node()))
            }
            (Timer::Hbase(alarm), _) => alarm.wait(cx.config()),
            (Timer::Zookeeper(_), _) => None,
        }
    }
}
