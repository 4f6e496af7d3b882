//! What reads reveal: stale values and lost writes.

use std::collections::{BTreeMap, BTreeSet};

use sim_engine::{Ending, EventId, History, Key, OpId, Operation, OperationRecord, Reply};

use super::{acknowledged, ending, is_write};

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
    let mut keys = BTreeSet::new();
    let mut lost = BTreeSet::new();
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

impl Effect {
    fn of(record: &OperationRecord) -> Self {
        Self { invoked: record.invoked, visible: success(record).unwrap_or(EventId(u64::MAX)) }
    }
}

/// Pairs of events, for finding the latest second one among those whose first one is early enough.
#[derive(Default)]
struct Latest(Vec<(EventId, EventId)>);

impl Latest {
    fn new(mut pairs: Vec<(EventId, EventId)>) -> Self {
        pairs.sort_unstable();
        let mut latest = EventId(0);
        for (_, second) in &mut pairs {
            latest = latest.max(*second);
            *second = latest;
        }
        Self(pairs)
    }

    /// The latest second event of the pairs whose first event is before `end`.
    fn before(&self, end: EventId) -> Option<EventId> {
        let count = self.0.partition_point(|(first, _)| *first < end);
        self.0[..count].last().map(|(_, second)| *second)
    }
}

/// The changes of one key.
#[derive(Default)]
struct Changes {
    /// The writes with their values, and sorted by them. Building a map would take longer than
    /// judging the reads.
    writes: Vec<(i64, Effect)>,
    deletes: Vec<Effect>,
    /// A value does not identify one write.
    is_ambiguous: bool,
    /// The invocations of the writes and of the deletes, by the event that made them visible.
    visible_writes: Latest,
    visible_deletes: Latest,
    /// The events that made the deletes visible, by their invocation.
    invoked_deletes: Latest,
}

impl Changes {
    fn sort_by_value(&mut self) {
        self.writes.sort_unstable_by_key(|(value, _)| *value);
        self.is_ambiguous |= self.writes.windows(2).any(|pair| pair[0].0 == pair[1].0);
    }

    /// The position of the write of a value.
    fn find(&self, value: i64) -> Option<usize> {
        self.writes.binary_search_by_key(&value, |(written, _)| *written).ok()
    }

    /// Notes that a read has made the write of a value visible.
    fn note_read(&mut self, value: i64, read: &Effect) {
        let Some(position) = self.find(value) else { return };
        let (_, write) = &mut self.writes[position];
        if write.invoked <= read.visible {
            write.visible = write.visible.min(read.visible);
        }
    }

    /// Sorts the changes, so that a read need not be compared with each.
    fn index(&mut self) {
        let writes = self.writes.iter().map(|(_, write)| write);
        let deletes = self.deletes.iter();
        self.visible_writes = Latest::new(writes.map(|it| (it.visible, it.invoked)).collect());
        self.visible_deletes =
            Latest::new(deletes.clone().map(|it| (it.visible, it.invoked)).collect());
        self.invoked_deletes = Latest::new(deletes.map(|it| (it.invoked, it.visible)).collect());
    }

    /// True if everything that explains a value was overwritten before the read began.
    fn is_stale(&self, value: Option<i64>, read: &Effect) -> bool {
        // `None` is less than any event: without a change, no value is stale.
        let newest_write = self.visible_writes.before(read.invoked);
        let Some(value) = value else {
            return self.invoked_deletes.before(read.visible) < newest_write;
        };

        let newest = newest_write.max(self.visible_deletes.before(read.invoked));
        self.find(value).map(|source| self.writes[source].1.visible) < newest
    }
}

fn changes(workload: &[OperationRecord]) -> BTreeMap<Key, Changes> {
    let mut keys: BTreeMap<Key, Changes> = BTreeMap::new();
    let may_have_effect = |record: &&_| !matches!(ending(record), Some(Ending::Failed(_)));
    for record in workload.iter().filter(may_have_effect) {
        match record.operation {
            Operation::Write { key, value } | Operation::Cas { key, new: value, .. } => {
                keys.entry(key).or_default().writes.push((value, Effect::of(record)));
            }
            Operation::Append { key, .. } | Operation::Increment { key } => {
                keys.entry(key).or_default().is_ambiguous = true;
            }
            Operation::Transfer { from, to, .. } => {
                for key in [from, to] {
                    keys.entry(key).or_default().is_ambiguous = true;
                }
            }
            Operation::Custom(_) => {
                if let Some(key) = record.operation.deleted_key() {
                    keys.entry(key).or_default().deletes.push(Effect::of(record));
                }
            }
            Operation::Read { .. } | Operation::Acquire { .. } | Operation::Release { .. } => {}
        }
    }

    keys.values_mut().for_each(Changes::sort_by_value);
    keys
}

/// The successful reads of a workload.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Staleness {
    /// Those that return a value which was certainly overwritten before they began.
    pub(super) stale: u64,
    pub(super) judged: u64,
    /// Those of keys whose values do not identify one `write`.
    pub(super) skipped: u64,
}

pub(super) fn staleness(workload: &[OperationRecord]) -> Staleness {
    let mut counts = Staleness::default();
    for (_, is_stale) in judge(workload) {
        counts.skipped += u64::from(is_stale.is_none());
        counts.judged += u64::from(is_stale.is_some());
        counts.stale += u64::from(is_stale == Some(true));
    }
    counts
}

/// The completions of the stale reads.
pub(crate) fn stale_replies(workload: &[OperationRecord]) -> BTreeSet<EventId> {
    let stale = judge(workload).into_iter().filter(|(_, is_stale)| *is_stale == Some(true));
    stale.map(|(completion, _)| completion).collect()
}

/// The keys that have a stale read. A history with transactions or other custom operations has
/// none: the order of its writes is not that of their replies.
pub fn stale_keys(history: &History) -> BTreeSet<Key> {
    let records = &history.operations;
    let mut custom = records.iter().filter(|it| matches!(it.operation, Operation::Custom(_)));
    if custom.any(|record| record.operation.deleted_key().is_none()) {
        return BTreeSet::new();
    }

    let stale = stale_replies(records);
    if stale.is_empty() {
        return BTreeSet::new();
    }
    let reads = records.iter().filter(|it| success(it).is_some_and(|end| stale.contains(&end)));
    reads.filter_map(read).map(|(key, _)| key).collect()
}

/// The completion of each successful read, and whether it is stale, if its value tells.
fn judge(workload: &[OperationRecord]) -> Vec<(EventId, Option<bool>)> {
    let mut keys = changes(workload);
    let reads = || workload.iter().filter_map(|record| Some((Effect::of(record), read(record)?)));
    for (read, (key, value)) in reads() {
        if let (Some(changes), Some(value)) = (keys.get_mut(&key), value) {
            changes.note_read(value, &read);
        }
    }
    keys.values_mut().for_each(Changes::index);
    let verdicts = reads().map(|(read, (key, value))| match keys.get(&key) {
        Some(changes) if changes.is_ambiguous => (read.visible, None),
        changes => (read.visible, Some(changes.is_some_and(|it| it.is_stale(value, &read)))),
    });
    verdicts.collect()
}
