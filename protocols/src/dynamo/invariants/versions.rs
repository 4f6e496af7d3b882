//! Invariants of stored versions.

use std::collections::BTreeMap;

use sim_engine::{EventId, InvariantInfo, Key, Look, NodeId, Violation};

use crate::dynamo::DynamoNode;
use crate::dynamo::facts::Fact;
use crate::dynamo::state::{Context, Dot, Siblings};
use crate::kit::{Checked, FactInvariant, safety};

/// A version is replaced only by one whose client had seen it.
#[derive(Clone, Copy, Debug, Default)]
pub struct NoLostUpdates;

impl FactInvariant<DynamoNode> for NoLostUpdates {
    const INFO: InvariantInfo = safety(
        "no-lost-updates",
        "concurrent writes are kept",
        "a version is replaced only by a version whose client had seen it",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, DynamoNode>) -> Checked {
        let Fact::Replaced { key, old, new } = fact else { return Ok(false) };
        if !new.has_seen(old) {
            let name = look.node_list().name(look.node);
            let why =
                format!("{name} dropped {key}={old} for {key}={new}, whose client had not seen it");
            return Err(Violation::new(why, [event]));
        }
        Ok(true)
    }
}

/// A dot belongs to one value.
#[derive(Clone, Debug, Default)]
pub struct VersionUniqueness {
    /// The value of each complete put, and its event.
    puts: BTreeMap<(Key, Dot), (Option<i64>, EventId)>,
}

impl FactInvariant<DynamoNode> for VersionUniqueness {
    const INFO: InvariantInfo = safety(
        "version-uniqueness",
        "each version has one value",
        "two puts of a key never have the same version",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, DynamoNode>) -> Checked {
        let Fact::PutCompleted { key, version, .. } = fact else { return Ok(false) };
        let put = (version.value, event);
        let first = *self.puts.entry((*key, version.dot)).or_insert(put);
        if first.0 != version.value {
            let name = look.node_list().name(look.node);
            let why = format!("{name} wrote {key}={version} with the version of another put");
            return Err(Violation::new(why, [first.1, event]));
        }
        Ok(true)
    }
}

/// A hint is deleted only when its home has the versions.
#[derive(Clone, Copy, Debug, Default)]
pub struct HintedHandoff;

impl FactInvariant<DynamoNode> for HintedHandoff {
    const INFO: InvariantInfo = safety(
        "hinted-handoff",
        "hints are deleted after delivery",
        "a server deletes a hint only when the versions are on the disk of their home",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, DynamoNode>) -> Checked {
        let Fact::HintDeleted { home, key, siblings } = fact else { return Ok(false) };
        let stored = look.durable(*home).keys.get(key);
        let is_stored = |dot| stored.is_some_and(|stored| stored.covers(dot));
        if let Some(version) = siblings.iter().find(|version| !is_stored(version.dot)) {
            let name = look.node_list().name(look.node);
            let home = look.node_list().name(*home);
            let why =
                format!("{name} deleted the hint {key}={version}, but {home} has not stored it");
            return Err(Violation::new(why, [event]));
        }
        Ok(true)
    }
}

/// What a home has stored of a key.
#[derive(Clone, Debug, Default)]
struct Stored {
    /// The current versions.
    current: Siblings,
    /// The versions until now.
    seen: Context,
}

/// A server never stores a version again that was replaced or deleted there.
#[derive(Clone, Debug, Default)]
pub struct NoResurrection {
    stored: BTreeMap<(NodeId, Key), Stored>,
}

impl FactInvariant<DynamoNode> for NoResurrection {
    const INFO: InvariantInfo = safety(
        "no-resurrection",
        "replaced versions do not return",
        "a server never stores a version that was already replaced or deleted there",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, DynamoNode>) -> Checked {
        let Fact::Stored { key, siblings } = fact else { return Ok(false) };
        let stored = self.stored.entry((look.node, *key)).or_default();
        let has_returned = |dot: &Dot| !stored.current.contains(*dot) && stored.seen.covers(*dot);
        if let Some(version) = siblings.iter().find(|version| has_returned(&version.dot)) {
            let name = look.node_list().name(look.node);
            let why = format!("{name} stored {key}={version} again after it had been replaced");
            return Err(Violation::new(why, [event]));
        }
        let is_first = stored.current.iter().next().is_none();
        for version in siblings.iter().filter(|version| !stored.current.contains(version.dot)) {
            stored.seen.merge(&version.context);
            stored.seen.add(version.dot);
        }
        stored.current = siblings.clone();
        Ok(!is_first)
    }
}
