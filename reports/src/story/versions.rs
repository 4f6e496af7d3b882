//! The versions of keys that replicas store, and which of them had seen which.

use std::ops::RangeInclusive;

use sim_engine::{Instant, Meaning, NodeId};

use super::scene::Scene;
use crate::sort::Sort;

/// With more changes, lanes show roles instead of values.
const CHANGES_MAX: usize = 80;

/// A version of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Version<'a> {
    pub(crate) key: &'a str,
    /// `None` for a tombstone.
    pub(crate) value: Option<&'a str>,
    /// The coordinator of the write, and its number there.
    pub(crate) dot: (NodeId, u64),
    pub(crate) seen: &'a [(NodeId, RangeInclusive<u64>)],
}

/// An interval in which a node stores the same versions.
#[derive(Clone, Debug)]
pub(crate) struct Content<'a> {
    pub(crate) node: NodeId,
    pub(crate) from: Instant,
    pub(crate) to: Instant,
    pub(crate) versions: Vec<Version<'a>>,
    /// The nodes for which it keeps them as hints.
    pub(crate) hint_for: Vec<NodeId>,
    /// Equal contents have the same number. They count from 1 in the order of their appearance.
    pub(crate) number: u64,
}

impl Version<'_> {
    /// True if its writer had seen the other version.
    pub(crate) fn has_seen(&self, other: &Self) -> bool {
        let (coordinator, number) = other.dot;
        let mut seen = self.seen.iter();
        self.key == other.key
            && seen.any(|(node, numbers)| *node == coordinator && numbers.contains(&number))
    }

    /// The highest number of each coordinator, with the own one.
    pub(crate) fn vector(&self) -> Vec<(NodeId, u64)> {
        let seen = self.seen.iter().map(|(node, numbers)| (*node, *numbers.end()));
        let mut vector: Vec<(NodeId, u64)> = seen.chain([self.dot]).collect();
        vector.order_by(|(node, number)| (*node, std::cmp::Reverse(*number)));
        vector.dedup_by_key(|(node, _)| *node);
        vector
    }
}

/// What the nodes store, in the order of time; nothing if that changes too often.
pub(super) fn of<'a>(scene: &Scene<'a>) -> Vec<Content<'a>> {
    let is_version = |meaning: &Meaning| matches!(meaning, Meaning::Version { .. });
    let changes = scene.holdings.iter().filter(|holding| holding.meanings.iter().any(is_version));
    if !(1..=CHANGES_MAX).contains(&changes.count()) {
        return Vec::new();
    }
    let mut contents: Vec<Content<'a>> = Vec::new();
    for (holding, to) in scene.trace.node_list.ids().flat_map(|node| scene.holdings_of(node)) {
        let node = holding.node;
        let from = holding.at;
        let mut versions = Vec::new();
        let mut homes = Vec::new();
        for meaning in holding.meanings {
            if let Meaning::Version { key, value, dot, seen, hint_for } = meaning {
                let version = Version { key, value: value.as_deref(), dot: *dot, seen };
                versions.extend((!versions.contains(&version)).then_some(version));
                homes.extend(hint_for.filter(|home| !homes.contains(home)));
            }
        }
        if !versions.is_empty() {
            contents.push(Content { node, from, to, versions, hint_for: homes, number: 0 });
        }
    }
    contents.order_by(|content| content.from);
    let mut last = 0;
    for index in 0..contents.len() {
        let equal = contents[..index].iter().find(|it| it.versions == contents[index].versions);
        contents[index].number = equal.map_or(last + 1, |content| content.number);
        last = last.max(contents[index].number);
    }
    contents
}

impl<'a> Scene<'a> {
    /// What a node stores at a time.
    pub(crate) fn content(&self, node: NodeId, at: Instant) -> Option<&Content<'a>> {
        let is_then = |content: &&Content<'a>| content.from <= at && at <= content.to;
        self.contents.iter().filter(|content| content.node == node).rfind(is_then)
    }
}
