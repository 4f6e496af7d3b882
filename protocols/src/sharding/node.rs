//! The coordinator and the servers as one type, and their appearance in figures.

use sim_engine::{Event, Key, Meaning, Never, NodeView, RoleClass, Row, Standing};

use super::admin::Admin;
use super::client::CachedMap;
use super::config::ShardingConfig;
use super::coordinator::Coordinator;
use super::facts::Fact;
use super::message::{Alarm, Message};
use super::roles::Role;
use super::server::Server;
use super::state::{Disk, listed};
use crate::kit::{self, ClientOptions, EventOf, Only, READ, Service, WRITE};

pub(super) type Cx<'a> = kit::Cx<'a, Host>;
pub(super) type Out = kit::Out<Host>;

/// A node that is no client.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Host {
    /// The coordinator.
    Coordinator(Coordinator),
    /// A server.
    Server(Server),
}

impl Host {
    const fn disk(&self) -> &Disk {
        let (Self::Coordinator(Coordinator { disk, .. }) | Self::Server(Server { disk, .. })) =
            self;
        disk
    }
}

impl Service for Host {
    type Config = ShardingConfig;
    type Role = Role;
    type Message = Message;
    type Port = Never;
    type Timer = Alarm;
    type Durable = Disk;
    type Command = Only<{ READ | WRITE }>;
    type Admin = Admin;
    type Fact = Fact;
    type Router = CachedMap;

    const HAS_CLIENT_TIMES: bool = true;

    fn client(cx: &Cx<'_>) -> ClientOptions {
        cx.config().client_times().into()
    }

    fn boot(cx: &Cx<'_>, disk: &Disk) -> Self {
        let disk = disk.clone();
        match cx.node_spec().role {
            Role::Coordinator {} => Self::Coordinator(Coordinator { disk, ..Default::default() }),
            _ => Self::Server(Server::boot(cx, disk)),
        }
    }

    fn step(&mut self, cx: &mut Cx<'_>, event: EventOf<Self>, out: &mut Out) {
        match (self, event) {
            (_, Event::DiskFailed) => out.halt(),
            (Self::Coordinator(coordinator), event) => coordinator.step(cx, event, out),
            (Self::Server(server), event) => server.step(cx, event, out),
        }
    }

    fn standing(&self) -> Standing {
        let (role, class) = match self {
            Self::Coordinator(_) => ("coordinator", RoleClass::Leader),
            Self::Server(it) if it.outgoing.is_empty() => ("server", RoleClass::Follower),
            Self::Server(_) => ("sending", RoleClass::Candidate),
        };
        let epoch = self.disk().plan.as_ref().map_or(0, |plan| plan.stage.version);
        Standing { role, class, leads: class == RoleClass::Leader, epoch }
    }

    fn shard_of(&self, _: &ShardingConfig, key: Key) -> Option<usize> {
        let owners = self.disk().plan.as_ref()?.committed().owners(key);
        owners.first().map(|owner| owner.index())
    }

    fn view(&self) -> NodeView {
        let keys = Row::plain("keys", listed(self.disk().keys.keys().copied(), 8));
        NodeView { cells: Vec::new(), rows: vec![keys] }
    }

    fn meanings(&self) -> Vec<Meaning> {
        match self {
            Self::Coordinator(_) => Vec::new(),
            Self::Server(server) => server.meanings(),
        }
    }

    fn wait(&self, cx: &Cx<'_>, alarm: Alarm) -> Option<sim_engine::Wait> {
        alarm.wait(cx.config())
    }
}
