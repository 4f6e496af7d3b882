//! The replication stream. It consists of commands; offsets count the bytes of their text.

use std::fmt;
use std::sync::Arc;

use sim_engine::Key;

use super::hello::Hello;
use super::keyspace::{Item, Keyspace, Value};

/// A command in the replication stream.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Entry {
    /// The master is alive.
    Ping,
    /// The following commands are for database 0. Precedes the first command of a master, and the
    /// first one after a full synchronization began.
    Select,
    /// The replicas are to acknowledge their offset at once.
    GetAck,
    /// Stores a value.
    Set {
        /// The key.
        key: Key,
        /// The value and the time at which it expires.
        item: Item,
    },
    /// Lets a key expire at a time, in milliseconds of the wall clock.
    ExpireAt(Key, u64),
    /// Deletes a key, also if it has expired.
    Del(Key),
    /// Increments a number.
    Incr(Key),
    /// Begins a transaction.
    Multi,
    /// Ends a transaction.
    Exec,
    /// A message for subscribers.
    Publish(Arc<Hello>),
    /// A part of a command. The next bytes belong to the same command.
    Part(u32),
    /// Deletes all keys.
    FlushAll,
    /// The same, but snapshots on disk remain.
    FlushDb,
}

impl Entry {
    /// Returns the length of the command's text: an array of strings, each with its length.
    pub fn bytes(&self) -> u64 {
        let key_bytes = |key: &Key| string(u64::try_from(key.as_str().len()).unwrap_or(0));
        match self {
            Self::Ping | Self::Exec => array(1) + string(4),
            Self::Select => array(2) + string(6) + string(1),
            Self::GetAck => array(3) + string(8) + string(6) + string(1),
            Self::Set { key, item } => {
                let value = string(u64::from(item.value.bytes));
                let (words, option) = match item.expires_at {
                    Some(_) => (5, string(4) + string(13)),
                    None => (3, 0),
                };
                array(words) + string(3) + key_bytes(key) + value + option
            }
            Self::ExpireAt(key, _) => array(3) + string(9) + key_bytes(key) + string(13),
            Self::Del(key) => array(2) + string(3) + key_bytes(key),
            Self::Incr(key) => array(2) + string(4) + key_bytes(key),
            Self::FlushAll => array(1) + string(8),
            Self::FlushDb => array(1) + string(7),
            Self::Multi => array(1) + string(5),
            Self::Publish(hello) => array(3) + string(7) + string(18) + string(hello.bytes()),
            Self::Part(bytes) => u64::from(*bytes),
        }
    }

    /// Returns `true` if the command changes keys.
    pub const fn is_write(&self) -> bool {
        self.key().is_some() || self.is_flush()
    }

    /// Returns `true` if it deletes all keys.
    pub(in crate::redis) const fn is_flush(&self) -> bool {
        matches!(self, Self::FlushAll | Self::FlushDb)
    }

    /// Returns the key that the command changes.
    pub(in crate::redis) const fn key(&self) -> Option<Key> {
        match self {
            Self::Set { key, .. } | Self::ExpireAt(key, _) | Self::Del(key) | Self::Incr(key) => {
                Some(*key)
            }
            _ => None,
        }
    }

    /// Executes the command.
    pub fn apply(&self, keyspace: &mut Keyspace) {
        match self {
            Self::Set { key, item } => keyspace.set(*key, *item),
            Self::ExpireAt(key, at) => {
                if let Some(item) = keyspace.get(*key).copied() {
                    keyspace.set(*key, Item { expires_at: Some(*at), ..item });
                }
            }
            Self::Del(key) => {
                keyspace.delete(*key);
            }
            Self::Incr(key) => {
                let old = keyspace.get(*key);
                let number = old.map_or(0, |item| item.value.number).wrapping_add(1);
                let expires_at = old.and_then(|item| item.expires_at);
                keyspace.set(*key, Item { value: Value::from(number), expires_at });
            }
            Self::FlushAll | Self::FlushDb => *keyspace = Keyspace::default(),
            Self::Ping
            | Self::Select
            | Self::GetAck
            | Self::Multi
            | Self::Exec
            | Self::Publish(_)
            | Self::Part(_) => {}
        }
    }
}

/// The length of `*2\r\n`.
fn array(len: u64) -> u64 {
    1 + digits(len) + 2
}

/// The length of `$4\r\nping\r\n`.
fn string(len: u64) -> u64 {
    1 + digits(len) + 2 + len + 2
}

fn digits(n: u64) -> u64 {
    u64::from(n.checked_ilog10().unwrap_or(0)) + 1
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Ping => f.write_str("PING"),
            Self::Select => f.write_str("SELECT 0"),
            Self::GetAck => f.write_str("GETACK"),
            Self::Set { key, item } => write!(f, "SET {key} {}", item.value),
            Self::ExpireAt(key, _) => write!(f, "EXPIRE {key}"),
            Self::Del(key) => write!(f, "DEL {key}"),
            Self::Incr(key) => write!(f, "INCR {key}"),
            Self::FlushAll => f.write_str("FLUSHALL"),
            Self::FlushDb => f.write_str("FLUSHDB"),
            Self::Multi => f.write_str("MULTI"),
            Self::Exec => f.write_str("EXEC"),
            Self::Publish(_) => f.write_str("PUBLISH"),
            Self::Part(bytes) => write!(f, "{bytes} bytes"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn offsets_are_those_of_redis() {
        let set = |key: &str| {
            let item = Item { value: Value::padded(0, 100), expires_at: None };
            Entry::Set { key: key.parse().unwrap_or_else(|_| unreachable!()), item }.bytes()
        };
        let twenty: u64 = (0..20).map(|n| set(&format!("k{n}"))).sum();
        assert_eq!(Entry::Select.bytes() + twenty, 2613);
        assert_eq!((Entry::Ping.bytes(), Entry::GetAck.bytes()), (14, 37));
    }
}
