//! Client operations. All protocols share them, so that the same workloads and checkers apply.

use std::borrow::Cow;
use std::cmp::Ordering;
use std::fmt;
use std::hash::{Hash, Hasher};

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::custom::CustomOperation;

/// The maximum length of a key in bytes.
const KEY_BYTES: usize = 15;

/// The name of a register, lock or account: 1 to 15 bytes, stored inline so that copies are cheap.
///
/// ```
/// use sim_engine::Key;
/// let key: Key = "x".parse().unwrap();
/// assert_eq!(key.to_string(), "x");
/// assert!("a name that is far too long".parse::<Key>().is_err());
/// ```
#[derive(Clone, Copy, PartialEq, Eq)]
#[repr(align(8))]
pub struct Key {
    /// The text, padded with zeros. The last byte contains its length.
    bytes: [u8; KEY_BYTES + 1],
}

impl Key {
    /// The greatest length of a key.
    pub const BYTES_MAX: usize = KEY_BYTES;

    /// Returns the key as text.
    pub fn as_str(&self) -> &str {
        // Only `FromStr` creates keys, so the bytes are valid UTF-8.
        let [.., len] = self.bytes;
        std::str::from_utf8(&self.bytes[..usize::from(len)]).unwrap_or_default()
    }

    /// Returns the bytes as one number, for comparing and hashing.
    const fn number(self) -> u128 {
        u128::from_be_bytes(self.bytes)
    }
}

impl Ord for Key {
    fn cmp(&self, other: &Self) -> Ordering {
        self.number().cmp(&other.number())
    }
}

impl PartialOrd for Key {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Hash for Key {
    #[expect(
        clippy::as_conversions,
        clippy::cast_possible_truncation,
        reason = "both halves are meant"
    )]
    fn hash<H: Hasher>(&self, state: &mut H) {
        let number = self.number();
        state.write_u64((number >> 64) as u64);
        state.write_u64(number as u64);
    }
}

impl std::str::FromStr for Key {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let source = text.as_bytes();
        match u8::try_from(source.len()) {
            Ok(len) if (1..=KEY_BYTES).contains(&source.len()) => {
                let mut bytes = [0; KEY_BYTES + 1];
                bytes[..source.len()].copy_from_slice(source);
                bytes[KEY_BYTES] = len;
                Ok(Self { bytes })
            }
            _ => Err(format!(
                "the key `{text}` has {} bytes; 1 to {KEY_BYTES} are allowed",
                source.len()
            )),
        }
    }
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self.as_str(), f)
    }
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl Serialize for Key {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

impl<'de> Deserialize<'de> for Key {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
    }
}

/// A client operation. In scenario files: `{"write": {"key": "x", "value": 2}}`.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Operation {
    /// Reads a register.
    Read {
        /// The register.
        key: Key,
    },
    /// Writes a register.
    Write {
        /// The register.
        key: Key,
        /// The new value.
        value: i64,
    },
    /// Writes a register if it contains the expected value.
    Cas {
        /// The register.
        key: Key,
        /// The expected value.
        old: i64,
        /// The new value.
        new: i64,
    },
    /// Appends a value to a list.
    Append {
        /// The list.
        key: Key,
        /// The value.
        value: i64,
    },
    /// Increments a counter and returns the new value.
    Increment {
        /// The counter.
        key: Key,
    },
    /// Acquires a lock.
    Acquire {
        /// The lock.
        lock: Key,
    },
    /// Releases a lock.
    Release {
        /// The lock.
        lock: Key,
    },
    /// Transfers money between two accounts.
    Transfer {
        /// The account to debit.
        from: Key,
        /// The account to credit.
        to: Key,
        /// The amount.
        amount: i64,
    },
    /// An operation that only one protocol defines.
    Custom(CustomOperation),
}

