//! A set that decides, such as the ISR: a band below the lane of each member.

use sim_engine::{Instant, Meaning, NodeId};

use super::sources::BELOW;
use super::strips::{self, Colors, HEIGHT};
use crate::figure::layout::{Frame, Mark};
use crate::story::facts;
use crate::svg::{Rect, Token};

const COLORS: Colors = Colors { ground: Token::Neutral, edge: Token::Lane, ink: Token::Ink };

/// The members of the set from a time on.
#[derive(Clone, Copy, Debug)]
struct Roster<'a> {
    at: Instant,
    name: &'static str,
    members: &'a [NodeId],
}

/// A set that never changes has no band.
pub(super) fn marks(frame: &Frame<'_>) -> Vec<Mark> {
    let mut rosters: Vec<Roster<'_>> = Vec::new();
    for fact in facts::all(frame.scene) {
        for meaning in fact.meanings {
            let Meaning::Members { name, before, now } = meaning else { continue };
            if rosters.is_empty() && !before.is_empty() {
                rosters.push(Roster { at: Instant::ZERO, name, members: before });
            }
            rosters.push(Roster { at: fact.at, name, members: now });
        }
    }
    rosters.dedup_by(|later, earlier| later.members == earlier.members);
    if rosters.len() < 2 || frame.scene.lesson.omits("members") {
        return Vec::new();
    }
    let mut marks = Vec::new();
    for lane in &frame.lanes.list {
        let has_node = |roster: &Roster<'_>| roster.members.contains(&lane.node);
        let mut spells = rosters.chunk_by(|one, two| has_node(one) == has_node(two)).peekable();
        while let Some([first, ..]) = spells.next() {
            let until = spells.peek().map(|next| next[0].at);
            let (left, right) = frame.across(first.at, until);
            if has_node(first) && frame.chosen.shows_span(first.at, until) && left < right {
                let rect = Rect::new(left, lane.y + BELOW, right - left, HEIGHT);
                marks.extend(strips::part(rect, [first.name.to_owned()], COLORS));
            }
        }
    }
    marks
}
