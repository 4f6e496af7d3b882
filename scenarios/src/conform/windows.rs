//! Compares recorded times with the range of simulated ones.

use reports::sort::Sort;
use serde::Serialize;

use super::driver::EventKind;
use super::micros::Micros;
use super::observed::Observed;
use super::verdict::Subject;

/// The tolerance for recorded times: the load of a real machine is not modeled.
pub(super) const MARGIN: Micros = Micros::millis(50);
/// The tolerance for what clients measure, which depends more on the load: the longest gap between
/// writes, and a late reply.
const CLIENT_MARGIN: Micros = Micros::millis(150);
/// The resolution of recorded times.
pub(super) const GRAIN: Micros = Micros::millis(10);
/// The fewest runs with an event that give a window.
pub(super) const RUNS_MIN: usize = 20;
/// Actions within this time are one fault.
pub(super) const ONE_FAULT: Micros = Micros::millis(100);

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
    /// How much later than in the runs the event may be, because a process was starting.
    pub(crate) start_up_ms: Option<Micros>,
}

/// What the recording's machine adds to times, although no timer of the protocol is involved. A
/// machine only delays events: a time before those of the runs is never excused.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Lateness {
    /// After the start of a process, which is slow while it loads its code.
    pub(super) start_up: Option<Micros>,
    /// After links were healed, until the kernel retransmits.
    pub(super) retransmission: Micros,
}

/// How far a recorded time may be outside of the simulated ones.
#[derive(Clone, Copy, Debug)]
struct Tolerance {
    early: Micros,
    late: Micros,
    start_up: Option<Micros>,
}

impl Tolerance {
    const fn of(margin: Micros) -> Self {
        Self { early: margin, late: margin, start_up: None }
    }

    /// True if a slow start can have moved the event out of a phase of this length, or into it.
    /// Orders and counts still contain it.
    fn crosses_phase(self, window: &Window, length: Micros) -> bool {
        let Some(start_up) = self.start_up else { return false };
        let delay = start_up + self.late;
        match (window.recorded_ms, window.simulated_ms) {
            (None, Some(simulated)) => simulated.max + delay >= length,
            (Some(recorded), None) => recorded <= delay,
            (Some(_), Some(_)) | (None, None) => false,
        }
    }

    /// The tolerance in a phase; `None` is the time before the first one.
    fn during(phase: Option<&Phase>, lateness: Lateness) -> Self {
        let usual = Self::of(MARGIN);
        match phase.map(|phase| phase.name) {
            Some("start" | "restart") => Self { start_up: lateness.start_up, ..usual },
            Some("heal") => Self { late: MARGIN + lateness.retransmission, ..usual },
            Some(_) | None => usual,
        }
    }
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
        times.order();
        let last = times.len().checked_sub(1)?;
        let at = |per_mille: usize| times[(last * per_mille + 500) / 1000];
        // The ends are quantiles, too: more seeds must not widen the range.
        let rare = last / 1000;
        let min = times[rare];
        let max = times[last - rare];
        Some(Self { min, p5: at(50), p50: at(500), p95: at(950), max })
    }

    /// The distance from p5 to p95.
    pub(super) fn width(&self) -> Micros {
        self.p95 - self.p5
    }

    fn holds(&self, time: Micros, tolerance: Tolerance) -> bool {
        let latest = self.max + tolerance.late + tolerance.start_up.unwrap_or_default();
        (self.min - tolerance.early..=latest).contains(&time)
    }

    /// True if a time is outside p5 to p95 by more than the resolution.
    fn is_outer(&self, time: Micros) -> bool {
        time < self.p5 - GRAIN || time > self.p95 + GRAIN
    }
}

/// The time from one fault to the next.
#[derive(Clone, Debug)]
struct Phase {
    name: &'static str,
    /// The index of its first action.
    action: usize,
    /// The index of the first action of the next phase.
    next: Option<usize>,
}

