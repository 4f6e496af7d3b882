//! Linearizability of transactions. The search is exponential in the number of transfers with an
//! unknown outcome, so it first tries the outcomes that the run had.

use std::collections::BTreeMap;

use history_checkers::Model;
use sim_engine::{
    End, Ended, Ending, EventId, History, Invariant, Look, Meaning, NodeId, Operation,
    OperationRecord, Reads, Reply, Violation,
};

use super::decisions::decision;
use crate::atomic_commit::CommitNode;
use crate::atomic_commit::config::Config;
use crate::atomic_commit::facts::Fact;
use crate::atomic_commit::state::{Decision, Txn};
use crate::kit::{LINEARIZABILITY, LinearizableHistory};

/// Strict serializability: locks are held to the decision, and reads wait for them.
#[derive(Clone, Debug)]
pub struct LinearizableTransactions {
    check: LinearizableHistory,
    /// Each transaction with its begin, client and operation.
    began: Vec<(Txn, EventId, NodeId, Operation)>,
    /// The decisions to commit.
    commits: Vec<(Txn, EventId)>,
}

impl Default for LinearizableTransactions {
    fn default() -> Self {
        let check = LinearizableHistory::new(Model::Bank, &[]);
        Self { check, began: Vec::new(), commits: Vec::new() }
    }
}

fn is_unknown_transfer(record: &OperationRecord) -> bool {
    let ending = record.ended.as_ref().map(|ended| &ended.ending);
    matches!(record.operation, Operation::Transfer { .. })
        && matches!(ending, None | Some(Ending::Unknown(_)))
}

impl LinearizableTransactions {
    /// The history in which an unknown transfer succeeds with the last commit of its transaction,
    /// and fails if there is none.
    fn with_outcomes(&self, history: &History) -> History {
        let commits: BTreeMap<Txn, EventId> = self.commits.iter().copied().collect();
        let mut committed = vec![None; history.operations.len()];
        for (txn, began, client, operation) in &self.began {
            let Some(commit) = commits.get(txn) else { continue };
            let before = history.operations.partition_point(|record| record.invoked < *began);
            let is_own = |it: &OperationRecord| it.client == *client && it.operation == *operation;
            if let Some(index) = history.operations[..before].iter().rposition(is_own) {
                committed[index] = Some(*commit);
            }
        }
        let mut history = history.clone();
        let records = history.operations.iter_mut().zip(committed);
        for (record, commit) in records.filter(|(record, _)| is_unknown_transfer(record)) {
            let ending = commit.map_or(Ending::Failed("aborted"), |_| Ending::Ok(Reply::Done));
            let event = commit.unwrap_or(record.invoked);
            record.ended = Some(Ended { at: record.invoked_at, event, ending });
        }
        history
    }
}

impl Invariant<CommitNode> for LinearizableTransactions {
    fn name(&self) -> &'static str {
        LINEARIZABILITY.name
    }

    fn reads(&self, _: &Config) -> Reads {
        Reads::FACTS
    }

    fn look(&mut self, look: &Look<'_, CommitNode>) -> Result<(), Violation> {
        for (event, fact) in look.facts() {
            if let Fact::Began { plan } = fact {
                self.began.push((plan.txn, event, plan.client, plan.operation));
            } else if let Some((txn, Decision::Commit)) = decision(fact) {
                self.commits.push((txn, event));
            }
        }
        Ok(())
    }

    fn at_end(&mut self, end: &End<'_, CommitNode>) -> Result<(), Violation> {
        let has_unknown = end.history.operations.iter().any(is_unknown_transfer);
        let guess = has_unknown.then(|| self.with_outcomes(end.history));
        self.check.judge(end, guess.as_ref())
    }

    fn meanings(&self) -> Vec<Meaning> {
        vec![Meaning::InconsistentHistory]
    }

    fn exercised(&self) -> u64 {
        Invariant::<CommitNode>::exercised(&self.check)
    }

    fn is_undecided(&self) -> bool {
        Invariant::<CommitNode>::is_undecided(&self.check)
    }
}
