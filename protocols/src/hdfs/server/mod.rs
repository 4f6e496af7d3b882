//! The nodes that are no clients.

mod backlog;
mod failover;
mod journal;
mod machine;
mod name_node;
#[cfg(test)]
mod tests;

use sim_engine::{Meaning, Node, NodeView, RoleClass, Standing};

use self::journal::JournalNode;
use self::machine::Machine;
pub(super) use self::name_node::NameNode;
use super::admin::Admin;
use super::config::HdfsConfig;
use super::disk::Disk;
use super::facts::Fact;
use super::message::Message;
use super::roles::{HdfsRole, Port};
use super::timers::Timer;
use super::{Cx, Event, FailoverProxy, Out, Zookeeper, waits};
use crate::embedded::Embedded;
use crate::kit::{APPEND, ClientOptions, Only, READ, Service, WRITE};
use crate::zab::ZabNode;

/// The machine of a NameNode, a JournalNode or a ZooKeeper server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server(Kind);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Kind {
    Machine(Box<Machine>),
    Journal(Box<JournalNode>),
    Zookeeper(Embedded<ZabNode>),
}

impl Server {
    /// The NameNode, unless it is down or hangs.
    pub(super) fn name_node(&self) -> Option<&NameNode> {
        if let Kind::Machine(machine) = &self.0 { machine.name_node() } else { None }
    }

    pub(super) fn zookeeper_server(&self) -> Option<&ZabNode> {
        if let Kind::Zookeeper(server) = &self.0 { Some(&server.node) } else { None }
    }

    /// True if a command has killed the NameNode or made it hang.
    pub(super) fn needs_administrator(&self) -> bool {
        matches!(&self.0, Kind::Machine(machine) if machine.needs_administrator())
    }
}

impl Service for Server {
    type Config = HdfsConfig;
    type Role = HdfsRole;
    type Message = Message;
    type Port = Port;
    type Timer = Timer;
    type Durable = Disk;
    type Command = Only<{ READ | WRITE | APPEND }>;
    type Admin = Admin;
    type Fact = Fact;
    type Router = FailoverProxy;

    const HAS_CLIENT_TIMES: bool = true;

    fn client(cx: &Cx<'_>) -> ClientOptions {
        let settings = cx.node_spec().role.client().cloned().unwrap_or_default();
        settings.options(cx.config().client_times(), cx.node_list())
    }

    fn boot(cx: &Cx<'_>, disk: &Disk) -> Self {
        Self(match cx.node_spec().role {
            HdfsRole::NameNode {} => Kind::Machine(Box::new(Machine::boot(cx, disk))),
            HdfsRole::JournalNode {} => Kind::Journal(Box::new(JournalNode::boot(disk))),
            HdfsRole::Zookeeper {} => {
                let config = cx.config().zookeeper();
                Kind::Zookeeper(Embedded::boot(
                    cx,
                    &config,
                    HdfsRole::in_zookeeper,
                    &disk.zookeeper,
                ))
            }
            HdfsRole::Client(_) => unreachable!("the kit starts clients"),
        })
    }

    fn step(&mut self, cx: &mut Cx<'_>, event: Event, out: &mut Out) {
        match &mut self.0 {
            Kind::Machine(machine) => machine.step(cx, event, out),
            _ if matches!(event, Event::Admin(_)) => out.emit_now(Fact::CommandIgnored),
            Kind::Journal(journal) => journal.step(cx, event, out),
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
            Kind::Machine(_) => {}
            Kind::Journal(journal) => journal.reread(disk),
            Kind::Zookeeper(zookeeper) => zookeeper.node.reread(&disk.zookeeper),
        }
    }

    /// Only a NameNode leads, so that `leader` selects the active one.
    fn standing(&self) -> Standing {
        let idle = |role, class, epoch| Standing { role, class, leads: false, epoch };
        match &self.0 {
            Kind::Machine(machine) => {
                let stopped = idle("stopped", RoleClass::Observer, 0);
                machine.name_node().map_or(stopped, NameNode::standing)
            }
            Kind::Journal(journal) => {
                idle("journal", RoleClass::Follower, journal.promised_epoch())
            }
            Kind::Zookeeper(_) => idle("zookeeper", RoleClass::Observer, 0),
        }
    }

    fn view(&self) -> NodeView {
        let rows = match &self.0 {
            Kind::Machine(machine) => machine.name_node().map(NameNode::rows).unwrap_or_default(),
            Kind::Journal(journal) => return journal.view(),
            Kind::Zookeeper(_) => Vec::new(),
        };
        NodeView { cells: Vec::new(), rows }
    }

    fn meanings(&self) -> Vec<Meaning> {
        match self.0 {
            Kind::Journal(_) => {
                vec![Meaning::Positions { name: "txid", first: 1 }, Meaning::EntriesAreFinalized]
            }
            Kind::Machine(_) | Kind::Zookeeper(_) => Vec::new(),
        }
    }

    fn disk_view(disk: &Disk) -> Option<NodeView> {
        (disk.journal.promised_epoch > 0).then(|| disk.journal.view())
    }

    fn wait(&self, cx: &Cx<'_>, timer: Timer) -> Option<sim_engine::Wait> {
        let Timer::Hdfs(alarm) = timer else { return None };
        alarm.wait(cx.config())
    }
}
