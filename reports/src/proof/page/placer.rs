//! Finds room for texts among the marks and arrows of a proof.

use crate::svg::{Px, Rect, Segment};

/// What a text costs that covers a line, as a distance from its best position.
const CROSSING: Px = 900;

/// What is drawn so far.
#[derive(Debug)]
pub(super) struct Placer {
    /// Texts stay within it.
    pub(super) room: Rect,
    pub(super) taken: Vec<Rect>,
    pub(super) lines: Vec<Segment>,
    /// The texts that have found no free position.
    pub(super) collisions: Vec<String>,
}

impl Placer {
    pub(super) const fn new(room: Rect) -> Self {
        Self { room, taken: Vec::new(), lines: Vec::new(), collisions: Vec::new() }
    }

    /// Takes the best of these positions, each with its cost. Returns its index and its area.
    pub(super) fn place(&mut self, text: &str, positions: &[(Rect, Px)]) -> (usize, Rect) {
        let rated = positions.iter().enumerate().map(|(index, (wanted, cost))| {
            let area = self.within_room(*wanted);
            let shift = (area.x - wanted.x).abs() + (area.y - wanted.y).abs();
            let overlaps =
                self.taken.iter().filter(|other| other.overlaps(area.grown(25, 10))).count();
            let crossings = self.lines.iter().filter(|line| line.crosses(area)).count();
            (overlaps, cost + shift + CROSSING * crate::svg::count_px(crossings), index, area)
        });
        let best = rated.min_by_key(|(overlaps, cost, index, _)| (*overlaps, *cost, *index));
        let (overlaps, _, index, area) = best.expect("a text has a position");
        if overlaps > 0 {
            self.collisions.push(text.to_owned());
        }
        self.taken.push(area);
        (index, area)
    }

    fn within_room(&self, area: Rect) -> Rect {
        let x = area.x.min(self.room.right() - area.w).max(self.room.x);
        let y = area.y.min(self.room.bottom() - area.h).max(self.room.y);
        Rect { x, y, ..area }
    }
}
