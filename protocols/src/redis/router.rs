//! How clients reach a master: by its address, or by asking Sentinels.

use sim_engine::{Operation, Row, Wait};

use super::client::SingleConnection;
use super::cluster::ClusterConnections;
use super::roles::RedisRole;
use super::sentinel::MasterConnection;
use super::{Cx, EventOf, Instance, Out};
use crate::kit::{ClientOptions, Next, Pending, Router, Service, wait_for_reply};

/// The connections of a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Connections {
    /// To one server.
    Single(SingleConnection),
    /// To the master that a Sentinel names.
    Master(MasterConnection),
    /// To the masters of a cluster.
    Cluster(ClusterConnections),
}

/// Calls the method of the variant.
macro_rules! delegate {
    ($router:expr, $inner:ident => $call:expr) => {
        match $router {
            Connections::Single($inner) => $call,
            Connections::Master($inner) => $call,
            Connections::Cluster($inner) => $call,
        }
    };
}

impl Router<Instance> for Connections {
    fn boot(cx: &Cx<'_>, options: &ClientOptions) -> Self {
        match &cx.node_spec().role {
            RedisRole::Client(settings) if settings.asks_sentinels => {
                Self::Master(MasterConnection::boot(cx, options))
            }
            _ if cx.config().cluster.enabled => {
                Self::Cluster(ClusterConnections::boot(cx, options))
            }
            _ => Self::Single(SingleConnection::boot(cx, options)),
        }
    }

    fn begin(&mut self, pending: &Pending) {
        // Only the key selects the server, and a request has none for a custom operation.
        let mut pending = *pending;
        if let Some(key) = pending.request.operation.deleted_key() {
            pending.request.operation = Operation::Read { key };
        }
        delegate!(self, it => it.begin(&pending));
    }

    fn send(&mut self, cx: &mut Cx<'_>, pending: &Pending, out: &mut Out) {
        delegate!(self, it => it.send(cx, pending, out));
    }

    fn on_event(
        &mut self,
        cx: &mut Cx<'_>,
        pending: Option<&Pending>,
        event: EventOf,
        out: &mut Out,
    ) -> Next {
        delegate!(self, it => it.on_event(cx, pending, event, out))
    }

    fn wait(&self, cx: &Cx<'_>, _: <Instance as Service>::Timer) -> Option<Wait> {
        let timeout = cx.config().client_connect_timeout?;
        let dialed = match self {
            Self::Single(it) => it.dialing.node(),
            Self::Master(it) => it.dialed(),
            Self::Cluster(it) => it.dialing.node(),
        };
        Some(wait_for_reply(dialed?).by_time("client_connect_timeout", timeout))
    }

    fn rows(&self) -> Vec<Row> {
        delegate!(self, it => it.rows())
    }
}
