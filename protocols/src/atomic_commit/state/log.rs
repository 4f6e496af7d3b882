//! The log of a coordinator or participant, and the state that its records describe.

use std::collections::BTreeMap;
use std::sync::Arc;

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Key, NodeId};

use super::last_per_client::LastPerClient;
use super::record::{Prepared, Record, RecordKind};
use super::txn::{Decision, Plan, Txn};
use super::txn_map::TxnMap;

/// The number of records that figures show.
const TAIL: usize = 6;

/// A transaction that a coordinator has not forgotten.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Open {
    /// The transaction.
    pub plan: Arc<Plan>,
    /// The last logged stage.
    pub stage: Stage,
}

/// The stage of a transaction in a coordinator's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Stage {
    /// Started.
    Begun,
    /// All votes are yes; pre-commits are sent.
    PreCommitting,
    /// The last agent is to decide.
    HandedOver,
    /// Decided.
    Decided(Decision),
}

/// A transaction that a participant has prepared, without a decision.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Doubt {
    /// The prepared changes.
    pub prepared: Arc<Prepared>,
    /// Whether it is pre-committed or pre-aborted.
    pub pre_decision: PreDecision,
}

/// The state of a participant in doubt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum PreDecision {
    /// It has voted yes.
    Uncertain,
    /// It is pre-committed.
    PreCommitted,
    /// It is pre-aborted.
    PreAborted,
}

/// The decision on every transaction of a participant. Transactions are numbered without gaps.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Outcomes(Vec<Option<Decision>>);

impl Outcomes {
    /// The decision on `txn`, if it is known.
    pub fn of(&self, txn: Txn) -> Option<Decision> {
        self.0.get(usize::try_from(txn.0).ok()?).copied().flatten()
    }

    fn set(&mut self, txn: Txn, decision: Decision) {
        let index = usize::try_from(txn.0).unwrap_or(usize::MAX);
        if self.0.len() <= index {
            self.0.resize(index + 1, None);
        }
        self.0[index] = Some(decision);
    }
}

/// The state of a node that its log records describe.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Log {
    /// Coordinator: the transactions that are not forgotten.
    pub open: TxnMap<Open>,
    /// Coordinator and last agent: the last committed operation of each client and its value.
    pub answered: LastPerClient<Option<i64>>,
    /// Participant: the transactions in doubt.
    pub doubts: TxnMap<Doubt>,
    /// Participant: the decisions.
    pub outcomes: Outcomes,
    /// Participant: the committed values.
    pub store: BTreeMap<Key, i64>,
    /// The number of records.
    pub records: u64,
    /// The last records, each at its number modulo `TAIL`.
    tail: [Option<(RecordKind, Txn)>; TAIL],
}

/// The initial state in a scenario file: `{"store": {"x": 1}}`.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(rename = "CommitInitialDisk")]
pub struct Initial {
    /// Committed values at the start of the run.
    store: BTreeMap<Key, i64>,
}

/// The index in `tail` of the record with this number.
fn tail_index(number: u64) -> usize {
    usize::try_from(number).unwrap_or(0) % TAIL
}

impl Log {
    /// The last records with their numbers, which start at 1; oldest first.
    pub fn tail(&self) -> impl Iterator<Item = (u64, RecordKind, Txn)> {
        let tail = u64::try_from(TAIL).unwrap_or(0);
        let numbers = self.records.saturating_sub(tail) + 1..=self.records;
        numbers.filter_map(|n| self.tail[tail_index(n)].map(|(word, txn)| (n, word, txn)))
    }

    /// The last record.
    pub fn last_record(&self) -> Option<(RecordKind, Txn)> {
        self.tail[tail_index(self.records)]
    }

    fn decide(&mut self, txn: Txn, decision: Decision) {
        if let Some(doubt) = self.doubts.remove(txn)
            && decision == Decision::Commit
        {
            self.change(&doubt.prepared);
        }
        self.outcomes.set(txn, decision);
    }

    fn change(&mut self, prepared: &Prepared) {
        for change in prepared.changes.iter() {
            self.store.insert(change.key, change.redo);
        }
    }

    /// The logged decision on a transaction.
    pub fn decision(&self, txn: Txn) -> Option<Decision> {
        let decided = self.open.get(txn).and_then(|open| match open.stage {
            Stage::Decided(decision) => Some(decision),
            Stage::Begun | Stage::PreCommitting | Stage::HandedOver => None,
        });
        decided.or_else(|| self.outcomes.of(txn))
    }

    fn stage(&mut self, plan: &Arc<Plan>, stage: Stage) {
        self.open.insert(plan.txn, Open { plan: Arc::clone(plan), stage });
    }

    fn pre_decide(&mut self, txn: Txn, pre_decision: PreDecision) {
        if let Some(doubt) = self.doubts.get_mut(txn) {
            doubt.pre_decision = pre_decision;
        }
    }
}

impl sim_engine::Durable for Log {
    type Delta = Record;
    type Initial = Initial;

    fn apply(&mut self, record: &Record) {
        self.records += 1;
        self.tail[tail_index(self.records)] = Some((record.kind(), record.txn()));
        match record {
            Record::Begin(plan) => self.stage(plan, Stage::Begun),
            Record::PreCommit(txn) => {
                if let Some(open) = self.open.get_mut(*txn) {
                    open.stage = Stage::PreCommitting;
                }
            }
            Record::Commit { plan, value } => {
                self.stage(plan, Stage::Decided(Decision::Commit));
                self.answered.note(plan.client, plan.txn, *value);
            }
            Record::Abort(plan) => self.stage(plan, Stage::Decided(Decision::Abort)),
            Record::End(txn) => {
                self.open.remove(*txn);
            }
            Record::Prepared(prepared) => {
                let doubt =
                    Doubt { prepared: Arc::clone(prepared), pre_decision: PreDecision::Uncertain };
                self.doubts.insert(prepared.plan.txn, doubt);
            }
            Record::PreCommitted(txn) => self.pre_decide(*txn, PreDecision::PreCommitted),
            Record::PreAborted(txn) => self.pre_decide(*txn, PreDecision::PreAborted),
            Record::HandedOver(plan) => self.stage(plan, Stage::HandedOver),
            Record::CommittedAtOnce(prepared) => {
                let plan = &prepared.plan;
                self.change(prepared);
                self.outcomes.set(plan.txn, Decision::Commit);
                self.answered.note(plan.client, plan.txn, prepared.value());
            }
            Record::Committed(txn) => self.decide(*txn, Decision::Commit),
            Record::Aborted(txn) => self.decide(*txn, Decision::Abort),
        }
    }

    fn bytes(record: &Record) -> u32 {
        record.bytes()
    }

    fn initial(initial: &Initial, _: &dyn Fn(&str) -> Option<NodeId>) -> Result<Self, String> {
        Ok(Self { store: initial.store.clone(), ..Self::default() })
    }
}
