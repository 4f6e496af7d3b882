//! Draws what long runs need: the lens with its funnel, and the lines that measure waits.

use super::Pen;
use super::strokes::{FINE, REGULAR, Stroke, rounded};
use crate::svg::{Element, Font, Px, Segment, Token, path};

/// From the axis of a lens up to the wide end of its funnel, and from there up to its heading.
const FUNNEL_RISE: Px = 240;
const HEADING_RISE: Px = 60;
/// The heading stays this far from the ends of the axis, where the funnel is too flat to hold it.
const HEADING_INSET: Px = 700;

/// The line of a wait ends in an arrow head and an upright stroke.
const WAIT_TIP: Px = 60;
const WAIT_HALF_HEIGHT: Px = 50;

impl Pen<'_> {
    /// Draws the frame around the enlarged part, and the funnel from there to the lens.
    pub(super) fn funnel(&mut self) {
        let is_overview = self.plot.axis.y == self.layout.plot.axis.y;
        if !is_overview {
            return;
        }
        let Some(lens) = self.layout.lens.as_ref() else { return };

        let frame = lens.frame;
        let axis = &lens.plot.axis;
        let y = axis.y - FUNNEL_RISE;
        let corners = [
            (axis.left, y),
            (frame.x, frame.bottom()),
            (frame.right(), frame.bottom()),
            (axis.right, y),
        ];
        self.svg.open(&Element::new("g").attr("class", "funnel"));
        let funnel = Element::new("path").attr("d", &path(&corners, false));
        self.svg.put(&Stroke::LANE.around(funnel.fill(Token::Surf)));
        self.svg.put(&rounded(frame, "3").attr("fill", "none").stroke(Token::Ink, REGULAR));

        let margin =
            (Font::LABEL.width(&lens.words) / 2 + HEADING_INSET).min((axis.right - axis.left) / 2);
        let x = frame.mid_x().clamp(axis.left + margin, axis.right - margin);
        self.write(&lens.words, (x, y - HEADING_RISE), (Font::LABEL, Token::Ink), "middle");
        self.end_group();
    }

    /// Draws the panel of the lens, with ids of its own.
    pub(super) fn lens(&mut self) {
        let outer = self.layout;
        let Some(lens) = &outer.lens else { return };

        // The pen draws one plot at a time, so point it at the lens and back again.
        let inner = self.id("lens");
        let prefix = std::mem::replace(&mut self.prefix, inner);
        self.plot = &lens.plot;
        self.panel();
        (self.plot, self.prefix) = (&outer.plot, prefix);
    }

    pub(super) fn waits(&mut self) {
        for wait in &self.plot.waits {
            let y = wait.y1;
            let ink = Stroke::new(Token::Muted, FINE);
            self.line((wait.x1, y), (wait.x2, y), ink);
            for (from, to) in [(wait.x1, wait.x2), (wait.x2, wait.x1)] {
                self.line((to, y - WAIT_HALF_HEIGHT), (to, y + WAIT_HALF_HEIGHT), ink);
                self.tip(Segment::new((from, y), (to, y)), WAIT_TIP, Token::Muted);
            }
        }
    }

    /// Draws an arrow head at the end of a line. It is nine tenths as wide as it is long.
    pub(super) fn tip(&mut self, line: Segment, length: Px, token: Token) {
        let half = length * 9 / 20;
        let points =
            [(line.x2, line.y2), line.near_end(length, half), line.near_end(length, -half)];
        self.svg.put(&Element::new("path").attr("d", &path(&points, true)).fill(token));
    }
}
