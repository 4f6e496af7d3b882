//! After a recovery, operations succeed again. A reply alone is not enough: a system that refuses
//! or aborts everything answers all requests.
//!
//! `operations-succeed` judges reads and updates separately, for each key and for all keys
//! together. They must succeed after `Recovers::settling_time`, by default three quarters of the
//! recovery. The property is violated if none succeeds after that time, the last two or more have
//! failed, and the last one began after that time. An unknown outcome is a failure, too, unless the
//! client has given up within four round trips.
//!
//! If operations have only failed, but none began late enough, the recovery goes on. A success in
//! the last quarter counts even before the worst case, unless a failure follows it.
//!
//! A recovery that ends before the worst case can have too few operations to show a defect, so one
//! failure without any success also lets it go on. Without such a failure, the property is then
//! suspended if no operation ends in the last quarter, or if all updates fail for reasons that
//! `Recovers::may_fail` allows. If there are 16 or more such updates, the recovery goes on instead.
//! On a lossy network, a `cas` that expects the value of a failed update isn't one of them.

use std::collections::{BTreeMap, BTreeSet};
use std::marker::PhantomData;

use sim_engine::{
    Ending, Excuse, Instant, Invariant, InvariantInfo, InvariantKind, Key, Look, Operation,
    OperationRecord, Reads, Recovery, Violation,
};

use super::progress::{round_trip, too_slow};
use super::recovery::{Recovers, RecoveryWatch, check_waits, reply_limit};
use crate::time_bounds::excuse_any_loss;

/// The description of [`OperationsSucceed`].
pub const OPERATIONS_SUCCEED: InvariantInfo = InvariantInfo {
    name: "operations-succeed",
    kind: InvariantKind::Liveness,
    statement: "after faults end, reads and updates of each key succeed again within a limited \
                time; a refusal or an abort is no success",
    short: "operations succeed after recovery",
};

/// The first operation of a client can still meet a connection that a fault has broken.
const ATTEMPTS_MIN: usize = 2;
/// So many updates fail in a row only for a lasting reason, even if each has a condition.
const CONDITIONAL_ATTEMPTS_MIN: usize = 16;
/// An operation can wait behind others, and for a redirect or a new connection.
const ROUND_TRIPS_MAX: u64 = 4;

/// At the end of a recovery, the last reads and the last updates of each key have not all failed.
///
/// It needs [`RequestsAnswered`](crate::RequestsAnswered) beside it, and leaves to that the clients
/// that get no reply at all.
#[derive(Clone, Debug)]
pub struct OperationsSucceed<N> {
    watch: RecoveryWatch,
    /// Why the operations of the last recovery allow no verdict.
    suspension: Option<String>,
    exercised: u64,
    node: PhantomData<N>,
}

impl<N> Default for OperationsSucceed<N> {
    fn default() -> Self {
        Self { watch: RecoveryWatch::default(), suspension: None, exercised: 0, node: PhantomData }
    }
}

/// The operations that are judged together.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Class {
    is_update: bool,
    /// `None` stands for all keys, since a workload can use each key only once.
    key: Option<Key>,
}

/// The operations of one class in a recovery.
#[derive(Debug, Default)]
struct Attempts<'h> {
    /// Those without success since the last one that succeeded.
    failed: Vec<&'h OperationRecord>,
    last_success: Option<Instant>,
    /// The begin and the reason of the last operation, if it has failed as it may without faults.
    allowed_failure: Option<(Instant, &'static str)>,
}

