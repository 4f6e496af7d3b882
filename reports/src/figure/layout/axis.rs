//! The time axis: linear with one scale, except for a few marked gaps in which nothing is drawn.

use std::cmp::Reverse;

use sim_engine::Instant;

use crate::sort::Sort;
use crate::story::Window;
use crate::svg::{Px, clamp_px, count_px};

/// The minimum and the maximum width of a compressed gap.
const BREAK_MIN: Px = 560;
const BREAK_MAX: Px = 2_600;
/// The minimum length of a compressed gap.
const BREAK_NANOS_MIN: u64 = 8_000_000;

/// The minimum width between two times.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Room {
    pub(crate) from: Instant,
    pub(crate) to: Instant,
    pub(crate) width: Px,
}

/// Maps time to x.
#[derive(Clone, Debug)]
pub(crate) struct Axis {
    /// The ends of the linear stretches with their x. Compressed gaps lie between the pairs.
    pub(crate) knots: Vec<(u64, Px)>,
    /// The total width and the total nanoseconds of the stretches.
    scale: (Px, u64),
    /// True if the knots are steps at equal distances, and there is no scale.
    pub(crate) is_of_steps: bool,
}

impl Axis {
    /// An axis through these times, with at most `breaks_max` compressed gaps between them.
    pub(crate) fn new(
        mut moments: Vec<Instant>,
        edges: (Px, Px),
        rooms: &[Room],
        breaks_max: usize,
    ) -> Self {
        moments.order();
        moments.dedup();
        let from = moments.first().map_or(0, |at| at.nanos());
        let to = moments.last().map(|at| at.nanos()).filter(|to| *to > from);
        let ends = (from, to.unwrap_or(from.saturating_add(1_000_000)));
        let mut gaps: Vec<Room> = moments
            .windows(2)
            .map(|pair| Room { from: pair[0], to: pair[1], width: BREAK_MIN })
            .collect();
        gaps.order_by(|gap| Reverse(gap.to - gap.from));
        gaps.truncate(breaks_max.min(gaps.len().saturating_sub(1) / 2));
        for room in rooms {
            // A gap that is most of an interval holds its label.
            let holds_label = |gap: &&mut Room| {
                room.from <= gap.from && gap.to <= room.to && 2 * gap.nanos() > room.nanos()
            };
            if let Some(gap) = gaps.iter_mut().find(holds_label) {
                let rest =
                    Self::with_breaks(ends, edges, Vec::new()).width(room.nanos() - gap.nanos());
                gap.width = gap.width.max((room.width - rest).min(BREAK_MAX));
            }
        }
        // A gap of a few message delays is not a wait.
        let mut lengths: Vec<u64> =
            moments.windows(2).map(|pair| (pair[1] - pair[0]).as_nanos()).collect();
        lengths.order();
        gaps.retain(|gap| {
            gap.nanos() >= BREAK_NANOS_MIN && gap.nanos() / 6 > lengths[lengths.len() / 3]
        });
        // A gap is compressed only if that saves more than half of its width.
        loop {
            let axis = Self::with_breaks(ends, edges, gaps.clone());
            let is_narrow = 2 * axis.scale.0 < edges.1 - edges.0;
            let useless =
                gaps.iter().rposition(|gap| is_narrow || axis.width(gap.nanos()) < 2 * gap.width);
            let Some(useless) = useless else { return axis };
            gaps.remove(useless);
        }
    }

    /// An axis on which all waits are compressed, so that each exchange of messages with this
    /// `delay` can be seen. `None` if the waits are too many for that.
    pub(crate) fn of_exchanges(
        mut moments: Vec<Instant>,
        edges: (Px, Px),
        rooms: &[Room],
        delay: u64,
    ) -> Option<Self> {
        const DELAYS_PER_WAIT: u64 = 8;
        const MESSAGE_WIDTH: u64 = 260;
        moments.order();
        moments.dedup();
        let ends = (moments.first()?.nanos(), moments.last()?.nanos());
        let gap = |pair: &[Instant]| Room { from: pair[0], to: pair[1], width: BREAK_MIN };
        let mut gaps: Vec<Room> = moments.windows(2).map(gap).collect();
        gaps.retain(|gap| gap.nanos() > BREAK_NANOS_MIN.max(DELAYS_PER_WAIT * delay));
        let whole = edges.1 - edges.0;
        let left = whole - BREAK_MIN * count_px(gaps.len());
        if gaps.is_empty() || left < whole / 4 {
            return None;
        }
        let busy = ends.1 - ends.0 - gaps.iter().map(Room::nanos).sum::<u64>();
        let wanted = Px::try_from(busy * MESSAGE_WIDTH / delay.max(1)).unwrap_or(left);
        let mut spare = left - wanted.min(left * 2 / 3).max(1);
        // The longest waits get the room for their labels first.
        gaps.order_by(|gap| Reverse(gap.nanos()));
        for gap in &mut gaps {
            let has_most = |room: &&Room| {
                2 * gap.to.min(room.to).since(gap.from.max(room.from)).as_nanos() > room.nanos()
            };
            let label = rooms.iter().filter(has_most).map(|room| room.width).max().unwrap_or(0);
            let more = (label - gap.width).clamp(0, spare);
            gap.width += more;
            spare -= more;
        }
        // What the messages do not need goes to the waits, and more of it to a longer one.
        let unused =
            i64::from((whole - wanted - gaps.iter().map(|gap| gap.width).sum::<Px>()).max(0));
        let weight = |gap: &Room| gap.nanos().isqrt().cast_signed();
        let weights: i64 = gaps.iter().map(weight).sum();
        for gap in &mut gaps {
            gap.width += clamp_px(unused * weight(gap) / weights);
        }
        Some(Self::with_breaks(ends, edges, gaps))
    }