impl Operation {
    /// Returns the name in scenario files and histories.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Read { .. } => "read",
            Self::Write { .. } => "write",
            Self::Cas { .. } => "cas",
            Self::Append { .. } => "append",
            Self::Increment { .. } => "increment",
            Self::Acquire { .. } => "acquire",
            Self::Release { .. } => "release",
            Self::Transfer { .. } => "transfer",
            Self::Custom(_) => "custom",
        }
    }

    /// Returns the key of the custom operation `delete KEY`.
    pub fn deleted_key(&self) -> Option<Key> {
        let Self::Custom(words) = self else { return None };
        let ("delete", key) = words.split() else { return None };
        key.parse().ok()
    }

    /// Returns the keys that it reads or changes, as far as they are known.
    pub fn keys(&self) -> impl Iterator<Item = Key> + use<> {
        let (first, second) = match *self {
            Self::Read { key }
            | Self::Write { key, .. }
            | Self::Cas { key, .. }
            | Self::Append { key, .. }
            | Self::Increment { key }
            | Self::Acquire { lock: key }
            | Self::Release { lock: key } => (Some(key), None),
            Self::Transfer { from, to, .. } => (Some(from), Some(to)),
            Self::Custom(_) => (self.deleted_key(), None),
        };
        first.into_iter().chain(second)
    }

    /// Returns `true` if the data can let it fail, as a `cas` that finds another value.
    pub fn has_condition(&self) -> bool {
        match self {
            Self::Read { .. }
            | Self::Write { .. }
            | Self::Append { .. }
            | Self::Increment { .. } => false,
            Self::Cas { .. }
            | Self::Acquire { .. }
            | Self::Release { .. }
            | Self::Transfer { .. } => true,
            Self::Custom(_) => self.deleted_key().is_none(),
        }
    }
}

impl fmt::Display for Operation {
    /// Returns the short form for figures: `write x=2`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Read { key } => write!(f, "read {key}"),
            Self::Write { key, value } => write!(f, "write {key}={value}"),
            Self::Cas { key, old, new } => write!(f, "cas {key} {old}→{new}"),
            Self::Append { key, value } => write!(f, "append {key}+{value}"),
            Self::Increment { key } => write!(f, "increment {key}"),
            Self::Acquire { lock } => write!(f, "acquire {lock}"),
            Self::Release { lock } => write!(f, "release {lock}"),
            Self::Transfer { from, to, amount } => write!(f, "move {amount} {from}→{to}"),
            Self::Custom(words) => f.write_str(words.as_str()),
        }
    }
}

/// The reply to an operation that took effect.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reply {
    /// Success without a value.
    Done,
    /// The value; `None` if the register was never written.
    Value(Option<i64>),
    /// The values of a list.
    List(Vec<i64>),
}

impl fmt::Display for Reply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Done => f.write_str("ok"),
            Self::Value(Some(value)) => write!(f, "{value}"),
            Self::Value(None) => f.write_str("nothing"),
            Self::List(values) => write!(f, "{values:?}"),
        }
    }
}

/// The result of an operation, as its client observed it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Ending {
    /// The operation took effect.
    Ok(Reply),
    /// The operation did not take effect and never will.
    Failed(&'static str),
    /// The operation may or may not have taken effect, for example after a timeout.
    Unknown(&'static str),
}

/// The commands of a protocol, which implement the shared [`Operation`]s.
pub trait ClientCommand: super::Data {
    /// Returns the command for `operation`; `None` if the protocol does not support it.
    fn from_operation(operation: &Operation) -> Option<Self>;
}

impl ClientCommand for Operation {
    fn from_operation(operation: &Operation) -> Option<Self> {
        (!matches!(operation, Self::Custom(_))).then_some(*operation)
    }
}

impl JsonSchema for Key {
    fn schema_name() -> Cow<'static, str> {
        "Key".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "description": "The name of a register, lock or account: 1 to 15 bytes.",
            "type": "string",
            "minLength": 1,
            "maxLength": 15
        })
    }
}
