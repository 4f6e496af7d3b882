//! The invariant of a bank: the total balance.

use std::collections::BTreeSet;
use std::sync::Arc;

use sim_engine::{
    Delivery, End, EventId, Invariant, Key, Look, NodeId, NodeList, Reads, Violation,
};

use crate::atomic_commit::CommitNode;
use crate::atomic_commit::config::Config;
use crate::atomic_commit::directory::participants;
use crate::atomic_commit::evidence::{Table, decision, final_log, slot};
use crate::atomic_commit::facts::Fact;
use crate::atomic_commit::known_limits::suspicions::Suspicions;
use crate::atomic_commit::roles::CommitRole;
use crate::atomic_commit::state::{Action, Decision, Log, Plan};

/// The accounts hold what they held at the start, and what committed increments added.
#[derive(Clone, Debug, Default)]
pub struct TotalBalance {
    transactions: Vec<Transaction>,
    /// The change of each participant's balance per transaction.
    delta: Table<Option<i64>>,
    /// By how much the initial disks differ from the accounts of the roles, which they override.
    initial_excess: Option<i64>,
    suspicions: Suspicions,
    exercised: u64,
}

/// A transaction and its effect on the balance.
#[derive(Clone, Debug, Default)]
struct Transaction {
    plan: Option<Arc<Plan>>,
    event: EventId,
    /// True once a node has decided to commit it.
    is_committed: bool,
    /// The number of participants that have not reported by how much their accounts changed.
    missing: usize,
    /// The sum of the changes that were reported.
    sum: i64,
}

/// The amount a transaction adds to the accounts that `counts` accepts; `None` if it writes a value
/// there, since the amount then depends on the value before.
fn added(plan: &Plan, counts: impl Fn(NodeId, Key) -> bool) -> Option<i64> {
    let mut sum = 0_i64;
    for branch in &plan.branches {
        for (key, action) in branch.actions.iter() {
            match action {
                _ if !counts(branch.participant, *key) => {}
                Action::Add(amount) => sum = sum.wrapping_add(*amount),
                Action::Set(_) | Action::Swap(..) => return None,
                Action::Read => {}
            }
        }
    }
    Some(sum)
}

