//! Arguments and results of operations as plain data.

use std::fmt;

/// An argument or result of an operation.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Value {
    /// No value, such as a register before its first write.
    #[default]
    Nil,
    /// A boolean.
    Bool(bool),
    /// A number.
    Int(i64),
    /// A text.
    Text(String),
    /// A list.
    List(Vec<Value>),
    /// A map, sorted by key.
    Map(Vec<(Value, Value)>),
}

/// Marks a text as the digits of a number. Unicode reserves this character for internal use.
const DECIMAL: char = '\u{fdd0}';

impl Value {
    /// A number that is not an `i64`. It equals no text, and another number only if that has the
    /// same `digits`.
    pub fn decimal(digits: &str) -> Self {
        Self::Text(format!("{DECIMAL}{digits}"))
    }

    /// The number, if the value is one.
    pub const fn as_int(&self) -> Option<i64> {
        if let Self::Int(n) = self { Some(*n) } else { None }
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nil => f.write_str("nil"),
            Self::Bool(value) => write!(f, "{value}"),
            Self::Int(value) => write!(f, "{value}"),
            Self::Text(text) => match text.strip_prefix(DECIMAL) {
                Some(digits) => f.write_str(digits),
                None => write!(f, "{text:?}"),
            },
            Self::List(values) => {
                f.write_str("[")?;
                for (i, value) in values.iter().enumerate() {
                    write!(f, "{}{value}", if i == 0 { "" } else { " " })?;
                }
                f.write_str("]")
            }
            Self::Map(pairs) => {
                f.write_str("{")?;
                for (i, (name, value)) in pairs.iter().enumerate() {
                    write!(f, "{}{name} {value}", if i == 0 { "" } else { ", " })?;
                }
                f.write_str("}")
            }
        }
    }
}

impl From<i64> for Value {
    fn from(value: i64) -> Self {
        Self::Int(value)
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Self::Text(text.to_owned())
    }
}

impl From<Option<i64>> for Value {
    fn from(value: Option<i64>) -> Self {
        value.map_or(Self::Nil, Self::Int)
    }
}

impl<const N: usize> From<[i64; N]> for Value {
    fn from(values: [i64; N]) -> Self {
        Self::List(values.into_iter().map(Self::Int).collect())
    }
}

/// The id of a value in its history. Equal values have equal ids.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ValueId(pub(crate) u32);

impl ValueId {
    /// The id of [`Value::Nil`] in every history.
    pub const NIL: Self = Self(0);

    pub(crate) fn index(self) -> usize {
        index(self.0)
    }
}

/// The id of a key in its history.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct KeyId(pub(crate) u32);

impl KeyId {
    /// All keys: the key of a read of all balances of a bank.
    pub const ALL: Self = Self(u32::MAX);

    pub(crate) fn index(self) -> usize {
        index(self.0)
    }
}

/// Converts an id to an index.
pub(crate) fn index(number: u32) -> usize {
    usize::try_from(number).unwrap_or(usize::MAX)
}

/// Converts an index to an id.
pub(crate) fn to_u32(index: usize) -> u32 {
    u32::try_from(index).unwrap_or(u32::MAX)
}
