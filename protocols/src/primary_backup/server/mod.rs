//! The nodes that are not clients.

mod manager;
mod primary;
mod replica;

pub use manager::Manager;
pub use replica::Replica;

use sim_engine::{Event, Meaning, Never, NodeView, Standing};

use super::config::{BackupConfig, BackupRole};
use super::facts::Fact;
use super::message::{Alarm, Message};
use super::state::Disk;
use crate::kit::{self, ClientOptions, EventOf, Only, READ, Servers, Service, WRITE};

type Cx<'a> = kit::Cx<'a, Server>;
type Out = kit::Out<Server>;

/// A node that is not a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Server {
    /// A primary or backup.
    Replica(Replica),
    /// The configuration manager.
    Manager(Manager),
}

impl Service for Server {
    type Config = BackupConfig;
    type Role = BackupRole;
    type Message = Message;
    type Port = Never;
    type Timer = Alarm;
    type Durable = Disk;
    type Command = Only<{ READ | WRITE }>;
    type Admin = Never;
    type Fact = Fact;
    type Router = Servers;

    const HAS_CLIENT_TIMES: bool = true;

    fn client(cx: &Cx<'_>) -> ClientOptions {
        let times = cx.config().client_times();
        cx.node_spec().role.client().map_or(times.into(), |it| it.options(times, cx.node_list()))
    }

    fn boot(cx: &Cx<'_>, disk: &Disk) -> Self {
        match cx.node_spec().role {
            BackupRole::Manager {} => Self::Manager(Manager::new(cx, disk.clone())),
            _ => Self::Replica(Replica::new(cx, disk.clone())),
        }
    }

    fn step(&mut self, cx: &mut Cx<'_>, event: EventOf<Self>, out: &mut Out) {
        match (self, event) {
            // The state on disk is unknown. It is read again after the restart.
            (_, Event::DiskFailed) => out.halt(),
            (Self::Replica(replica), event) => replica.step(cx, event, out),
            (Self::Manager(manager), event) => manager.step(cx, event, out),
        }
    }

    fn standing(&self) -> Standing {
        match self {
            Self::Replica(replica) => replica.standing(),
            Self::Manager(manager) => manager.standing(),
        }
    }

    fn view(&self) -> NodeView {
        match self {
            Self::Replica(replica) => replica.view(),
            Self::Manager(manager) => manager.view(),
        }
    }

    fn meanings(&self) -> Vec<Meaning> {
        match self {
            Self::Replica(replica) => replica.meanings(),
            Self::Manager(manager) => manager.meanings(),
        }
    }

    fn disk_view(disk: &Disk) -> Option<NodeView> {
        Some(NodeView { cells: disk.cells(0), rows: Vec::new() })
    }

    fn wait(&self, cx: &Cx<'_>, alarm: Alarm) -> Option<sim_engine::Wait> {
        alarm.wait(cx.config())
    }
}
