//! Gives each label the cheapest of its places that is still free, in the order of their ranks.
//!
//! A spot's cost is its own, plus [`LINE_COST`] for each line that would cross the label there. If
//! a needed label has no room, the plot records it, and `panel.rs` then removes its arrow.

use super::labels::Form;
use super::obstacles::{LINE_COST, crossings};
use super::{
    Ballot, Disc, Fan, Home, Label, Mark, Movable, Obstacles, Plot, Rank, Spot, Stored, Tag,
};
use crate::sort::Sort;
use crate::svg::{Px, Rect, Segment, Token};

/// The cost of a place beside which the note of the label has no room.
const NOTE_COST: i64 = 500;
/// The cost of a step number to the left of an earlier one in the same row.
const DISORDER_COST: i64 = 300;
/// The cost of text on a lane, on the edge of a partition or on the line of a snapshot.
const GUIDE_COST: i64 = 40;
/// The minimum distance of equal labels of a fan.
const REPEAT_APART: Px = 600;

/// Labels may reach this far beyond the left and the right end of the axis. They begin below it.
const LEFT_OVERHANG: Px = 60;
const RIGHT_OVERHANG: Px = 110;
const BELOW_AXIS: Px = 80;
/// The space between a mark and its note, and what a note on the left side costs.
const NOTE_GAP: Px = 10;
const LEFT_NOTE_COST: i64 = 3;
/// The line of a wait takes this height, but leaves its ends free for the number of a step.
const WAIT_HEIGHT: Px = 60;
const WAIT_END: Px = 120;

/// Adds marks to a plot, and places the labels among them.
pub(crate) fn place(mut plot: Plot, marks: Vec<Mark>) -> Plot {
    let mut labels = plot.add(marks);
    let mut placer = Placer::new(plot);

    // Of the labels of messages, those with the fewest clear places come first.
    labels.order_by_cached(|it| (it.rank, (it.rank == Rank::Message).then(|| placer.choices(it))));
    for label in labels {
        placer.place(label);
    }
    placer.plot
}

struct Placer {
    plot: Plot,
    obstacles: Obstacles,
    guides: Vec<Segment>,
    /// The text and the area of the placed labels that belong to a fan.
    fans: Vec<((Fan, String), Rect)>,
}

impl Placer {
    fn new(plot: Plot) -> Self {
        let axis = &plot.axis;
        let (_, lanes_bottom) = axis.grid;
        let width = LEFT_OVERHANG + axis.right - axis.left + RIGHT_OVERHANG;
        let bounds =
            Rect::new(axis.left - LEFT_OVERHANG, axis.y + BELOW_AXIS, width, lanes_bottom - axis.y);

        let edges = plot.walls.iter().map(|wall| wall.span).flat_map(|span| {
            [span.x, span.right()].map(|x| Segment::new((x, span.y), (x, span.bottom())))
        });
        let lanes = plot.lanes.iter().filter(|lane| !lane.is_client);
        let lanes = lanes.map(|lane| Segment::new((axis.left, lane.y), (axis.right, lane.y)));
        let guides =
            edges.chain(lanes).chain(plot.snapshot_lines.iter().map(|it| it.line)).collect();
        Self { obstacles: Obstacles::of(&plot, bounds), plot, guides, fans: Vec::new() }
    }

