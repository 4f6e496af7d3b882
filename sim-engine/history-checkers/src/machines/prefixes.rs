//! Texts that grow at their end, stored without copies: a text is the beginning of some reads, or
//! another text and a piece.

use std::ops::Range;

use super::State;
use super::arena::Arena;
use crate::history::{index, to_u32};

/// The first word of a state that begins no read; the earlier state and the piece follow. Any other
/// state is its length and the range of the reads that begin with it.
const UNREAD: u32 = u32::MAX;

/// The state of the empty text.
pub(super) const EMPTY: State = 0;

#[derive(Debug)]
pub(super) struct Prefixes {
    /// The pieces and the results of reads.
    pub(super) texts: Arena<u8>,
    /// The results of reads, sorted by their text.
    reads: Vec<u32>,
    pub(super) states: Arena<u32>,
}

impl Prefixes {
    pub(super) fn new(texts: Arena<u8>, mut reads: Vec<u32>) -> Self {
        reads.sort_unstable_by_key(|read| texts.get(*read));
        reads.dedup();
        let mut states = Arena::new();
        states.intern(&[0, 0, to_u32(reads.len())]);
        Self { texts, reads, states }
    }

    /// The state after appending a piece.
    pub(super) fn extended(&mut self, state: State, piece: u32) -> State {
        let more = self.texts.get(piece);
        if more.is_empty() {
            return state;
        }
        let range = self.range(state);
        let length = index(self.states.get(state)[0]);
        let reads = &self.reads[range.clone()];
        let rest = |read: &u32| &self.texts.get(*read)[length..];
        let before = reads.partition_point(|read| rest(read) < more);
        let count = reads[before..].partition_point(|read| rest(read).starts_with(more));
        if count == 0 {
            return self.states.intern(&[UNREAD, state, piece]);
        }
        let start = range.start + before;
        self.states.intern(&[length + more.len(), start, start + count].map(to_u32))
    }

    /// The positions of the reads that begin with a state.
    fn range(&self, state: State) -> Range<usize> {
        match *self.states.get(state) {
            [length, start, end] if length != UNREAD => index(start)..index(end),
            _ => 0..0,
        }
    }

    /// The position of the result of a read.
    pub(super) fn position(&self, read: u32) -> u32 {
        let text = self.texts.get(read);
        to_u32(self.reads.partition_point(|other| self.texts.get(*other) < text))
    }

    /// The result of the read at a position.
    pub(super) fn read(&self, position: u32) -> &[u8] {
        self.texts.get(self.reads[index(position)])
    }

    pub(super) fn begins(&self, state: State, position: u32) -> bool {
        self.range(state).contains(&index(position))
    }

    pub(super) fn equals(&self, state: State, position: u32) -> bool {
        let length = index(self.states.get(state)[0]);
        self.begins(state, position) && self.read(position).len() == length
    }

    /// The whole text of a state.
    pub(super) fn text(&self, mut state: State) -> Vec<u8> {
        let mut pieces = Vec::new();
        while let &[UNREAD, earlier, piece] = self.states.get(state) {
            pieces.push(self.texts.get(piece));
            state = earlier;
        }
        if let &[length, start, _] = self.states.get(state)
            && length > 0
        {
            pieces.push(&self.read(start)[..index(length)]);
        }
        pieces.reverse();
        pieces.concat()
    }
}
