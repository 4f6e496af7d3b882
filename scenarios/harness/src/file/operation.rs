//! Client operations in files: those of the engine, and `delete`, which is a custom one there.

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sim_engine::{CustomOperation, Key, Operation};

/// The name of the operation that deletes a key.
pub(crate) const DELETE: &str = "delete";

/// A client operation. In scenario files: `{"write": {"key": "x", "value": 2}}`.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema, Serialize)]
#[serde(rename = "Operation", rename_all = "kebab-case", deny_unknown_fields)]
pub(super) enum OperationFile {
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
    /// Deletes a register.
    Delete {
        /// The register.
        key: Key,
    },
    /// An operation that only one protocol defines.
    Custom(CustomOperation),
}

/// Returns the operation that deletes a key: the custom one `delete KEY`.
pub(crate) fn delete(key: Key) -> Operation {
    let Ok(words) = format!("{DELETE} {key}").try_into() else { unreachable!("keys are short") };
    Operation::Custom(words)
}

/// Returns the name of an operation in files.
pub(crate) fn operation_name(operation: &Operation) -> &'static str {
    if operation.deleted_key().is_some() { DELETE } else { operation.name() }
}

pub(super) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Operation, D::Error> {
    Ok(match OperationFile::deserialize(from)? {
        OperationFile::Read { key } => Operation::Read { key },
        OperationFile::Write { key, value } => Operation::Write { key, value },
        OperationFile::Cas { key, old, new } => Operation::Cas { key, old, new },
        OperationFile::Append { key, value } => Operation::Append { key, value },
        OperationFile::Increment { key } => Operation::Increment { key },
        OperationFile::Acquire { lock } => Operation::Acquire { lock },
        OperationFile::Release { lock } => Operation::Release { lock },
        OperationFile::Transfer { from, to, amount } => Operation::Transfer { from, to, amount },
        OperationFile::Delete { key } => delete(key),
        OperationFile::Custom(words) => Operation::Custom(words),
    })
}

pub(super) fn serialize<S: Serializer>(operation: &Operation, to: S) -> Result<S::Ok, S::Error> {
    if let Some(key) = operation.deleted_key() {
        return OperationFile::Delete { key }.serialize(to);
    }
    operation.serialize(to)
}
