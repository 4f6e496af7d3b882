//! The meanings of the events of a trace, by event.

use std::hash::BuildHasherDefault;

use indexmap::IndexMap;

use super::meaning::Meaning;
use crate::digest::DigestHasher;
use crate::id::{EventId, NodeId};

/// Identifies an event of a trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Subject {
    pub(crate) event: EventId,
    /// The node, if the event is a snapshot.
    pub(crate) snapshot_of: Option<NodeId>,
}

/// The meanings of those events that have any, in no particular order.
#[derive(Clone, Debug, Default)]
pub(crate) struct Declared(IndexMap<Subject, Vec<Meaning>, BuildHasherDefault<DigestHasher>>);

impl Declared {
    pub(crate) fn get(&self, subject: Subject) -> &[Meaning] {
        self.0.get(&subject).map_or(&[], Vec::as_slice)
    }

    /// Replaces the meanings of an event.
    pub(crate) fn set(&mut self, subject: Subject, meanings: Vec<Meaning>) {
        if meanings.is_empty() {
            self.0.swap_remove(&subject);
        } else {
            self.0.insert(subject, meanings);
        }
    }

    #[cfg(test)]
    pub(crate) fn events(&self) -> std::collections::BTreeSet<EventId> {
        self.0.keys().map(|subject| subject.event).collect()
    }
}
