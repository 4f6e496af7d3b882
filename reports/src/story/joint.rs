//! A joint configuration: decisions need a majority of the old voters and one of the new ones.

use sim_engine::{EventId, Instant, Meaning, NodeId};

use super::facts::{self, Fact};
use super::scene::Scene;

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
        let all = facts::all(scene).filter_map(Self::begun_by);
        let mut joint = all.filter(|voters| !voters.old.is_empty());
        let first = joint.next()?;
        joint.all(|other| other.old == first.old && other.new == first.new).then_some(first)
    }

    /// The configuration that a fact reports. `old` is empty if it is not joint.
    fn begun_by(fact: Fact<'a>) -> Option<Self> {
        fact.meanings.iter().find_map(|meaning| match meaning {
            Meaning::UsesVoters { old, new } => Some(Self { begin: fact.event.id, old, new }),
            _ => None,
        })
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
        let earlier = facts::all(scene).filter(|fact| fact.of == node && fact.at <= at);
        earlier.filter_map(Joint::begun_by).last().is_some_and(|voters| voters.old == self.old)
    }
}
