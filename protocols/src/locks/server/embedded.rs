//! Nodes of Redis and ZooKeeper inside the nodes of a lock.

use std::sync::Arc;

use sim_engine::embed::{self, Embedding};
use sim_engine::{Durable, Event, LinkId, Node, NodeList};

use crate::locks::durable::{Delta, Disk};
use crate::locks::facts::Fact;
use crate::locks::message::Message;
use crate::locks::roles::{LockRole, Port, Timer, converted};
use crate::locks::{Cx, LockNode, Out};
use crate::redis::RedisNode;
use crate::zab::ZabNode;

/// A node of another protocol, with the node list of that protocol.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::locks) struct Embedded<N: Node> {
    pub(in crate::locks) node: N,
    node_list: Arc<NodeList<N::Role>>,
}

/// Embeds a protocol. `$part` is its variant in all enums, `$field` its field in all structs.
macro_rules! embedding {
    ($part:ident, $field:ident, $node:ty, $role:path) => {
        struct $part;

        impl Embedding for $part {
            type Host = LockNode;
            type Embedded = $node;

            fn message(&self, message: <$node as Node>::Message) -> Message {
                Message::$part(message)
            }
            fn port(&self, port: <$node as Node>::Port) -> Port {
                Port::$part(port)
            }
            fn timer(&self, timer: <$node as Node>::Timer) -> Timer {
                Timer::$part(timer)
            }
            fn delta(&self, delta: <<$node as Node>::Durable as Durable>::Delta) -> Delta {
                Delta::$part(delta)
            }
            fn fact(&self, fact: <$node as Node>::Fact) -> Fact {
                Fact::$part(fact)
            }
        }

        impl Embedded<$node> {
            pub(in crate::locks) fn boot(cx: &Cx<'_>, disk: &Disk) -> Self {
                let node_list = Arc::new(converted(cx.node_list(), $role));
                let node = embed::boot(cx, (&cx.config().$field, &*node_list), &disk.$field);
                Self { node, node_list }
            }

            /// Returns the event if it is one of the embedded node.
            pub(in crate::locks) fn event(event: Event<LockNode>) -> Option<Event<$node>> {
                let own = |LinkId { peer, port, dialer }| match port {
                    Port::$part(port) => Some(LinkId { peer, port, dialer }),
                    _ => None,
                };
                Some(match event {
                    Event::Started => Event::Started,
                    Event::Received { link, message: Message::$part(message) } => {
                        Event::Received { link: own(link)?, message }
                    }
                    Event::LinkUp(link) => Event::LinkUp(own(link)?),
                    Event::LinkDown { link, why } => Event::LinkDown { link: own(link)?, why },
                    Event::Timer(Timer::$part(timer)) => Event::Timer(timer),
                    Event::Synced(ticket) => Event::Synced(ticket),
                    Event::DiskFailed => Event::DiskFailed,
                    _ => return None,
                })
            }

            pub(in crate::locks) fn step(
                &mut self,
                cx: &mut Cx<'_>,
                event: Event<$node>,
                out: &mut Out,
            ) {
                let mut inner = cx.nested(&cx.config().$field, &*self.node_list);
                embed::step(&$part, &mut self.node, &mut inner, event, out);
            }
        }
    };
}

embedding!(Redis, redis, RedisNode, LockRole::in_redis);
embedding!(Zookeeper, zookeeper, ZabNode, LockRole::in_zookeeper);