    fn place(&mut self, label: Label) {
        let fan = label.fan.map(|fan| (fan, label.text()));
        let twins = self.fans.iter().filter(|(other, _)| Some(other) == fan.as_ref());
        let twins: Vec<Rect> = twins.map(|(_, area)| *area).collect();
        let found = label.forms.iter().find_map(|form| {
            let (spot, cost) = self.cheapest(form, label.note.as_ref())?;
            (twins.is_empty() || is_worth_repeating(form, spot, cost, &twins))
                .then_some((form, spot))
        });

        // A label without room is only missed if no twin says the same.
        let Some((form, spot)) = found else {
            if twins.is_empty()
                && let Some(events) = label.needed_by.as_ref()
            {
                self.plot.omitted.push(label.text());
                self.plot.unlabeled.extend(events);
            }
            return;
        };

        // A text refers to its event, so that a slide can hide it until that has happened.
        let mark = match (form.mark.clone(), label.needed_by.iter().flatten().min()) {
            (Movable::Tag(tag), Some(first)) => tag.about(*first).into(),
            (mark, _) => mark,
        };
        let rect = self.put(mark, spot);
        self.fans.extend(fan.zip(Some(rect)));

        if let Some(note) = label.note.map(|note| note_beside(rect, note))
            && let Some((spot, _)) = self.cheapest(&note, None)
        {
            self.put(note.mark, spot);
        }
    }

    /// The number of places of a label that no line crosses.
    fn choices(&self, label: &Label) -> usize {
        let costs = label.forms.iter().flat_map(|form| {
            let near = form.spots.iter().filter(|(.., own_cost)| *own_cost < LINE_COST);
            near.filter_map(|spot| self.cost(&form.mark, *spot))
        });
        costs.filter(|cost| *cost < LINE_COST).count()
    }

    /// The first of the cheapest spots of a form, with its cost.
    fn cheapest(&self, form: &Form, note: Option<&Tag>) -> Option<(Spot, i64)> {
        let mut best = None;
        let mut least = form.limit;
        for &spot @ (.., own_cost) in &form.spots {
            if own_cost >= least {
                continue;
            }

            let Some(cost) = self.cost(&form.mark, spot) else { continue };
            let cost = cost + note.map_or(0, |note| self.note_cost(&form.mark, spot, note));
            if cost < least {
                (best, least) = (Some(spot), cost);
            }
        }
        best.map(|spot| (spot, least))
    }

    /// What a spot costs because of the note beside it. The note counts half as much as its mark.
    fn note_cost(&self, mark: &Movable, spot: Spot, note: &Tag) -> i64 {
        let (area, _) = mark.area(spot);
        let found = self.cheapest(&note_beside(area, note.clone()), None);
        found.map_or(NOTE_COST, |(_, cost)| cost / 2)
    }

    /// The cost of a mark at a spot; `None` if that is not free.
    fn cost(&self, mark: &Movable, spot: Spot) -> Option<i64> {
        let (_, y, own_cost) = spot;
        let (rect, home) = mark.area(spot);
        let lines = self.obstacles.cost(rect, home)?;

        let of_kind = match mark {
            Movable::Disc(_) => {
                let is_late = self.plot.discs.iter().any(|it| it.y == y && it.x > rect.x);
                DISORDER_COST * i64::from(is_late)
            }
            // Arrows may cross the line of a wait, so each one only costs 1, to break ties.
            Movable::Wait(_, ends) => self.obstacles.cost(wait_area(*ends, y), home)? / LINE_COST,
            Movable::Tag(_) if home != Home::Bar => GUIDE_COST * crossings(&self.guides, rect),
            Movable::Tag(_) | Movable::Stored(_) | Movable::Ballot(..) => 0,
        };
        Some(own_cost + lines + of_kind)
    }

    /// Adds a mark to the plot. Returns its area.
    fn put(&mut self, mark: Movable, spot: Spot) -> Rect {
        let (_, y, _) = spot;
        let (rect, _) = mark.area(spot);
        let x = rect.mid_x();

        match mark {
            Movable::Tag(tag) => self.put_tag(Tag { rect, ..tag }),
            Movable::Disc(disc) => self.plot.discs.push(Disc { x, y, ..disc }),
            Movable::Stored(stored) => self.plot.stored.push(Stored { x, y, ..stored }),
            Movable::Ballot(it, _) => self.plot.ballots.push(Ballot { at: (rect.x, rect.y), ..it }),
            Movable::Wait(tag, (from, to)) => {
                self.put_tag(Tag { rect, ..tag });
                self.plot.waits.push(Segment::new((from, y), (to, y)));
                self.obstacles.add(wait_area((from, to), y));
            }
        }

        self.obstacles.add(rect);
        rect
    }

