//! A recovery beyond its time limit.
//!
//! A liveness property is judged at the limit, whatever the worst case allows. If it fails with an
//! [`Excuse`], the recovery doubles its length and the property is judged again. It is late if it
//! holds then, and violated if it fails without an excuse.

use std::collections::BTreeMap;

use crate::id::NodeId;
use crate::protocol::invariants::{Excuse, LOSSY_DOUBLINGS, Window};
use crate::protocol::node::{History, Operation};
use crate::scenario::PlannedOperation;
use crate::time::{Duration, Instant};
use crate::trace::InvariantResult;

/// How often a recovery doubles if no worst case is known.
const UNBOUNDED_DOUBLINGS: u32 = 2;
/// How often it doubles at all: 10 ms can become three hours.
const DOUBLINGS_MAX: u32 = 20;
/// The operations that one client repeats in one doubling. Beyond them, it pauses longer.
const REPEATED_MAX: u64 = 20_000;

/// The properties that the time limit of a recovery has left without a verdict.
#[derive(Clone, Debug, Default)]
pub(super) struct Overtime {
    pub(super) doublings: u32,
    /// The indexes of the invariants that are checked beyond the limit.
    open: Vec<usize>,
    /// By the index of the invariant.
    failures: BTreeMap<usize, Failure>,
}

/// A failed check that had an excuse.
#[derive(Clone, Debug)]
struct Failure {
    state: State,
    /// The length of the recovery at the last check.
    length: Duration,
    /// What is wrong, and the excuse.
    why: String,
    is_due_to_loss: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// The property is judged again.
    Waiting,
    /// It has been judged again, and has not failed.
    Late,
    /// It has failed until the recovery was given up.
    Unrecovered,
    /// The scenario has prevented progress.
    Excused,
}

impl Overtime {
    pub(super) fn begin_recovery(&mut self) {
        self.doublings = 0;
        self.failures.retain(|_, failure| failure.state != State::Excused);
        for index in std::mem::take(&mut self.open) {
            self.give_up(index);
        }
    }

    /// Ends the wait for a property, because another fault or recovery has begun.
    pub(super) fn give_up(&mut self, index: usize) {
        if let Some(failure) = self.failures.get_mut(&index)
            && failure.state == State::Waiting
        {
            failure.state = State::Unrecovered;
        }
    }

    pub(super) fn is_open(&self, index: usize) -> bool {
        self.open.contains(&index)
    }

    pub(super) fn is_waiting(&self) -> bool {
        self.failures.values().any(|failure| failure.state == State::Waiting)
    }

    /// Notes a check of the end that needs no excuse.
    pub(super) fn note_verdict(&mut self, index: usize, length: Duration, stays_open: bool) {
        self.set_open(index, stays_open);
        if let Some(failure) = self.failures.get_mut(&index)
            && failure.state == State::Waiting
        {
            failure.state = State::Late;
            failure.length = length;
        }
    }

    /// Notes a check of the end that has found `defect`.
    pub(super) fn note_excuse(
        &mut self,
        index: usize,
        length: Duration,
        defect: &str,
        excuse: Excuse,
    ) {
        let waiting =
            |most| if self.doublings < most { State::Waiting } else { State::Unrecovered };
        let is_due_to_loss = matches!(excuse, Excuse::Loss(_));
        let (state, reason) = match excuse {
            Excuse::Loss(reason) => (waiting(LOSSY_DOUBLINGS), reason),
            Excuse::NoBound(reason) => (waiting(UNBOUNDED_DOUBLINGS), reason),
            Excuse::Time(reason) => (waiting(DOUBLINGS_MAX), reason),
            Excuse::Cause(reason) => (State::Excused, reason),
        };
        self.set_open(index, state == State::Waiting);

        let why = format!("{defect}; {reason}");
        self.failures.insert(index, Failure { state, length, why, is_due_to_loss });
    }

    fn set_open(&mut self, index: usize, is_open: bool) {
        self.open.retain(|other| *other != index);
        if is_open {
            self.open.push(index);
        }
    }

    /// Adds the overtime to a result, and removes its verdict if the last check had an excuse.
    pub(super) fn correct(&self, index: usize, result: &mut InvariantResult) {
        let Some(failure) = self.failures.get(&index) else { return };
        result.overtime = Some(failure.length);
        if failure.state != State::Late && result.violation.is_none() {
            result.suspended = Some(failure.why.clone());
            result.is_undecided |= failure.state == State::Unrecovered;
            result.is_due_to_loss = failure.is_due_to_loss;
        }
    }
}

/// Keeps clients at work until `until`, since an idle system shows no failure. After its `planned`
/// operations, each client repeats those of the recovery so far, at their pace and with new values.
pub(super) fn repeated_operations(
    history: &History,
    planned: &[PlannedOperation],
    so_far: &Window,
    until: Instant,
) -> Vec<PlannedOperation> {
    let mut patterns = BTreeMap::<NodeId, Vec<Operation>>::new();
    for record in &history.operations {
        let is_of_recovery = record.ended.as_ref().is_none_or(|ended| ended.at > so_far.since);
        // The values in a custom operation are unknown.
        if is_of_recovery && !matches!(record.operation, Operation::Custom(_)) {
            patterns.entry(record.client).or_default().push(record.operation);
        }
    }
    let mut repeated = Vec::new();
    for (client, pattern) in patterns {
        let count = u64::try_from(pattern.len()).unwrap_or(u64::MAX).min(REPEATED_MAX);
        let pause = Duration::nanos(so_far.length().as_nanos().div_ceil(count));
        let own = planned.iter().filter(|plan| plan.client == client);
        let mut at = own.map(|plan| plan.at + pause).fold(so_far.until, Instant::max);
        for operation in pattern {
            if at >= until {
                break;
            }
            repeated.push(PlannedOperation { at, client, operation });
            at = at + pause;
        }
    }
    write_new_values(&mut repeated, history, planned);
    repeated
}

/// Makes `operations` write values that no invoked or planned operation has.
pub(super) fn write_new_values(
    operations: &mut [PlannedOperation],
    history: &History,
    planned: &[PlannedOperation],
) {
    let invoked = history.operations.iter().map(|record| record.operation);
    let known = invoked.chain(planned.iter().map(|plan| plan.operation));
    let mut last_value = known.filter_map(|mut it| written(&mut it).copied()).max().unwrap_or(0);

    for value in operations.iter_mut().filter_map(|plan| written(&mut plan.operation)) {
        last_value = last_value.wrapping_add(1);
        *value = last_value;
    }
}

/// The value that an operation stores.
const fn written(operation: &mut Operation) -> Option<&mut i64> {
    match operation {
        Operation::Write { value, .. }
        | Operation::Append { value, .. }
        | Operation::Cas { new: value, .. } => Some(value),
        Operation::Read { .. }
        | Operation::Increment { .. }
        | Operation::Acquire { .. }
        | Operation::Release { .. }
        | Operation::Transfer { .. }
        | Operation::Custom(_) => None,
    }
}
