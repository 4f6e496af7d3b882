//! Finds the invariants that a step or a message concerns.

use crate::protocol::invariants::Reads;
use crate::protocol::node::Topics;

/// For each part of the observable state, the invariants that read it, as a bit set.
#[derive(Clone, Debug)]
pub(super) struct Readers {
    of_parts: Box<[u64; Reads::PARTS]>,
    /// Those that read all messages, also one without any topic.
    of_all_messages: u64,
}

impl Default for Readers {
    fn default() -> Self {
        Self { of_parts: Box::new([0; Reads::PARTS]), of_all_messages: 0 }
    }
}

impl Readers {
    pub(super) fn add(&mut self, invariant: usize, reads: Reads) {
        for part in reads.parts() {
            self.of_parts[part] |= 1 << invariant;
        }
        if reads.and(Reads::MESSAGES) == reads {
            self.of_all_messages |= 1 << invariant;
        }
    }

    pub(super) fn remove(&mut self, invariant: usize) {
        for readers in self.of_parts.iter_mut().chain([&mut self.of_all_messages]) {
            *readers &= !(1 << invariant);
        }
    }

    #[inline]
    pub(super) fn of(&self, there_is: Reads) -> u64 {
        there_is.parts().fold(0, |readers, part| readers | self.of_parts[part])
    }

    #[inline]
    pub(super) fn of_message(&self, topics: Topics) -> u64 {
        self.of_all_messages | self.of(Reads::message_about(topics))
    }
}
