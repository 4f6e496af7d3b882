//! Settings for some links. The newest setting of a link applies.

use crate::id::NodeId;

/// A set of links, by senders and receivers. No node has a link to itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Scope {
    /// The senders; all if absent.
    from: Option<Vec<NodeId>>,
    /// The receivers; all if absent.
    to: Option<Vec<NodeId>>,
}

impl Scope {
    pub(crate) fn new(from: Option<&[NodeId]>, to: Option<&[NodeId]>) -> Self {
        Self { from: from.map(<[_]>::to_vec), to: to.map(<[_]>::to_vec) }
    }

    /// The links among these nodes.
    pub(crate) fn among(nodes: &[NodeId]) -> Self {
        Self::new(Some(nodes), Some(nodes))
    }

    /// The senders and the receivers.
    pub(crate) fn into_ends(self) -> (Option<Vec<NodeId>>, Option<Vec<NodeId>>) {
        (self.from, self.to)
    }

    fn covers(&self, from: NodeId, to: NodeId) -> bool {
        self.from.as_ref().is_none_or(|nodes| nodes.contains(&from))
            && self.to.as_ref().is_none_or(|nodes| nodes.contains(&to))
    }

    /// The links of this set in a network with this number of nodes.
    pub(crate) fn links(&self, node_count: u16) -> Vec<(NodeId, NodeId)> {
        let all: Vec<NodeId> = (0..node_count).map(NodeId::new).collect();
        let from = self.from.as_ref().unwrap_or(&all);
        let to = self.to.as_ref().unwrap_or(&all);
        let pairs = from.iter().flat_map(|from| to.iter().map(|to| (*from, *to)));
        pairs.filter(|(from, to)| from != to).collect()
    }
}

/// The settings, oldest first; `None` where a setting was removed.
#[derive(Clone, Debug)]
pub(crate) struct Scoped<T>(Vec<(Scope, Option<T>)>);

impl<T> Default for Scoped<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<T> Scoped<T> {
    /// Sets a value, which overrides older ones.
    pub(crate) fn set(&mut self, scope: Scope, value: T) {
        // An older value for the same links never applies again.
        self.0.retain(|(old, _)| *old != scope);
        self.0.push((scope, Some(value)));
    }

    /// Removes the setting of these links.
    pub(crate) fn unset(&mut self, scope: Scope) {
        if !self.is_empty() {
            self.0.retain(|(old, _)| *old != scope);
            self.0.push((scope, None));
        }
    }

    /// The value for a link.
    pub(crate) fn get(&self, from: NodeId, to: NodeId) -> Option<&T> {
        self.0.iter().rev().find(|(scope, _)| scope.covers(from, to))?.1.as_ref()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn clear(&mut self) {
        self.0.clear();
    }
}
