//! Coordinators and participants as figures show them.

use sim_engine::{Cell, NodeView, RoleClass, Row, Standing, Tone};

use crate::atomic_commit::coordinator::{Coordinator, Phase};
use crate::atomic_commit::participant::Participant;
use crate::atomic_commit::state::{Decision, Log, PreDecision, RecordKind, Txn};

/// The number of values in a view: one is recorded after every step.
const VALUES_MAX: usize = 12;

impl Coordinator {
    /// The color is the state of the oldest undecided transaction, or else of the last one.
    pub(super) fn standing(&self) -> Standing {
        let stand = |role, class, epoch| Standing { role, class, leads: !self.is_backup, epoch };
        let open = self.active.values().find(|active| !matches!(active.phase, Phase::Decided(_)));
        // If the last agent is the only participant the coordinator has logged nothing: it only
        // waits for the reply.
        let phase = open.map(|active| {
            let is_only_waiting = active.phase == Phase::HandedOver && active.plan.is_left_to_one();
            if is_only_waiting { Phase::Inquiring } else { active.phase }
        });
        match (phase, self.last) {
            (Some(Phase::Collecting), _) => stand("collecting votes", RoleClass::Leader, 1),
            (Some(Phase::PreCommitting), _) => stand("pre-committing", RoleClass::Candidate, 3),
            (Some(Phase::HandedOver), _) => stand("prepared, in doubt", RoleClass::Candidate, 2),
            (Some(Phase::Inquiring | Phase::Decided(_)), _) => {
                stand("awaiting decision", RoleClass::Candidate, 2)
            }
            (None, Some(Decision::Commit)) => stand("commit", RoleClass::Decided, 3),
            (None, Some(Decision::Abort)) => stand("abort", RoleClass::Decided, 4),
            (None, None) if self.is_backup => stand("backup", RoleClass::Observer, 1),
            (None, None) => stand("coordinator", RoleClass::Follower, 1),
        }
    }

    pub(super) fn view(&self) -> NodeView {
        let waits = self.active.values().map(|active| {
            let txn = active.plan.txn;
            match active.phase {
                Phase::Collecting => {
                    let missing = active.votes.iter().filter(|vote| vote.is_none()).count();
                    format!("{missing} to vote on {txn}")
                }
                Phase::PreCommitting | Phase::Decided(_) => {
                    format!("{} to ack {txn}", active.missing.len())
                }
                Phase::Inquiring | Phase::HandedOver => format!("the decision on {txn}"),
            }
        });
        let rows = vec![last_record(&self.log), Row::plain("waiting", joined(waits))];
        NodeView { cells: cells(&self.log), rows }
    }
}

impl Participant {
    /// The color is the state of the oldest undecided transaction, or else of the last one.
    pub(super) fn standing(&self) -> Standing {
        let stand = |role, class, epoch| Standing { role, class, leads: false, epoch };
        let pre_decision = self.log.doubts.values().next().map(|doubt| doubt.pre_decision);
        match (pre_decision, self.last) {
            (Some(PreDecision::Uncertain), _) => {
                stand("prepared, in doubt", RoleClass::Candidate, 2)
            }
            (Some(PreDecision::PreCommitted), _) => stand("pre-committed", RoleClass::Candidate, 3),
            (Some(PreDecision::PreAborted), _) => stand("pre-aborted", RoleClass::Candidate, 4),
            (None, Some(Decision::Commit)) => stand("committed", RoleClass::Decided, 3),
            (None, Some(Decision::Abort)) => stand("aborted", RoleClass::Decided, 4),
            (None, None) => stand("participant", RoleClass::Follower, 1),
        }
    }

    pub(super) fn view(&self) -> NodeView {
        let locks = self
            .locks
            .iter()
            .filter_map(|(key, lock)| lock.holder.map(|holder| format!("{key} held by {holder}")));
        let waiting = self.locks.iter().flat_map(|(key, lock)| {
            lock.waiters.iter().map(move |waiter| format!("{} for {key}", waiter.txn()))
        });
        let values = self
            .accounts
            .keys()
            .chain(self.log.store.keys().filter(|key| !self.accounts.contains_key(key)));
        let mut all =
            values.filter_map(|key| self.value(*key).map(|value| format!("{key}={value}")));
        let first: Vec<String> = all.by_ref().take(VALUES_MAX).collect();
        let values = first.into_iter().chain(all.next().map(|_| "…".to_owned()));
        let rows = vec![
            last_record(&self.log),
            locks_row(joined(locks)),
            Row::plain("waiting", joined(waiting)),
            Row::plain("values", joined(values)),
        ];
        NodeView { cells: cells(&self.log), rows }
    }
}

/// The log of a node that is down. Clients have none.
pub(super) fn disk_view(log: &Log) -> Option<NodeView> {
    log.last_record()?;
    let rows = vec![last_record(log), Row::plain("locks", "not running")];
    Some(NodeView { cells: cells(log), rows })
}

/// The locks, dashed while at least one is held.
fn locks_row(locks: String) -> Row {
    if locks == "–" {
        Row::plain("locks", "free")
    } else {
        Row::boxed("locks", locks, Tone::Open(2))
    }
}

fn joined(words: impl Iterator<Item = String>) -> String {
    let words: Vec<String> = words.collect();
    if words.is_empty() { "–".to_owned() } else { words.join(", ") }
}

/// The last records, with their position in the log.
fn cells(log: &Log) -> Vec<Cell> {
    let cell = |(index, kind, txn): (u64, RecordKind, Txn)| Cell {
        index,
        value: format!("{} {txn}", kind.text()),
        epoch: kind.color(),
        committed: kind.is_final(),
    };
    log.tail().map(cell).collect()
}

/// The last record in its color, dashed while the transaction is undecided.
fn last_record(log: &Log) -> Row {
    let Some((kind, txn)) = log.last_record() else { return Row::plain("last log record", "–") };
    let tone = if kind.is_final() { Tone::Settled(kind.color()) } else { Tone::Open(kind.color()) };
    Row::boxed("last log record", format!("{} {txn}", kind.text()), tone)
}
