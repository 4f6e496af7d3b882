//! Replaces keys that have had their share of writes, so that lists and logs stay short.

use std::collections::{BTreeMap, BTreeSet};

use history_checkers::{KafkaCall, MicroOp};

use super::call::{Call, Positions};
use super::config::Config;

/// The successors of key 1 are 1001, 2001 and so on.
const STRIDE: i64 = 1_000;

/// The keys of all clients.
#[derive(Debug, Default)]
pub(super) struct Keys {
    /// The number of writes to each key of the scenario, and to its successors.
    writes: BTreeMap<i64, i64>,
    /// The logs that were sent to.
    pub(super) logs: BTreeSet<String>,
}

impl Keys {
    /// Applies the limits of the settings to a request.
    pub(super) fn assign(&mut self, call: &mut Call, config: &Config, next: &Positions) {
        let limit = config.max_writes_per_key.map_or(i64::MAX, |limit| limit.get().into());
        match call {
            Call::Txn(parts) => {
                parts.truncate(config.max_txn_length.map_or(usize::MAX, |most| most.get().into()));
                for part in parts {
                    let is_write = matches!(part, MicroOp::Write(..) | MicroOp::Append(..));
                    let (MicroOp::Read(key, _)
                    | MicroOp::ReadList(key, _)
                    | MicroOp::Write(key, _)
                    | MicroOp::Append(key, _)) = part;
                    *key = self.current(*key, is_write, limit);
                }
            }
            Call::Kafka(KafkaCall::Send { key, .. }) => {
                *key = self.current_log(key, true, limit);
                self.logs.insert(key.clone());
            }
            Call::Kafka(
                KafkaCall::Poll { offsets, .. } | KafkaCall::ListCommittedOffsets(offsets),
            ) => {
                let logs = offsets.keys().map(|key| self.current_log(key, false, limit));
                *offsets = logs.map(|log| (log.clone(), *next.get(&log).unwrap_or(&0))).collect();
            }
            Call::Kafka(KafkaCall::CommitOffsets(offsets)) => {
                let logs = offsets.keys().map(|key| self.current_log(key, false, limit));
                let polled = |log: String| {
                    let position = next.get(&log).filter(|position| **position > 0)?;
                    Some((log, position - 1))
                };
                *offsets = logs.filter_map(polled).collect();
            }
            _ => {}
        }
    }

    fn current_log(&mut self, key: &str, is_write: bool, limit: i64) -> String {
        let number = key.parse().ok().filter(|number: &i64| number.to_string() == key);
        number.map_or_else(|| key.to_owned(), |key| self.current(key, is_write, limit).to_string())
    }

    /// A key is replaced by the write after its last one, so that reads still see it complete.
    fn current(&mut self, key: i64, is_write: bool, limit: i64) -> i64 {
        if !(0..STRIDE).contains(&key) {
            return key;
        }
        let writes = self.writes.entry(key).or_default();
        *writes += i64::from(is_write);
        key + (*writes - 1).max(0) / limit * STRIDE
    }
}
