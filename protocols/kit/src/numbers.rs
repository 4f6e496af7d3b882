//! Hashes, random choices and conversions that are the same on all platforms.

use std::hash::Hash;

use sim_engine::{DigestHasher, Duration, Node, StepContext};

use super::settings::check_positive;

/// Returns a uniformly distributed hash.
pub fn uniform_hash(value: impl Hash) -> u64 {
    let mut hasher = DigestHasher::default();
    value.hash(&mut hasher);
    // After a single round, the hashes of consecutive numbers are evenly spaced.
    hasher.word(0);
    hasher.word(0);
    hasher.digest().0
}

/// Converts a length for messages and facts.
pub fn to_u64(n: usize) -> u64 {
    u64::try_from(n).unwrap_or(u64::MAX)
}

/// Returns `number` modulo `len`, as an index.
pub fn wrapped(number: u64, len: usize) -> usize {
    usize::try_from(number % to_u64(len)).unwrap_or(0)
}

/// Returns at most `n` of the items, in random order.
pub fn sample<N: Node, T>(cx: &mut StepContext<'_, N>, mut items: Vec<T>, n: usize) -> Vec<T> {
    let n = n.min(items.len());
    let draw = |_| items.swap_remove(wrapped(cx.choose(to_u64(items.len())), items.len()));
    (0..n).map(draw).collect()
}

/// Checks that a setting is absent or greater than 0.
pub fn check_interval(name: &str, value: impl Into<Option<Duration>>) -> Result<(), String> {
    check_positive(name, value.into())
}
