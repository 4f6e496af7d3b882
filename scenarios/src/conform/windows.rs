//! Compares recorded times with the range of simulated ones.

use serde::Serialize;

use super::driver::EventKind;
use super::micros::Micros;
use super::observed::Observed;

/// The tolerance for recorded times: the load of a real machine is not modeled.
const MARGIN: Micros = Micros::millis(50);
/// The tolerance for the longest gap between writes, which depends more on the load.
const GAP_MARGIN: Micros = Micros::millis(150);
/// The resolution of recorded times.
pub(super) const GRAIN: Micros = Micros::millis(10);
/// The fewest runs with an event that give a window.
pub(super) const RUNS_MIN: usize = 20;
/// Actions within this time are one fault.
const ONE_FAULT: Micros = Micros::millis(100);

/// A recorded time beside the simulated ones.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Window {
    /// The event and the fault before it: `became-leader after kill`.
    pub(crate) event: String,
    /// Since the fault; `None` if the event was not recorded.
    pub(crate) recorded_ms: Option<Micros>,
    pub(crate) simulated_ms: Option<Spread>,
    /// The number of runs with the event.
    pub(crate) runs: usize,
    pub(crate) inside: bool,
    /// True outside p5 to p95. That is normal for single times, but not for all of them.
    pub(crate) outer: bool,
    /// Why the simulated times vary too much, if they do: a wide range would contain any time.
    pub(crate) too_wide: Option<String>,
}

/// The distribution of simulated times.
#[derive(Clone, Copy, Debug, Serialize)]
pub(crate) struct Spread {
    pub(crate) min: Micros,
    pub(crate) p5: Micros,
    pub(crate) p50: Micros,
    pub(crate) p95: Micros,
    pub(crate) max: Micros,
}

impl Spread {
    pub(super) fn of(mut times: Vec<Micros>) -> Option<Self> {
        times.sort_unstable();
        let last = times.len().checked_sub(1)?;
        let at = |per_mille: usize| times[(last * per_mille + 500) / 1000];
        // The ends are quantiles, too: more seeds must not widen the range.
        let rare = last / 1000;
        let (min, max) = (times[rare], times[last - rare]);
        Some(Self { min, p5: at(50), p50: at(500), p95: at(950), max })
    }

    /// The distance from p5 to p95.
    pub(super) fn width(&self) -> Micros {
        self.p95 - self.p5
    }

    fn holds(&self, time: Micros, margin: Micros) -> bool {
        time >= self.min - margin && time <= self.max + margin
    }

    /// True if a time is outside p5 to p95 by more than the resolution.
    fn is_outer(&self, time: Micros) -> bool {
        time < self.p5 - GRAIN || time > self.p95 + GRAIN
    }
}

/// The time from one fault to the next.
#[derive(Clone, Debug)]
pub(super) struct Phase {
    name: &'static str,
    /// The index of its first action.
    action: usize,
    /// The index of the first action of the next phase.
    next: Option<usize>,
}

