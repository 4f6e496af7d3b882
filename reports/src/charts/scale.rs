//! Scales and percentiles, with whole numbers.

use sim_engine::Duration;

use crate::comparison::{length, round_up, tick};

/// The width and the height of a panel.
pub(super) const FULL: i32 = 1_000;
/// The position of what never happened.
const NEVER: i32 = 980;
/// A logarithmic scale ends here.
const LOG_END: i32 = 900;
/// The powers of ten with the exponents 2.0, 2.1 and so on.
const STEPS: [u64; 11] = [100, 126, 158, 200, 251, 316, 398, 501, 631, 794, 1_000];

/// Positions with their labels.
pub(super) type Ticks = Vec<(i32, String)>;

/// The position of a part of a whole.
pub(super) fn share(part: u64, whole: u64) -> i32 {
    let position = i128::from(part.min(whole)) * i128::from(FULL) / i128::from(whole.max(1));
    i32::try_from(position).unwrap_or(FULL)
}

/// Round values from 0 to `end`.
pub(super) fn linear_ticks(end: u64, label: fn(u64) -> String) -> Ticks {
    let step = round_up(end / 6);
    (0..=end / step).map(|n| (share(n * step, end), label(n * step))).collect()
}

/// The value of the nearest rank.
pub(super) fn percentile<T: Copy>(sorted: &[T], percent: usize) -> Option<T> {
    sorted.get((sorted.len() * percent).div_ceil(100).checked_sub(1)?).copied()
}

/// Nanoseconds in ascending order; what never happened is `u64::MAX`.
pub(super) fn sorted(times: impl Iterator<Item = Option<Duration>>) -> Vec<u64> {
    let mut all: Vec<u64> = times.map(|time| time.map_or(u64::MAX, Duration::as_nanos)).collect();
    all.sort_unstable();
    all
}

/// One of these times as text.
pub(super) fn time(nanos: u64) -> String {
    if nanos == u64::MAX { "never".to_owned() } else { length(Duration::nanos(nanos)) }
}

/// The limits of the bin of a time; a decade has ten bins.
pub(super) fn bin(nanos: u64) -> (u64, u64) {
    let (unit, step) = position(nanos);
    (unit * STEPS[step], unit.saturating_mul(STEPS[step + 1]))
}

fn position(nanos: u64) -> (u64, usize) {
    let nanos = nanos.max(100);
    let unit = 10_u64.pow(nanos.ilog10() - 2);
    (unit, STEPS.partition_point(|step| *step <= nanos / unit) - 1)
}

/// A logarithmic scale of times, over whole decades.
pub(super) struct Log {
    first: u32,
    last: u32,
}

impl Log {
    pub(super) fn new<'a>(times: impl Iterator<Item = &'a u64> + Clone) -> Self {
        let decades = times.filter(|it| (1..u64::MAX).contains(it)).map(|it| it.ilog10().max(5));
        Self { first: decades.clone().min().unwrap_or(8), last: decades.max().unwrap_or(8) + 1 }
    }

    pub(super) fn at(&self, nanos: u64) -> i32 {
        if nanos == u64::MAX {
            return NEVER;
        }
        let nanos = nanos.max(10_u64.pow(self.first));
        let (from, to) = bin(nanos);
        let step = u64::try_from(position(nanos).1).unwrap_or(0);
        let bins = u64::from(nanos.ilog10() - self.first) * 10 + step;
        let hundredths = bins * 100 + (nanos - from) * 100 / (to - from);
        share(hundredths, u64::from(self.last - self.first) * 1_000) * LOG_END / FULL
    }

    pub(super) fn ticks(&self) -> Ticks {
        let factors: &[u64] = if self.last - self.first > 2 { &[1] } else { &[1, 2, 5] };
        let times =
            (self.first..self.last).flat_map(|n| factors.iter().map(move |it| it * 10_u64.pow(n)));
        let ticks = times.chain([10_u64.pow(self.last)]).map(|it| (self.at(it), tick(it)));
        ticks.chain([(NEVER, "never".to_owned())]).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_factors_are_equal_distances() {
        let scale = Log::new([0, 3_000_000, 400_000_000, u64::MAX].iter());
        assert_eq!(
            [1, 2, 10, 20, 1_000].map(|ms| scale.at(ms * 1_000_000)),
            [0, 90, 299, 389, 900]
        );
    }

    #[test]
    fn what_never_happened_counts_in_percentiles() {
        let times = sorted([None, Some(Duration::secs(1))].into_iter());
        assert_eq!([50, 99].map(|p| time(percentile(&times, p).unwrap())), ["1.0 s", "never"]);
    }
}
