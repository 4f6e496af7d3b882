//! The keys of a server.

use std::collections::BTreeMap;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::str::FromStr;

use sim_engine::{DigestHasher, Key};

/// A string value: a number, and the length of its text. A longer text stands for any other string
/// of that length.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Value {
    /// The number.
    pub number: i64,
    /// The length of the text in bytes.
    pub bytes: u32,
}

impl Value {
    /// Returns the value for a number, with at least `bytes` bytes.
    pub fn padded(number: i64, bytes: u32) -> Self {
        let digits = number.unsigned_abs().checked_ilog10().unwrap_or(0) + 1;
        Self { number, bytes: bytes.max(digits + u32::from(number < 0)) }
    }
}

impl Value {
    /// Returns `false` for a word, and for a number that `INCR` would overflow.
    pub(in crate::redis) const fn is_incrementable(self) -> bool {
        self.number.to_be_bytes()[0] != WORD && self.number != i64::MAX
    }
}

impl From<i64> for Value {
    fn from(number: i64) -> Self {
        Self::padded(number, 0)
    }
}

/// The first byte of a number that stands for a word.
const WORD: u8 = 0x80;

/// Reads a number, or a word of up to seven bytes.
impl FromStr for Value {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if let Ok(number) = text.parse::<i64>() {
            return Ok(number.into());
        }
        let Ok(bytes @ 1..8) = u32::try_from(text.len()) else {
            return Err(format!("`{text}` is neither a number nor a word of up to 7 bytes"));
        };
        let mut word = [WORD; 8];
        word[1..=text.len()].copy_from_slice(text.as_bytes());
        Ok(Self { number: i64::from_be_bytes(word), bytes })
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.number.to_be_bytes(), usize::try_from(self.bytes)) {
            ([WORD, word @ ..], Ok(len @ 1..8)) => String::from_utf8_lossy(&word[..len]).fmt(f),
            _ => self.number.fmt(f),
        }
    }
}

/// What is stored under a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Item {
    /// The value.
    pub value: Value,
    /// The wall-clock time in milliseconds at which the key expires.
    pub expires_at: Option<u64>,
}

/// The keys and their values. A replica has those of its master at the same offset, also expired
/// ones: it waits until the master deletes them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Keyspace {
    items: BTreeMap<Key, Item>,
    /// The sum of the hashes of all items. It identifies the content.
    digest: u64,
    /// The size of keys and values.
    bytes: u64,
    /// The number of keys that expire.
    expiring: u64,
}

impl Hash for Keyspace {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.digest);
    }
}

impl Keyspace {
    /// Returns the number of keys that begin with `prefix`.
    pub fn count_with_prefix(&self, prefix: &str) -> u64 {
        self.items.keys().map(|key| u64::from(key.to_string().starts_with(prefix))).sum()
    }

    /// Returns what is stored under a key, even if it has expired.
    pub fn get(&self, key: Key) -> Option<&Item> {
        self.items.get(&key)
    }

    /// Returns all items.
    pub fn iter(&self) -> impl Iterator<Item = (Key, &Item)> {
        self.items.iter().map(|(key, item)| (*key, item))
    }

    /// Stores an item.
    pub fn set(&mut self, key: Key, item: Item) {
        self.count(key, &item, true);
        if let Some(old) = self.items.insert(key, item) {
            self.count(key, &old, false);
        } else {
            self.bytes += size(key);
        }
    }

    /// Deletes a key. Returns whether it existed.
    pub fn delete(&mut self, key: Key) -> bool {
        let old = self.items.remove(&key);
        if let Some(old) = &old {
            self.count(key, old, false);
            self.bytes -= size(key);
        }
        old.is_some()
    }

    fn count(&mut self, key: Key, item: &Item, is_added: bool) {
        let mut hasher = DigestHasher::default();
        (key, item).hash(&mut hasher);
        let digest = hasher.finish();
        let bytes = u64::from(item.value.bytes);
        let expiring = u64::from(item.expires_at.is_some());
        if is_added {
            self.digest = self.digest.wrapping_add(digest);
            self.bytes += bytes;
            self.expiring += expiring;
        } else {
            self.digest = self.digest.wrapping_sub(digest);
            self.bytes -= bytes;
            self.expiring -= expiring;
        }
    }

    /// Returns the keys that have expired at `now`, in milliseconds of the wall clock.
    pub fn expired(&self, now: u64) -> Vec<Key> {
        if self.expiring == 0 {
            return Vec::new();
        }
        let is_over = |item: &Item| item.expires_at.is_some_and(|at| at <= now);
        self.iter().filter(|(_, item)| is_over(item)).map(|(key, _)| key).collect()
    }

    /// Returns the number of keys.
    pub fn len(&self) -> u64 {
        u64::try_from(self.items.len()).unwrap_or(u64::MAX)
    }

    /// Returns `true` if there are no keys.
    pub fn is_empty(&self) -> bool {
        self.items.is_empty()
    }

    /// Returns a number that is the same for equal contents, and differs for others with all but
    /// certainty.
    pub const fn digest(&self) -> u64 {
        self.digest
    }

    /// Returns the size of all keys and values in bytes.
    pub const fn bytes(&self) -> u64 {
        self.bytes
    }
}

fn size(key: Key) -> u64 {
    u64::try_from(key.as_str().len()).unwrap_or(0)
}