/// Groups the driver actions, each a time and a name, into phases.
fn phases(actions: &[(Micros, &'static str)]) -> Vec<Phase> {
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

    /// The time until the next phase, or until the last event.
    fn length(&self, observed: &Observed) -> Micros {
        let next = self.next.and_then(|next| observed.actions.get(next).copied());
        let end = next.or_else(|| observed.events.last().map(|seen| seen.at));
        end.unwrap_or_default() - observed.actions.get(self.action).copied().unwrap_or_default()
    }

    /// True if the phase was reached.
    fn began(&self, observed: &Observed) -> bool {
        observed.actions.len() > self.action
    }
}

/// Compares all times.
pub(super) fn windows(
    subject: &Subject<'_>,
    recorded: &Observed,
    runs: &[Observed],
) -> Vec<Window> {
    let phases = phases(&subject.actions);
    let tolerance_at = |time: Micros| {
        let phase = phases.iter().rfind(|phase| subject.actions[phase.action].0 <= time);
        Tolerance::during(phase, subject.lateness)
    };
    let mut windows = Vec::new();
    for phase in &phases {
        let began = runs.iter().filter(|run| phase.began(run)).count();
        let tolerance = Tolerance::during(Some(phase), subject.lateness);
        for kind in subject.recording.table.moments {
            let times = runs.iter().filter_map(|run| phase.first(run, kind)).collect();
            let event = format!("{kind} after {}", phase.name);
            let window = window(event, phase.first(recorded, kind), times, began, tolerance);
            windows.extend(window.map(|window| Window {
                inside: window.inside || tolerance.crosses_phase(&window, phase.length(recorded)),
                ..window
            }));
        }
    }
    for (event, time) in &recorded.timers {
        let times = runs.iter().filter_map(|run| run.timers.get(event).copied()).collect();
        let tolerance = Tolerance { start_up: None, ..tolerance_at(*time) };
        windows.extend(window(event.clone(), Some(*time), times, runs.len(), tolerance));
    }
    for (event, time) in &recorded.replies {
        let times = runs.iter().filter_map(|run| run.replies.get(event).copied()).collect();
        let usual = tolerance_at(*time);
        let tolerance = Tolerance { late: usual.late - MARGIN + CLIENT_MARGIN, ..usual };
        windows.extend(window(event.clone(), Some(*time), times, runs.len(), tolerance));
    }
    let written = recorded.first_write;
    let writes = runs.iter().filter_map(|run| run.first_write).collect();
    let tolerance = written.map_or(Tolerance::of(MARGIN), tolerance_at);
    windows.extend(window("first-write".to_owned(), written, writes, runs.len(), tolerance));
    let gaps = runs.iter().filter_map(|run| run.gap).collect();
    let tolerance = Tolerance::of(CLIENT_MARGIN);
    windows.extend(window("max-write-gap".to_owned(), recorded.gap, gaps, usize::MAX, tolerance));
    windows
}

/// Compares the times of one event. A recorded event must be in the range of the runs, and an event
/// of all runs that `began` must be recorded.
fn window(
    event: String,
    recorded: Option<Micros>,
    times: Vec<Micros>,
    began: usize,
    tolerance: Tolerance,
) -> Option<Window> {
    let runs = times.len();
    let always = runs == began && runs >= RUNS_MIN;
    let simulated_ms = Spread::of(times);
    let inside = match (recorded, &simulated_ms) {
        (None, _) if !always => return None,
        (None, _) | (Some(_), None) => false,
        (Some(time), Some(spread)) => spread.holds(time, tolerance),
    };
    let outer = recorded.zip(simulated_ms).is_some_and(|(time, spread)| spread.is_outer(time));
    Some(Window {
        event,
        recorded_ms: recorded,
        simulated_ms,
        runs,
        inside,
        outer,
        too_wide: None,
        start_up_ms: tolerance.start_up,
    })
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
        let recorded = recorded.map(Micros::millis);
        let window = window("x".to_owned(), recorded, times, began, Tolerance::of(MARGIN));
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
    fn a_start_up_excuses_only_later_times() {
        let spread = Spread::of(vec![Micros::millis(400)]).unwrap();
        let tolerance = Tolerance { start_up: Some(Micros::secs(1)), ..Tolerance::of(MARGIN) };
        let holds = |time| spread.holds(Micros::millis(time), tolerance);
        assert_eq!([349, 350, 1_450, 1_451].map(holds), [false, true, true, false]);
    }

    #[test]
    fn times_outside_p5_to_p95_are_outer() {
        let spread = Spread::of((0..101).map(Micros::millis).collect()).unwrap();
        assert_eq!((spread.p5, spread.p50), (Micros::millis(5), Micros::millis(50)));
        assert!(!spread.is_outer(Micros::millis(105)) && spread.is_outer(Micros::millis(106)));
    }
}
