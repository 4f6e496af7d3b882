//! The digest of a run: a hash of all events and released effects.
//!
//! The function is fixed and independent of the platform. It processes 64-bit words. With `low` and
//! `high` the halves of the 128-bit product `(state ^ word) * K`, the next state is `(low ^ high) +
//! START`, wrapping, where `K = 0x9E37_79B9_7F4A_7C15` and `START = 0x243F_6A88_85A3_08D3`. A tag
//! is a small number that describes the following words and is processed faster: the next state is
//! `(rotated ^ tag) * K`, wrapping, where `rotated` is the state rotated left by 23 bits.
//!
//! Neither the digest nor the ids of events depend on what is recorded.

use std::fmt;
use std::hash::Hasher;

const K: u64 = 0x9E37_79B9_7F4A_7C15;
const START: u64 = 0x243F_6A88_85A3_08D3;

/// The digest of a run. Two runs with the same scenario and seed have the same digest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Digest(pub u64);

impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

/// Computes a [`Digest`]. Types with `derive(Hash)` give the same digest on all platforms.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DigestHasher(u64);

impl Default for DigestHasher {
    fn default() -> Self {
        Self(START)
    }
}

impl DigestHasher {
    /// Adds a word.
    #[inline]
    #[expect(
        clippy::as_conversions,
        clippy::cast_possible_truncation,
        reason = "both halves are meant"
    )]
    pub fn word(&mut self, word: u64) {
        // Without `START`, a word equal to the state would result in 0, and following zeros would
        // not change it.
        let product = u128::from(self.0 ^ word) * u128::from(K);
        let mixed = (product as u64) ^ ((product >> 64) as u64);
        self.0 = mixed.wrapping_add(START);
    }

    /// Adds a small number that describes the following words: the variant of an enum, a length.
    #[inline]
    pub fn tag(&mut self, tag: u64) {
        // The next word mixes the tag with the rest; the rotation preserves the high bits.
        self.0 = (self.0.rotate_left(23) ^ tag).wrapping_mul(K);
    }

    /// Returns the current digest.
    pub const fn digest(self) -> Digest {
        Digest(self.0)
    }
}

impl Hasher for DigestHasher {
    fn finish(&self) -> u64 {
        self.0
    }

    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        for chunk in bytes.chunks(8) {
            let mut word = [0; 8];
            word[..chunk.len()].copy_from_slice(chunk);
            self.word(u64::from_le_bytes(word));
        }
    }

    #[inline]
    fn write_u8(&mut self, n: u8) {
        self.word(u64::from(n));
    }

    #[inline]
    fn write_u16(&mut self, n: u16) {
        self.word(u64::from(n));
    }

    #[inline]
    fn write_u32(&mut self, n: u32) {
        self.word(u64::from(n));
    }

    #[inline]
    fn write_u64(&mut self, n: u64) {
        self.word(n);
    }

    #[inline]
    #[expect(
        clippy::as_conversions,
        reason = "lengths and discriminants widen to 64 bits everywhere"
    )]
    fn write_usize(&mut self, n: usize) {
        self.tag(n as u64);
    }

    #[inline]
    #[expect(
        clippy::as_conversions,
        clippy::cast_sign_loss,
        reason = "discriminants widen to 64 bits everywhere"
    )]
    fn write_isize(&mut self, n: isize) {
        self.tag(n as i64 as u64);
    }
}

#[cfg(test)]
mod tests {
    use std::hash::Hash;

    use super::*;

    #[test]
    fn digest_of_known_words_is_stable() {
        let mut hasher = DigestHasher::default();
        (1_u8, 2_u16, 3_u32, 4_u64, "five", Some(6_i64)).hash(&mut hasher);
        assert_eq!(hasher.digest().to_string(), "cdc08c2ebe5dbc8e");
    }

    #[test]
    fn digest_depends_on_order_and_values() {
        let of = |words: &[u64]| {
            let mut hasher = DigestHasher::default();
            for word in words {
                hasher.word(*word);
            }
            hasher.digest()
        };
        assert_ne!(of(&[1, 2]), of(&[2, 1]));
        assert_ne!(of(&[0]), of(&[0, 0]));
        assert_ne!(of(&[START]), of(&[START, 0]));
    }
}
