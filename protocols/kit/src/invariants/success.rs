//! After a recovery, operations succeed again. A reply alone is not enough: a system that refuses
//! or aborts everything answers all requests.

use std::collections::BTreeMap;
use std::marker::PhantomData;

use sim_engine::{
    Ending, Invariant, InvariantInfo, InvariantKind, Key, Look, Operation, OperationRecord, Reads,
    Recovery, Violation,
};

use super::progress::round_trip;
use super::recovery::{Recovers, RecoveryWatch, check_waits};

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
    has_success: bool,
    /// Whether one has succeeded after the system had to be back.
    has_late_success: bool,
}

fn attempts<'h, N: Recovers>(recovery: &Recovery<'h, N>) -> BTreeMap<Class, Attempts<'h>> {
    let settled = recovery.window.since + N::settling_time(recovery);
    let patience = round_trip(recovery).times(ROUND_TRIPS_MAX);
    let operations = &recovery.history.operations;
    let first = operations.partition_point(|record| record.invoked_at < recovery.window.since);
    let mut classes: BTreeMap<Class, Attempts<'h>> = BTreeMap::new();
    for record in &operations[first..] {
        let Some(ended) = &record.ended else { continue };
        let has_succeeded = match ended.ending {
            Ending::Ok(_) => true,
            // Its client has not waited for as long as an operation can take.
            Ending::Unknown(_) if ended.at.since(record.invoked_at) < patience => continue,
            Ending::Failed(reason) | Ending::Unknown(reason) => {
                if N::may_fail(recovery, record, reason) {
                    continue;
                }
                false
            }
        };
        let is_update = !matches!(record.operation, Operation::Read { .. });
        for key in record.operation.keys().map(Some).chain([None]) {
            let attempts = classes.entry(Class { is_update, key }).or_default();
            if has_succeeded {
                attempts.failed.clear();
                attempts.has_success = true;
                attempts.has_late_success |= ended.at >= settled;
            } else {
                attempts.failed.push(record);
            }
        }
    }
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
        if recovery.usual_link().loss > 0 {
            self.suspension = Some("the network loses messages at all times".to_owned());
            return Ok(());
        }
        let settled = recovery.window.since + N::settling_time(recovery);
        let mut exercised = 0;
        for (class, attempts) in attempts(recovery) {
            if attempts.has_late_success {
                exercised += 1;
                continue;
            }
            if attempts.failed.len() < ATTEMPTS_MIN {
                continue;
            }
            if attempts.failed.last().is_some_and(|last| last.invoked_at >= settled) {
                self.exercised += 1;
                return Err(violation(recovery, class, &attempts.failed));
            }
            if !attempts.has_success {
                let subject = class.words();
                let why = format!("no {subject} have succeeded, but none began late enough");
                self.suspension = Some(why);
            }
        }
        if self.suspension.is_none() {
            self.exercised += exercised;
        }
        Ok(())
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.suspension.as_deref().or_else(|| self.watch.suspension_reason())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
