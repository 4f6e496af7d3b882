//! Anomalies that one or two reads of a key prove, without a cycle.

use std::collections::{BTreeMap, BTreeSet};

use super::history::{Index, Isolation, Key, Read};
use crate::anomaly::Anomaly;

/// Checks one level after the other, so that the most severe anomaly is returned.
pub(super) fn check(
    index: &Index<'_>,
    level: Isolation,
    key_name: &dyn Fn(i64) -> String,
) -> Result<(), Anomaly> {
    let keys = || index.keys.iter().map(|(id, key)| Reads { name: key_name(*id), key });
    keys().try_for_each(|reads| reads.check_written_once())?;
    if level >= Isolation::ReadCommitted {
        keys().try_for_each(|reads| reads.check_committed(index))?;
        keys().try_for_each(|reads| reads.check_order())?;
        keys().try_for_each(|reads| reads.check_appends())?;
    }
    if level >= Isolation::SnapshotIsolation {
        keys().try_for_each(|reads| reads.check_internal())?;
        keys().try_for_each(|reads| reads.check_updates())?;
    }
    Ok(())
}

struct Reads<'a> {
    name: String,
    key: &'a Key<'a>,
}

impl Reads<'_> {
    fn anomaly(&self, name: &'static str, read: &Read<'_>, other: usize, rest: &str) -> Anomaly {
        let txn = read.txn;
        let seen = self.key.show(read.seen);
        let mut witnesses = vec![txn, other];
        witnesses.dedup();
        Anomaly {
            name,
            message: format!("T{txn} read {seen} from key {}{rest}", self.name),
            witnesses,
        }
    }

    fn check_written_once(&self) -> Result<(), Anomaly> {
        for read in &self.key.reads {
            let mut earlier = BTreeSet::new();
            for value in read.seen {
                let Some(write) = self.key.writes.get(value) else {
                    let rest = format!(", but no transaction wrote {value}");
                    return Err(self.anomaly("garbage-read", read, read.txn, &rest));
                };
                if !earlier.insert(value) {
                    let rest = format!(", but T{} appended {value} only once", write.txn);
                    return Err(self.anomaly("duplicate-elements", read, write.txn, &rest));
                }
            }
        }
        Ok(())
    }

    fn check_committed(&self, index: &Index<'_>) -> Result<(), Anomaly> {
        for read in &self.key.reads {
            for value in read.seen {
                let write = &self.key.writes[value];
                let writer = write.txn;
                let (name, rest) = if index.failed(writer) {
                    ("G1a", format!(", but T{writer}, which wrote {value}, was aborted"))
                } else if writer == read.txn && !read.own.contains(value) {
                    ("future-read", format!(" before it wrote {value} itself"))
                } else if writer != read.txn && write.intermediate && read.seen.ends_with(&[*value])
                {
                    ("G1b", format!(", an intermediate state of T{writer}"))
                } else {
                    continue;
                };
                return Err(self.anomaly(name, read, writer, &rest));
            }
        }
        Ok(())
    }

    fn check_order(&self) -> Result<(), Anomaly> {
        let Some([read, Read { txn, seen, .. }]) = self.key.incompatible() else { return Ok(()) };
        let rest = format!(" and T{txn} read {seen:?}; neither is a prefix of the other");
        Err(self.anomaly("incompatible-order", read, *txn, &rest))
    }

    /// Checks that a list has all appends of another transaction or none, and in their order.
    fn check_appends(&self) -> Result<(), Anomaly> {
        if !self.key.is_list {
            return Ok(());
        }
        for read in &self.key.reads {
            let mut missing: BTreeMap<usize, &[i64]> = BTreeMap::new();
            for value in read.seen {
                let writer = self.key.writes[value].txn;
                let appends = missing.entry(writer).or_insert(&self.key.writers[&writer]);
                let Some(later) = appends.strip_prefix(&[*value]) else {
                    let earlier = appends[0];
                    let rest = format!(", but T{writer} appended {earlier} before {value}");
                    return Err(self.anomaly("incompatible-order", read, writer, &rest));
                };
                *appends = later;
            }
            missing.remove(&read.txn);
            if let Some((writer, _)) = missing.iter().find(|(_, appends)| !appends.is_empty()) {
                let rest = format!(", with only a part of the appends of T{writer}");
                return Err(self.anomaly("G1b", read, *writer, &rest));
            }
        }
        Ok(())
    }

    /// Checks each read against the earlier reads and writes of its own transaction.
    fn check_internal(&self) -> Result<(), Anomaly> {
        for reads in self.key.reads.chunk_by(|a, b| a.txn == b.txn) {
            let first = &reads[0];
            let others = first.seen.iter().filter(|value| !first.own.contains(value));
            for read in reads {
                let all = others.clone().chain(&read.own).copied();
                let expected: Vec<_> =
                    if self.key.is_list { all.collect() } else { all.rev().take(1).collect() };
                if read.seen != expected {
                    let expected = self.key.show(&expected);
                    let rest = format!(", but its own earlier operations imply {expected}");
                    return Err(self.anomaly("internal", read, read.txn, &rest));
                }
            }
        }
        Ok(())
    }

    fn check_updates(&self) -> Result<(), Anomaly> {
        let mut updaters = BTreeMap::new();
        for read in self.key.updates() {
            if let Some(other) = updaters.insert(read.seen.last(), read.txn) {
                let rest = format!(", as T{other} did, and both wrote the key and committed");
                return Err(self.anomaly("lost-update", read, other, &rest));
            }
        }
        Ok(())
    }
}
