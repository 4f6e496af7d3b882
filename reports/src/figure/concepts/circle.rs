//! Positions on a ring, in whole numbers. They increase clockwise from the top.

use crate::svg::sketch::{Point, Sketch};
use crate::svg::{Element, Px, Rect, Segment, Token, clamp_px, px};

/// The angle of a full turn.
pub(super) const TURN: i64 = 1 << 16;
/// The value of the sine at a quarter of a turn.
const ONE: i64 = 1 << 20;
/// A full turn in radians, times [`ONE`].
const TAU: i64 = 6_588_397;

/// A ring on the page.
#[derive(Clone, Copy, Debug)]
pub(super) struct Circle {
    pub(super) center: Point,
    pub(super) radius: Px,
    /// The greatest position.
    pub(super) last: u64,
}

/// The sine, from its series.
fn sine(angle: i64) -> i64 {
    let in_half = angle.rem_euclid(TURN / 2);
    let x = in_half.min(TURN / 2 - in_half) * TAU / TURN;
    let mut term = x;
    let mut sum = x;
    for n in [2, 4, 6, 8] {
        term = -term * x / ONE * x / ONE / (n * (n + 1));
        sum += term;
    }
    if angle.rem_euclid(TURN) < TURN / 2 { sum } else { -sum }
}

impl Circle {
    pub(super) fn angle(self, position: u64) -> i64 {
        let angle = i128::from(position) * i128::from(TURN) / (i128::from(self.last) + 1);
        i64::try_from(angle).unwrap_or(0)
    }

    /// The point at an angle, this far outside the ring.
    pub(super) fn at(self, angle: i64, outside: Px) -> Point {
        let scaled = |sine: i64| {
            clamp_px((sine * i64::from(self.radius + outside) + ONE / 2).div_euclid(ONE))
        };
        (self.center.0 + scaled(sine(angle)), self.center.1 - scaled(sine(angle + TURN / 4)))
    }

    /// The point of a position on the ring.
    pub(super) fn point(self, position: u64) -> Point {
        self.at(self.angle(position), 0)
    }

    /// The arc from one angle clockwise to a greater one.
    pub(super) fn arc(self, from: i64, to: i64, outside: Px) -> Element {
        let point = |angle| {
            let (x, y) = self.at(angle, outside);
            format!("{} {}", px(x), px(y))
        };
        let radius = px(self.radius + outside);
        let bend = format!("A{radius} {radius} 0 0 1");
        // One command cannot draw a full circle.
        let data =
            format!("M{} {bend} {} {bend} {}", point(from), point(from.midpoint(to)), point(to));
        Element::new("path").attr("d", &data).attr("fill", "none")
    }

    /// Draws an arrow that shows the direction of the ring, in its upper left corner.
    pub(super) fn draw_direction(self, sketch: &mut Sketch, outside: Px) {
        let end = -TURN / 10;
        sketch.put(self.arc(end - TURN / 20, end, outside).stroke(Token::Lane, 12));
        let shaft = Segment::new(self.at(end - TURN / 100, outside), self.at(end + 200, outside));
        sketch.tip(shaft, 70, Token::Lane);
    }
}

/// The areas of the labels around a ring.
#[derive(Default)]
pub(super) struct Labels(Vec<Rect>);

impl Labels {
    /// Takes the area around the first point at which a label overlaps no other.
    pub(super) fn place(&mut self, points: &[Point], width: Px, height: Px) -> Option<Rect> {
        let mut areas = points.iter().map(|(x, y)| Rect::around(*x, *y, width, height));
        let free = areas.find(|area| !self.0.iter().any(|taken| taken.overlaps(*area)))?;
        self.0.push(free);
        Some(free)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn positions_increase_clockwise_from_the_top() {
        let circle = Circle { center: (0, 0), radius: 1_000, last: 23 };
        let points = [0, 2, 6, 12, 15, 18].map(|position| circle.point(position));
        let expected = [(0, -1_000), (500, -866), (1_000, 0), (0, 1_000), (-707, 707), (-1_000, 0)];
        assert_eq!(points, expected);
        assert_eq!(Circle { last: u64::MAX, ..circle }.point(1 << 62), (1_000, 0));
    }
}