    /// Adds text. Where a line would cross it out, it gets a box in the color of its background.
    fn put_tag(&mut self, mut tag: Tag) {
        let is_crossed = self.obstacles.cost(tag.rect, tag.home) != Some(0)
            || crossings(&self.guides, tag.rect) > 0;

        // Text on a line or a pattern always needs the box, and text on a colored bar never does.
        tag.ground = tag.ground.or(match tag.home {
            Home::Rule | Home::Wall | Home::Band => Some(Token::Bg),
            Home::Free => is_crossed.then_some(Token::Bg),
            Home::Op => is_crossed.then_some(Token::Neutral),
            Home::Bar | Home::Strip => None,
        });

        // Within a partition, the background is shaded.
        let is_shaded = self.plot.walls.iter().any(|wall| wall.span.holds(tag.rect));
        if is_shaded && tag.edge.is_none() && tag.ground == Some(Token::Bg) {
            tag.ground = Some(Token::Surf);
        }
        self.plot.tags.push(tag);
    }
}

/// A *twin* is a placed label with the same text in the same fan. The text is only repeated far
/// from all of them, at a spot that no line crosses.
fn is_worth_repeating(form: &Form, spot: Spot, cost: i64, twins: &[Rect]) -> bool {
    let (area, _) = form.mark.area(spot);
    let is_far = twins.iter().all(|twin| !twin.grown(REPEAT_APART, REPEAT_APART).overlaps(area));
    is_far && cost < LINE_COST
}

/// The form of a note beside the area of its label. At most two lines may cross it.
fn note_beside(rect: Rect, note: Tag) -> Form {
    let y = rect.mid_y();
    let on_right = (rect.right() + NOTE_GAP, y, 0);
    let on_left = (rect.x - NOTE_GAP - note.rect.w, y, LEFT_NOTE_COST);
    let spots = vec![on_right, on_left];
    Form { mark: note.into(), spots, limit: 3 * LINE_COST }
}

/// The line of a wait, without its ends: a step number may stand there.
const fn wait_area((from, to): (Px, Px), y: Px) -> Rect {
    Rect::new(from + WAIT_END, y - WAIT_HEIGHT / 2, to - from - 2 * WAIT_END, WAIT_HEIGHT)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figure::layout::{AxisLine, Shape, beside};
    use crate::svg::Font;

    /// A square plot with lines that are labeled `Append x=2`.
    fn plot(size: Px, lines: &[Segment]) -> Plot {
        let marks = lines.iter().flat_map(|line| {
            let tag = Tag::new("Append x=2", Font::LABEL, Token::Ink);
            let label = Label::new(Rank::Message).form(tag.clone(), beside(*line, &tag), 500);
            [label.needed_by([]).into(), Mark::Shape(Shape::Line(*line, Token::Ink, 10))]
        });
        let axis = AxisLine { right: size, grid: (0, size), ..AxisLine::default() };
        place(Plot { axis, ..Plot::default() }, marks.collect())
    }

    #[test]
    fn labels_of_crossing_arrows_touch_nothing() {
        let lines =
            [Segment::new((500, 200), (1_500, 1_500)), Segment::new((500, 1_500), (1_500, 200))];
        let tags = plot(4_000, &lines).tags;
        assert!(!tags[0].rect.overlaps(tags[1].rect));
        assert!(tags.iter().all(|tag| crossings(&lines, tag.rect) == 0), "{tags:?}");
    }

    #[test]
    fn a_label_without_room_is_left_out_and_named() {
        let plot = plot(300, &[Segment::new((10, 10), (290, 290))]);
        assert_eq!((plot.tags.len(), plot.omitted), (0, vec!["Append x=2".to_owned()]));
    }
}
