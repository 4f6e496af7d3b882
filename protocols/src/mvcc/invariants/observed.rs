//! The transactions as their clients saw them, and the commits as the disk saw them.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use sim_engine::{
    End, Ended, Ending, EventId, Instant, Key, Look, Moment, NodeId, OperationRecord, Reply, VecMap,
};

use crate::mvcc::MvccNode;
use crate::mvcc::operation::Statement;
use crate::mvcc::state::{Record, Writes};

/// A commit that has reached the disk.
#[derive(Clone, Debug)]
pub(super) struct Stored {
    pub(super) event: EventId,
    at: Instant,
    pub(super) client: NodeId,
    pub(super) writes: Writes,
}

/// What an invariant notes during a run.
#[derive(Debug, Default)]
pub(super) struct Notes {
    stored: Vec<Stored>,
    /// The crashes, with which clients leave their transactions.
    crashes: Vec<(NodeId, EventId)>,
    /// The first time that the disk has lost its commits.
    wipe: Option<(EventId, Instant)>,
}

impl Notes {
    pub(super) fn note(&mut self, look: &Look<'_, MvccNode>) {
        if look.moment == Moment::Crash {
            self.crashes.push((look.node, look.event));
            let is_server = !look.node_list().node_spec(look.node).is_client;
            if is_server && !self.stored.is_empty() && look.durable(look.node).last_commit == 0 {
                self.wipe.get_or_insert((look.event, look.at));
            }
        }
        for record in look.synced {
            if let Record::Commit { client, writes } = record {
                self.stored.push(Stored {
                    event: look.event,
                    at: look.at,
                    client: *client,
                    writes: writes.clone(),
                });
            }
        }
    }

    /// The time of an event of the disk.
    pub(super) fn time_of(&self, event: EventId) -> Option<Instant> {
        let mut all = self.stored.iter().map(|commit| (commit.event, commit.at)).chain(self.wipe);
        all.find_map(|(own, at)| (own == event).then_some(at))
    }

    fn has_crashed(&self, client: NodeId, after: EventId, before: EventId) -> bool {
        self.crashes.iter().any(|(node, at)| *node == client && (after..before).contains(at))
    }
}

/// A statement with its record in the history.
pub(super) type Issued<'h> = (Statement, &'h OperationRecord);

/// The event of a successful reply, and that reply.
pub(super) fn success(record: &OperationRecord) -> Option<(EventId, &Reply)> {
    let ended = record.ended.as_ref()?;
    let Ending::Ok(reply) = &ended.ending else { return None };
    Some((ended.event, reply))
}

/// A transaction of a client.
#[derive(Debug)]
pub(super) struct Transaction<'h> {
    pub(super) client: NodeId,
    /// Its reads and writes.
    pub(super) accesses: Vec<Issued<'h>>,
    /// Its `commit`, or its only statement.
    pub(super) commit: Option<&'h OperationRecord>,
    /// The index of its commit on the disk.
    pub(super) position: Option<usize>,
}

impl Transaction<'_> {
    pub(super) fn writes(&self) -> Writes {
        let written = |(statement, _): &Issued<'_>| match *statement {
            Statement::Write(key, value) => Some((key, value)),
            _ => None,
        };
        self.accesses.iter().filter_map(written).collect()
    }

    pub(super) fn acknowledged(&self) -> Option<EventId> {
        success(self.commit?).map(|(event, _)| event)
    }
}

/// A whole run. A snapshot is the number of stored commits that it contains.
#[derive(Debug)]
pub(super) struct Observed<'h> {
    pub(super) transactions: Vec<Transaction<'h>>,
    pub(super) stored: &'h [Stored],
    /// The event with which the disk has lost the earlier ones.
    pub(super) wipe: Option<EventId>,
    /// For each stored commit: the index of its transaction.
    owners: Vec<Option<usize>>,
    /// For each key: its values, each with the first snapshot that contains it.
    chains: BTreeMap<Key, Vec<(usize, i64)>>,
    /// In the order of events: the smallest snapshot with all acknowledged commits.
    acknowledged: Vec<(EventId, usize)>,
}

