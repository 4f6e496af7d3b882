//! Arrays that share their unchanged parts, so that a change costs O(log n) time and memory. Equal
//! arrays have the same id.

use super::arena::Arena;
use crate::history::index;

const BITS: u32 = 3;
const WIDTH: usize = 1 << BITS;

/// The array of zeros. At every level it is the node whose words are all zero.
pub(super) const ZEROS: u32 = 0;

/// Interned arrays of one length.
#[derive(Debug)]
pub(super) struct Trees {
    pub(super) nodes: Arena<u32>,
    /// The levels above the leaves.
    height: u32,
}

impl Trees {
    pub(super) fn new(length: usize) -> Self {
        let mut nodes = Arena::new();
        nodes.intern(&[ZEROS; WIDTH]);
        Self { nodes, height: length.saturating_sub(1).max(1).ilog2() / BITS }
    }

    /// The id of the array that begins with these words.
    pub(super) fn of(&mut self, mut words: Vec<u32>) -> u32 {
        for _ in 0..=self.height {
            words.resize(words.len().max(1).next_multiple_of(WIDTH), ZEROS);
            words = words.chunks(WIDTH).map(|node| self.nodes.intern(node)).collect();
        }
        words[0]
    }

    pub(super) fn get(&self, tree: u32, at: usize) -> u32 {
        (0..=self.height).rev().fold(tree, |node, level| self.nodes.get(node)[branch(at, level)])
    }

    /// The id of the array with one word replaced.
    pub(super) fn with(&mut self, tree: u32, at: usize, word: u32) -> u32 {
        self.replace(tree, self.height, at, word)
    }

    fn replace(&mut self, node: u32, level: u32, at: usize, word: u32) -> u32 {
        let mut words = [ZEROS; WIDTH];
        words.copy_from_slice(self.nodes.get(node));
        let child = &mut words[branch(at, level)];
        *child = if level == 0 { word } else { self.replace(*child, level - 1, at, word) };
        self.nodes.intern(&words)
    }
}

fn branch(at: usize, level: u32) -> usize {
    (at >> index(BITS * level)) % WIDTH
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_arrays_have_one_id_however_they_were_made() {
        for length in [1, 8, 9, 64, 65, 600] {
            let mut trees = Trees::new(length);
            let words: Vec<u32> = (0..).take(length).map(|n| n % 5).collect();
            let built = (0..length).rev().fold(ZEROS, |tree, at| trees.with(tree, at, words[at]));
            assert!((0..length).all(|at| trees.get(built, at) == words[at]));
            assert_eq!(trees.of(words), built);
            assert_eq!((0..length).fold(built, |tree, at| trees.with(tree, at, 0)), ZEROS);
        }
    }
}
