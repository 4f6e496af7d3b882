//! Upper bounds on the time that progress needs. Liveness properties decide with them whether they
//! are suspended, and `Protocol::recovery_time` derives from them the time that they are given.

use sim_engine::{DiskSpec, Duration, Link, Node, Recovery};

use crate::kit::{ClientTimes, reply_limit, too_slow};

/// The longest durations without faults.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Delays {
    pub(crate) message: Duration,
    sync: Duration,
}

impl Delays {
    pub(crate) fn of(link: &Link, disk: DiskSpec) -> Self {
        Self { message: link.delay.longest(), sync: disk.sync.longest() }
    }

    pub(crate) fn usual<N: Node>(recovery: &Recovery<'_, N>) -> Self {
        Self::of(recovery.usual_link(), recovery.usual_disk())
    }

    /// The time until a server acknowledges a write. Its sync can wait for an earlier one.
    pub(crate) fn round_trip(self) -> Duration {
        (self.message + self.sync).times(2)
    }
}

/// An exchange that must end before a timeout. Otherwise no length of the recovery is enough.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Timeout {
    pub(crate) what: &'static str,
    pub(crate) need: Duration,
    pub(crate) limit: Duration,
    /// The reason without numbers, which is the same for many seeds.
    pub(crate) reason: &'static str,
}

impl Timeout {
    /// The timeout after which a client gives up.
    pub(crate) const fn of_operation(need: Duration, times: ClientTimes) -> Self {
        let reason = "an operation can take longer than a client waits";
        Self { what: "an operation", need, limit: times.client_give_up, reason }
    }

    pub(crate) fn suspension(self) -> Option<String> {
        too_slow(self.what, self.need, self.limit)
    }

    pub(crate) fn check(self) -> Result<(), &'static str> {
        self.suspension().map_or(Ok(()), |_| Err(self.reason))
    }
}

/// What `requests-answered` requires.
#[derive(Clone, Debug)]
pub(crate) struct Replies {
    pub(crate) timeouts: Vec<Timeout>,
    /// The longest wait of a client after the faults have ended.
    pub(crate) wait: Duration,
}

impl Replies {
    /// The bounds for operations of two round trips, without a leader.
    pub(crate) fn of_two_round_trips(times: ClientTimes, delays: Delays) -> Self {
        let operation = delays.round_trip().times(2);
        // An operation from the time of faults can time out shortly before it would complete.
        let wait = times.client_retry + operation.times(2);
        Self { timeouts: vec![Timeout::of_operation(operation, times)], wait }
    }

    pub(crate) fn suspension<N: Node>(&self, recovery: &Recovery<'_, N>) -> Option<String> {
        let timeout = self.timeouts.iter().find_map(|timeout| timeout.suspension());
        timeout.or_else(|| too_slow("a reply", self.wait, reply_limit(recovery)))
    }

    /// Returns a recovery whose [`reply_limit`], three quarters of it, exceeds the wait.
    pub(crate) fn recovery_time(&self) -> Result<Duration, &'static str> {
        self.timeouts.iter().try_for_each(|timeout| timeout.check())?;
        Ok(Duration::millis(self.wait.as_millis() / 3 + 1).times(4))
    }
}
