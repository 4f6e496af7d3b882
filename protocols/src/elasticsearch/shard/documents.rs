//! The documents of a copy, and those that a search sees.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use sim_engine::Key;

use crate::elasticsearch::disk::{Document, Entry};

/// The index of a copy.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::elasticsearch) struct Documents {
    versions: BTreeMap<Key, Version>,
    /// The documents that have changed since the last refresh.
    changed: Vec<Key>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Version {
    seq_no: u64,
    value: i64,
    is_refreshed: bool,
    /// The value at the last refresh.
    searchable: Option<i64>,
}

impl Documents {
    /// Operations can arrive in any order: the higher sequence number wins.
    pub(in crate::elasticsearch) fn apply(&mut self, entry: &Entry) {
        let Some(Document { key, value }) = entry.document else { return };
        let absent = Version { seq_no: 0, value, is_refreshed: true, searchable: None };
        let version = self.versions.entry(key).or_insert(absent);
        if entry.seq_no > version.seq_no {
            if version.is_refreshed {
                self.changed.push(key);
            }
            *version = Version { seq_no: entry.seq_no, value, is_refreshed: false, ..*version };
        }
    }

    pub(in crate::elasticsearch) fn len(&self) -> usize {
        self.versions.len()
    }

    /// Reads a document by its id, which needs no refresh.
    pub(in crate::elasticsearch) fn get(&self, key: Key) -> Option<i64> {
        self.versions.get(&key).map(|version| version.value)
    }

    pub(in crate::elasticsearch) fn keys(&self) -> impl Iterator<Item = Key> {
        self.versions.keys().copied()
    }

    pub(super) fn needs_refresh(&self) -> bool {
        !self.changed.is_empty()
    }

    /// Makes all documents searchable. Returns how many have changed.
    pub(super) fn refresh(&mut self) -> usize {
        let count = self.changed.len();
        for key in self.changed.drain(..) {
            if let Some(version) = self.versions.get_mut(&key) {
                version.searchable = Some(version.value);
                version.is_refreshed = true;
            }
        }
        count
    }

    /// The documents of the last refresh, in the order of hits.
    pub(in crate::elasticsearch) fn searchable(&self) -> Vec<Document> {
        let searchable =
            |(&key, version): (&Key, &Version)| Some(Document { key, value: version.searchable? });
        ranked(self.versions.iter().filter_map(searchable).collect())
    }
}

/// Sorts hits by descending value, and equal values by id.
pub(in crate::elasticsearch) fn ranked(mut hits: Vec<Document>) -> Vec<Document> {
    hits.sort_unstable_by_key(|hit| (Reverse(hit.value), hit.key));
    hits
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn late_operation_loses_and_search_sees_only_the_last_refresh() {
        let key: Key = "x".parse().unwrap();
        let write =
            |seq_no, value| Entry { seq_no, term: 1, document: Some(Document { key, value }) };
        let mut documents = Documents::default();
        documents.apply(&write(2, 20));
        documents.apply(&write(1, 10));
        assert_eq!(documents.searchable(), []);
        documents.refresh();
        documents.apply(&write(3, 30));
        assert_eq!(documents.get(key), Some(30));
        assert_eq!(documents.searchable(), [Document { key, value: 20 }]);
    }
}
