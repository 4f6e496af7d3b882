//! The versions of a key. Concurrent ones are siblings.

use std::fmt;
use std::sync::Arc;

use sim_engine::{Detail, Key, Meaning, NodeId};

use super::context::{Context, Dot};
use crate::dynamo::config::Versions;
use crate::kit::ToDetail;

/// A version of a key.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Version {
    /// The put that wrote it.
    pub dot: Dot,
    /// The puts that its client had seen.
    pub context: Arc<Context>,
    /// The clock of the coordinator, in milliseconds.
    pub written_at: u64,
    /// The value; `None` for a tombstone, which marks a deleted key.
    pub value: Option<i64>,
}

impl Version {
    /// The puts that the version contains: its own and those that its client had seen.
    pub fn clock(&self) -> Context {
        let mut clock = Context::clone(&self.context);
        clock.add(self.dot);
        clock
    }

    /// Returns `true` if the client of this version had seen the other one.
    pub fn has_seen(&self, other: &Self) -> bool {
        self.context.covers(other.dot)
    }

    /// Declares that a server stores the version, as a hint if it is for another one.
    pub(crate) fn meaning(&self, key: Key, hint_for: Option<NodeId>) -> Meaning {
        Meaning::Version {
            key: key.to_string(),
            value: self.value.map(|value| value.to_string()),
            dot: (self.dot.server, self.dot.count),
            seen: self.context.ranges(),
            hint_for,
        }
    }

    fn replaces(&self, other: &Self, versions: Versions) -> bool {
        match versions {
            Versions::Dotted => self.has_seen(other),
            Versions::VectorClocks => self.clock().descends_from(&other.clock()),
            Versions::LastWriterWins => (self.written_at, self.dot) > (other.written_at, other.dot),
        }
    }
}

/// The versions of a key that no other version replaces, in the order of their dots.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Siblings(Vec<Version>);

/// A version that was replaced, and the one that replaced it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Replacement {
    /// The version that is no longer stored.
    pub old: Version,
    /// The version that replaced it.
    pub new: Version,
}

impl Siblings {
    /// Returns the versions.
    pub fn iter(&self) -> impl Iterator<Item = &Version> {
        self.0.iter()
    }

    /// Returns `true` if this put is one of the versions.
    pub(crate) fn contains(&self, dot: Dot) -> bool {
        self.0.binary_search_by_key(&dot, |version| version.dot).is_ok()
    }

    /// Returns `true` if this put is one of the versions, or was seen by the client of one.
    pub(crate) fn covers(&self, dot: Dot) -> bool {
        self.contains(dot) || self.0.iter().any(|version| version.context.covers(dot))
    }

    /// Adds a version, unless another one replaces it. Returns what was replaced.
    pub fn add(&mut self, new: &Version, versions: Versions) -> Vec<Replacement> {
        if self.contains(new.dot) {
            return Vec::new();
        }
        if let Some(own) = self.0.iter().find(|own| own.replaces(new, versions)) {
            return vec![Replacement { old: new.clone(), new: own.clone() }];
        }
        let old = self.0.extract_if(.., |own| new.replaces(own, versions));
        let replaced = old.map(|old| Replacement { old, new: new.clone() }).collect();
        self.0.insert(self.0.partition_point(|own| own.dot < new.dot), new.clone());
        replaced
    }

    /// Adds all versions of another replica. Returns what was replaced.
    pub fn merge(&mut self, other: &Self, versions: Versions) -> Vec<Replacement> {
        other.iter().flat_map(|version| self.add(version, versions)).collect()
    }

    /// Returns the context for a put that replaces all versions.
    pub fn context(&self) -> Context {
        let mut context = Context::default();
        for version in &self.0 {
            context.merge(&version.context);
            context.add(version.dot);
        }
        context
    }

    /// Returns the values without tombstones, in ascending order.
    pub fn values(&self) -> Vec<i64> {
        let mut values: Vec<i64> = self.0.iter().filter_map(|version| version.value).collect();
        values.sort_unstable();
        values.dedup();
        values
    }

    /// Returns `true` if the key is deleted.
    pub fn is_deleted(&self) -> bool {
        !self.0.is_empty() && self.0.iter().all(|version| version.value.is_none())
    }
}

impl From<Version> for Siblings {
    fn from(version: Version) -> Self {
        Self(vec![version])
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.value {
            Some(value) => value.fmt(f),
            None => f.write_str("deleted"),
        }
    }
}

/// The distinct values: `3 | 4`.
impl fmt::Display for Siblings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0.is_empty() {
            return f.write_str("nil");
        }
        let mut values: Vec<Option<i64>> = self.0.iter().map(|version| version.value).collect();
        values.sort_unstable();
        values.dedup();
        let texts =
            values.iter().map(|value| value.map_or("deleted".to_owned(), |it| it.to_string()));
        f.write_str(&texts.collect::<Vec<_>>().join(" | "))
    }
}

impl ToDetail for Version {
    fn to_detail(&self) -> Detail {
        Detail::Text(self.to_string())
    }
}

impl ToDetail for Siblings {
    fn to_detail(&self) -> Detail {
        Detail::Text(self.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn version(server: u16, count: u64, context: &Context, value: i64) -> Version {
        let dot = Dot { server: NodeId::new(server), count };
        Version { dot, context: context.clone().into(), written_at: 0, value: Some(value) }
    }

    /// The example of section 4.4 in the paper: `Sx`, `Sy` and `Sz` are servers 1, 2 and 3.
    #[test]
    fn concurrent_versions_are_siblings_until_a_put_has_seen_both() {
        for rule in [Versions::Dotted, Versions::VectorClocks] {
            let mut siblings = Siblings::default();
            siblings.add(&version(1, 1, &Context::default(), 1), rule);
            siblings.add(&version(1, 2, &siblings.context(), 2), rule);
            let seen = siblings.context();
            siblings.add(&version(2, 1, &seen, 3), rule);
            siblings.add(&version(3, 1, &seen, 4), rule);
            assert_eq!(siblings.values(), [3, 4]);
            siblings.add(&version(1, 3, &siblings.context(), 5), rule);
            assert_eq!(siblings.values(), [5]);
        }
    }

    #[test]
    fn blind_puts_at_one_coordinator_are_siblings_only_with_dots() {
        let values = |rule| {
            let mut siblings = Siblings::default();
            for count in 1..=3 {
                siblings.add(&version(1, count, &Context::default(), 7), rule);
            }
            siblings.iter().count()
        };
        assert_eq!((values(Versions::Dotted), values(Versions::VectorClocks)), (3, 1));
    }
}
