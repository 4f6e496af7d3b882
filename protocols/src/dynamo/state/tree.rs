//! The hash tree over the keys of a server, for finding differences with few messages.

use std::collections::BTreeMap;
use std::hash::Hash;

use sim_engine::{DigestHasher, Key, VecMap};

use super::siblings::Siblings;

/// The level of the leaves. Level 0 is the root, and each node has two children.
pub(crate) const LEAVES: u32 = 4;

/// The hash of a node of the tree: its position in its level, from 0, and the hash of all keys
/// below it.
pub(crate) type NodeHash = (u64, u64);

/// Returns the leaf of a key. The ranges of leaves are fixed, so that a hash depends only on the
/// keys.
pub(crate) fn leaf(key: Key) -> u64 {
    hash(key) % (1 << LEAVES)
}

/// Returns the hashes of the nodes at `level` that are below the nodes `parents` one level up;
/// of all nodes if `parents` is `None`. Tombstones count: a deletion is a difference.
pub(crate) fn hashes(
    keys: &BTreeMap<Key, Siblings>,
    level: u32,
    parents: Option<&[u64]>,
    counts: impl Fn(&Siblings) -> bool,
) -> Vec<NodeHash> {
    let is_wanted = |node: &u64| parents.is_none_or(|parents| parents.contains(&(node / 2)));
    let mut hashes: VecMap<u64, u64> =
        (0..1 << level).filter(is_wanted).map(|node| (node, 0)).collect();
    for (key, siblings) in keys.iter().filter(|(_, siblings)| counts(siblings)) {
        if let Some(sum) = hashes.get_mut(&(leaf(*key) >> (LEAVES - level))) {
            *sum = sum.wrapping_add(hash((key, siblings)));
        }
    }
    hashes.into_iter().collect()
}

fn hash(value: impl Hash) -> u64 {
    let mut hasher = DigestHasher::default();
    value.hash(&mut hasher);
    hasher.digest().0
}
