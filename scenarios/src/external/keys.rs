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
        match call {
            Call::Txn(parts) => {
                parts.truncate(config.max_txn_length.map_or(usize::MAX, |most| most.get().into()));
                for part in parts {
                    match part {
                        MicroOp::Read(key, _) | MicroOp::ReadList(key, _) => {
                            *key = self.current(*key, config);
                        }
                        MicroOp::Write(key, _) | MicroOp::Append(key, _) => {
                            self.count_write(*key);
                            *key = self.current(*key, config);
                        }
                    }
                }
            }
            Call::Kafka(KafkaCall::Send { key, .. }) => {
                if let Some(key) = number(key) {
                    self.count_write(key);
                }
                *key = self.current_log(key, config);
                self.logs.insert(key.clone());
            }
            Call::Kafka(
                KafkaCall::Poll { offsets, .. } | KafkaCall::ListCommittedOffsets(offsets),
            ) => {
                let logs = offsets.keys().map(|key| self.current_log(key, config));
                *offsets = logs.map(|log| (log.clone(), *next.get(&log).unwrap_or(&0))).collect();
            }
            Call::Kafka(KafkaCall::CommitOffsets(offsets)) => {
                let logs = offsets.keys().map(|key| self.current_log(key, config));
                let polled = |log: String| {
                    let position = next.get(&log).filter(|position| **position > 0)?;
                    Some((log, position - 1))
                };
                *offsets = logs.filter_map(polled).collect();
            }
            _ => {}
        }
    }

    fn count_write(&mut self, key: i64) {
        *self.writes.entry(key).or_default() += 1;
    }

    fn current_log(&self, key: &str, config: &Config) -> String {
        number(key).map_or_else(|| key.to_owned(), |key| self.current(key, config).to_string())
    }

    /// A key is replaced by the write after its last one, so that reads still see it complete.
    fn current(&self, key: i64, config: &Config) -> i64 {
        match (self.writes.get(&key), limit(key, config)) {
            (Some(writes), Some(limit)) => key + (writes - 1) / limit * STRIDE,
            _ => key,
        }
    }
}

fn number(key: &str) -> Option<i64> {
    key.parse().ok().filter(|number: &i64| number.to_string() == key)
}

/// The writes after which a key is replaced.
fn limit(key: i64, config: &Config) -> Option<i64> {
    if !(0..STRIDE).contains(&key) {
        return None;
    }
    let own = if key == 1 { config.max_writes_to_first_key } else { None };
    let limit = own.or(config.max_writes_per_key)?;
    Some(limit.get().into())
}
