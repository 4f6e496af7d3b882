//! Isolation of transactions on lists and registers, checked with a dependency graph (Adya 1999;
//! Kingsbury and Alvaro 2020, "Elle").

mod cycles;
mod dependencies;
mod history;
mod reads;
mod real_time;

pub use history::{Isolation, MicroOp, Transaction};

use crate::anomaly::Anomaly;
use real_time::Evidence;

/// Returns an anomaly that `level` forbids, if the history shows one. Takes O(n log n) time.
///
/// A key must be either a list or a register, and no value may be written to a key twice.
///
/// Reads of a list reveal the order of its versions. A register reveals less: a version is known to
/// follow the initial state and the version that its writer has read, and with strict
/// serializability also those that were seen or written earlier in real time. Anomalies that depend
/// on the order of other blind writes to a register are not found.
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
    cycles::check(&dependencies::infer(&index, level, None), level, key_name)?;
    if level < Isolation::StrictSerializable || index.keys.values().all(|key| key.is_list) {
        return Ok(());
    }
    let check = |evidence| {
        cycles::check_by_real_time(&dependencies::infer(&index, level, Some(evidence)), key_name)
    };
    let Err(anomaly) = check(Evidence::All) else { return Ok(()) };
    [Evidence::Writes, Evidence::StaleReads].into_iter().try_for_each(check)?;
    Err(anomaly)
}
