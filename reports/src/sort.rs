//! One stable sort for all types.
//!
//! The standard sort is compiled again for each type and key, with several kilobytes of code. The
//! lists of a report are short, so they share one sort of indices.

use std::cmp::Ordering;
use std::collections::BTreeSet;

/// Stable sorts that add little code for a type.
pub trait Sort<T> {
    /// Like `sort`.
    fn order(&mut self)
    where
        T: Ord;

    /// Like `sort_by_key`.
    fn order_by<K: Ord>(&mut self, key: impl FnMut(&T) -> K);

    /// Like `sort_by_cached_key`, for a key that is expensive.
    fn order_by_cached<K: Ord>(&mut self, key: impl FnMut(&T) -> K);
}

impl<T> Sort<T> for [T] {
    fn order(&mut self)
    where
        T: Ord,
    {
        let sources = sorted_indices(self.len(), &mut |a, b| self[a].cmp(&self[b]));
        permute(sources, &mut |a, b| self.swap(a, b));
    }

    fn order_by<K: Ord>(&mut self, mut key: impl FnMut(&T) -> K) {
        let sources = sorted_indices(self.len(), &mut |a, b| key(&self[a]).cmp(&key(&self[b])));
        permute(sources, &mut |a, b| self.swap(a, b));
    }

    fn order_by_cached<K: Ord>(&mut self, key: impl FnMut(&T) -> K) {
        let keys: Vec<K> = self.iter().map(key).collect();
        let sources = sorted_indices(self.len(), &mut |a, b| keys[a].cmp(&keys[b]));
        permute(sources, &mut |a, b| self.swap(a, b));
    }
}

/// Collects without the standard sort, which `collect` compiles for each type of set.
pub(crate) trait IntoSet: Iterator<Item: Ord> + Sized {
    fn into_set(self) -> BTreeSet<Self::Item> {
        let mut set = BTreeSet::new();
        set.extend(self);
        set
    }
}

impl<I: Iterator<Item: Ord>> IntoSet for I {}

/// For each position of the sorted list, the index of its item.
#[inline(never)]
fn sorted_indices(length: usize, compare: &mut dyn FnMut(usize, usize) -> Ordering) -> Vec<usize> {
    let mut indices: Vec<usize> = (0..length).collect();
    indices.sort_by(|a, b| compare(*a, *b));
    indices
}

/// Moves the item at `sources[i]` to `i`, one cycle of the permutation at a time.
#[inline(never)]
fn permute(mut sources: Vec<usize>, swap: &mut dyn FnMut(usize, usize)) {
    for start in 0..sources.len() {
        let mut position = start;
        loop {
            // A position that refers to itself is done.
            let source = std::mem::replace(&mut sources[position], position);
            if source == start {
                break;
            }
            swap(position, source);
            position = source;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// All lists of up to six keys from 0 to 3. Each key is paired with its position.
    fn lists() -> impl Iterator<Item = Vec<(u32, u32)>> {
        let list = |length, digits: u32| (0..length).map(move |at| (digits >> (2 * at) & 3, at));
        (0..=6).flat_map(move |length| {
            (0..4_u32.pow(length)).map(move |digits| list(length, digits).collect())
        })
    }

    #[test]
    fn order_equals_that_of_the_stable_standard_sort() {
        for list in lists() {
            let [mut expected, mut by_key, mut cached, mut plain] = [(); 4].map(|()| list.clone());
            expected.sort_by_key(|(key, _)| *key);
            by_key.order_by(|(key, _)| *key);
            cached.order_by_cached(|(key, _)| *key);
            plain.order();
            assert_eq!([&by_key, &cached, &plain], [&expected; 3], "{list:?}");
        }
    }
}
