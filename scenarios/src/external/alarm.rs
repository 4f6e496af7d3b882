//! On the virtual clock, one timer of the engine stands for the next timer of a program.

use sim_engine::{Duration, Instant};

use super::node::{Step, Timer};

/// The shortest wait. A program that polls more often would nearly stop the clock.
const WAIT_MIN: Duration = Duration::millis(1);

/// The time for which the timer is set, on the monotonic clock of the server.
#[derive(Debug, Default)]
pub(super) struct Alarm(Option<Instant>);

impl Alarm {
    /// Follows the timer that the prelude has named at the end of a step.
    pub(super) fn follow(&mut self, step: &mut Step<'_, '_>, due: Option<Instant>) {
        if std::mem::replace(&mut self.0, due) == due {
            return;
        }
        let now = step.cx.monotonic();
        match due {
            Some(due) => step.out.set_timer(Timer::Program, due.max(now + WAIT_MIN).since(now)),
            None => step.out.cancel_timer(Timer::Program),
        }
    }
}
