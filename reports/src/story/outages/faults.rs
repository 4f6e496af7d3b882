//! The faults that can hold up a message, a timer or a sync.

use sim_engine::{FaultView, Instant, Meaning, NodeId, NodePart};

use super::reason::{Kind, Reason};
use crate::story::Scene;

/// A message on the way to the end of an outage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Hop {
    pub(super) from: NodeId,
    pub(super) to: NodeId,
}

impl Hop {
    pub(super) const fn back(self) -> Self {
        Self { from: self.to, to: self.from }
    }
}

/// A fault, or the time in which a node is down.
#[derive(Clone, Debug)]
pub(super) struct Hindrance<'a> {
    pub(super) from: Instant,
    /// [`Instant::NEVER`] if it does not end.
    pub(super) to: Instant,
    pub(super) reason: Reason,
    what: What<'a>,
}

#[derive(Clone, Copy, Debug)]
enum What<'a> {
    Down(NodeId),
    Fault(&'a FaultView, &'a [Meaning]),
}

pub(super) fn all<'a>(scene: &Scene<'a>) -> Vec<Hindrance<'a>> {
    let downs = scene.downs.iter().map(|down| {
        let state = if down.is_crash { "{node} is down" } else { "{node} has not started" };
        Hindrance {
            from: down.from,
            to: down.to.unwrap_or(Instant::NEVER),
            reason: Reason::of_node(scene, Kind::Fault, down.node, state),
            what: What::Down(down.node),
        }
    });
    let faults = scene.conditions.iter().filter_map(|fault| {
        let began = scene.causes.get(&fault.event)?;
        Some(Hindrance {
            from: fault.from,
            to: fault.to.unwrap_or(Instant::NEVER),
            reason: Reason::of_fault(scene, began, fault.view),
            what: What::Fault(fault.view, scene.trace.meanings(began)),
        })
    });
    downs.chain(faults).collect()
}

impl Hindrance<'_> {
    pub(super) fn overlaps(&self, from: Instant, to: Instant) -> bool {
        self.from < to && from < self.to
    }

    pub(super) fn is_down(&self, node: NodeId) -> bool {
        matches!(self.what, What::Down(down) if down == node)
    }

    pub(super) fn affects(&self, node: NodeId, wanted: NodePart) -> bool {
        matches!(self.what, What::Fault(&FaultView::Node { node: own, part, .. }, _)
            if own == node && part == wanted)
    }

    /// Returns `true` if no message is processed on this way.
    pub(super) fn stops(&self, Hop { from, to }: Hop) -> bool {
        match self.what {
            What::Fault(FaultView::Partition { groups }, _) => {
                let side = |node| groups.iter().position(|group| group.contains(&node));
                side(from) != side(to)
            }
            What::Fault(cut @ FaultView::Cut { .. }, _) => cut.cuts(from, to),
            What::Fault(..) => self.affects(to, NodePart::Pause),
            What::Down(node) => node == to,
        }
    }

    /// Returns `true` if a message on this way can be late or lost.
    pub(super) fn may_delay(&self, hop: Hop) -> bool {
        let What::Fault(_, meanings) = self.what else { return false };
        let has = |nodes: &Option<Vec<NodeId>>, node: NodeId| {
            nodes.as_ref().is_none_or(|nodes| nodes.contains(&node))
        };
        let is_on_link = |meaning: &Meaning| match meaning {
            Meaning::HoldsUp { from, to } => has(from, hop.from) && has(to, hop.to),
            _ => false,
        };
        meanings.iter().any(is_on_link) || self.affects(hop.to, NodePart::Processor)
    }
}
