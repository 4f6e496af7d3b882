//! A ring before and after a change: the arcs of its nodes, and the keys on them.

use super::circle::{Circle, Labels, TURN};
use super::placement::{Hues, Member, Phase, Placement, Stored, listed};
use super::{HEADING, REMARK, explain};
use crate::story::{Scene, words};
use crate::svg::sketch::{Sketch, Style};
use crate::svg::{Font, Px, Token, count_px, wrap};

const RADIUS: Px = 1_350;
/// The room around a ring, for the names of keys.
const AROUND: Px = 330;
const TOP: Px = 200;
/// A ring with more positions of nodes is not drawn.
const MEMBERS_MAX: usize = 24;
const KEYS_MAX: usize = 48;
/// More moves are only counted.
const MOVES_NAMED: usize = 2;

/// One of the two rings.
struct Ring<'r> {
    scene: &'r Scene<'r>,
    circle: Circle,
    hues: &'r Hues,
    phase: &'r Phase<'r>,
    /// The placement before the change.
    earlier: &'r Placement<'r>,
    /// The keys that move.
    moved: &'r [Stored<'r>],
}

pub(super) fn sketch(scene: &Scene<'_>, phases: &[Phase<'_>], width: Px) -> Option<Sketch> {
    let [first, last] = phases else { return None };
    let fits = |phase: &Phase<'_>| {
        (1..=MEMBERS_MAX).contains(&phase.at_end.members().len())
            && phase.at_end.keys().len() <= KEYS_MAX
    };
    if !phases.iter().all(fits) {
        return None;
    }
    let old_keys = first.at_end.keys();
    let mut moved = last.at_end.keys();
    moved.retain(|key| key.has_moved(&old_keys));
    let hues = Hues::of(phases);
    let mut sketch = Sketch::default();
    let middle = TOP + AROUND + RADIUS;
    for (phase, x) in [(first, width * 27 / 100), (last, width * 73 / 100)] {
        let circle = Circle { center: (x, middle), radius: RADIUS, last: phase.at_end.last() };
        let ring =
            Ring { scene, circle, hues: &hues, phase, earlier: &first.at_end, moved: &moved };
        sketch.write(&phase.heading(), (x, 70), HEADING.centered());
        ring.draw_arcs(&mut sketch);
        ring.draw_members(&mut sketch);
        ring.draw_keys(&mut sketch);
        ring.draw_changes(&mut sketch);
    }
    sketch.height = middle + RADIUS + AROUND + 200;
    let y = sketch.height - 80;
    let x = if moved.is_empty() {
        0
    } else {
        let words = format!("{} of {} keys move", moved.len(), old_keys.len());
        explain(&mut sketch, (0, y), [Token::Highlight, Token::Warn], &words)
    };
    sketch.write("An arc and its keys have the color of their owner.", (x, y), REMARK);
    Some(sketch.of_class("concept ring"))
}