impl Invariant<CommitNode> for TotalBalance {
    fn name(&self) -> &'static str {
        "total-balance"
    }

    fn reads(&self, config: &Config) -> Reads {
        Reads::FACTS.and(Suspicions::reads(config))
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, CommitNode>) {
        self.suspicions.note_delivery(delivery);
    }

    fn look(&mut self, look: &Look<'_, CommitNode>) -> Result<(), Violation> {
        // No transaction has committed before the first fact.
        self.initial_excess.get_or_insert_with(|| stored_excess(look));
        self.suspicions.note_step(look);
        for (event, fact) in look.facts() {
            if let Fact::Began { plan } = fact {
                let transaction = slot(&mut self.transactions, plan.txn);
                transaction.missing = plan.branches.len();
                (transaction.plan, transaction.event) = (Some(Arc::clone(plan)), event);
                continue;
            }
            if let Some((txn, Decision::Commit)) = decision(fact) {
                slot(&mut self.transactions, txn).is_committed = true;
            }
            let Fact::Done { txn, delta: Some(amount), .. } = fact else { continue };
            // A participant that lost its record in a crash commits a second time.
            let before = self.delta.at(look.node, *txn).replace(*amount);
            let transaction = slot(&mut self.transactions, *txn);
            let missing = transaction.missing.saturating_sub(usize::from(before.is_none()));
            transaction.missing = missing;
            let change = amount.wrapping_sub(before.unwrap_or(0));
            transaction.sum = transaction.sum.wrapping_add(change);
            if missing != 0 {
                continue;
            }
            let Some(plan) = transaction.plan.as_deref() else { continue };
            let Some(expected) = added(plan, |_, _| true) else { continue };
            self.exercised += u64::from(plan.is_transfer());
            if transaction.sum != expected {
                let sum = transaction.sum;
                let why = format!("{txn} changed the total balance by {sum} instead of {expected}");
                return Err(Violation::new(why, [transaction.event, event]));
            }
        }
        Ok(())
    }

    fn at_end(&mut self, end: &End<'_, CommitNode>) -> Result<(), Violation> {
        let Some((expected, found)) = self.totals(end) else { return Ok(()) };
        if expected == found {
            return Ok(());
        }
        let why = format!("the accounts must hold {expected} at the end, but hold {found}");
        self.suspicions.note_end(end);
        let exemption = self.limit(found.wrapping_sub(expected), end);
        Err(Violation { exemption, ..Violation::new(why, []) })
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

impl TotalBalance {
    /// Returns a known limit if the parts that such limits have dropped explain the whole `excess`.
    fn limit(&self, excess: i64, end: &End<'_, CommitNode>) -> Option<&'static str> {
        let mut rest = excess;
        let mut first = None;
        for known in &self.transactions {
            let Some(plan) = known.plan.as_deref() else { continue };
            let Some(limit) = self.suspicions.limit(plan.txn, end.config()) else { continue };
            let decision = |id| final_log(end, id).decision(plan.txn);
            let mut all = end.node_list().ids();
            if known.is_committed || all.any(|id| decision(id) == Some(Decision::Commit)) {
                let is_dropped = |id| {
                    decision(id) != Some(Decision::Commit)
                        && !final_log(end, id).doubts.contains(plan.txn)
                };
                let dropped =
                    added(plan, |id, key| is_dropped(id) && is_account(end.node_list(), id, key))?;
                rest = rest.wrapping_add(dropped);
                first = first.or((dropped != 0).then_some(limit));
            }
        }
        if rest == 0 { first } else { None }
    }

    /// The total balance as committed transactions make it, and as the participants have it. `None`
    /// if a committed transaction wrote a value into an account.
    fn totals(&self, end: &End<'_, CommitNode>) -> Option<(i64, i64)> {
        let node_list = end.node_list();
        // The memory of a node that is up includes writes that are not yet on its disk.
        let logs: Vec<&Log> = node_list.ids().map(|id| final_log(end, id)).collect();
        // A node can crash after its record is on disk and before it emits the fact.
        let mut committed = BTreeSet::new();
        let mut expected = self.initial_excess?;
        let mut found = 0_i64;
        for known in &self.transactions {
            let Some(plan) = known.plan.as_deref() else { continue };
            let is_written = |log: &&Log| log.decision(plan.txn) == Some(Decision::Commit);
            if known.is_committed || logs.iter().any(is_written) {
                committed.insert(plan.txn);
                let added = added(plan, |id, key| is_account(node_list, id, key))?;
                expected = expected.wrapping_add(added);
            }
        }
        for (id, accounts) in participants(node_list) {
            let log = logs[id.index()];
            for (key, before) in accounts {
                expected = expected.wrapping_add(*before);
                found = found.wrapping_add(log.store.get(key).copied().unwrap_or(*before));
            }
            // These commits have not reached the participant.
            let open = log.doubts.iter().filter(|(txn, _)| committed.contains(txn));
            let changes = open.flat_map(|(_, doubt)| doubt.prepared.changes.iter());
            let changes = changes.filter(|change| accounts.contains_key(&change.key));
            for change in changes {
                found = found.wrapping_add(change.redo.wrapping_sub(change.undo.unwrap_or(0)));
            }
        }
        Some((expected, found))
    }
}

/// The sum of the balances on the disks, less that of the same accounts in the roles.
fn stored_excess(look: &Look<'_, CommitNode>) -> i64 {
    let mut excess = 0_i64;
    for (id, accounts) in participants(look.node_list()) {
        for (key, of_role) in accounts {
            let stored = look.durable(id).store.get(key).unwrap_or(of_role);
            excess = excess.wrapping_add(stored.wrapping_sub(*of_role));
        }
    }
    excess
}

/// True if the key is an account of this participant and not a key that all participants store.
fn is_account(node_list: &NodeList<CommitRole>, id: NodeId, key: Key) -> bool {
    match &node_list.node_spec(id).role {
        CommitRole::Participant(settings) => settings.accounts.contains_key(&key),
        CommitRole::Coordinator(_) | CommitRole::Client(_) => false,
    }
}