/// Groups the driver actions, each a time and a name, into phases.
pub(super) fn phases(actions: &[(Micros, &'static str)]) -> Vec<Phase> {
    let is_first = |index: &usize| {
        index.checked_sub(1).is_none_or(|before| actions[*index].0 - actions[before].0 > ONE_FAULT)
    };
    let starts: Vec<usize> = (0..actions.len()).filter(is_first).collect();
    let phase = |(index, action): (usize, &usize)| {
        let next = starts.get(index + 1).copied();
        Phase { name: actions[*action].1, action: *action, next }
    };
    starts.iter().enumerate().map(phase).collect()
}

/// The name of an action in recordings.
pub(super) fn name(what: &EventKind) -> &'static str {
    match what {
        EventKind::Start(_) => "start",
        EventKind::Kill(_) => "kill",
        EventKind::Restart(_) => "restart",
        EventKind::Pause(_) => "pause",
        EventKind::Resume(_) => "resume",
        EventKind::Cut(_) => "cut",
        EventKind::Heal(_) => "heal",
        EventKind::Command { .. } => "command",
    }
}

impl Phase {
    /// The time of the first such event in the phase.
    fn first(&self, observed: &Observed, kind: &str) -> Option<Micros> {
        let from = *observed.actions.get(self.action)?;
        let until = self.next.and_then(|next| observed.actions.get(next).copied());
        let mut own = observed.events.iter().filter(|seen| seen.kind == kind && seen.at >= from);
        own.find(|seen| until.is_none_or(|until| seen.at < until)).map(|seen| seen.at - from)
    }

    /// True if the phase was reached.
    fn began(&self, observed: &Observed) -> bool {
        observed.actions.len() > self.action
    }
}

/// Compares all times.
pub(super) fn windows(
    recorded: &Observed,
    runs: &[Observed],
    phases: &[Phase],
    moments: &[&str],
) -> Vec<Window> {
    let mut windows = Vec::new();
    for phase in phases {
        let began = runs.iter().filter(|run| phase.began(run)).count();
        for kind in moments {
            let times = runs.iter().filter_map(|run| phase.first(run, kind)).collect();
            let event = format!("{kind} after {}", phase.name);
            windows.extend(window(event, phase.first(recorded, kind), times, (began, MARGIN)));
        }
    }
    for (event, time) in &recorded.times {
        let times = runs.iter().filter_map(|run| run.times.get(event).copied()).collect();
        windows.extend(window(event.clone(), Some(*time), times, (runs.len(), MARGIN)));
    }
    let writes: Vec<_> = runs.iter().filter_map(|run| run.first_write).collect();
    windows.extend(window(
        "first-write".to_owned(),
        recorded.first_write,
        writes,
        (runs.len(), MARGIN),
    ));
    let gaps: Vec<_> = runs.iter().filter_map(|run| run.gap).collect();
    windows.extend(window(
        "max-write-gap".to_owned(),
        recorded.gap,
        gaps,
        (usize::MAX, GAP_MARGIN),
    ));
    windows
}

/// Compares the times of one event. A recorded event must be in the range of the runs, and an event
/// of all runs must be recorded.
fn window(
    event: String,
    recorded: Option<Micros>,
    times: Vec<Micros>,
    (began, margin): (usize, Micros),
) -> Option<Window> {
    let runs = times.len();
    let always = runs == began && runs >= RUNS_MIN;
    let simulated_ms = Spread::of(times);
    let inside = match (recorded, &simulated_ms) {
        (None, _) if always => false,
        (None, _) => return None,
        (Some(_), None) => false,
        (Some(time), Some(spread)) => spread.holds(time, margin),
    };
    let outer = recorded.zip(simulated_ms).is_some_and(|(time, spread)| spread.is_outer(time));
    Some(Window { event, recorded_ms: recorded, simulated_ms, runs, inside, outer, too_wide: None })
}

impl Window {
    /// True if the time was recorded, but too few runs have the event to exclude that time.
    pub(crate) fn is_undecided(&self) -> bool {
        !self.inside && (1..RUNS_MIN).contains(&self.runs)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn inside(recorded: Option<i64>, times: &[i64], began: usize) -> Option<bool> {
        let times = times.iter().map(|time| Micros::millis(*time)).collect();
        let window = window("x".to_owned(), recorded.map(Micros::millis), times, (began, MARGIN));
        window.map(|window| window.inside)
    }

    #[test]
    fn a_recorded_time_must_lie_within_the_simulated_ones() {
        let times: Vec<i64> = (100..150).collect();
        assert_eq!(inside(Some(120), &times, 50), Some(true));
        assert_eq!(inside(Some(199), &times, 50), Some(true), "within the margin");
        assert_eq!(inside(Some(200), &times, 50), Some(false));
        assert_eq!(inside(Some(49), &times, 50), Some(false));
        assert_eq!(inside(None, &times, 50), Some(false), "it always happens");
        assert_eq!(inside(None, &times, 60), None, "it does not always happen");
        assert_eq!(inside(Some(120), &[], 50), Some(false), "it never happens");
    }

    #[test]
    fn times_outside_p5_to_p95_are_outer() {
        let spread = Spread::of((0..101).map(Micros::millis).collect()).unwrap();
        assert_eq!((spread.p5, spread.p50), (Micros::millis(5), Micros::millis(50)));
        assert!(!spread.is_outer(Micros::millis(105)) && spread.is_outer(Micros::millis(106)));
    }
}
