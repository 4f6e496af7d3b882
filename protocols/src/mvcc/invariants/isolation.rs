//! Gives the transactions to the isolation checker.
//!
//! The checker tells versions apart by their values, and learns their order from what a writer has
//! read. Each write therefore gets the number of its operation as its value, and a stored write
//! without a read before it gets a read of the version that it has replaced on the disk.

use std::collections::{BTreeMap, BTreeSet};

use history_checkers::{Completion, MicroOp, check_transactions};
use sim_engine::{End, Ending, Key, OperationRecord, Reply, VecMap, Violation};

use super::observed::{Observed, Transaction, success};
use super::snapshots::newest_snapshot;
use super::{ISOLATION, Rule};
use crate::mvcc::MvccNode;
use crate::mvcc::operation::Statement;

/// A version in the terms of the checker; `None` is the initial state.
type VersionId = Option<i64>;

/// A version that no transaction has written.
const GARBAGE: VersionId = Some(-1);

#[derive(Debug, Default)]
pub(super) struct Isolation;

/// Converts the transactions of a run.
struct Converter<'r, 'h> {
    run: &'r Observed<'h>,
    has_one_snapshot: bool,
    key_numbers: BTreeMap<Key, i64>,
}

/// The writes of a transaction to a key: their values and versions.
fn writes_to(transaction: &Transaction<'_>, key: Key) -> impl Iterator<Item = (i64, i64)> {
    transaction.accesses.iter().filter_map(move |(statement, record)| match *statement {
        Statement::Write(written, value) if written == key => Some((value, record.op.0.into())),
        _ => None,
    })
}

impl Converter<'_, '_> {
    fn number(&mut self, key: Key) -> i64 {
        let next = i64::try_from(self.key_numbers.len()).unwrap_or(i64::MAX);
        *self.key_numbers.entry(key).or_insert(next)
    }

    fn in_snapshot(&self, key: Key, snapshot: usize) -> VersionId {
        let (_, version) = writes_to(self.run.writer(key, snapshot)?, key).last()?;
        Some(version)
    }

    /// The version that a read has returned: from a possible snapshot, or else any with its value.
    fn source(
        &self,
        (key, value): (Key, Option<i64>),
        record: &OperationRecord,
        snapshot: Option<usize>,
    ) -> VersionId {
        let mut possible = snapshot.map_or_else(|| self.run.snapshots(record), |one| one..=one);
        if let Some(snapshot) = possible.rfind(|snapshot| self.run.value(key, *snapshot) == value) {
            return self.in_snapshot(key, snapshot);
        }
        let mut writes = self.run.transactions.iter().flat_map(|other| writes_to(other, key));
        match writes.find(|(written, _)| Some(*written) == value) {
            Some((_, version)) => Some(version),
            None if value == self.run.value(key, 0) => None,
            None => GARBAGE,
        }
    }

    /// None of the levels depends on real time, so all times are 0.
    fn convert(&mut self, transaction: &Transaction<'_>) -> history_checkers::Transaction {
        let snapshot = self.has_one_snapshot.then(|| newest_snapshot(self.run, transaction, true));
        let snapshot = snapshot.and_then(Result::ok);
        let mut operations = Vec::new();
        let mut accessed = BTreeSet::new();
        let mut own: VecMap<Key, (i64, i64)> = VecMap::new();
        for (statement, record) in &transaction.accesses {
            match (*statement, success(record)) {
                (Statement::Write(key, value), _) => {
                    if let Some(position) = transaction.position
                        && accessed.insert(key)
                    {
                        operations
                            .push(MicroOp::Read(self.number(key), self.in_snapshot(key, position)));
                    }
                    own.insert(key, (value, record.op.0.into()));
                    operations.push(MicroOp::Write(self.number(key), record.op.0.into()));
                }
                (Statement::Read(key), Some((_, Reply::Value(value)))) => {
                    accessed.insert(key);
                    let version = match own.get(&key) {
                        Some((written, version)) if Some(*written) == *value => Some(*version),
                        _ => self.source((key, *value), record, snapshot),
                    };
                    operations.push(MicroOp::Read(self.number(key), version));
                }
                _ => {}
            }
        }
        history_checkers::Transaction {
            invoked: 0,
            completion: completion(transaction),
            operations,
        }
    }
}

fn completion(transaction: &Transaction<'_>) -> Completion {
    let Some(commit) = transaction.commit else { return Completion::Failed };
    match commit.ended.as_ref().map(|ended| &ended.ending) {
        _ if transaction.position.is_some() => Completion::Ok(0),
        Some(Ending::Ok(_)) => Completion::Ok(0),
        Some(Ending::Failed(_)) => Completion::Failed,
        Some(Ending::Unknown(_)) | None => Completion::Unknown,
    }
}

/// The name of an anomaly in textbooks.
fn common_name(anomaly: &'static str) -> &'static str {
    match anomaly {
        "lost-update" => "lost update",
        "G-single" => "read skew",
        "G2-item" => "write skew",
        other => other,
    }
}

impl Rule for Isolation {
    const NAME: &'static str = ISOLATION.name;

    fn check(run: &Observed<'_>, end: &End<'_, MvccNode>) -> Result<usize, Violation> {
        let config = end.config();
        let has_one_snapshot = config.keeps_snapshots();
        let mut converter = Converter { run, has_one_snapshot, key_numbers: BTreeMap::new() };
        let history: Vec<_> = run.transactions.iter().map(|it| converter.convert(it)).collect();
        let level = config.required_isolation.unwrap_or(config.default_transaction_isolation);
        let Err(anomaly) = check_transactions(&history, level.of_checker()) else {
            return Ok(run.transactions.iter().filter(|it| it.acknowledged().is_some()).count());
        };
        let involved = || anomaly.witnesses.iter().map(|index| &run.transactions[*index]);
        let clients: BTreeSet<&str> =
            involved().map(|it| end.node_list().name(it.client)).collect();
        let clients = Vec::from_iter(clients).join(", ");
        let name = common_name(anomaly.name);
        let why = format!("the transactions of {clients} violate {}: {name}", level.words());
        let last_event =
            |it: &Transaction<'_>| it.acknowledged().unwrap_or(it.accesses[0].1.invoked);
        Err(Violation::new(why, involved().map(last_event)))
    }
}
