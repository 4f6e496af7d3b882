//! Axis ticks: round times with readable labels.

use sim_engine::Instant;

use super::axis::Axis;
use crate::svg::Px;

/// The minimum distance of ticks.
const APART: Px = 560;
const MILLI: u64 = 1_000_000;
const SECOND: u64 = 1_000 * MILLI;

/// The ticks of an axis with their labels, in equal steps. The first one has the unit.
pub(crate) fn ticks(axis: &Axis) -> Vec<(Px, String)> {
    if axis.is_of_steps {
        let steps = axis.knots[1..axis.knots.len() - 1].iter();
        return steps.map(|(at, x)| (*x, format!("{} s", decimal(*at, SECOND, MILLI)))).collect();
    }
    let mut steps = (3..18).flat_map(|power| [1, 2, 5].map(|n| n * 10_u64.pow(power)));
    let step = steps.find(|step| axis.width(*step) >= APART).unwrap_or(u64::MAX);
    let (unit, name) =
        if axis.ends().1.nanos() >= 3 * SECOND { (SECOND, " s") } else { (MILLI, " ms") };
    let mut ticks: Vec<(Px, String)> = Vec::new();
    for stretch in axis.stretches() {
        let from = stretch.from.nanos();
        let to = stretch.to.nanos();
        let mut times: Vec<_> =
            (from.div_ceil(step)..=to / step).map(|n| (n * step, step)).collect();
        if times.is_empty() {
            times.push((from, step.min(MILLI)));
        }
        for (at, precision) in times {
            let x = axis.x(Instant::from_nanos(at));
            if ticks.last().is_none_or(|(last, _)| x - last >= APART - 40) {
                let name = if ticks.is_empty() { name } else { "" };
                ticks.push((x, format!("{}{name}", decimal(at, unit, precision))));
            }
        }
    }
    ticks
}

/// A time in a unit, rounded to the decimals that `precision` needs.
fn decimal(nanos: u64, unit: u64, precision: u64) -> String {
    let decimals = unit.ilog10().saturating_sub(precision.ilog10());
    let last = unit / 10_u64.pow(decimals);
    let nanos = nanos.saturating_add(last / 2);
    match usize::try_from(decimals) {
        Ok(width @ 1..) => format!("{}.{:0width$}", nanos / unit, nanos % unit / last),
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
