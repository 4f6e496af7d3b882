//! Shows which nodes are in the sets that decide, such as Kafka's in-sync replicas. A strip below
//! a lane names the sets that its node belongs to.

use sim_engine::{Instant, Meaning, NodeId};

use super::sources::BELOW;
use super::strips::{self, Colors, HEIGHT};
use crate::figure::layout::{Frame, Mark};
use crate::story::Scene;
use crate::svg::{Rect, Token};

const COLORS: Colors = Colors { ground: Token::Neutral, edge: Token::Lane, ink: Token::Ink };

/// The members of each set from a time on.
#[derive(Clone, Debug)]
struct Roster<'a> {
    at: Instant,
    sets: Vec<Set<'a>>,
}

#[derive(Clone, Copy, Debug)]
struct Set<'a> {
    name: &'static str,
    members: &'a [NodeId],
}

impl Roster<'_> {
    fn sets_of(&self, node: NodeId) -> Vec<&'static str> {
        self.sets.iter().filter(|set| set.members.contains(&node)).map(|set| set.name).collect()
    }
}

pub(super) fn marks(frame: &Frame<'_>) -> Vec<Mark> {
    if frame.scene.lesson.omits("members") {
        return Vec::new();
    }
    let rosters = rosters(frame.scene).unwrap_or_default();

    let mut marks = Vec::new();
    for lane in &frame.lanes.list {
        // One strip lasts for as long as the node stays in the same sets.
        let periods = rosters.chunk_by(|one, two| one.sets_of(lane.node) == two.sets_of(lane.node));
        let mut starts = periods.map(|period| &period[0]).peekable();
        while let Some(start) = starts.next() {
            let until = starts.peek().map(|next| next.at);
            let (left, right) = frame.across(start.at, until);
            let names = start.sets_of(lane.node);

            if !names.is_empty() && frame.chosen.shows_span(start.at, until) && left < right {
                let rect = Rect::new(left, lane.y + BELOW, right - left, HEIGHT);
                marks.extend(strips::part(rect, [names.join(", "), names[0].to_owned()], COLORS));
            }
        }
    }
    marks
}

/// Returns one roster for the start, and one for each instant at which a set changes. Returns
/// `None` if there is nothing to draw, because no set loses or gains a member.
fn rosters<'a>(scene: &Scene<'a>) -> Option<Vec<Roster<'a>>> {
    let mut rosters = vec![Roster { at: Instant::ZERO, sets: Vec::new() }];
    let mut has_changed = false;

    for event in scene.events() {
        for meaning in scene.trace.meanings(event) {
            let Meaning::Members { name, before, now } = meaning else { continue };

            // The first report about a set also tells us its members until then.
            if rosters[0].sets.iter().all(|set| set.name != *name) {
                for roster in &mut rosters {
                    roster.sets.push(Set { name, members: before });
                }
            }

            let mut next = Roster { at: event.at, ..rosters.last()?.clone() };
            let set = next.sets.iter_mut().find(|set| set.name == *name)?;
            let old = std::mem::replace(&mut set.members, now);

            // If two leaders keep sets of their own, no strip is true for both.
            if !before.is_empty() && old != before.as_slice() {
                return None;
            }
            if old != now.as_slice() {
                has_changed |= !old.is_empty();
                rosters.pop_if(|last| last.at == next.at);
                rosters.push(next);
            }
        }
    }
    has_changed.then_some(rosters)
}
