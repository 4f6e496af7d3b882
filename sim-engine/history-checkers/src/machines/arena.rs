//! Interns sequences: equal states have the same id, which is cheap to copy, compare and store.
//!
//! Ids are assigned in insertion order; the order of the hash table is never observed.

use std::ops::Range;

use crate::history::{index, to_u32};

/// An element of a sequence.
pub(crate) trait Word: Copy + Eq + std::fmt::Debug {
    /// The hash of a sequence.
    fn hash(sequence: &[Self]) -> u64;
}

impl Word for u8 {
    fn hash(sequence: &[Self]) -> u64 {
        let (chunks, rest) = sequence.as_chunks::<8>();
        let whole = chunks
            .iter()
            .fold(length(sequence), |hash, chunk| mix(hash, u64::from_le_bytes(*chunk)));
        rest.iter().fold(whole, |hash, byte| mix(hash, u64::from(*byte)))
    }
}

impl Word for i64 {
    fn hash(sequence: &[Self]) -> u64 {
        sequence.iter().fold(length(sequence), |hash, word| mix(hash, word.cast_unsigned()))
    }
}

impl Word for u32 {
    fn hash(sequence: &[Self]) -> u64 {
        sequence.iter().fold(length(sequence), |hash, word| mix(hash, u64::from(*word)))
    }
}

fn length<T>(sequence: &[T]) -> u64 {
    u64::try_from(sequence.len()).unwrap_or(0)
}

/// Adds a word to a hash.
pub(crate) const fn mix(hash: u64, word: u64) -> u64 {
    (hash.rotate_left(26) ^ word).wrapping_mul(0x9E37_79B9_7F4A_7C15)
}

/// The first slot to probe in a table of `2^bits` slots, from the high bits, which are mixed best.
pub(crate) fn first_slot(hash: u64, bits: u32) -> usize {
    usize::try_from(hash.wrapping_mul(0xD6E8_FEB8_6659_FD93) >> (64 - bits)).unwrap_or(0)
}

/// Interned sequences.
#[derive(Clone, Debug)]
pub(crate) struct Arena<T> {
    words: Vec<T>,
    /// The end of each sequence, which is the start of the next one.
    ends: Vec<u32>,
    /// Open addressing: sequence id plus one; 0 for an empty slot.
    table: Vec<u32>,
    bits: u32,
    work: u64,
}

impl<T: Word> Arena<T> {
    pub(crate) fn new() -> Self {
        Self { words: Vec::new(), ends: Vec::new(), table: vec![0; 64], bits: 6, work: 0 }
    }

    /// The work so far: one for each lookup and for each 8 bytes of a sequence.
    pub(crate) const fn work(&self) -> u64 {
        self.work
    }

    /// The memory use in bytes.
    pub(crate) fn bytes(&self) -> usize {
        size_of::<T>() * self.words.len() + 4 * (self.ends.len() + self.table.len())
    }

    fn note_work(&mut self, length: usize) {
        self.work += 1 + u64::from(to_u32(length * size_of::<T>() / 8));
    }

    /// The sequence with this id.
    pub(crate) fn get(&self, id: u32) -> &[T] {
        &self.words[self.range(id)]
    }

    fn range(&self, id: u32) -> Range<usize> {
        let at = index(id);
        let from = at.checked_sub(1).map_or(0, |before| index(self.ends[before]));
        from..index(self.ends[at])
    }

    /// Returns the id of a sequence; adds the sequence if it is new.
    pub(crate) fn intern(&mut self, sequence: &[T]) -> u32 {
        self.note_work(sequence.len());
        match self.find(sequence) {
            Ok(id) => id,
            Err(slot) => {
                self.words.extend_from_slice(sequence);
                self.add(slot)
            }
        }
    }

    /// The id of a known sequence, or the free slot for it.
    fn find(&self, sequence: &[T]) -> Result<u32, usize> {
        let mut slot = first_slot(T::hash(sequence), self.bits);
        loop {
            match self.table[slot].checked_sub(1) {
                None => return Err(slot),
                Some(id) if self.get(id) == sequence => return Ok(id),
                Some(_) => slot = (slot + 1) & (self.table.len() - 1),
            }
        }
    }

    /// Assigns an id to the words that were added last.
    fn add(&mut self, slot: usize) -> u32 {
        let id = to_u32(self.ends.len());
        self.ends.push(to_u32(self.words.len()));
        self.table[slot] = id + 1;
        if self.ends.len() * 2 > self.table.len() {
            self.grow();
        }
        id
    }

    fn grow(&mut self) {
        self.bits += 1;
        self.table = vec![0; self.table.len() * 2];
        for id in 0..to_u32(self.ends.len()) {
            let mut slot = first_slot(T::hash(self.get(id)), self.bits);
            while self.table[slot] != 0 {
                slot = (slot + 1) & (self.table.len() - 1);
            }
            self.table[slot] = id + 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_content_has_one_number() {
        let mut arena = Arena::<u8>::new();
        let many: Vec<u32> = (0..200_u8).map(|n| arena.intern(&[n; 20])).collect();
        for (n, id) in (0..200_u8).zip(many) {
            assert_eq!(arena.get(id), [n; 20]);
            assert_eq!(arena.intern(&[n; 20]), id);
        }
    }
}
