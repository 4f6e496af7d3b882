//! Draws the faults of single nodes and the writes to disks, with their icons.

use sim_engine::NodePart;

use super::strokes::{HEAVY, REGULAR, Stroke, circle};
use super::{Pen, rect_element};
use crate::figure::layout::{NodeFault, Stored};
use crate::svg::sketch::Point;
use crate::svg::{Element, Px, Token, px};

/// From the dotted line of a fault down to the center of its icon.
const ICON_DROP: Px = 90;
/// From the start of a pause to the center of its icon.
const PAUSE_INDENT: Px = 60;
/// How far the stroke through a faulty disk reaches to each side.
const STRIKE_REACH: Px = 80;

impl Pen<'_> {
    pub(super) fn node_faults(&mut self) {
        for node_fault in &self.plot.node_faults {
            self.group(
                &node_fault.id,
                &format!("fault {}", node_fault.part.word()),
                &node_fault.title,
            );
            self.node_fault(node_fault);
            self.end_group();
        }
        for stored in &self.plot.stored {
            self.group(&stored.id, "disk", &stored.title);
            self.stored(stored);
            self.end_group();
        }
    }

    fn node_fault(&mut self, node_fault: &NodeFault) {
        let x = node_fault.rect.x;
        let right = node_fault.rect.right();
        if node_fault.part == NodePart::Pause {
            // The bar stays visible under a translucent cover.
            let mist = rect_element(node_fault.rect).attr("fill-opacity", "0.65");
            self.svg.put(&mist.fill(Token::Bg));
            self.pause((x + PAUSE_INDENT, node_fault.rect.mid_y()));
            return;
        }

        let y = node_fault.line;
        self.line((x, y), (right, y), Stroke::NODE_FAULT);
        if node_fault.part == NodePart::Disk {
            self.cylinder((x, y + ICON_DROP), Token::Fault, "");
            let lower_left = (x - STRIKE_REACH, y + 2 * ICON_DROP);
            self.line(lower_left, (x + STRIKE_REACH, y), Stroke::STRONG_FAULT);
        } else {
            self.clock((x, y + ICON_DROP));
        }
    }

    /// The icon of a pause: two upright strokes.
    pub(super) fn pause(&mut self, (x, y): Point) {
        const HALF_GAP: Px = 25;
        const HALF_HEIGHT: Px = 80;

        for x in [x - HALF_GAP, x + HALF_GAP] {
            self.line((x, y - HALF_HEIGHT), (x, y + HALF_HEIGHT), Stroke::new(Token::Fault, HEAVY));
        }
    }

    /// The icon of clock and CPU faults: a dial at three o'clock.
    pub(super) fn clock(&mut self, (x, y): Point) {
        const RADIUS: Px = 60;
        const LONG_HAND: Px = 40;
        const SHORT_HAND: Px = 30;

        self.svg.put(&Stroke::FAULT.around(circle((x, y), RADIUS).fill(Token::Bg)));
        self.line((x, y), (x, y - LONG_HAND), Stroke::FINE_FAULT);
        self.line((x, y), (x + SHORT_HAND, y), Stroke::FINE_FAULT);
    }

    fn stored(&mut self, stored: &Stored) {
        let dash = if stored.is_lost { "2.5 2" } else { "" };
        self.cylinder((stored.x, stored.y), stored.token, dash);
    }

    /// The icon of a disk: a square whose top is an ellipse, and whose bottom is half of one.
    pub(super) fn cylinder(&mut self, (x, y): Point, token: Token, dashes: &'static str) {
        const HALF_SIDE: Px = 50;
        let [left, right] = [x - HALF_SIDE, x + HALF_SIDE].map(px);
        let [top, bottom] = [y - HALF_SIDE, y + HALF_SIDE].map(px);

        let body = format!(
            "M{left} {top} L{left} {bottom} A5 2 0 0 0 {right} {bottom} L{right} {top} \
             A5 2 0 0 0 {left} {top} A5 2 0 0 0 {right} {top}"
        );
        let shape = Element::new("path").attr("d", &body).fill(Token::Bg);
        self.svg.put(&Stroke::new(token, REGULAR).dashed(dashes).around(shape));
    }
}
