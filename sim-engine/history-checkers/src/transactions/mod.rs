//! Isolation of transactions on lists and registers, checked with a dependency graph (Adya 1999;
//! Kingsbury and Alvaro 2020, "Elle").

mod cycles;
mod dependencies;
mod history;
mod reads;

pub use history::{Isolation, MicroOp, Transaction};

use crate::anomaly::Anomaly;

/// Returns an anomaly that `level` forbids, if the history shows one. Takes O(n log n) time.
///
/// A key must be either a list or a register, and no value may be written to a key twice.
///
/// Reads of a list reveal the order of its versions. A register reveals less: a version is known to
/// follow only the initial state and the version that its writer has read. Anomalies that depend on
/// the order of blind writes to a register are not found.
pub fn check_transactions(history: &[Transaction], level: Isolation) -> Result<(), Anomaly> {
    check_named_transactions(history, level, &|key| key.to_string())
}

/// Like [`check_transactions`], with a name for each key in the message.
pub fn check_named_transactions(
    history: &[Transaction],
    level: Isolation,
    key_name: &dyn Fn(i64) -> String,
) -> Result<(), Anomaly> {
    let index = history::Index::new(history, level);
    reads::check(&index, level, key_name)?;
    cycles::check(&dependencies::infer(&index, level), level, key_name)
}
