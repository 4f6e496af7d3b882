//! The order of the versions of a register that real time implies under strict serializability: a
//! transaction finds or leaves no version older than one that an earlier transaction left.

use std::collections::{BTreeMap, VecDeque};

use super::history::{Index, Key};

/// The most concurrent transactions whose versions are compared with later ones. More would take
/// quadratic time; fewer can only miss an anomaly.
const LATEST_MAX: usize = 64;

/// How much is concluded from real time. Less gives a clearer explanation.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Evidence {
    /// A written version follows those of earlier transactions.
    Writes,
    /// So does one that is read, but this only gives anti-dependencies: a cycle shows a reader.
    StaleReads,
    /// It also orders the writers.
    All,
}

/// Two versions of a register, by their values.
pub(super) struct Precedence {
    pub(super) earlier: i64,
    pub(super) later: i64,
}

/// What a transaction did with a register.
#[derive(Clone, Copy, Default)]
struct Access {
    read: Option<i64>,
    written: Option<i64>,
}

/// The version that a completed transaction left.
#[derive(Clone, Copy)]
struct Left {
    invoked: u64,
    completed: u64,
    version: i64,
}

pub(super) fn order(index: &Index<'_>, key: &Key<'_>, evidence: Evidence) -> Vec<Precedence> {
    let mut accesses = accesses(index, key);
    accesses.sort_by_key(|(txn, _)| index.history[*txn].invoked);
    let left = |(txn, access): &(usize, Access)| {
        let transaction = &index.history[*txn];
        let completed = transaction.completion.acknowledged()?;
        let version = access.written.or(access.read)?;
        Some(Left { invoked: transaction.invoked, completed, version })
    };
    let mut pending: Vec<Left> = accesses.iter().filter_map(left).collect();
    pending.sort_by_key(|left| left.completed);
    let mut pending = pending.into_iter().peekable();
    // The completed transactions that no other completed one follows.
    let mut latest: VecDeque<Left> = VecDeque::new();
    let mut order = Vec::new();
    for (txn, access) in accesses {
        while let Some(left) = pending.next_if(|left| left.completed < index.history[txn].invoked) {
            latest.retain(|earlier| earlier.completed >= left.invoked);
            latest.push_front(left);
            latest.truncate(LATEST_MAX);
        }
        let read = if evidence == Evidence::Writes { None } else { access.read };
        for later in read.into_iter().chain(access.written) {
            let earlier = latest.iter().map(|left| left.version).filter(|value| *value != later);
            order.extend(earlier.map(|earlier| Precedence { earlier, later }));
        }
    }
    order
}

/// The accesses of the transactions that have not failed.
fn accesses(index: &Index<'_>, key: &Key<'_>) -> Vec<(usize, Access)> {
    let mut accesses: BTreeMap<usize, Access> = BTreeMap::new();
    for read in key.reads.iter().filter(|read| read.external) {
        accesses.entry(read.txn).or_default().read = read.seen.last().copied();
    }
    for (txn, values) in key.writers.iter().filter(|(txn, _)| !index.failed(**txn)) {
        accesses.entry(*txn).or_default().written = values.last().copied();
    }
    accesses.into_iter().collect()
}
