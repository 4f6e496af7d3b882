//! The named values that a lesson wants on the lanes, such as an epoch or a priority.

use crate::figure::layout::{Frame, Label, Mark, Rank, Tag};
use crate::lang::{fragment, translate};
use crate::svg::{Font, Px, Token};

/// The distances of a tag from its lane, and from the time at which its value begins.
const RISES: [(Px, i64); 2] = [(-195, 0), (195, 40)];
const SHIFTS: [Px; 7] = [20, 140, 280, 450, 700, 1_000, 1_400];

/// A tag at the left edge, and at each change of a value.
pub(super) fn marks(frame: &Frame<'_>) -> Vec<Mark> {
    let mut marks = Vec::new();
    for (lane, wanted) in frame
        .lanes
        .list
        .iter()
        .flat_map(|lane| frame.scene.lesson.tags.iter().map(move |wanted| (lane, wanted)))
    {
        let views = frame.scene.views.iter().filter(|(node, ..)| *node == lane.node);
        let values = views.filter_map(|(_, at, view)| {
            Some((*at, view.rows.iter().find(|row| row.name == wanted)?))
        });
        let mut changes: Vec<_> = values.collect();
        changes.dedup_by(|later, earlier| later.1.value == earlier.1.value);
        for (index, (at, row)) in changes.iter().enumerate() {
            let until = changes.get(index + 1).map(|(next, _)| *next);
            if !frame.chosen.shows_span(*at, until) {
                continue;
            }
            let (left, right) = frame.across(*at, until);
            let text = fragment(format!("{} {}", translate(row.name), row.value));
            let tag = Tag::new(text, Font::PILL, Token::Ink).outlined();
            let shifts = SHIFTS.into_iter().filter(|shift| left + shift < right);
            let spots = shifts.flat_map(|shift| {
                RISES
                    .map(|(rise, cost)| (left + shift, lane.y + rise, cost + i64::from(shift) / 10))
            });
            marks.push(Label::new(Rank::Fault).form(tag, spots, 1_000).into());
        }
    }
    marks
}