/// How an operation counts.
#[derive(Clone, Copy, Debug)]
enum Attempt {
    Success,
    Failure,
    AllowedFailure(&'static str),
}

fn attempts<'h, N: Recovers>(recovery: &Recovery<'h, N>) -> BTreeMap<Class, Attempts<'h>> {
    let patience = round_trip(recovery).times(ROUND_TRIPS_MAX);
    let operations = &recovery.history.operations;
    let first = operations.partition_point(|record| record.invoked_at < recovery.window.since);
    let mut classes: BTreeMap<Class, Attempts<'h>> = BTreeMap::new();
    for record in &operations[first..] {
        let Some(ended) = &record.ended else { continue };
        let attempt = match ended.ending {
            Ending::Ok(_) => Attempt::Success,
            // Its client has not waited for as long as an operation can take.
            Ending::Unknown(_) if ended.at.since(record.invoked_at) < patience => continue,
            Ending::Failed(reason) | Ending::Unknown(reason) => {
                if N::may_fail(recovery, record, reason) {
                    Attempt::AllowedFailure(reason)
                } else {
                    Attempt::Failure
                }
            }
        };
        let is_update = !matches!(record.operation, Operation::Read { .. });
        for key in record.operation.keys().map(Some).chain([None]) {
            let attempts = classes.entry(Class { is_update, key }).or_default();
            attempts.allowed_failure = None;
            match attempt {
                Attempt::Success => {
                    attempts.failed.clear();
                    attempts.last_success = attempts.last_success.max(Some(ended.at));
                }
                Attempt::Failure => attempts.failed.push(record),
                Attempt::AllowedFailure(reason) => {
                    attempts.allowed_failure = Some((record.invoked_at, reason));
                }
            }
        }
    }
    classes.retain(|_, attempts| !attempts.failed.is_empty() || attempts.last_success.is_some());
    classes
}

impl Class {
    fn words(self) -> String {
        let kind = if self.is_update { "updates" } else { "reads" };
        self.key.map_or_else(|| kind.to_owned(), |key| format!("{kind} of {key}"))
    }
}

fn violation<N: Recovers>(
    recovery: &Recovery<'_, N>,
    class: Class,
    failed: &[&OperationRecord],
) -> Violation {
    let subject = class.words();
    let last = failed.last().and_then(|record| record.ended.as_ref());
    let reason = match last.map(|ended| &ended.ending) {
        Some(Ending::Failed(reason) | Ending::Unknown(reason)) => reason,
        Some(Ending::Ok(_)) | None => unreachable!("each of them has ended without success"),
    };
    let count = failed.len();
    let why = format!("the last {count} {subject} after the recovery did not succeed: {reason}");
    Violation::new(why, last.map(|ended| ended.event).into_iter().chain([recovery.event]))
}

/// Returns `true` if an operation was refused because of the holder of its lock. That is the
/// answer of a working system, and stays so for as long as the lock is held.
fn is_refused_lock(record: &OperationRecord, refusals: &[&str]) -> bool {
    let is_of_lock =
        matches!(record.operation, Operation::Acquire { .. } | Operation::Release { .. });
    is_of_lock && is_refused(record, refusals)
}

fn is_refused(record: &OperationRecord, refusals: &[&str]) -> bool {
    let ending = record.ended.as_ref().map(|ended| &ended.ending);
    matches!(ending, Some(Ending::Failed(reason)) if refusals.contains(reason))
}

/// The key and the value of a write or a `cas` that has certainly not taken effect.
fn unstored_value(record: &OperationRecord) -> Option<(Key, i64)> {
    let has_failed = matches!(record.ended.as_ref()?.ending, Ending::Failed(_));
    match record.operation {
        Operation::Write { key, value } | Operation::Cas { key, new: value, .. } if has_failed => {
            Some((key, value))
        }
        _ => None,
    }
}

