//! Elections in a joint configuration: one ballot of the old voters and one of the new ones.

use sim_engine::{Instant, Meaning, NodeId};

use super::majorities;
use crate::figure::layout::{Ballot, Frame, Home, Label, Mark, Movable, Rank};
use crate::story::{Fate, StateSpan, facts};
use crate::svg::Px;

/// The votes that each candidate has at the end of its election: old above, new below its lane.
pub(super) fn marks(frame: &Frame<'_>) -> Vec<Mark> {
    let scene = frame.scene;
    let mut marks = Vec::new();
    let Some(joint) = scene.joint else { return marks };
    let elections = scene.states.iter().filter(|state| {
        state.means(&Meaning::Campaigns)
            && frame.chosen.explains(state.from)
            && joint.is_used(scene, state.node, state.from)
    });
    for state in elections {
        let Some(y) = frame.lanes.y(state.node) else { continue };
        let votes = votes(frame, state);
        let left = frame.axis.x(votes.iter().map(|vote| vote.at).fold(state.from, Instant::max));
        let votes: Vec<NodeId> = votes.iter().map(|vote| vote.from).collect();
        for (name, voters, side) in [("old", joint.old, -1), ("new", joint.new, 1)] {
            let ballot =
                majorities::ballot(frame, voters, &votes, |id| scene.is_down(id, state.to));
            let token = frame.hue(state.node, state.from);
            let ballot = Ballot { token, words: format!("{} {name}", ballot.words), ..ballot };
            let spots = (-20..=20).flat_map(|n: Px| {
                // Further left, a tally would seem to precede its votes.
                let cost = if n < 0 { -8 * n } else { 2 * n };
                [220, 420].map(|dy| (left + 100 * n, y + side * dy, i64::from(cost + dy / 20)))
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

struct Vote {
    from: NodeId,
    /// When the candidate got it.
    at: Instant,
}

/// The votes that a candidate received before it left that state, and its own.
fn votes(frame: &Frame<'_>, state: &StateSpan) -> Vec<Vote> {
    let won = facts::meaning(frame.scene, Meaning::WinsElection)
        .find(|it| (it.of, it.at) == (state.node, state.to));
    let votes = frame.scene.messages.iter().filter_map(|message| {
        let Fate::Arrived { at, event } = message.fate else { return None };
        let is_counted = message.means(&Meaning::Vote)
            && message.to == state.node
            && message.epoch == Some(state.standing.epoch)
            && at <= state.to
            && won.is_none_or(|won| Some(event) <= won.event.cause);
        is_counted.then_some(Vote { from: message.from, at })
    });
    votes.chain([Vote { from: state.node, at: state.from }]).collect()
}
