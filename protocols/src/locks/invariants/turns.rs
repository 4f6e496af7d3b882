//! The lock is acquired again: a job that never ends leaves no client waiting without a holder.
//!
//! The clients of a lock invoke no operations, so `operations-succeed` does not apply. Instead,
//! while a client repeats its jobs, `lock-liveness` demands an acquisition within two jobs, two
//! intervals, four timeouts and two tolerated waits.

use sim_engine::{Duration, Instant, Moment, Violation};

use super::timing::Timing;
use super::{Look, Recovery};
use crate::locks::facts::Fact;
use crate::locks::roles::LockRole;

#[derive(Debug, Default)]
pub(super) struct Turns {
    /// The last acquisition, or a later start of a node.
    last: Instant,
}

impl Turns {
    pub(super) fn note_step(&mut self, look: &Look<'_>) {
        if look.moment == Moment::Boot
            || look.facts().any(|(_, fact)| matches!(fact, Fact::LockAcquired { .. }))
        {
            self.last = look.at;
        }
    }

    /// Faults explain the time until `due`.
    pub(super) fn check(&self, recovery: &Recovery<'_>, due: Instant) -> Result<(), Violation> {
        let Some(limit) = turn_time(recovery) else { return Ok(()) };
        if recovery.at.since(self.last.max(due)) <= limit {
            return Ok(());
        }
        let ms = recovery.at.since(self.last).as_millis();
        let why = format!("no client acquires the lock for {ms} ms although jobs are due");
        Err(Violation::new(why, [recovery.event]))
    }
}

/// The longest time between two acquisitions, if a running client repeats its jobs.
fn turn_time(recovery: &Recovery<'_>) -> Option<Duration> {
    let jobs = || {
        let running = recovery.node_list().iter().filter(|(id, _)| recovery.is_up(*id));
        running.filter_map(|(_, node)| match node.role {
            LockRole::Client(jobs) => Some(jobs),
            _ => None,
        })
    };
    // A timer keeps the rate of a slow clock.
    let idle = jobs().filter_map(|jobs| Some(jobs.every?.max(jobs.at))).min()?.times(2);
    let work = jobs().map(|jobs| jobs.work).max()?.times(2);
    // The last write, the release and the next acquisition.
    let requests = recovery.config().timeout.times(4) + Timing::of(recovery).wait_limit().times(2);
    Some(idle + work + requests)
}