/// Returns why a recovery without failures has shown no success either. `shortfall` is the
/// requirement that it lacks, which also excuses the error.
fn lack_of_evidence<N: Recovers>(
    recovery: &Recovery<'_, N>,
    shortfall: &str,
) -> Result<Option<String>, Violation> {
    let operations = &recovery.history.operations;
    let end = |record: &OperationRecord| Some(record.ended.as_ref()?.at);
    let Some(last_end) = operations.iter().filter_map(end).max() else { return Ok(None) };
    if last_end < recovery.window.since + reply_limit(recovery) {
        return Ok(Some("no operation has ended in the last quarter of the recovery".to_owned()));
    }
    // Each update can have had a reason to fail, such as a rival that failed, too.
    let updates = operations.iter().filter(|it| !matches!(it.operation, Operation::Read { .. }));
    let updates = updates.filter(|record| !is_refused_lock(record, N::LOCK_REFUSALS));
    let updates: Vec<_> = updates.filter(|it| end(it) > Some(recovery.window.since)).collect();
    let mut ends = updates.iter().flat_map(|it| &it.ended);
    if updates.is_empty() || ends.any(|ended| matches!(ended.ending, Ending::Ok(_))) {
        return Ok(None);
    }

    // Only a working store can find that the value of a `cas` differs.
    let is_compared = |record: &&OperationRecord| {
        matches!(record.operation, Operation::Cas { .. }) && is_refused(record, N::LOCK_REFUSALS)
    };
    if updates.iter().any(is_compared) {
        return Ok(None);
    }

    // Each `cas` of a workload expects the value of the update before it, so one abort dooms all
    // that follow, up to the next write. They still prolong a recovery that is only too short,
    // since that one gets a verdict after its worst case. A lossy network has no worst case.
    let is_lossy = recovery.usual_link().loss > 0;
    let unstored: BTreeSet<_> = operations.iter().filter_map(unstored_value).collect();
    let is_doomed = |record: &OperationRecord| match record.operation {
        Operation::Cas { key, old, .. } => is_lossy && unstored.contains(&(key, old)),
        _ => false,
    };
    if updates.iter().filter(|record| !is_doomed(record)).count() < CONDITIONAL_ATTEMPTS_MIN {
        return Ok(Some(shortfall.to_owned()));
    }
    Err(violation(recovery, Class { is_update: true, key: None }, &updates))
}

impl<N: Recovers> Invariant<N> for OperationsSucceed<N> {
    fn name(&self) -> &'static str {
        OPERATIONS_SUCCEED.name
    }

    fn reads(&self, _: &N::Config) -> Reads {
        Reads::NOTHING
    }

    fn look(&mut self, _: &Look<'_, N>) -> Result<(), Violation> {
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, N>) -> Result<(), Violation> {
        self.suspension = None;
        if !self.watch.is_due(recovery) || check_waits(recovery).is_err() {
            return Ok(());
        }
        excuse_any_loss(recovery);
        let settling_time = N::settling_time(recovery);
        let settled = recovery.window.since + settling_time;
        let last_quarter = recovery.window.since + reply_limit(recovery);
        let shortfall = self.watch.shortfall(recovery.at);
        let mut early_failure = None;
        let mut refusal = None;
        for (class, Attempts { failed, last_success, allowed_failure }) in attempts(recovery) {
            let ends_well = failed.is_empty() && last_success >= Some(last_quarter);
            if ends_well || last_success >= Some(settled) {
                self.exercised += 1;
            } else if failed.len() >= ATTEMPTS_MIN {
                let began = failed.last().map(|last| last.invoked_at);
                if began >= Some(settled) {
                    self.exercised += 1;
                    return Err(violation(recovery, class, &failed));
                }
                if last_success.is_some() && began < Some(last_quarter) {
                    continue;
                }
                match allowed_failure {
                    // The early failures have ended, and more time would change nothing.
                    Some((at, reason)) if at >= settled => {
                        refusal = Some(format!("the last operations may fail: {reason}"));
                    }
                    Some(_) | None => early_failure = Some((class, failed)),
                }
            } else if shortfall.is_some() && class.key.is_none() && last_success.is_none() {
                early_failure = Some((class, failed));
            }
        }
        let Some((class, failed)) = early_failure else {
            if refusal.is_some() {
                self.suspension = refusal;
            } else if let Some(shortfall) = shortfall {
                self.suspension = lack_of_evidence(recovery, shortfall)?;
            }
            return Ok(());
        };
        if let Some(why) = too_slow("a recovery", settling_time, reply_limit(recovery)) {
            recovery.excuse(Excuse::Time(why));
        } else if shortfall.is_none() {
            recovery.excuse(Excuse::NoBound("none of them began late enough".to_owned()));
        }
        Err(violation(recovery, class, &failed))
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.suspension.as_deref().or_else(|| self.watch.suspension_reason())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
