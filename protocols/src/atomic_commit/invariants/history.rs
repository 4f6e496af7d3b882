//! Linearizability of transactions. The search is exponential in the number of transactions with an
//! unknown outcome, so it first tries the outcomes that the run had.

use std::collections::BTreeMap;

use history_checkers::Model;
use sim_engine::{
    Delivery, End, Ended, Ending, EventId, History, Invariant, Key, Look, Meaning, Moment, NodeId,
    Operation, OperationRecord, Reads, Reply, Violation,
};

use crate::atomic_commit::CommitNode;
use crate::atomic_commit::config::Config;
use crate::atomic_commit::directory::{Directory, participants};
use crate::atomic_commit::evidence::{decision, final_log, participant};
use crate::atomic_commit::known_limits;
use crate::atomic_commit::known_limits::suspicions::Suspicions;
use crate::atomic_commit::state::{Decision, Txn};
use crate::kit::{LINEARIZABILITY, LinearizableHistory};

const SPLIT: &str = "a transaction has committed at only some of its participants";

/// Strict serializability: locks are held to the decision, and reads wait for them.
#[derive(Clone, Debug)]
pub struct LinearizableTransactions {
    check: LinearizableHistory,
    decisions: Vec<(Txn, Decision, EventId)>,
    suspicions: Suspicions,
    /// The nodes that have started.
    started: Vec<NodeId>,
    /// The search has given up, but only because of the transactions of a known limit.
    is_suspended: bool,
}

impl Default for LinearizableTransactions {
    fn default() -> Self {
        Self {
            check: LinearizableHistory::new(Model::Bank, &[]),
            decisions: Vec::new(),
            suspicions: Suspicions::default(),
            started: Vec::new(),
            is_suspended: false,
        }
    }
}

fn is_unknown_change(record: &OperationRecord) -> bool {
    let ending = record.ended.as_ref().map(|ended| &ended.ending);
    !matches!(record.operation, Operation::Read { .. })
        && matches!(ending, None | Some(Ending::Unknown(_)))
}

fn is_logged(txn: Txn, decision: Decision, end: &End<'_, CommitNode>) -> bool {
    end.node_list().ids().any(|id| final_log(end, id).decision(txn) == Some(decision))
}

fn keys(operation: Operation) -> impl Iterator<Item = Key> {
    let keys = match operation {
        Operation::Transfer { from, to, .. } => [Some(from), Some(to)],
        Operation::Read { key }
        | Operation::Write { key, .. }
        | Operation::Cas { key, .. }
        | Operation::Increment { key } => [Some(key), None],
        _ => [None, None],
    };
    keys.into_iter().flatten()
}

/// The balances in the roles and on the disks, which override them. `None` if the owners of a key
/// disagree about it.
fn initial_balances(look: &Look<'_, CommitNode>) -> Option<BTreeMap<Key, i64>> {
    let mut copies = BTreeMap::new();
    for (id, accounts) in participants(look.node_list()) {
        for (key, balance) in accounts.iter().chain(&look.durable(id).store) {
            copies.insert((*key, id), *balance);
        }
    }
    let directory = Directory::of(look.node_list());
    let mut balances = BTreeMap::new();
    for &(key, _) in copies.keys() {
        for owner in directory.owners(key) {
            let balance = copies.get(&(key, *owner)).copied().unwrap_or(0);
            if *balances.entry(key).or_insert(balance) != balance {
                return None;
            }
        }
    }
    Some(balances)
}

impl LinearizableTransactions {
    /// The role and the initial disk of a participant can give an account a negative balance.
    fn note_first_start(&mut self, look: &Look<'_, CommitNode>) {
        // No disk has changed before the first node starts.
        if self.started.is_empty() {
            self.check.set_initial_balances(initial_balances(look));
        }
        self.started.push(look.node);
        let Some(participant) = participant(look.memory(look.node)) else { return };
        let stored = look.durable(look.node).store.values();
        if participant.accounts.values().chain(stored).any(|balance| *balance < 0) {
            self.check.allow_initial_debts();
        }
    }

    /// The last event at which a node made this decision, by transaction.
    fn last(&self, wanted: Decision) -> BTreeMap<Txn, EventId> {
        let decisions = self.decisions.iter().filter(|(_, decision, _)| *decision == wanted);
        decisions.map(|(txn, _, event)| (*txn, *event)).collect()
    }

