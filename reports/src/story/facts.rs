//! The facts of a run, with their details by name.

use sim_engine::{Detail, EventKind, FactView, Instant, NodeId, TraceEvent};

use super::scene::{Fate, Message, Scene};

/// A fact with its event.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Fact<'a> {
    pub(crate) event: &'a TraceEvent,
    pub(crate) view: &'a FactView,
    pub(crate) at: Instant,
    /// The node that reports it.
    pub(crate) of: NodeId,
}

impl<'a> Fact<'a> {
    pub(super) fn new(event: &'a TraceEvent) -> Option<Self> {
        let EventKind::Fact(view) = &event.what else { return None };
        Some(Self { event, view, at: event.at, of: event.node? })
    }

    /// The nodes in a detail, or in a value of the caption.
    pub(crate) fn nodes(self, name: &str) -> &'a [NodeId] {
        let values = self.view.caption.iter().flat_map(|caption| &caption.values);
        match self.view.details.iter().chain(values).find(|(key, _)| *key == name) {
            Some((_, Detail::Nodes(nodes))) => nodes,
            Some((_, Detail::Node(node))) => std::slice::from_ref(node),
            Some(_) | None => &[],
        }
    }

    pub(crate) fn node(self, name: &str) -> Option<NodeId> {
        self.nodes(name).first().copied()
    }
}

pub(crate) fn all<'a>(scene: &Scene<'a>) -> impl Iterator<Item = Fact<'a>> + use<'a> {
    scene.events().filter_map(Fact::new)
}

pub(crate) fn named<'a>(scene: &Scene<'a>, name: &str) -> impl Iterator<Item = Fact<'a>> {
    all(scene).filter(move |fact| fact.view.name == name)
}

/// The facts that the receiver of a message reports on its arrival.
pub(crate) fn on_arrival<'a>(scene: &Scene<'a>, message: &Message<'_>) -> Vec<Fact<'a>> {
    let Fate::Arrived { at, event } = message.fate else { return Vec::new() };
    let later = scene.causes.range(event..).map(|(_, it)| *it).take_while(|it| it.at == at);
    later.filter(|it| it.cause == Some(event)).filter_map(Fact::new).collect()
}