impl Ring<'_> {
    fn draw_arcs(&self, sketch: &mut Sketch) {
        let circle = self.circle;
        sketch.put(circle.arc(0, TURN, 0).stroke(Token::Lane, 10));
        // An arc includes the first and the last of its positions.
        let half_step = circle.angle(1) / 2;
        for claim in self.phase.at_end.claims() {
            let from = circle.angle(*claim.positions.start()) - half_step;
            let to = circle.angle(*claim.positions.end()) + half_step;
            sketch.put(circle.arc(from, to, 0).stroke(self.hues.tint(claim.owner), 170));
            sketch.put(circle.arc(from, to, -85).stroke(self.hues.ink(claim.owner), 25));
        }
        circle.draw_direction(sketch, AROUND + 100);
    }

    /// Draws the nodes inside the ring, and those that have failed since the earlier time.
    fn draw_members(&self, sketch: &mut Sketch) {
        let mut labels = Labels::default();
        let mut failed = self.earlier.members();
        failed.retain(|member| self.phase.is_down(self.scene, member.node));
        for member in self.phase.at_end.members().iter().chain(&failed) {
            let Member { position, node } = *member;
            let is_failed = failed.contains(member);
            let name = listed(self.scene, &[node]);
            let angle = self.circle.angle(position);
            let width = Font::CELL.width(&name) + 110;
            let points = [0, 380].map(|more| self.circle.at(angle, -200 - width / 2 - more));
            let Some(area) = labels.place(&points, width, 200) else { continue };
            let middle = (area.mid_x(), area.mid_y());
            let hue = if is_failed { Token::Fault } else { self.hues.ink(node) };
            sketch.line(self.circle.at(angle, -75), middle, hue, 22);
            sketch.tile(area, if is_failed { Token::FaultTint } else { hue }, hue);
            let ink = if is_failed { Token::Fault } else { Token::Onfill };
            sketch.write(&name, middle, Style::new(Font::CELL, ink).centered());
            if is_failed {
                sketch.line((area.x, area.bottom()), (area.right(), area.y), Token::Fault, 12);
            }
        }
    }

    /// The keys that were stored earlier, and no longer are.
    fn lost(&self) -> Vec<Stored<'_>> {
        let keys = self.phase.at_end.keys();
        let mut lost = self.earlier.keys();
        lost.retain(|key| {
            key.among(&keys).is_none()
                && key.holders.iter().all(|node| self.phase.is_down(self.scene, *node))
        });
        lost
    }

    fn draw_keys(&self, sketch: &mut Sketch) {
        let mut labels = Labels::default();
        let lost = self.lost();
        let (moved, others): (Vec<_>, Vec<_>) =
            self.phase.at_end.keys().into_iter().partition(|key| key.among(self.moved).is_some());
        for key in moved.iter().chain(&lost).chain(&others) {
            let point = self.circle.point(key.position);
            let mut style = Style::new(Font::SMALL, Token::Muted);
            if lost.contains(key) {
                sketch.cross(point, 45);
                style = Style::new(Font::PILL, Token::Fault);
            } else {
                let hue = self.hues.ink(key.holders[0]);
                sketch.disc(point, 35, hue, hue);
            }
            let width = Font::PILL.width(key.key);
            let beside = self.circle.at(self.circle.angle(key.position), 140 + width / 2);
            let Some(area) = labels.place(&[beside], width, 130) else { continue };
            if moved.contains(key) {
                sketch.tile(area.grown(15, 20), Token::Highlight, Token::Warn);
                style = Style::new(Font::PILL, Token::Ink);
            }
            sketch.write(key.key, beside, style.centered());
        }
    }

    /// Writes into the ring which keys have moved or are lost.
    fn draw_changes(&self, sketch: &mut Sketch) {
        let named = |keys: &[Stored<'_>]| {
            let names: Vec<String> = keys.iter().map(|key| key.key.to_owned()).collect();
            words::ranges(&names).join(", ")
        };
        let now = self.phase.at_end.keys();
        let earlier = self.earlier.keys();
        let mut moved = now;
        moved.retain(|key| key.has_moved(&earlier));
        let old_holders = |key: &Stored<'_>| key.among(&earlier).map(|old| old.holders.clone());
        let transfers = moved.chunk_by(|one, next| {
            one.holders == next.holders && old_holders(one) == old_holders(next)
        });
        let sentence = |keys: &[Stored<'_>]| {
            let from = listed(self.scene, &old_holders(&keys[0]).unwrap_or_default());
            [named(keys), format!("{from} → {}", listed(self.scene, &keys[0].holders))]
        };
        let mut sentences: Vec<String> = transfers.flat_map(sentence).collect();
        if sentences.len() > 2 * MOVES_NAMED {
            sentences.clear();
        }
        let lost = self.lost();
        sentences.extend((!lost.is_empty()).then(|| format!("Lost: {}", named(&lost))));
        let lines = sentences.iter().flat_map(|text| wrap(text, Font::TABLE, RADIUS, 2));
        let lines: Vec<String> = lines.collect();
        let (x, y) = self.circle.center;
        let top = y - Font::TABLE.leading() * (count_px(lines.len()) - 1) / 2;
        let ink = if lost.is_empty() { Token::Ink } else { Token::Fault };
        sketch.paragraph(&lines, (x, top), Style::new(Font::TABLE, ink).centered());
    }
}
