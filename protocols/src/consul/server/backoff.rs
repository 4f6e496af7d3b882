//! How a leader calls a follower that refuses connections (`replicateTo` and `heartbeat` in
//! hashicorp/raft). Each of the two loops doubles its own pause after a failed call.
//!
//! A call that is lost fails only after seconds, so a follower behind a cut causes no such pauses.

use sim_engine::{Duration, Instant};

use crate::consul::Cx;

/// `failureWait`: the backoff after the first two failures.
const FAILURE_WAIT: Duration = Duration::millis(10);
/// `CommitTimeout`: the period of the loop that replicates.
const COMMIT_TIMEOUT: Duration = Duration::millis(50);
/// This many lead beyond the greatest `backoff_max`.
const DOUBLINGS_MAX: u32 = 24;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Backoff([Loop; 2]);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Loop {
    /// Besides its backoff, it waits one to two times this between two calls.
    period: Duration,
    failures: u32,
    next_call: Instant,
}

impl Backoff {
    /// The calls have failed since `contact`, the time of the last reply.
    pub(super) fn new(cx: &mut Cx<'_>, contact: Instant) -> Self {
        let periods = [COMMIT_TIMEOUT, cx.config().raft().heartbeat_interval];
        let mut backoff =
            Self(periods.map(|period| Loop { period, failures: 0, next_call: contact }));
        backoff.take_due_calls(cx);
        backoff
    }

    /// Returns `true` if a call is due, and plans the next one as if it fails.
    pub(super) fn take_due_calls(&mut self, cx: &mut Cx<'_>) -> bool {
        let mut is_due = false;
        for calls in &mut self.0 {
            while calls.next_call <= cx.monotonic() {
                is_due = true;
                calls.failures = calls.failures.saturating_add(1);
                let doublings = calls.failures.saturating_sub(2).min(DOUBLINGS_MAX);
                let backoff = FAILURE_WAIT.times(1 << doublings).min(cx.config().backoff_max);
                let jitter = Duration::nanos(cx.choose(calls.period.as_nanos()));
                calls.next_call = calls.next_call + backoff + calls.period + jitter;
            }
        }
        is_due
    }
}
