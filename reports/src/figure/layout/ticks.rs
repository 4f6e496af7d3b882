//! Axis ticks: round times with readable labels.

use std::ops::Range;

use sim_engine::Instant;

use super::axis::Axis;
use crate::svg::Px;

/// The minimum distance of ticks. Across a break of the axis, they may be slightly closer.
const APART: Px = 560;
const APART_AT_BREAK: Px = APART - 40;

// Times in nanoseconds.
const MILLI: u64 = 1_000_000;
const SECOND: u64 = 1_000 * MILLI;
/// An axis that reaches this time is labeled in seconds.
const LONG: u64 = 3 * SECOND;
/// The time between two ticks is 1, 2 or 5 times one of these powers of ten.
const POWERS: Range<u32> = 3..18;

/// The x and the label of each tick. Only the first label has the unit.
pub(crate) fn ticks(axis: &Axis) -> Vec<(Px, String)> {
    // An axis of steps has no scale, so each step gets a tick. Its two ends aren't steps.
    if axis.is_of_steps {
        let steps = axis.knots[1..axis.knots.len() - 1].iter();
        return steps.map(|(at, x)| (*x, format!("{} s", decimal(*at, SECOND, MILLI)))).collect();
    }

    let mut round_times = POWERS.flat_map(|power| [1, 2, 5].map(|n| n * 10_u64.pow(power)));
    let interval = round_times.find(|time| axis.width(*time) >= APART).unwrap_or(u64::MAX);
    let (_, end) = axis.ends();
    let (unit, symbol) = if end.nanos() >= LONG { (SECOND, " s") } else { (MILLI, " ms") };

    let mut ticks: Vec<(Px, String)> = Vec::new();
    for stretch in axis.stretches() {
        // A stretch that contains no round time gets one tick at its start, with more decimals.
        let (from, to) = (stretch.from.nanos(), stretch.to.nanos());
        let multiples = from.div_ceil(interval)..=to / interval;
        let (times, precision) = if multiples.is_empty() {
            (vec![from], interval.min(MILLI))
        } else {
            (multiples.map(|n| n * interval).collect(), interval)
        };

        for at in times {
            let x = axis.x(Instant::from_nanos(at));
            if ticks.last().is_none_or(|(last, _)| x - last >= APART_AT_BREAK) {
                let suffix = if ticks.is_empty() { symbol } else { "" };
                ticks.push((x, format!("{}{suffix}", decimal(at, unit, precision))));
            }
        }
    }
    ticks
}

/// A time in a unit, rounded to the decimals that `precision` needs.
fn decimal(nanos: u64, unit: u64, precision: u64) -> String {
    let decimals = unit.ilog10().saturating_sub(precision.ilog10());
    let last_digit = unit / 10_u64.pow(decimals);
    let nanos = nanos.saturating_add(last_digit / 2);

    match usize::try_from(decimals) {
        Ok(width @ 1..) => format!("{}.{:0width$}", nanos / unit, nanos % unit / last_digit),
        Ok(_) | Err(_) => (nanos / unit).to_string(),
    }
}

#[cfg(test)]
mod tests {
    use sim_engine::Duration;

    use super::*;

    #[test]
    fn ticks_are_round_and_apart_and_stand_on_both_sides_of_a_break() {
        let at = |ms| Instant::ZERO + Duration::millis(ms);
        let moments = [0, 10, 20, 30, 40, 900, 910, 920, 930].map(at).to_vec();
        let axis = Axis::new(moments, (1_120, 10_980), &[], 4);
        let ticks = ticks(&axis);
        assert!(ticks.windows(2).all(|pair| pair[1].0 - pair[0].0 >= APART));
        let words: Vec<_> = ticks.iter().map(|(_, text)| text.as_str()).collect();
        assert_eq!(words[0], "0 ms");
        assert!(words.contains(&"40") && words.contains(&"900"), "{words:?}");
    }
}
