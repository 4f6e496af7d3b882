//! What has happened to the processor, the clocks and the disk of a node, as invariants see it.

use crate::time::Instant;

/// The processor, the clocks and the disk of a node, or of the host of an embedded node. An
/// invariant finds here whether a fault that excuses a violation has really happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct MachineTimes {
    /// What its time of day shows.
    pub time_of_day: Instant,
    /// What its monotonic clock shows.
    pub monotonic: Instant,
    /// How fast both clocks gain, in parts per million. A timer keeps the rate at which it is set.
    pub drift_ppm: i32,
    pub(crate) is_paused: bool,
    pub(crate) last_stalled: Option<Instant>,
    pub(crate) waiting_since: Option<Instant>,
    pub(crate) last_clock_fault: Option<Instant>,
    pub(crate) last_disk_fault: Option<Instant>,
    pub(crate) last_disk_error: Option<Instant>,
}

impl MachineTimes {
    /// A machine that has never had such a fault.
    pub(crate) const fn faultless(now: Instant) -> Self {
        Self {
            time_of_day: now,
            monotonic: now,
            drift_ppm: 0,
            is_paused: false,
            last_stalled: None,
            waiting_since: None,
            last_clock_fault: None,
            last_disk_fault: None,
            last_disk_error: None,
        }
    }

    /// Returns `true` if the process is paused, so that it sends nothing.
    pub const fn is_paused(&self) -> bool {
        self.is_paused
    }

    /// Returns `true` if the process was paused, or the processor slow, at `since` or later.
    pub fn was_stalled(&self, since: Instant) -> bool {
        self.last_stalled.is_some_and(|last| since <= last)
    }

    /// Returns when the oldest input arrived that waits because the process is paused or the
    /// processor slow. Inputs keep their order, so every timer that expired earlier has fired.
    pub const fn waiting_since(&self) -> Option<Instant> {
        self.waiting_since
    }

    /// Returns `true` if a clock had an offset or drifted at `since` or later.
    pub fn had_clock_fault(&self, since: Instant) -> bool {
        self.last_clock_fault.is_some_and(|last| since <= last)
    }

    /// Returns `true` if the disk was slow, full or otherwise impaired at `since` or later.
    pub fn had_disk_fault(&self, since: Instant) -> bool {
        self.last_disk_fault.is_some_and(|last| since <= last)
    }

    /// Returns `true` if the disk refused a write or failed a sync at `since` or later.
    pub fn had_disk_error(&self, since: Instant) -> bool {
        self.last_disk_error.is_some_and(|last| since <= last)
    }

    /// Returns `true` if the processor, a clock or the disk had a fault at `since` or later.
    pub fn had_fault(&self, since: Instant) -> bool {
        self.was_stalled(since) || self.had_clock_fault(since) || self.had_disk_fault(since)
    }
}