    /// The history in which an unknown change succeeds with the last commit of its transaction, and
    /// fails if there is none.
    fn with_outcomes(&self, end: &End<'_, CommitNode>) -> History {
        let commits = self.last(Decision::Commit);
        let mut history = end.history.clone();
        for record in history.operations.iter_mut().filter(|record| is_unknown_change(record)) {
            let txn = Txn::of(record.op);
            let commit = commits.get(&txn).copied();
            // A last agent can crash between its record and its report: the time is unknown.
            if commit.is_none() && is_logged(txn, Decision::Commit, end) {
                continue;
            }
            let ending = commit.map_or(Ending::Failed("aborted"), |_| Ending::Ok(Reply::Done));
            let event = commit.unwrap_or(record.invoked);
            record.ended = Some(Ended { at: record.invoked_at, event, ending });
        }
        history
    }

    /// Removes the results for the keys of each transaction that a known limit has let nodes decide
    /// both ways, and for those at which a commit is lost with a yes, from the begin of that
    /// transaction. Returns the first of these limits.
    fn remove_splits(
        &self,
        history: &mut History,
        end: &End<'_, CommitNode>,
    ) -> Option<&'static str> {
        let commits = self.last(Decision::Commit);
        let aborts = self.last(Decision::Abort);
        let mut first = None;
        let mut damaged = BTreeMap::new();
        for record in &history.operations {
            let txn = Txn::of(record.op);
            if !commits.contains_key(&txn) && !is_logged(txn, Decision::Commit, end) {
                continue;
            }
            let is_aborted = aborts.contains_key(&txn) || is_logged(txn, Decision::Abort, end);
            let (limit, split) = if is_aborted {
                let Some(limit) = self.suspicions.limit(txn, end.config()) else { continue };
                (limit, keys(record.operation).collect::<Vec<_>>())
            } else {
                (known_limits::UNBOUND_VOTE.reason, self.suspicions.forgotten_keys(txn, end))
            };
            for key in split {
                first.get_or_insert(limit);
                damaged.entry(key).or_insert(record.invoked);
            }
        }
        for record in &mut history.operations {
            let Some(ended) = &mut record.ended else { continue };
            let is_damaged = |key| damaged.get(&key).is_some_and(|since| *since <= ended.event);
            // A transfer returns no value, and its other account still depends on it.
            let is_transfer = matches!(record.operation, Operation::Transfer { .. });
            if !is_transfer && keys(record.operation).any(is_damaged) {
                ended.ending = match (&ended.ending, record.operation) {
                    (Ending::Ok(_), Operation::Increment { .. } | Operation::Write { .. }) => {
                        Ending::Ok(Reply::Done)
                    }
                    _ => Ending::Failed(SPLIT),
                };
            }
        }
        first
    }
}

impl Invariant<CommitNode> for LinearizableTransactions {
    fn name(&self) -> &'static str {
        LINEARIZABILITY.name
    }

    fn reads(&self, config: &Config) -> Reads {
        Reads::FACTS.and(Reads::INCARNATIONS).and(Suspicions::reads(config))
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, CommitNode>) {
        self.suspicions.note_delivery(delivery);
    }

    fn look(&mut self, look: &Look<'_, CommitNode>) -> Result<(), Violation> {
        if look.moment == Moment::Boot && !self.started.contains(&look.node) {
            self.note_first_start(look);
        }
        self.suspicions.note_step(look);
        for (event, fact) in look.facts() {
            self.decisions.extend(decision(fact).map(|(txn, decision)| (txn, decision, event)));
        }
        Ok(())
    }

    fn at_end(&mut self, end: &End<'_, CommitNode>) -> Result<(), Violation> {
        let has_unknown = end.history.operations.iter().any(is_unknown_change);
        let guess = has_unknown.then(|| self.with_outcomes(end));
        let result = self.check.judge(end, guess.as_ref());
        if result.is_ok() && !Invariant::<CommitNode>::is_undecided(&self.check) {
            return result;
        }
        self.suspicions.note_end(end);
        let mut rest = guess.unwrap_or_else(|| end.history.clone());
        let Some(limit) = self.remove_splits(&mut rest, end) else { return result };
        // A split transfer can create money, which the remaining transfers then spend.
        let mut lenient = self.check.clone();
        lenient.set_initial_balances(None);
        let is_explained = lenient.is_legal(&rest);
        self.is_suspended = is_explained && result.is_ok();
        result.map_err(|violation| violation.exempt_if(is_explained, limit))
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.is_suspended.then_some(SPLIT)
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.check.violation_meanings()
    }

    fn exercised(&self) -> u64 {
        Invariant::<CommitNode>::exercised(&self.check)
    }

    fn is_undecided(&self) -> bool {
        !self.is_suspended && Invariant::<CommitNode>::is_undecided(&self.check)
    }
}
