//! The nodes that are not clients.

mod cache;
mod issuer;

pub use cache::Cache;
pub use issuer::Issuer;

use sim_engine::{Meaning, Never, NodeId, NodeView, Reply, RoleClass, Row, Standing};

use super::config::{LeaseConfig, LeaseRole};
use super::message::{Alarm, Fact, Message};
use crate::kit::{
    self, Answer, ClientOptions, EventOf, Machine, Only, READ, Request, Servers, Service, WRITE,
};
use crate::term::Term;

type Cx<'a> = kit::Cx<'a, Server>;
type Out = kit::Out<Server>;

/// A node that is not a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Server {
    /// The server with the values.
    Issuer(Issuer),
    /// A cache.
    Cache(Cache),
}

impl Service for Server {
    type Config = LeaseConfig;
    type Role = LeaseRole;
    type Message = Message;
    type Port = Never;
    type Timer = Alarm;
    type Durable = Machine;
    type Command = Only<{ READ | WRITE }>;
    type Admin = Never;
    type Fact = Fact;
    type Router = Servers;

    const HAS_CLIENT_TIMES: bool = true;

    fn boot(cx: &Cx<'_>, machine: &Machine) -> Self {
        match cx.node_spec().role {
            LeaseRole::Server {} => Self::Issuer(Issuer::new(machine.clone())),
            _ => Self::Cache(Cache::new(cx)),
        }
    }

    fn client(cx: &Cx<'_>) -> ClientOptions {
        let times = cx.config().client_times();
        cx.node_spec().role.client().map_or(times.into(), |it| it.options(times, cx.node_list()))
    }

    fn step(&mut self, cx: &mut Cx<'_>, event: EventOf<Self>, out: &mut Out) {
        match self {
            Self::Issuer(issuer) => issuer.step(cx, &event, out),
            Self::Cache(cache) => cache.step(cx, event, out),
        }
    }

    fn standing(&self) -> Standing {
        let (role, class, epoch) = match self {
            Self::Issuer(it) if it.delays_writes() => ("delaying", RoleClass::Candidate, 2),
            Self::Issuer(_) => ("server", RoleClass::Follower, 0),
            Self::Cache(it) if it.items().next().is_some() => ("holder", RoleClass::Leader, 1),
            Self::Cache(_) => ("cache", RoleClass::Follower, 0),
        };
        Standing { role, class, leads: false, epoch }
    }

    fn view(&self) -> NodeView {
        let items: Vec<String> = match self {
            Self::Issuer(issuer) => issuer.items().map(|item| item.to_string()).collect(),
            Self::Cache(cache) => cache.items().map(ToString::to_string).collect(),
        };
        let values = if items.is_empty() { "–".to_owned() } else { items.join(" ") };
        let mut rows = vec![Row::plain("values", values)];
        match self {
            Self::Issuer(issuer) => {
                let waits: Vec<String> = issuer.waits().map(Term::end_text).collect();
                rows.extend(
                    (!waits.is_empty()).then(|| Row::plain("lease ends", waits.join(", "))),
                );
            }
            Self::Cache(cache) => rows.extend(cache.last_lease().map(|it| it.row("lease ends"))),
        }
        NodeView { cells: Vec::new(), rows }
    }

    fn meanings(&self) -> Vec<Meaning> {
        match self {
            Self::Issuer(issuer) => issuer.meanings(),
            Self::Cache(cache) => cache.meanings(),
        }
    }

    fn wait(&self, cx: &Cx<'_>, alarm: Alarm) -> Option<sim_engine::Wait> {
        alarm.wait(cx.config())
    }
}

fn respond(client: NodeId, request: &Request, reply: Reply, out: &mut Out) {
    out.send(client, Message::Response(request.respond(Answer::Applied(reply))));
}
