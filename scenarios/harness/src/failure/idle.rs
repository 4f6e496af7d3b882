//! Cuts idle time out of a run: periods in which no step or operation begins, and no fault ends.

use std::ops::Range;

use serde_json::{Value, json};
use sim_engine::Duration;

use super::nearby::{Times, moments, reschedule_all};
use super::simplify::length;

/// A cut is a multiple of this many nanoseconds, so that round times stay round.
const UNIT: u64 = 100_000_000;

/// A period that is cut out, in nanoseconds.
pub(super) type Cut = Range<u64>;

/// The cuts before the first step or operation, the longest first. Each leaves twice as much time
/// as the one before: a system may need some to start.
pub(super) fn cuts_of_start(run: &Value) -> Vec<Cut> {
    let end = moments(run).first().map_or(0, |first| first / UNIT * UNIT);
    let starts = std::iter::successors(Some(0_u64), |start| Some(start.checked_mul(2)?.max(UNIT)));
    starts.take_while(|start| *start < end).map(|start| start..end).collect()
}

/// The cut that halves the idle period around `time` so many times; `None` if that is short.
pub(super) fn cut_around(run: &Value, time: u64, halvings: u64) -> Option<Cut> {
    let moments = moments(run);
    let start = moments.range(..=time).next_back().copied().unwrap_or(0);
    let end = moments.into_iter().find(|moment| *moment > time)?;
    let idle = end - start;
    let cut = (idle - (idle >> halvings)) / UNIT * UNIT;
    (cut > 0).then(|| end - cut..end)
}

/// The run in which all that follows the cut comes earlier.
pub(super) fn without(run: &Value, cut: &Cut) -> Value {
    let moved = |time: u64| time - (time.clamp(cut.start, cut.end) - cut.start);
    let times: Times = moments(run).into_iter().map(|time| (time, moved(time))).collect();
    let mut run = run.clone();
    reschedule_all(&mut run, &times);
    if let Some(duration) = length(&run["duration"]) {
        run["duration"] = json!(Duration::nanos(moved(duration.as_nanos())));
    }
    run
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::failure::{Failure, shrink};
    use crate::fake;
    use crate::run::prepare;
    use crate::sweep::Workers;

    fn run(fault: &str, lasts: &str, operation: &str, duration: &str) -> Value {
        json!({
            "steps": [{"at": fault, "lasts": lasts}],
            "operations": [{"at": operation}],
            "duration": duration
        })
    }

    #[test]
    fn cuts_of_the_start_leave_more_and_more_time() {
        let late = run("450ms", "2s", "460ms", "3s");
        let cut: Vec<Value> = cuts_of_start(&late).iter().map(|cut| without(&late, cut)).collect();
        let expected = [
            run("50ms", "2s", "60ms", "2600ms"),
            run("150ms", "2s", "160ms", "2700ms"),
            run("250ms", "2s", "260ms", "2800ms"),
        ];
        assert_eq!(cut, expected);
        assert!(cuts_of_start(&expected[0]).is_empty());
    }

    #[test]
    fn cut_inside_a_fault_shortens_it() {
        let long = run("50ms", "2s", "60ms", "3s");
        let cut = cut_around(&long, 10 * UNIT, 1).unwrap();
        assert_eq!(without(&long, &cut), run("50ms", "1100ms", "60ms", "2100ms"));
        assert_eq!(cut_around(&long, 0, 1), None);
        assert_eq!(cut_around(&long, 25 * UNIT, 1), None);
    }

    #[test]
    fn minimized_failure_starts_early() {
        let scenario = fake::shipped("quorum-new-old-inversion@write-back").unwrap();
        let prepared = prepare(&scenario, "quorum", Some("no-write-back")).unwrap();
        let mut late =
            Failure::of(&scenario, &prepared, 0, "linearizability", String::new()).unwrap();
        let times = moments(&late.run).into_iter().map(|time| (time, time + 100 * UNIT)).collect();
        reschedule_all(&mut late.run, &times);
        late.run["duration"] = json!("15s");
        let small = shrink(&late, &Workers::new(Some(1))).unwrap().failure;
        assert!(moments(&small.run).first().unwrap() < &UNIT, "{}", small.text());
    }
}
