//! The facts.

use sim_engine::{Caption, Detail, Duration, Key, Mark, NodeId};

use super::state::{Siblings, Version};
use crate::kit;

/// A fact.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
pub enum Fact {
    /// A home stored versions of a key.
    #[fact(weight = 45, caption = "{node} stores {key}={siblings}.")]
    Stored { key: Key, siblings: Siblings },
    /// A server no longer stores `old`, or did not store it, because of `new`.
    #[fact(
        weight = if new.has_seen(old) { 30 } else { 85 },
        caption = Some(replaced(*key, old, new))
    )]
    Replaced { key: Key, old: Version, new: Version },
    /// Enough servers acknowledged a put.
    #[fact(
        weight = 70,
        caption = "{copies} of {replicas} replicas acknowledge {key}={version}: the put is \
                   complete.",
        mark = Mark::Majority
    )]
    PutCompleted { key: Key, version: Version, copies: u64, replicas: u64 },
    /// A server began to coordinate a get.
    #[fact(weight = 0)]
    GetBegan { round: u64, key: Key },
    /// A coordinator returned the versions of a key.
    #[fact(
        weight = if siblings.values().len() > 1 { 80 } else { 65 },
        caption = "{node} returns {key}={siblings} to {client}."
    )]
    GetCompleted {
        #[fact(hidden)]
        round: u64,
        key: Key,
        siblings: Siblings,
        client: NodeId,
    },
    /// A server keeps a version for a home that does not reply.
    #[fact(
        weight = 78,
        caption = "{node} stands in for {home} and keeps {key}={siblings} as a hint."
    )]
    HintStored { home: NodeId, key: Key, siblings: Siblings },
    /// A server deleted a hint after its delivery.
    #[fact(weight = 76, caption = "{home} has {key}={siblings}: {node} deletes the hint.")]
    HintDeleted { home: NodeId, key: Key, siblings: Siblings },
    /// A coordinator updates a home that replied with older versions.
    #[fact(
        weight = 66,
        caption = "{node} sends {key}={siblings} to {replica}, which replied with {old}."
    )]
    ReplicaRepaired { replica: NodeId, key: Key, siblings: Siblings, old: Siblings },
    /// Two homes found differences between their hash trees.
    #[fact(
        weight = 68,
        caption = "{node} and {peer} have different hashes in {ranges} of 16 key ranges and \
                   exchange these keys."
    )]
    TreesDiffered { peer: NodeId, ranges: u64 },
    /// A server removed a tombstone.
    #[fact(weight = 74, caption = "{node} removes the tombstone of {key}.")]
    TombstoneRemoved { key: Key },
}

/// The caption of [`Fact::Replaced`].
fn replaced(key: Key, old: &Version, new: &Version) -> Caption {
    let template = if new.has_seen(old) {
        "{node} replaces {key}={old} with {new}."
    } else if new.written_at > old.written_at && !new.clock().descends_from(&old.clock()) {
        "{node} keeps {key}={new} and drops {key}={old}, whose timestamp is lower by {lead}."
    } else {
        "{node} keeps {key}={new} and drops {key}={old}, although neither put had seen the other."
    };
    let text = |value: String| Detail::Text(value);
    let values = vec![
        ("key", text(key.to_string())),
        ("old", text(old.to_string())),
        ("new", text(new.to_string())),
        ("lead", Detail::Time(Duration::millis(new.written_at.saturating_sub(old.written_at)))),
    ];
    Caption { template, values }
}
