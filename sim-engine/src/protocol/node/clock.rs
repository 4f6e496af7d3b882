//! The clocks that a node reads. They show the true time unless a fault changes them.
#![expect(
    clippy::disallowed_types,
    reason = "reading a clock changes only the flag for a wrong reading"
)]

use std::cell::Cell;

use crate::time::{Duration, Instant};

const MILLION: i128 = 1_000_000;

/// The clocks of one node: piecewise linear functions of the true time.
#[derive(Clone, Debug, Default)]
pub(crate) struct Clock {
    /// The true time of the last change.
    changed_at: Instant,
    /// What the monotonic clock showed then.
    shown: i128,
    /// Drift in parts per million.
    ppm: i32,
    /// How far the time of day is ahead of the monotonic clock, in nanoseconds.
    ahead: i128,
    /// True if the node has read a wrong time since the last check.
    was_wrong: Cell<bool>,
}

impl Clock {
    fn elapsed(&self, now: Instant) -> i128 {
        let length = i128::from((now - self.changed_at).as_nanos());
        self.shown + length + length * i128::from(self.ppm) / MILLION
    }

    /// The monotonic clock at `now`.
    pub(crate) fn monotonic(&self, now: Instant) -> Instant {
        self.show(now, self.elapsed(now))
    }

    /// The time of day at `now`.
    pub(crate) fn wall(&self, now: Instant) -> Instant {
        self.show(now, self.elapsed(now) + self.ahead)
    }

    /// The drift of both clocks in parts per million.
    pub(crate) const fn drift_ppm(&self) -> i32 {
        self.ppm
    }

    /// A copy whose readings do not count as those of the node.
    pub(crate) fn observed(&self) -> Self {
        self.clone()
    }

    fn show(&self, now: Instant, nanos: i128) -> Instant {
        let shown = Instant::from_nanos(u64::try_from(nanos.max(0)).unwrap_or(u64::MAX));
        if shown != now {
            self.was_wrong.set(true);
        }
        shown
    }

    /// The true time that passes while the monotonic clock advances by `length`.
    pub(crate) fn real(&self, length: Duration) -> Duration {
        if self.ppm == 0 {
            return length;
        }
        let real = i128::from(length.as_nanos()) * MILLION / (MILLION + i128::from(self.ppm));
        Duration::nanos(u64::try_from(real).unwrap_or(u64::MAX))
    }

    /// Returns whether the node has read a wrong time since the last call.
    pub(crate) fn take_was_wrong(&self) -> bool {
        self.was_wrong.take()
    }

    /// Sets how far the time of day is ahead of the true time.
    pub(crate) fn set_offset(&mut self, now: Instant, nanos: i128) {
        self.rebase(now);
        self.ahead = i128::from(now.nanos()) + nanos - self.shown;
    }

    /// Moves the time of day.
    pub(crate) fn step(&mut self, now: Instant, nanos: i128) {
        self.rebase(now);
        self.ahead += nanos;
    }

    /// Sets the drift of both clocks in parts per million.
    pub(crate) fn set_drift(&mut self, now: Instant, ppm: i32) {
        self.rebase(now);
        self.ppm = ppm;
    }

    fn rebase(&mut self, now: Instant) {
        (self.shown, self.changed_at) = (self.elapsed(now), now);
    }
}
