//! The memo of visited configurations: a hash table with open addressing.
//!
//! A configuration consists of words that must be equal (the frontier, the state) and a set (the
//! used operations). It is redundant if a configuration with a subset was visited: whatever follows
//! from the larger set also follows from the smaller one.
//!
//! Thousands of configurations can differ only in their sets. A new one is compared with the latest
//! of them; among the older ones only an equal set is found. A full comparison would make the
//! search quadratic.

use crate::history::{index, to_u32};
use crate::machines::{first_slot, mix};

/// The number of sets with which a new one is compared.
const COMPARED: usize = 32;

/// The visited configurations. Their order is never observed.
#[derive(Clone, Debug)]
pub(crate) struct Memo {
    words: Vec<u64>,
    /// The number of words that must be equal, and of words of the set.
    equal: usize,
    subset: usize,
    /// For each configuration the previous one with equal words, plus one; 0 for none.
    before: Vec<u32>,
    /// The latest configuration for each value of the equal words.
    latest: Table,
    /// The configurations that are no longer compared, by all their words.
    older: Table,
    work: u64,
}

/// Open addressing: index of a configuration plus one; 0 for an empty slot.
#[derive(Clone, Debug)]
struct Table {
    slots: Vec<u32>,
    bits: u32,
    entries: usize,
}

impl Memo {
    pub(crate) fn new(equal: usize, subset: usize) -> Self {
        let latest = Table::new(8);
        let older = Table::new(2);
        Self { words: Vec::new(), equal, subset, before: Vec::new(), latest, older, work: 0 }
    }

    /// Removes all configurations. They are searched again if they recur.
    pub(crate) fn clear(&mut self) {
        let work = self.work;
        *self = Self { work, ..Self::new(self.equal, self.subset) };
    }

    /// Adds a configuration. False if it is redundant.
    pub(crate) fn insert(&mut self, configuration: &[u64]) -> bool {
        let (equal, used) = configuration.split_at(self.equal);
        let is_equal = |entry| &self.entry(entry)[..self.equal] == equal;
        let slot = self.latest.find(hash(equal), is_equal);
        let mut next = self.latest.slots[slot];
        let mut compared = 0;
        let mut oldest = 0;
        while let Some(entry) = next.checked_sub(1)
            && compared < COMPARED
        {
            let seen = &self.entry(index(entry))[self.equal..];
            if seen.iter().zip(used).all(|(seen, now)| seen & !now == 0) {
                return false;
            }
            (compared, oldest, next) = (compared + 1, index(entry), self.before[index(entry)]);
        }
        self.work += u64::from(to_u32((1 + compared) * configuration.len()));
        if compared == COMPARED && !self.retire(oldest, configuration) {
            return false;
        }
        let latest = self.latest.slots[slot];
        self.before.push(latest);
        self.words.extend_from_slice(configuration);
        self.latest.slots[slot] = to_u32(self.before.len());
        if latest == 0 {
            let words = &self.words;
            let equal = self.equal;
            let width = self.equal + self.subset;
            self.latest.count(|entry| hash(&words[entry * width..entry * width + equal]));
        }
        true
    }

    /// Moves the oldest compared configuration to `older`. False if the new one is already there.
    fn retire(&mut self, oldest: usize, new: &[u64]) -> bool {
        let is_new = |entry| self.entry(entry) == new;
        let found = self.older.find(hash(new), is_new);
        if self.older.slots[found] != 0 {
            return false;
        }
        let retired = self.entry(oldest);
        let slot = self.older.find(hash(retired), |entry| self.entry(entry) == retired);
        if self.older.slots[slot] == 0 {
            self.older.slots[slot] = to_u32(oldest + 1);
            let words = &self.words;
            let width = self.equal + self.subset;
            self.older.count(|entry| hash(&words[entry * width..(entry + 1) * width]));
        }
        true
    }

    /// The number of compared words.
    pub(crate) const fn work(&self) -> u64 {
        self.work
    }

    /// The memory use in bytes.
    pub(crate) fn bytes(&self) -> usize {
        let numbers = self.before.len() + self.latest.slots.len() + self.older.slots.len();
        8 * self.words.len() + 4 * numbers
    }

    fn entry(&self, at: usize) -> &[u64] {
        let width = self.equal + self.subset;
        &self.words[at * width..(at + 1) * width]
    }
}

impl Table {
    fn new(bits: u32) -> Self {
        Self { slots: vec![0; 1 << bits], bits, entries: 0 }
    }

    /// The slot of the configuration that matches, or the free slot for it.
    fn find(&self, hash: u64, is_match: impl Fn(usize) -> bool) -> usize {
        let mut slot = first_slot(hash, self.bits);
        while let Some(entry) = self.slots[slot].checked_sub(1) {
            if is_match(index(entry)) {
                break;
            }
            slot = (slot + 1) & (self.slots.len() - 1);
        }
        slot
    }

    /// Counts a new entry and grows the table if necessary.
    fn count(&mut self, hash: impl Fn(usize) -> u64) {
        self.entries += 1;
        if self.entries * 2 <= self.slots.len() {
            return;
        }
        self.bits += 2;
        let slots = vec![0; self.slots.len() * 4];
        for entry in std::mem::replace(&mut self.slots, slots) {
            if let Some(at) = entry.checked_sub(1) {
                let slot = self.find(hash(index(at)), |_| false);
                self.slots[slot] = entry;
            }
        }
    }
}

fn hash(words: &[u64]) -> u64 {
    words.iter().fold(0, |hash, word| mix(hash, *word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_configuration_is_redundant_after_a_subset() {
        let mut memo = Memo::new(1, 1);
        assert!(memo.insert(&[7, 0b0110]));
        assert!(!memo.insert(&[7, 0b0110]));
        assert!(!memo.insert(&[7, 0b1110]), "a superset is redundant");
        assert!(memo.insert(&[7, 0b1010]), "another set");
        assert!(memo.insert(&[8, 0b0110]), "another state");
        assert!((100..2_000).all(|n| memo.insert(&[n, 0])));
        assert!((100..2_000).all(|n| !memo.insert(&[n, 1])));
        assert_eq!(memo.before.len(), 1_903);
    }

    #[test]
    fn the_cost_of_an_insertion_is_bounded() {
        let mut memo = Memo::new(1, 2);
        // Of two numbers with the same sum, neither is a subset of the other.
        let sets: Vec<[u64; 3]> = (0..20_000).map(|n| [7, n, !n]).collect();
        assert!(sets.iter().all(|set| memo.insert(set)));
        assert!(memo.work() <= 20_000 * 3 * 33, "{}", memo.work());
        assert!(sets.iter().all(|set| !memo.insert(set)), "an equal set is always found");
        assert_eq!(memo.before.len(), 20_000);
    }
}
