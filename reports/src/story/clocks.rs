//! The clocks of a node, from what its faults declare: when does one of them show a time?

use sim_engine::{EventKind, Instant, Meaning, NodeId};

use super::scene::Scene;

const MILLION: i128 = 1_000_000;

/// One clock of a node, in stretches with a constant rate.
#[derive(Clone, Debug)]
pub(super) struct Clock {
    stretches: Vec<Stretch>,
}

/// The two clocks of a node.
#[derive(Clone, Debug)]
pub(super) struct Clocks {
    pub(super) monotonic: Clock,
    pub(super) time_of_day: Clock,
}

#[derive(Clone, Copy, Debug, Default)]
struct Stretch {
    /// The true time of its begin, and what the clock shows then.
    from: Instant,
    shown: Instant,
    drift_ppm: i32,
}

impl Stretch {
    /// The true time of a reading, if the stretch had no begin and no end.
    fn true_time(self, reading: Instant) -> Instant {
        let ahead = i128::from(reading.nanos()) - i128::from(self.shown.nanos());
        let rate = (MILLION + i128::from(self.drift_ppm)).max(1);
        let nanos = i128::from(self.from.nanos()) + ahead * MILLION / rate;
        Instant::from_nanos(u64::try_from(nanos.max(0)).unwrap_or(u64::MAX))
    }
}

impl Clocks {
    pub(super) fn of(scene: &Scene<'_>, node: NodeId) -> Self {
        let accurate = Clock { stretches: vec![Stretch::default()] };
        let mut clocks = Self { monotonic: accurate.clone(), time_of_day: accurate };
        let changes = scene.events().filter(|event| {
            event.node == Some(node)
                && matches!(event.what, EventKind::FaultBegan(_) | EventKind::FaultEnded { .. })
        });
        for change in changes {
            for meaning in scene.trace.meanings(change) {
                if let Meaning::Clocks { monotonic, time_of_day, drift_ppm } = *meaning {
                    let stretch = |shown| Stretch { from: change.at, shown, drift_ppm };
                    clocks.monotonic.stretches.push(stretch(monotonic));
                    clocks.time_of_day.stretches.push(stretch(time_of_day));
                }
            }
        }
        clocks
    }
}

impl Clock {
    /// The index of the stretch with a true time.
    fn stretch_at(&self, at: Instant) -> usize {
        self.stretches.partition_point(|stretch| stretch.from <= at).saturating_sub(1)
    }

    /// The first true time from `now` on at which the clock shows at least `reading`.
    pub(super) fn reaches(&self, reading: Instant, now: Instant) -> Instant {
        let mut reached = now;
        for stretch in &self.stretches[self.stretch_at(now)..] {
            if reached < stretch.from {
                break;
            }
            reached = stretch.true_time(reading).max(stretch.from).max(now);
        }
        reached
    }

    /// The true time of a reading shortly before `now`.
    pub(super) fn showed(&self, reading: Instant, now: Instant) -> Instant {
        self.stretches[self.stretch_at(now)].true_time(reading).min(now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample::ms;

    fn clock(changes: &[(u64, u64, i32)]) -> Clock {
        let stretch =
            |&(from, shown, drift_ppm)| Stretch { from: ms(from), shown: ms(shown), drift_ppm };
        Clock { stretches: [&(0, 0, 0)].into_iter().chain(changes).map(stretch).collect() }
    }

    #[test]
    fn a_slow_clock_reaches_a_time_later() {
        let slow = clock(&[(100, 100, -200_000)]);
        assert_eq!(slow.reaches(ms(50), ms(10)), ms(50));
        assert_eq!(slow.reaches(ms(500), ms(10)), ms(600));
        assert_eq!(slow.showed(ms(180), ms(300)), ms(200));
    }

    #[test]
    fn a_jump_reaches_all_times_that_it_passes() {
        let jumping = clock(&[(100, 900, 0), (200, 200, 0)]);
        assert_eq!(jumping.reaches(ms(500), ms(10)), ms(100));
        assert_eq!(jumping.reaches(ms(1_500), ms(10)), ms(1_500));
        assert_eq!(jumping.reaches(ms(500), ms(250)), ms(500));
    }
}
