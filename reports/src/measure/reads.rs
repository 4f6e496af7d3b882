//! What reads reveal: stale values and lost writes.

use std::collections::{BTreeMap, BTreeSet};

use sim_engine::{Ending, EventId, Key, OpId, Operation, OperationRecord, Reply};

use super::{acknowledged, count, ending, is_write};

/// The key and the result of a successful read.
fn read(record: &OperationRecord) -> Option<(Key, Option<i64>)> {
    match (record.operation, ending(record)?) {
        (Operation::Read { key }, Ending::Ok(Reply::Value(value))) => Some((key, *value)),
        _ => None,
    }
}

/// The acknowledged writes that the final reads miss. `None` if one of them is not read, or may
/// have been overwritten.
pub(super) fn lost(
    workload: &[OperationRecord],
    checks: &[OperationRecord],
) -> Option<BTreeSet<OpId>> {
    let found = checks.iter().filter_map(|it| read(it).map(|(key, value)| (key, (value, it))));
    let found: BTreeMap<_, _> = found.collect();
    let (mut keys, mut lost) = (BTreeSet::new(), BTreeSet::new());
    for write in workload.iter().filter(|it| is_write(it)) {
        let Operation::Write { key, value } = write.operation else { return None };
        if !keys.insert(key) {
            return None;
        }
        let Some(at) = acknowledged(write) else { continue };
        let (found, _) = found.get(&key).filter(|(_, check)| check.invoked_at >= at)?;
        lost.extend((*found != Some(value)).then_some(write.op));
    }
    Some(lost)
}

/// The event at which an operation succeeded. Events of the same time are ordered, too.
fn success(record: &OperationRecord) -> Option<EventId> {
    acknowledged(record).and(record.ended.as_ref()).map(|ended| ended.event)
}

/// A write took effect between these events.
struct Effect {
    invoked: EventId,
    /// When it was first acknowledged or read.
    visible: EventId,
}

/// Counts the reads that return a value which was certainly overwritten before they began. Keys
/// whose values do not identify one `write` are not judged, nor is a missing key if a
/// custom operation may have deleted it.
pub(super) fn stale(workload: &[OperationRecord]) -> u64 {
    let mut keys: BTreeMap<Key, BTreeMap<i64, Effect>> = BTreeMap::new();
    let mut ambiguous = BTreeSet::new();
    for record in workload {
        match record.operation {
            Operation::Write { key, value } | Operation::Cas { key, new: value, .. } => {
                let visible = success(record).unwrap_or(EventId(u64::MAX));
                let effect = Effect { invoked: record.invoked, visible };
                ambiguous.extend(keys.entry(key).or_default().insert(value, effect).map(|_| key));
            }
            Operation::Append { key, .. } | Operation::Increment { key } => ambiguous.extend([key]),
            Operation::Transfer { from, to, .. } => ambiguous.extend([from, to]),
            Operation::Read { .. }
            | Operation::Acquire { .. }
            | Operation::Release { .. }
            | Operation::Custom(_) => {}
        }
    }
    keys.retain(|key, _| !ambiguous.contains(key));
    let reads = || workload.iter().filter_map(|it| Some((it, read(it)?, success(it)?)));
    for (_, (key, value), at) in reads() {
        let effect = keys.get_mut(&key).and_then(|writes| writes.get_mut(&value?));
        if let Some(effect) = effect.filter(|effect| effect.invoked <= at) {
            effect.visible = effect.visible.min(at);
        }
    }
    let may_delete = workload.iter().any(|record| matches!(record.operation, Operation::Custom(_)));
    count(reads().filter(|(record, (key, value), _)| {
        let Some(writes) = keys.get(key) else { return false };
        if value.is_none() && may_delete {
            return false;
        }
        let source = value.and_then(|value| writes.get(&value));
        writes.values().any(|newer| {
            newer.visible < record.invoked && source.is_none_or(|it| it.visible < newer.invoked)
        })
    }))
}
