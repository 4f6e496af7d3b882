//! How far simulated time is behind the wall clock, on which the timers of programs run.
#![expect(clippy::disallowed_types, reason = "programs use real time")]

use std::time::{Duration, Instant};

/// A run that is late catches up by at most this much: to a program it is a jump in time. A longer
/// lag can end the timeouts of a correct program.
pub(super) const LAG_MAX: Duration = Duration::from_millis(100);

/// The relation of a run to the wall clock.
#[derive(Debug)]
pub(super) struct Pace {
    /// When the current slice should have begun.
    pub(super) due: Instant,
    /// The greatest lag while a program may have had a timer, if it exceeded [`LAG_MAX`].
    pub(super) lag: Option<Duration>,
}

impl Default for Pace {
    fn default() -> Self {
        Self { due: Instant::now(), lag: None }
    }
}

impl Pace {
    /// Notes the present lag, if a program can notice it.
    pub(super) fn measure(&mut self, is_noticed: impl FnOnce() -> bool) {
        let lag = self.due.elapsed();
        if lag > self.lag.unwrap_or(LAG_MAX) && is_noticed() {
            self.lag = Some(lag);
        }
    }

    /// Declares the present slice punctual.
    pub(super) fn resume(&mut self) {
        self.due = Instant::now();
    }
}
