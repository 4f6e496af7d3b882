//! Elections in a joint configuration: one ballot of the old voters and one of the new ones.

use sim_engine::{Meaning, NodeId};

use super::majorities;
use crate::figure::layout::{Ballot, Frame, Home, Label, Mark, Movable, Rank};
use crate::story::{Fate, StateSpan, facts};
use crate::svg::Px;

/// The votes that each candidate has at the end of its election: old above, new below its lane.
pub(super) fn marks(frame: &Frame<'_>) -> Vec<Mark> {
    let (scene, mut marks) = (frame.scene, Vec::new());
    let Some(joint) = scene.joint else { return marks };
    let elections = scene.states.iter().filter(|state| {
        state.means(&Meaning::Campaigns)
            && frame.chosen.explains(state.from)
            && joint.is_used(scene, state.node, state.from)
    });
    for state in elections {
        let Some(y) = frame.lanes.y(state.node) else { continue };
        let (x, votes) = (frame.axis.x(state.from), votes(frame, state));
        for (name, voters, side) in [("old", joint.old, -1), ("new", joint.new, 1)] {
            let ballot =
                majorities::ballot(frame, voters, &votes, |id| scene.is_down(id, state.to));
            let token = frame.hue(state.node, state.from);
            let ballot = Ballot { token, words: format!("{} {name}", ballot.words), ..ballot };
            let left = x - ballot.rect().w;
            let spots = (-20..=20).flat_map(|n: Px| {
                [220, 420]
                    .map(|dy| (left + 100 * n, y + side * dy, i64::from(4 * n.abs() + dy / 20)))
            });
            marks.push(
                Label::new(Rank::Ballot)
                    .form(Movable::Ballot(ballot, Home::Free), spots, 400)
                    .into(),
            );
        }
    }
    marks
}

/// The candidate, and the nodes whose votes it received before it left that state.
fn votes(frame: &Frame<'_>, state: &StateSpan) -> Vec<NodeId> {
    let won = facts::meaning(frame.scene, Meaning::WinsElection)
        .find(|it| (it.of, it.at) == (state.node, state.to));
    let votes = frame.scene.messages.iter().filter(|it| {
        let Fate::Arrived { at, event } = it.fate else { return false };
        it.means(&Meaning::Vote)
            && it.to == state.node
            && it.epoch == Some(state.standing.epoch)
            && at <= state.to
            && won.is_none_or(|won| Some(event) <= won.event.cause)
    });
    votes.map(|vote| vote.from).chain([state.node]).collect()
}
