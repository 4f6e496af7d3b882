//! The agent of a server or of an instance.

mod backoff;
mod catalog;
mod elections;
mod forwarder;
mod instance;
mod leadership;

use sim_engine::{NodeView, Standing};

pub(super) use self::catalog::{Server, in_raft};
use self::instance::Instance;
use super::config::ConsulConfig;
use super::facts::Fact;
use super::message::{Alarm, Message, Query, Timer};
use super::serf::Serf;
use super::{Cx, Event, Lookups, Out};
use crate::kit::{ClientOptions, ClientTimes, Only, READ, Service};
use crate::raft;
use crate::registry::{Admin, INSTANCE_STANDING, RegistryRole};

/// A server or an instance.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Agent {
    serf: Serf,
    kind: Kind,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Kind {
    Server(Box<Server>),
    Instance(Instance),
}

impl Agent {
    pub(super) fn catalog_server(&self) -> Option<&Server> {
        if let Kind::Server(server) = &self.kind { Some(server) } else { None }
    }
}

impl Service for Agent {
    type Config = ConsulConfig;
    type Role = RegistryRole;
    type Message = Message;
    type Port = ();
    type Timer = Timer;
    type Durable = raft::Durable;
    type Command = Only<READ>;
    type Admin = Admin;
    type Fact = Fact;
    type Router = Lookups;

    /// The agent ends a lookup before these, unless a server that runs never answers.
    fn client(cx: &Cx<'_>) -> ClientOptions {
        let limit = cx.config().call_time().times(2);
        ClientTimes { client_retry: limit, client_give_up: limit }.into()
    }

    fn boot(cx: &Cx<'_>, disk: &raft::Durable) -> Self {
        let kind = match cx.node_spec().role {
            RegistryRole::Server {} => Kind::Server(Box::new(Server::boot(cx, disk))),
            _ => Kind::Instance(Instance::new(cx)),
        };
        Self { serf: Serf::boot(cx), kind }
    }

    fn step(&mut self, cx: &mut Cx<'_>, event: Event, out: &mut Out) {
        let event = self.serf.step(cx, event, out);
        match (&mut self.kind, event) {
            (Kind::Server(server), Some(event)) => {
                // SWIM has probed the node since the run began, but Serf knows it only as it joins.
                if let Event::Received { message: Message::Call(rpc), .. } = &event
                    && rpc.query == Query::Register
                    && !server.has_registered(rpc.origin)
                {
                    self.serf.admit(rpc.origin);
                }
                server.step(cx, &self.serf, event, out);
            }
            (Kind::Server(server), None) => server.on_gossip(cx, &self.serf, out),
            (Kind::Instance(instance), Some(event)) => instance.step(cx, &self.serf, event, out),
            (Kind::Instance(instance), None) => instance.on_gossip(cx, &self.serf, out),
        }
    }

    fn standing(&self) -> Standing {
        self.catalog_server().map_or(INSTANCE_STANDING, Server::standing)
    }

    fn view(&self) -> NodeView {
        NodeView::default()
    }

    fn wait(&self, cx: &Cx<'_>, timer: Timer) -> Option<sim_engine::Wait> {
        let Timer::Consul(alarm) = timer else { return None };
        if alarm == Alarm::Election {
            return self.catalog_server()?.election_wait(cx);
        }
        alarm.wait(cx.config())
    }
}
