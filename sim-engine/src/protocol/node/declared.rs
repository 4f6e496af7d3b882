//! The meanings of the events of a trace, by event.

use std::collections::VecDeque;

use super::meaning::Meaning;
use crate::id::{EventId, NodeId};

/// Identifies an event of a trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Subject {
    pub(crate) event: EventId,
    /// The node, if the event is a snapshot.
    pub(crate) snapshot_of: Option<NodeId>,
}

/// The meanings of those events that have any. A run adds them near the end, and a bounded
/// recording removes them near the begin, so a sorted list is faster than a tree.
#[derive(Clone, Debug, Default)]
pub(crate) struct Declared {
    subjects: VecDeque<Subject>,
    meanings: VecDeque<Vec<Meaning>>,
}

impl Declared {
    fn find(&self, subject: Subject) -> Result<usize, usize> {
        if self.subjects.back().is_none_or(|last| *last < subject) {
            return Err(self.subjects.len());
        }
        self.subjects.binary_search(&subject)
    }

    pub(crate) fn get(&self, subject: Subject) -> &[Meaning] {
        self.find(subject).map_or(&[], |index| &self.meanings[index])
    }

    /// Replaces the meanings of an event.
    pub(crate) fn set(&mut self, subject: Subject, meanings: Vec<Meaning>) {
        match self.find(subject) {
            Ok(index) if meanings.is_empty() => {
                self.subjects.remove(index);
                self.meanings.remove(index);
            }
            Ok(index) => self.meanings[index] = meanings,
            Err(_) if meanings.is_empty() => {}
            Err(index) => {
                self.subjects.insert(index, subject);
                self.meanings.insert(index, meanings);
            }
        }
    }

    #[cfg(test)]
    pub(crate) fn events(&self) -> impl Iterator<Item = EventId> {
        self.subjects.iter().map(|subject| subject.event)
    }
}
