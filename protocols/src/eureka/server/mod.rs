//! The nodes that are no clients.

mod instance;
mod leases;
mod peers;
mod registry;

use sim_engine::{Never, NodeView, Standing};

use self::instance::Instance;
pub(super) use self::registry::Server;
use super::config::EurekaConfig;
use super::facts::Fact;
use super::message::{Alarm, Message};
use super::{Cache, Cx, Event, Out};
use crate::kit::{ClientOptions, ClientTimes, Only, READ, Service};
use crate::registry::{Admin, INSTANCE_STANDING, RegistryRole};

/// A server or an instance.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Process(Kind);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Kind {
    Server(Box<Server>),
    Instance(Instance),
}

impl Process {
    pub(super) fn registry(&self) -> Option<&Server> {
        if let Kind::Server(server) = &self.0 { Some(server) } else { None }
    }
}

impl Service for Process {
    type Config = EurekaConfig;
    type Role = RegistryRole;
    type Message = Message;
    type Port = Never;
    type Timer = Alarm;
    type Durable = ();
    type Command = Only<READ>;
    type Admin = Admin;
    type Fact = Fact;
    type Router = Cache;

    fn client(_: &Cx<'_>) -> ClientOptions {
        ClientTimes::default().into()
    }

    fn boot(cx: &Cx<'_>, (): &()) -> Self {
        Self(match cx.node_spec().role {
            RegistryRole::Server {} => Kind::Server(Box::new(Server::new(cx))),
            _ => Kind::Instance(Instance::new(cx)),
        })
    }

    fn step(&mut self, cx: &mut Cx<'_>, event: Event, out: &mut Out) {
        match &mut self.0 {
            Kind::Server(server) => server.step(cx, event, out),
            Kind::Instance(instance) => instance.step(cx, event, out),
        }
    }

    fn standing(&self) -> Standing {
        self.registry().map_or(INSTANCE_STANDING, Server::standing)
    }

    fn view(&self) -> NodeView {
        NodeView { cells: Vec::new(), rows: self.registry().map(Server::rows).unwrap_or_default() }
    }

    fn wait(&self, cx: &Cx<'_>, alarm: Alarm) -> Option<sim_engine::Wait> {
        alarm.wait(cx.config())
    }
}
