//! Compares what clients saw with the order of the commits on the disk.

use sim_engine::{End, EventId, Key, Reply, Violation};

use super::observed::{Observed, Stored, Transaction, success};
use super::{COMMITS_ARE_DURABLE, FIRST_COMMITTER_WINS, Rule, SNAPSHOT_READS};
use crate::mvcc::MvccNode;
use crate::mvcc::operation::Statement;
use crate::mvcc::state::{Writes, assignments};

/// A read that no snapshot explains.
pub(super) struct WrongRead {
    key: Key,
    value: Option<i64>,
    reply: EventId,
}

/// The newest snapshot that explains all reads of a transaction; at read committed, its last one.
pub(super) fn newest_snapshot(
    run: &Observed<'_>,
    transaction: &Transaction<'_>,
    has_one_snapshot: bool,
) -> Result<usize, WrongRead> {
    let mut possible: Vec<usize> = run.snapshots(transaction.accesses[0].1).collect();
    let mut own = Writes::new();
    for (statement, record) in &transaction.accesses {
        match (*statement, success(record)) {
            (Statement::Write(key, value), _) => drop(own.insert(key, value)),
            (Statement::Read(key), Some((reply, Reply::Value(value)))) => {
                if !has_one_snapshot {
                    possible = run.snapshots(record).collect();
                }
                let seen = |snapshot| own.get(&key).copied().or_else(|| run.value(key, snapshot));
                possible.retain(|snapshot| seen(*snapshot) == *value);
                if possible.is_empty() {
                    return Err(WrongRead { key, value: *value, reply });
                }
            }
            _ => {}
        }
    }
    Ok(possible.last().copied().unwrap_or(run.stored.len()))
}

#[derive(Debug, Default)]
pub(super) struct SnapshotReads;

impl Rule for SnapshotReads {
    const NAME: &'static str = SNAPSHOT_READS.name;
    const BLAMES_REPLY: bool = true;

    fn check(run: &Observed<'_>, end: &End<'_, MvccNode>) -> Result<usize, Violation> {
        for transaction in &run.transactions {
            let snapshot = newest_snapshot(run, transaction, end.config().keeps_snapshots());
            let Err(WrongRead { key, value, reply }) = snapshot else { continue };
            let client = end.node_list().name(transaction.client);
            let value = value.map_or_else(|| "nil".to_owned(), |value| value.to_string());
            let why = format!("{client} reads {key}={value}, which its snapshot cannot contain");
            return Err(Violation::new(why, [transaction.accesses[0].1.invoked, reply]));
        }
        let accesses = run.transactions.iter().flat_map(|transaction| &transaction.accesses);
        let reads = accesses.filter(|(statement, _)| matches!(statement, Statement::Read(_)));
        Ok(reads.filter(|(_, record)| success(record).is_some()).count())
    }
}

#[derive(Debug, Default)]
pub(super) struct FirstCommitterWins;

impl Rule for FirstCommitterWins {
    const NAME: &'static str = FIRST_COMMITTER_WINS.name;

    fn check(run: &Observed<'_>, end: &End<'_, MvccNode>) -> Result<usize, Violation> {
        if !end.config().keeps_snapshots() {
            return Ok(0);
        }
        for transaction in &run.transactions {
            let snapshot = newest_snapshot(run, transaction, true);
            let (Some(position), Ok(snapshot)) = (transaction.position, snapshot) else { continue };
            let own = &run.stored[position];
            for rival in &run.stored[snapshot.min(position)..position] {
                let mut keys = rival.writes.keys();
                let Some(key) = keys.find(|key| own.writes.contains_key(key)) else { continue };
                let [client, first] = [own.client, rival.client].map(|id| end.node_list().name(id));
                let why =
                    format!("{client} commits {key}, but its snapshot lacks the write of {first}");
                let last = transaction.acknowledged().unwrap_or(own.event);
                return Err(Violation::new(why, [rival.event, last]));
            }
        }
        Ok(run.stored.len())
    }
}

#[derive(Debug, Default)]
pub(super) struct CommitsAreDurable;

impl Rule for CommitsAreDurable {
    const NAME: &'static str = COMMITS_ARE_DURABLE.name;

    fn check(run: &Observed<'_>, end: &End<'_, MvccNode>) -> Result<usize, Violation> {
        if let Some(Stored { event, client, writes, .. }) = run.ownerless() {
            let client = end.node_list().name(*client);
            let writes = assignments(writes.clone());
            let why =
                format!("the disk has a commit of {writes}, which {client} has not committed");
            return Err(Violation::new(why, [*event]));
        }
        let mut acknowledged = 0;
        for transaction in &run.transactions {
            let writes = transaction.writes();
            if writes.is_empty() {
                continue;
            }
            let Some(reply) = transaction.acknowledged() else {
                continue;
            };
            acknowledged += 1;
            let stored = transaction.position.map(|position| run.stored[position].event);
            let wipe = run.wipe.filter(|wipe| stored.is_some_and(|stored| stored < *wipe));
            if wipe.is_some() || stored.is_none_or(|stored| reply < stored) {
                let client = end.node_list().name(transaction.client);
                let why =
                    format!("{client} has committed {}, which is not on disk", assignments(writes));
                return Err(Violation::new(why, wipe.into_iter().chain([reply])));
            }
        }
        Ok(acknowledged)
    }
}