impl<'h> Observed<'h> {
    pub(super) fn of(notes: &'h Notes, end: &End<'h, MvccNode>) -> Self {
        let stored = notes.stored.as_slice();
        let mut transactions = group(&end.history.operations, notes);
        let owners = assign(stored, &mut transactions);
        let mut chains: BTreeMap<Key, Vec<(usize, i64)>> = BTreeMap::new();
        for (_, initial) in &end.history.initial {
            chains.insert(initial.key, vec![(0, initial.value)]);
        }
        for (commit, snapshot) in stored.iter().zip(1..) {
            for (key, value) in &commit.writes {
                chains.entry(*key).or_default().push((snapshot, *value));
            }
        }
        let acknowledged = |it: &Transaction<'_>| Some((it.acknowledged()?, it.position? + 1));
        let mut acknowledged: Vec<_> = transactions.iter().filter_map(acknowledged).collect();
        acknowledged.sort_unstable();
        let mut least = 0;
        for (_, snapshot) in &mut acknowledged {
            least = least.max(*snapshot);
            *snapshot = least;
        }
        let wipe = notes.wipe.map(|(event, _)| event);
        Self { transactions, stored, wipe, owners, chains, acknowledged }
    }

    /// The first stored commit that no transaction has asked for.
    pub(super) fn ownerless(&self) -> Option<&'h Stored> {
        Some(&self.stored[self.owners.iter().position(Option::is_none)?])
    }

    fn version(&self, key: Key, snapshot: usize) -> Option<&(usize, i64)> {
        let chain = self.chains.get(&key)?;
        chain[..chain.partition_point(|(first, _)| *first <= snapshot)].last()
    }

    pub(super) fn value(&self, key: Key, snapshot: usize) -> Option<i64> {
        self.version(key, snapshot).map(|(_, value)| *value)
    }

    /// The transaction that has written the version in a snapshot; `None` for the initial state.
    pub(super) fn writer(&self, key: Key, snapshot: usize) -> Option<&Transaction<'h>> {
        let position = self.version(key, snapshot)?.0.checked_sub(1)?;
        Some(&self.transactions[self.owners[position]?])
    }

    /// The snapshots that a statement may take: with all commits that were acknowledged before it
    /// began, and with none that reached the disk after its reply.
    pub(super) fn snapshots(&self, record: &OperationRecord) -> RangeInclusive<usize> {
        let earlier = self.acknowledged.partition_point(|(event, _)| *event < record.invoked);
        let least = self.acknowledged[..earlier].last().map_or(0, |(_, snapshot)| *snapshot);
        // Without a reply, the statement may be executed at any later time.
        let is_before_end = |it: &Stored| success(record).is_none_or(|(reply, _)| it.event < reply);
        least..=self.stored.partition_point(is_before_end)
    }
}

/// Finds the transaction of each stored commit. A client can repeat a transaction with the same
/// writes, so the last record belongs to the last attempt before it.
fn assign(stored: &[Stored], transactions: &mut [Transaction<'_>]) -> Vec<Option<usize>> {
    let mut attempts: BTreeMap<(NodeId, Writes), Vec<(EventId, usize)>> = BTreeMap::new();
    for (index, transaction) in transactions.iter().enumerate() {
        let Some(commit) = transaction.commit else { continue };
        if !matches!(commit.ended, Some(Ended { ending: Ending::Failed(_), .. })) {
            let own = attempts.entry((transaction.client, transaction.writes())).or_default();
            own.push((commit.invoked, index));
        }
    }
    let mut owners = vec![None; stored.len()];
    for (position, record) in stored.iter().enumerate().rev() {
        let Some(own) = attempts.get_mut(&(record.client, record.writes.clone())) else { continue };
        own.truncate(own.partition_point(|(invoked, _)| *invoked < record.event));
        if let Some((_, index)) = own.pop() {
            transactions[index].position = Some(position);
            owners[position] = Some(index);
        }
    }
    owners
}

/// Divides the statements of each client into transactions.
fn group<'h>(records: &'h [OperationRecord], notes: &Notes) -> Vec<Transaction<'h>> {
    let mut transactions: Vec<Transaction<'h>> = Vec::new();
    // For each client: the index of its open transaction, and its last invocation.
    let mut open: VecMap<NodeId, (usize, EventId)> = VecMap::new();
    for record in records {
        let Some(statement) = Statement::of(&record.operation) else { continue };
        let client = record.client;
        let continued = open.remove(&client);
        let continued =
            continued.filter(|(_, last)| !notes.has_crashed(client, *last, record.invoked));
        let index = continued.map_or(transactions.len(), |(index, _)| index);
        if continued.is_none() {
            transactions.push(Transaction {
                client,
                accesses: Vec::new(),
                commit: None,
                position: None,
            });
        }
        if matches!(statement, Statement::Read(_) | Statement::Write(..)) {
            transactions[index].accesses.push((statement, record));
        }
        if statement.leaves_open(continued.is_some()) {
            open.insert(client, (index, record.invoked));
        } else if statement != Statement::Abort {
            transactions[index].commit = Some(record);
        }
    }
    transactions.retain(|transaction| !transaction.accesses.is_empty());
    transactions
}