    pub(crate) fn linear(window: Window, edges: (Px, Px)) -> Self {
        Self::new(vec![window.from, window.to], edges, &[], 0)
    }

    /// An axis with one column for each of some times, which lie within `window` in order.
    pub(crate) fn of_steps(window: Window, times: &[Instant], (left, right): (Px, Px)) -> Self {
        let mut axis = Self { is_of_steps: true, ..Self::linear(window, (left, right)) };
        let first = left + 160;
        let pitch = (right - left - 300) / count_px(times.len().max(1));
        axis.knots
            .splice(1..1, times.iter().zip(0..).map(|(at, n)| (at.nanos(), first + pitch * n)));
        axis
    }

    fn with_breaks((from, to): (u64, u64), (left, right): (Px, Px), mut gaps: Vec<Room>) -> Self {
        gaps.order_by(|gap| gap.from);
        let width = right - left - gaps.iter().map(|gap| gap.width).sum::<Px>();
        let nanos = to - from - gaps.iter().map(Room::nanos).sum::<u64>();
        let mut axis = Self {
            knots: vec![(from, left)],
            scale: (width.max(0), nanos.max(1)),
            is_of_steps: false,
        };
        for gap in gaps {
            let (at, x) = axis.knots[axis.knots.len() - 1];
            let x = x + axis.width(gap.from.nanos() - at);
            axis.knots.extend([(gap.from.nanos(), x), (gap.to.nanos(), x + gap.width)]);
        }
        axis.knots.push((to, right));
        axis
    }

    /// The width of a duration outside compressed gaps.
    pub(crate) fn width(&self, nanos: u64) -> Px {
        let width = i128::from(nanos) * i128::from(self.scale.0) / i128::from(self.scale.1);
        clamp_px(i64::try_from(width).unwrap_or(i64::MAX))
    }

    /// The nanoseconds of a width outside compressed gaps.
    pub(crate) fn nanos(&self, width: Px) -> u64 {
        let nanos = i128::from(width) * i128::from(self.scale.1) / i128::from(self.scale.0.max(1));
        u64::try_from(nanos).unwrap_or(0)
    }

    /// The x of a time; clamped to the ends of the axis.
    pub(crate) fn x(&self, at: Instant) -> Px {
        let nanos = at.nanos();
        let after = self.knots.partition_point(|(knot, _)| *knot <= nanos);
        let Some(before) = after.checked_sub(1) else { return self.knots[0].1 };
        let (t0, x0) = self.knots[before];
        let Some((t1, x1)) = self.knots.get(after).copied() else { return x0 };
        let part = u128::from(nanos - t0) * u128::from((x1 - x0).unsigned_abs());
        x0 + Px::try_from(part / u128::from((t1 - t0).max(1))).unwrap_or(0)
    }

    /// The left and the right end.
    pub(crate) fn edges(&self) -> (Px, Px) {
        (self.knots[0].1, self.knots[self.knots.len() - 1].1)
    }

    /// The first and the last time.
    pub(crate) fn ends(&self) -> (Instant, Instant) {
        let last = self.knots.len() - 1;
        (Instant::from_nanos(self.knots[0].0), Instant::from_nanos(self.knots[last].0))
    }

    /// The compressed gaps: their left and right ends and their nanoseconds.
    pub(crate) fn breaks(&self) -> impl Iterator<Item = (Px, Px, u64)> {
        let knots = if self.is_of_steps { &[] } else { &self.knots[..] };
        let gaps = knots.windows(2).skip(1).step_by(2);
        gaps.map(|pair| (pair[0].1, pair[1].1, pair[1].0 - pair[0].0))
    }

    /// The intervals between compressed gaps.
    pub(crate) fn stretches(&self) -> impl Iterator<Item = Window> {
        let at = |knot: (u64, Px)| Instant::from_nanos(knot.0);
        self.knots.chunks(2).map(move |pair| Window { from: at(pair[0]), to: at(pair[1]) })
    }
}

impl Room {
    fn nanos(&self) -> u64 {
        self.to.since(self.from).as_nanos()
    }
}

#[cfg(test)]
mod tests {
    use sim_engine::Duration;

    use super::*;

    fn ms(n: u64) -> Instant {
        Instant::ZERO + Duration::millis(n)
    }

    fn xs(axis: &Axis, moments: &[u64]) -> Vec<Px> {
        moments.iter().map(|at| axis.x(ms(*at))).collect()
    }

    #[test]
    fn equal_durations_are_equally_wide_on_both_sides_of_a_break() {
        let moments = [0, 1, 10, 30, 900, 910, 912, 920];
        let axis = Axis::new(moments.map(ms).to_vec(), (0, 5_560), &[], 1);
        assert_eq!(xs(&axis, &moments), [0, 100, 1_000, 3_000, 3_560, 4_560, 4_760, 5_560]);
        assert_eq!(axis.breaks().collect::<Vec<_>>(), [(3_000, 3_560, 870_000_000)]);
    }

    #[test]
    fn a_break_has_room_for_its_label() {
        let room = Room { from: ms(20), to: ms(900), width: 1_000 };
        let axis = Axis::new([0, 10, 20, 900, 910].map(ms).to_vec(), (0, 9_860), &[room], 1);
        assert_eq!(axis.x(ms(900)) - axis.x(ms(20)), 1_000);
    }

    #[test]
    fn no_moment_at_all_still_gives_an_axis() {
        let axis = Axis::new(vec![], (100, 200), &[], 4);
        assert_eq!(xs(&axis, &[0, 1, 5]), [100, 200, 200]);
    }
}
