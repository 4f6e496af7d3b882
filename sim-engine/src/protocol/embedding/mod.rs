//! Nodes inside other nodes: a *host* contains *embedded* nodes and executes their steps.
//!
//! A store with several groups of replicas on the same servers can reuse the protocol of a single
//! group: its server is a host with one embedded node per group. The embedded node is unchanged. It
//! has the id, clocks, random streams and mutant of its host, the settings and the node list that
//! the host provides, and shares process, disk and network with it.
//!
//! - [`Embedding`] converts messages, timers, writes and facts of an embedded node to those of its
//!   host. [`boot`] and [`step`] use it to execute the node.
//! - [`Projection`] is the opposite direction. [`PerEmbedded`] uses it to check the invariants of
//!   an embedded node.
//!
//! The effects of a host and of its embedded nodes form one list, in the order in which they were
//! produced. A reply of one embedded node therefore waits for earlier writes of the others, and one
//! sync covers the writes of all.
//!
//! # Examples
//!
//! A counter, and a host with two of them:
//!
//!
//! ```
//! use sim_engine::embed::{self, Embedding};
//! use sim_engine::{
//!     Duration, Effects, Event, Never, Node, NodeId, NodeList, NodeSpec, NodeView, Payload,
//!     RoleClass, Simulation, Spec, Standing, StepContext,
//! };
//!
//! #[derive(Clone, Debug, PartialEq, Eq, Hash)]
//! struct Count;
//! #[derive(Clone, Debug, PartialEq, Eq, Hash)]
//! struct Counter(u64);
//! /// A message between two hosts: the index of the counter, and its message.
//! #[derive(Clone, Debug, PartialEq, Eq, Hash)]
//! struct Labeled(usize, Count);
//! #[derive(Clone, Debug, PartialEq, Eq, Hash)]
//! struct Pair([Counter; 2]);
//! # impl std::fmt::Display for Count {
//! #     fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result { Ok(()) }
//! # }
//! # impl std::fmt::Display for Labeled {
//! #     fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result { Ok(()) }
//! # }
//! # impl Payload for Count {
//! #     fn kind(&self) -> &'static str { "Count" }
//! #     fn bytes(&self) -> u32 { 8 }
//! #     fn epoch(&self) -> Option<u64> { None }
//! # }
//! # impl Payload for Labeled {
//! #     fn kind(&self) -> &'static str { "Count" }
//! #     fn bytes(&self) -> u32 { 9 }
//! #     fn epoch(&self) -> Option<u64> { None }
//! # }
//!
//! impl Node for Counter {
//! #   type Config = ();
//! #   type Role = ();
//!     type Message = Count;
//! #   type Port = Never;
//! #   type Timer = Never;
//! #   type Durable = ();
//! #   type Command = Never;
//! #   type Admin = Never;
//! #   type Fact = Never;
//!     // ...
//!     fn boot(_: &StepContext<'_, Self>, _: &()) -> Self {
//!         Counter(0)
//!     }
//!
//!     fn step(
//!         &mut self,
//!         _: &mut StepContext<'_, Self>,
//!         event: Event<Self>,
//!         out: &mut Effects<Self>,
//!     ) {
//!         if let Event::Message { from, message: Count } = event {
//!             self.0 += 1;
//!             if self.0 < 5 {
//!                 out.send(from, Count);
//!             }
//!         }
//!     }
//! #   fn standing(&self) -> Standing {
//! #       Standing { role: "counter", class: RoleClass::Follower, leads: false, epoch: 0 }
//! #   }
//! #   fn view(&self) -> NodeView { NodeView::default() }
//! }
//!
//! /// The index of a counter in its pair.
//! struct Index(usize);
//!
//! impl Embedding for Index {
//!     type Host = Pair;
//!     type Embedded = Counter;
//!
//!     fn message(&self, message: Count) -> Labeled {
//!         Labeled(self.0, message)
//!     }
//!     fn port(&self, port: Never) -> Never { port }
//!     fn timer(&self, timer: Never) -> Never { timer }
//!     fn delta(&self, delta: Never) -> Never { delta }
//!     fn fact(&self, fact: Never) -> Never { fact }
//! }
//!
//! impl Node for Pair {
//! #   type Config = ();
//! #   type Role = ();
//!     type Message = Labeled;
//! #   type Port = Never;
//! #   type Timer = Never;
//! #   type Durable = ();
//! #   type Command = Never;
//! #   type Admin = Never;
//! #   type Fact = Never;
//!     // ...
//!     fn boot(cx: &StepContext<'_, Self>, _: &()) -> Self {
//!         Pair([0, 1].map(|_| embed::boot(cx, (cx.config(), cx.node_list()), &())))
//!     }
//!
//!     fn step(
//!         &mut self,
//!         cx: &mut StepContext<'_, Self>,
//!         event: Event<Self>,
//!         out: &mut Effects<Self>,
//!     ) {
//!         let (config, nodes) = (cx.config(), cx.node_list());
//!         match event {
//!             Event::Started if cx.id() == NodeId::new(0) => {
//!                 out.send(NodeId::new(1), Labeled(0, Count));
//!                 out.send(NodeId::new(1), Labeled(1, Count));
//!             }
//!             Event::Message { from, message: Labeled(index, message) } => {
//!                 let event = Event::Message { from, message };
//!                 let mut inner = cx.nested(config, nodes);
//!                 embed::step(&Index(index), &mut self.0[index], &mut inner, event, out);
//!             }
//!             _ => {}
//!         }
//!     }
//! #   fn standing(&self) -> Standing {
//! #       Standing { role: "pair", class: RoleClass::Follower, leads: false, epoch: 0 }
//! #   }
//! #   fn view(&self) -> NodeView { NodeView::default() }
//! }
//!
//! # let node = |name: &str| NodeSpec {
//! #     name: name.to_owned(), kind: "pair".to_owned(), role: (), place: None, is_client: false,
//! # };
//! let nodes = NodeList::new(vec![node("one"), node("two")]);
//! let spec: Spec<Pair> = Spec::new(42, (), nodes, Duration::secs(1));
//! // For each of the two counters, nine messages are sent until one of the hosts has counted to 5.
//! assert_eq!(Simulation::new(spec).run().0.messages.delivered, 2 * 9);
//! ```

