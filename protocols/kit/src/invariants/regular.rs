//! Regular registers as an invariant: checks the client history at the end of a run.

use std::collections::BTreeMap;

use sim_engine::{
    End, Ending, EventId, Evidence, Invariant, InvariantInfo, InvariantKind, Key, Look, Meaning,
    Node, NodeId, Operation, OperationRecord, Reads, Reply, Violation,
};

/// The description of [`RegularHistory`].
pub const REGULARITY: InvariantInfo = InvariantInfo {
    name: "regularity",
    kind: InvariantKind::Safety,
    statement: "a read returns the value of the last completed write or of a concurrent one",
    short: "reads return completed writes",
};

/// The invariant that each key is a regular register (Lamport 1986), with several writers: a read
/// returns no value that another write replaced before the read began. Two reads may still return a
/// concurrent write in the opposite order, so the history need not be linearizable.
///
/// Each read after a completed write exercises it. The values of writes must be unique.
#[derive(Clone, Copy, Debug, Default)]
pub struct RegularHistory {
    exercised: u64,
    /// The clients and the completions of the missed write and of the read.
    stale_read: Option<[(NodeId, EventId); 2]>,
}

/// The interval of a write, in events. A write without a known result never ends.
#[derive(Clone, Copy, Debug)]
struct Write {
    client: NodeId,
    value: i64,
    began: EventId,
    ended: EventId,
}

/// The writes of one key.
#[derive(Clone, Debug, Default)]
struct Writes {
    by_value: BTreeMap<i64, Write>,
    /// The end of each write, and of all writes that ended until then the one that began last.
    last_until: Vec<(EventId, Write)>,
}

impl Writes {
    fn new(mut writes: Vec<Write>) -> Self {
        writes.sort_unstable_by_key(|write| write.ended);
        let by_value = writes.iter().map(|write| (write.value, *write)).collect();
        let last_until = writes.iter().scan(None, |last: &mut Option<Write>, write| {
            let latest = last.filter(|last| last.began > write.began).unwrap_or(*write);
            *last = Some(latest);
            Some((write.ended, latest))
        });
        Self { by_value, last_until: last_until.collect() }
    }

    /// Of the writes that ended before `event`, returns the one that began last.
    fn last_before(&self, event: EventId) -> Option<Write> {
        let n = self.last_until.partition_point(|(ended, _)| *ended < event);
        Some(self.last_until[..n].last()?.1)
    }
}

impl<N: Node> Invariant<N> for RegularHistory {
    fn name(&self) -> &'static str {
        REGULARITY.name
    }

    fn reads(&self, _: &N::Config) -> Reads {
        Reads::NOTHING
    }

    fn look(&mut self, _: &Look<'_, N>) -> Result<(), Violation> {
        Ok(())
    }

    fn at_end(&mut self, end: &End<'_, N>) -> Result<(), Violation> {
        let operations = &end.history.operations;
        let mut writes: BTreeMap<Key, Vec<Write>> = BTreeMap::new();
        for (key, write) in operations.iter().filter_map(write) {
            writes.entry(key).or_default().push(write);
        }
        let writes: BTreeMap<Key, Writes> =
            writes.into_iter().map(|(key, writes)| (key, Writes::new(writes))).collect();
        for record in operations {
            let Some((key, value, ended)) = read(record) else { continue };
            let Some(writes) = writes.get(&key) else { continue };
            let Some(last) = writes.last_before(record.invoked) else { continue };
            self.exercised += 1;
            let returned = value.and_then(|value| writes.by_value.get(&value));
            if returned.is_none_or(|write| write.ended < last.began) {
                let client = end.node_list().name(record.client);
                let found = value.map_or_else(|| "no value".to_owned(), |it| format!("{key}={it}"));
                let newer = last.value;
                let why = format!("{client} read {found} after {key}={newer} was written");
                self.stale_read = Some([(last.client, last.ended), (record.client, ended)]);
                return Err(Violation::new(why, [last.began, last.ended, record.invoked, ended]));
            }
        }
        Ok(())
    }

    fn meanings(&self) -> Vec<Meaning> {
        // An operation describes itself, so it needs no value.
        let operations = self.stale_read.into_iter().flatten();
        let sides = operations.map(|(client, end)| Meaning::from(Evidence::new(client, end, "")));
        std::iter::once(Meaning::InconsistentHistory).chain(sides).collect()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

/// The write in a record; `None` if it is no write or has failed.
fn write(record: &OperationRecord) -> Option<(Key, Write)> {
    let Operation::Write { key, value } = record.operation else { return None };
    let ended = match &record.ended {
        Some(ended) if matches!(ended.ending, Ending::Ok(_)) => ended.event,
        Some(ended) if matches!(ended.ending, Ending::Failed(_)) => return None,
        Some(_) | None => EventId(u64::MAX),
    };
    Some((key, Write { client: record.client, value, began: record.invoked, ended }))
}

/// The key, the value and the end of a read that returned one.
fn read(record: &OperationRecord) -> Option<(Key, Option<i64>, EventId)> {
    let (Operation::Read { key }, Some(ended)) = (record.operation, &record.ended) else {
        return None;
    };
    let Ending::Ok(Reply::Value(value)) = ended.ending else { return None };
    Some((key, value, ended.event))
}
