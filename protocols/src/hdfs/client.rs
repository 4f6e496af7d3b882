//! How a client finds the active NameNode (`ConfiguredFailoverProxyProvider`): by trying both.

use sim_engine::NodeId;

use super::roles::NAME_NODE;
use super::{Cx, Event, Out, Server};
use crate::kit::{ClientOptions, Next, Pending, Router, Servers, of_kind};

/// The NameNodes, and the one that the client asks.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct FailoverProxy(Servers);

impl Router<Server> for FailoverProxy {
    fn boot(cx: &Cx<'_>, options: &ClientOptions) -> Self {
        let name_nodes = of_kind(cx.node_list(), NAME_NODE).collect();
        Self(Servers::new(name_nodes, options.contact, options.keeps_contact))
    }

    fn begin(&mut self, _: &Pending) {
        self.0.begin();
    }

    fn send(&mut self, cx: &mut Cx<'_>, pending: &Pending, out: &mut Out) {
        self.0.send(cx, pending, out);
    }

    fn timed_out(&mut self, _: &Pending) {
        self.0.advance();
    }

    fn addressee(&self) -> Option<NodeId> {
        <Servers as Router<Server>>::addressee(&self.0)
    }

    fn is_refused(&self) -> bool {
        <Servers as Router<Server>>::is_refused(&self.0)
    }

    fn on_event(
        &mut self,
        cx: &mut Cx<'_>,
        pending: Option<&Pending>,
        event: Event,
        out: &mut Out,
    ) -> Next {
        self.0.on_event(cx, pending, event, out)
    }
}
