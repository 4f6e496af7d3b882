//! A joint configuration: decisions need a majority of the old voters and one of the new ones.

use sim_engine::{EventId, Instant, NodeId};

use super::facts;
use super::scene::Scene;

/// The fact with which a node reports its configuration.
const CHANGE: &str = "members-changed";

/// The only joint configuration of a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Joint<'a> {
    /// The first event in which a node uses it.
    pub(super) begin: EventId,
    pub(crate) old: &'a [NodeId],
    pub(crate) new: &'a [NodeId],
}

impl<'a> Joint<'a> {
    pub(super) fn of(scene: &Scene<'a>) -> Option<Self> {
        let mut joint = facts::named(scene, CHANGE).filter(|it| !it.nodes("old").is_empty());
        let first = joint.next()?;
        let (old, new) = (first.nodes("old"), first.nodes("new"));
        let is_only = joint.all(|it| (it.nodes("old"), it.nodes("new")) == (old, new));
        is_only.then_some(Self { begin: first.event.id, old, new })
    }

    /// The configurations to which a node belongs.
    pub(crate) fn membership(&self, node: NodeId) -> Option<&'static str> {
        match (self.old.contains(&node), self.new.contains(&node)) {
            (true, true) => Some("old and new"),
            (true, false) => Some("old"),
            (false, true) => Some("new"),
            (false, false) => None,
        }
    }

    /// True if a node uses this configuration at a time.
    pub(crate) fn is_used(&self, scene: &Scene<'_>, node: NodeId, at: Instant) -> bool {
        let last = facts::named(scene, CHANGE).filter(|it| it.of == node && it.at <= at).last();
        last.is_some_and(|change| change.nodes("old") == self.old)
    }
}
