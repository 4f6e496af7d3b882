//! The parts of a long run that were recorded only in outline.

use sim_engine::{Duration, Instant};

use super::{Scene, Window, before};

impl Scene<'_> {
    /// True if all events of the run were recorded.
    pub(crate) fn is_whole(&self) -> bool {
        self.trace.forgotten == 0 && self.trace.outlined().is_empty()
    }

    /// True if some time in this interval was recorded only in outline.
    pub(crate) fn is_outlined(&self, from: Instant, to: Instant) -> bool {
        self.trace.outlined().iter().any(|period| period.start < to && from < period.end)
    }

    /// The part of a window around its subject of which everything was recorded, if there is one.
    pub(super) fn detailed_part(&self, mut window: Window) -> Window {
        let violation = self.failure.or(self.violation).map(|event| event.at);
        let faults = self.conditions.iter().map(|fault| fault.from);
        let faults = faults.chain(self.downs.iter().map(|down| down.from));
        let subject = violation.or(faults.filter(|at| window.holds(*at)).min());
        let subject = subject.unwrap_or(window.from);
        if self.trace.outlined().iter().any(|period| period.contains(&subject)) {
            return window;
        }
        for period in self.trace.outlined() {
            if period.end <= subject {
                window.from = window.from.max(period.end);
            } else {
                window.to = window.to.min(before(period.start, Duration::nanos(1)));
            }
        }
        window
    }
}