mod projection;

pub use projection::{PerEmbedded, Projection};

use crate::id::Ticket;
use crate::protocol::node::{Durable, Effect, Effects, Event, LinkId, Node, NodeList, StepContext};
use crate::rng::{Rng, RngPurpose};

/// Converts what an embedded node produces to the types of its host, usually by adding which
/// embedded node produced it.
pub trait Embedding {
    /// The host.
    type Host: Node;
    /// The embedded node.
    type Embedded: Node;

    /// Converts a message.
    fn message(&self, message: <Self::Embedded as Node>::Message) -> <Self::Host as Node>::Message;
    /// Converts the port of a link.
    fn port(&self, port: <Self::Embedded as Node>::Port) -> <Self::Host as Node>::Port;
    /// Converts a timer. Its slot must not be used by the host or by another embedded node.
    fn timer(&self, timer: <Self::Embedded as Node>::Timer) -> <Self::Host as Node>::Timer;
    /// Converts a write.
    fn delta(&self, delta: DeltaOf<Self::Embedded>) -> DeltaOf<Self::Host>;
    /// Converts a fact.
    fn fact(&self, fact: <Self::Embedded as Node>::Fact) -> <Self::Host as Node>::Fact;
}

/// A change of a node's durable state.
pub(crate) type DeltaOf<N> = <<N as Node>::Durable as Durable>::Delta;

/// The settings and the node list of an embedded node. The list must contain the same nodes as the
/// list of the host; only their roles may differ.
pub type EmbeddedContext<'a, G> = (&'a <G as Node>::Config, &'a NodeList<<G as Node>::Role>);

/// Starts an embedded node from its part of the host's durable state.
pub fn boot<H: Node, G: Node>(
    cx: &StepContext<'_, H>,
    (config, node_list): EmbeddedContext<'_, G>,
    durable: &G::Durable,
) -> G {
    // `Node::boot` has only shared access to the context and cannot draw random numbers.
    let mut choices = Rng::new(0, RngPurpose::Choice, cx.id.number());
    let mut nonces = 0;
    let choices = &mut choices;
    let nonces = &mut nonces;
    let StepContext { id, now, clock, incarnation, mutant, .. } = *cx;
    G::boot(
        &StepContext { id, config, node_list, now, clock, incarnation, mutant, choices, nonces },
        durable,
    )
}

/// Passes one event to an embedded node and appends its effects, converted, to those of the host.
/// Returns the tickets of its writes. The host receives [`Event::Synced`] for them and must forward
/// it.
pub fn step<E: Embedding>(
    embedding: &E,
    embedded: &mut E::Embedded,
    cx: &mut StepContext<'_, E::Embedded>,
    event: Event<E::Embedded>,
    out: &mut Effects<E::Host>,
) -> Vec<Ticket> {
    let mut effects = out.nested();
    embedded.step(cx, event, &mut effects);
    out.adopt(effects, |effect| convert_effect(embedding, effect))
}

/// Like [`step`], for a host that is also a client of its embedded node. Returns the datagrams
/// that this node addresses to the host's own id. They pass no network and wait for no disk.
pub fn step_as_client<E: Embedding>(
    embedding: &E,
    embedded: &mut E::Embedded,
    cx: &mut StepContext<'_, E::Embedded>,
    event: Event<E::Embedded>,
    out: &mut Effects<E::Host>,
) -> Vec<<E::Embedded as Node>::Message> {
    let mut effects = out.nested();
    embedded.step(cx, event, &mut effects);
    let replies = effects.take_datagrams(cx.id);
    out.adopt(effects, |effect| convert_effect(embedding, effect));
    replies
}

/// Converts an effect. The numbers of client operations are the same for both nodes.
fn convert_effect<E: Embedding>(e: &E, effect: Effect<E::Embedded>) -> Effect<E::Host> {
    let link = |link: LinkId<<E::Embedded as Node>::Port>| link.map_port(|port| e.port(port));
    match effect {
        Effect::Send { to, message } => Effect::Send { to, message: e.message(message) },
        Effect::SendNow { to, message } => Effect::SendNow { to, message: e.message(message) },
        Effect::Transmit { link: on, message } => {
            Effect::Transmit { link: link(on), message: e.message(message) }
        }
        Effect::TransmitNow { link: on, message } => {
            Effect::TransmitNow { link: link(on), message: e.message(message) }
        }
        Effect::Dial { to, port } => Effect::Dial { to, port: e.port(port) },
        Effect::Close(on) => Effect::Close(link(on)),
        Effect::SetTimer { timer, after } => Effect::SetTimer { timer: e.timer(timer), after },
        Effect::CancelTimer(timer) => Effect::CancelTimer(e.timer(timer)),
        Effect::Persist { delta, force, ticket } => {
            Effect::Persist { delta: e.delta(delta), force, ticket }
        }
        Effect::Finish { op, ending } => Effect::Finish { op, ending },
        Effect::Emit(fact) => Effect::Emit(e.fact(fact)),
        Effect::EmitNow(fact) => Effect::EmitNow(e.fact(fact)),
        Effect::Halt => Effect::Halt,
    }
}
