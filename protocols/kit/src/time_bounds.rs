//! Upper bounds on the time that progress needs. Liveness properties decide with them whether they
//! are suspended, and `Protocol::recovery_time` derives from them the time that they are given.
//!
//! ```
//! use protocols_kit::time_bounds::{Replies, Timeout};
//! use sim_engine::Duration;
//!
//! let reason = "a heartbeat can arrive after the election timeout";
//! let election_timeout = Duration::millis(150);
//! let heartbeat = Timeout::new("a heartbeat", Duration::millis(60), election_timeout, reason);
//! let replies = Replies::new(vec![heartbeat], Duration::millis(600));
//! assert_eq!(replies.recovery_time(), Ok(Duration::millis(804)));
//! ```

use sim_engine::{DiskSpec, Duration, Excuse, Link, Node, Recovery};

use crate::invariants::{reply_limit, too_slow};
use crate::role::ClientTimes;

/// The highest message loss, per million, that retries are expected to make up for in time. Beyond
/// it, no liveness property has a worst case.
pub const LOSS_MAX: u32 = 50_000;

/// Returns a reason for suspension if the network loses any messages without a fault. This suits a
/// property that has no worst case then. Others can use [`Recovery::excuse_losses`].
pub fn any_loss<N: Node>(recovery: &Recovery<'_, N>) -> Option<String> {
    let is_lossy = recovery.usual_link().loss > 0;
    is_lossy.then(|| "the network loses messages at all times".to_owned())
}

/// Leaves a failure of this check without a verdict if the network loses any messages without a
/// fault. This suits a check of a state that lost messages can disturb again at any time.
pub fn excuse_any_loss<N: Node>(recovery: &Recovery<'_, N>) {
    if let Some(why) = any_loss(recovery) {
        recovery.excuse(Excuse::Loss(why));
    }
}

/// The longest durations without faults.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Delays {
    /// The delay of a message.
    pub message: Duration,
    sync: Duration,
}

impl Delays {
    /// Those of a link and a disk.
    pub fn of(link: &Link, disk: DiskSpec) -> Self {
        Self { message: link.delay.longest(), sync: disk.sync.longest() }
    }

    /// Those of a run whose faults have ended.
    pub fn usual<N: Node>(recovery: &Recovery<'_, N>) -> Self {
        Self::of(recovery.usual_link(), recovery.usual_disk())
    }

    /// The time until a server acknowledges a write. Its sync can wait for an earlier one.
    pub fn round_trip(self) -> Duration {
        (self.message + self.sync).times(2)
    }
}

/// An exchange that must end before a timeout. Otherwise no length of the recovery is enough.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Timeout {
    /// The exchange, as in "a heartbeat".
    pub what: &'static str,
    /// The longest time that it takes.
    pub need: Duration,
    /// The timeout.
    pub limit: Duration,
    /// The reason without numbers, which is the same for many seeds.
    pub reason: &'static str,
}

impl Timeout {
    /// An exchange that takes at most `need`, and times out after `limit`.
    pub const fn new(
        what: &'static str,
        need: Duration,
        limit: Duration,
        reason: &'static str,
    ) -> Self {
        Self { what, need, limit, reason }
    }

    /// The timeout after which a client gives up.
    pub const fn of_operation(need: Duration, times: ClientTimes) -> Self {
        let reason = "an operation can take longer than a client waits";
        Self { what: "an operation", need, limit: times.client_give_up, reason }
    }

    /// Returns the reason with its numbers if the exchange can take too long.
    pub fn suspension(self) -> Option<String> {
        too_slow(self.what, self.need, self.limit)
    }

    /// Fails with the reason without numbers if the exchange can take too long.
    pub fn check(self) -> Result<(), &'static str> {
        self.suspension().map_or(Ok(()), |_| Err(self.reason))
    }
}

/// What `requests-answered` requires.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Replies {
    /// The exchanges on which a reply depends.
    pub timeouts: Vec<Timeout>,
    /// The longest wait of a client after the faults have ended.
    pub wait: Duration,
}

impl Replies {
    /// Replies that come within `wait` if each exchange ends before its timeout.
    pub const fn new(timeouts: Vec<Timeout>, wait: Duration) -> Self {
        Self { timeouts, wait }
    }

    /// The bounds for operations of two round trips, without a leader.
    pub fn of_two_round_trips(times: ClientTimes, delays: Delays) -> Self {
        let operation = delays.round_trip().times(2);
        // An operation from the time of faults can time out shortly before it would complete.
        let wait = times.client_retry + operation.times(2);
        Self { timeouts: vec![Timeout::of_operation(operation, times)], wait }
    }

    /// Returns why replies are not due in this recovery, if they are not.
    pub fn suspension<N: Node>(&self, recovery: &Recovery<'_, N>) -> Option<String> {
        let timeout = self.timeouts.iter().find_map(|timeout| timeout.suspension());
        timeout.or_else(|| too_slow("a reply", self.wait, reply_limit(recovery)))
    }

    /// Returns a recovery whose [`reply_limit`], three quarters of it, exceeds the wait.
    pub fn recovery_time(&self) -> Result<Duration, &'static str> {
        self.timeouts.iter().try_for_each(|timeout| timeout.check())?;
        Ok(Duration::millis(self.wait.as_millis() / 3 + 1).times(4))
    }
}

/// Returns a warning if a timeout is no longer than any round trip that it waits for.
pub fn always_expires(setting: &str, timeout: Duration, link: &Link) -> Option<String> {
    let round_trip = link.delay.shortest().times(2);
    if round_trip < timeout {
        return None;
    }
    Some(format!(
        "`{setting}` is {timeout}, but a round trip takes at least {round_trip}: no reply arrives \
         in time"
    ))
}
