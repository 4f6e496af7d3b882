//! Finds out what a reason for suspension depends on.
//!
//! A protocol states its requirements as one function of a recovery. Evaluating it again with more
//! time, and with a perfect network, separates a remaining fault from a short time limit and from
//! delays for which no worst case is known.

use sim_engine::{Delay, DiskSpec, Duration, Excuse, Instant, Link, Window};

/// The longest worst case that a run waits for.
const WORST_CASE_MAX: Duration = Duration::secs(24 * 3_600);

const PROMPT: Delay = Delay::Fixed(Duration::micros(1));
const PERFECT: Surroundings = Surroundings {
    link: Link { delay: PROMPT, loss: 0, duplication: 0 },
    disk: DiskSpec { sync: PROMPT },
};

/// The network and the disks without faults.
#[derive(Clone, Copy, Debug)]
pub(super) struct Surroundings {
    pub(super) link: Link,
    pub(super) disk: DiskSpec,
}

/// Returns why progress is not guaranteed in this window and these surroundings.
pub(super) type Requirements<'r> = &'r dyn Fn(&Window, &Surroundings) -> Option<String>;

/// The unmet requirements of a recovery that do not keep it from being judged.
#[derive(Clone, Debug, Default)]
pub(super) struct Shortfall {
    /// A time by which the worst case has ended, and the requirement that takes so long.
    worst_case: Option<(Instant, String)>,
    /// Why the network or the disks allow no worst case.
    no_bound: Option<String>,
    /// Why the loss of messages allows none, if they would have one without it.
    loss: Option<String>,
}

impl Shortfall {
    /// Adds the requirements at one check. Returns the reason for a suspension, if neither time nor
    /// a perfect network would meet them.
    pub(super) fn add(
        &mut self,
        window: &Window,
        actual: &Surroundings,
        unmet: Requirements<'_>,
    ) -> Option<String> {
        let reason = unmet(window, actual)?;
        let lasting = |length| Window { until: window.since + length, ..window.clone() };
        let longest = lasting(WORST_CASE_MAX.max(window.length()));
        let lossless = Surroundings { link: Link { loss: 0, ..actual.link }, ..*actual };
        let mut surroundings = actual;
        if let Some(of_surroundings) = unmet(&longest, actual) {
            if let Some(suspension) = unmet(&longest, &PERFECT) {
                return Some(suspension);
            }
            if let Some(of_delays) = unmet(&longest, &lossless) {
                self.no_bound = Some(of_delays);
                surroundings = &PERFECT;
            } else {
                self.loss = Some(of_surroundings);
                surroundings = &lossless;
            }
        }

        // The engine doubles the recovery, so a finer search would change nothing.
        let mut length = window.length().max(Duration::nanos(1));
        while length < WORST_CASE_MAX && unmet(&lasting(length), surroundings).is_some() {
            length = length.times(2);
        }
        self.worst_case = self.worst_case.take().max(Some((window.since + length, reason)));
        None
    }

    /// The unmet requirement at this time, preferably one that no time would meet.
    pub(super) fn reason(&self, now: Instant) -> Option<&str> {
        let worst_case = self.worst_case.as_ref().filter(|(end, _)| now < *end);
        let no_bound = self.no_bound.as_deref().or(self.loss.as_deref());
        no_bound.or(worst_case.map(|(_, reason)| reason.as_str()))
    }

    /// The time by which the worst case has ended, if that is after the time limit.
    pub(super) fn worst_case_end(&self) -> Option<Instant> {
        self.worst_case.as_ref().map(|(end, _)| *end)
    }

    /// The excuse for a failure at this time.
    pub(super) fn excuse(&self, now: Instant) -> Option<Excuse> {
        match &self.worst_case {
            Some((end, reason)) if now < *end => Some(Excuse::Time(reason.clone())),
            Some(_) | None => {
                let loss = || self.loss.clone().map(Excuse::Loss);
                self.no_bound.clone().map(Excuse::NoBound).or_else(loss)
            }
        }
    }
}
