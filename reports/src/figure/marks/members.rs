//! The sets that decide, such as the ISR: a band below the lane of each member.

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
    sets: Vec<(&'static str, &'a [NodeId])>,
}

impl Roster<'_> {
    fn sets_of(&self, node: NodeId) -> Vec<&'static str> {
        let own = self.sets.iter().filter(|(_, members)| members.contains(&node));
        own.map(|(name, _)| *name).collect()
    }
}

/// One roster for each instant with a change. Empty if no set loses or gains a member.
fn rosters<'a>(scene: &Scene<'a>) -> Vec<Roster<'a>> {
    let mut rosters = vec![Roster { at: Instant::ZERO, sets: Vec::new() }];
    let mut has_changed = false;
    for event in scene.events() {
        for meaning in scene.trace.meanings(event) {
            let Meaning::Members { name, before, now } = meaning else { continue };
            let known = rosters[0].sets.iter().position(|(other, _)| other == name);
            let place = known.unwrap_or(rosters[0].sets.len());
            if known.is_none() {
                for roster in &mut rosters {
                    roster.sets.push((name, before));
                }
            }
            let mut next = Roster { at: event.at, ..rosters[rosters.len() - 1].clone() };
            let old = std::mem::replace(&mut next.sets[place].1, now);
            if !before.is_empty() && old != before.as_slice() {
                // Two leaders keep sets of their own, and no band is true for both.
                return Vec::new();
            }
            if old != now.as_slice() {
                has_changed |= !old.is_empty();
                rosters.pop_if(|last| last.at == next.at);
                rosters.push(next);
            }
        }
    }
    if has_changed { rosters } else { Vec::new() }
}

pub(super) fn marks(frame: &Frame<'_>) -> Vec<Mark> {
    if frame.scene.lesson.omits("members") {
        return Vec::new();
    }
    let rosters = rosters(frame.scene);
    let mut marks = Vec::new();
    for lane in &frame.lanes.list {
        let sets = |roster: &Roster<'_>| roster.sets_of(lane.node);
        let mut spells = rosters.chunk_by(|one, two| sets(one) == sets(two)).peekable();
        while let Some([first, ..]) = spells.next() {
            let until = spells.peek().map(|next| next[0].at);
            let (left, right) = frame.across(first.at, until);
            let names = sets(first);
            if !names.is_empty() && frame.chosen.shows_span(first.at, until) && left < right {
                let rect = Rect::new(left, lane.y + BELOW, right - left, HEIGHT);
                marks.extend(strips::part(rect, [names.join(", "), names[0].to_owned()], COLORS));
            }
        }
    }
    marks
}
