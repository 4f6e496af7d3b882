//! Shows an election during a change of members, in which a candidate needs a majority of both the
//! old and the new voters. Each of the two tallies gets a *ballot*, which is a row of dots.

use sim_engine::{Instant, Meaning, NodeId};

use super::majorities;
use crate::figure::layout::{Ballot, Frame, Home, Label, Mark, Movable, Rank, Spot};
use crate::story::{Fate, StateSpan, facts};
use crate::svg::Px;

/// A ballot is left out if its best spot costs this much.
const COST_MAX: i64 = 400;
/// The directions in which a ballot stands from the candidate's lane.
const ABOVE: Px = -1;
const BELOW: Px = 1;

/// The votes that each candidate has at the end of its election.
pub(super) fn marks(frame: &Frame<'_>) -> Vec<Mark> {
    let scene = frame.scene;
    let mut marks = Vec::new();
    let Some(joint) = scene.joint else { return marks };
    let candidacies = scene.states.iter().filter(|state| {
        state.means(&Meaning::Campaigns)
            && frame.chosen.explains(state.from)
            && joint.is_used(scene, state.node, state.from)
    });

    for state in candidacies {
        let Some(y) = frame.lanes.y(state.node) else { continue };
        let votes = votes(frame, state);
        let x = frame.axis.x(votes.iter().map(|vote| vote.at).fold(state.from, Instant::max));
        let supporters: Vec<NodeId> = votes.iter().map(|vote| vote.from).collect();

        for (name, voters, direction) in [("old", joint.old, ABOVE), ("new", joint.new, BELOW)] {
            let ballot =
                majorities::ballot(frame, voters, &supporters, |id| scene.is_down(id, state.to));
            let token = frame.hue(state.node, state.from);
            let ballot = Ballot { token, words: format!("{} {name}", ballot.words), ..ballot };

            let mark = Movable::Ballot(ballot, Home::Free);
            marks
                .push(Label::new(Rank::Ballot).form(mark, spots(x, y, direction), COST_MAX).into());
        }
    }
    marks
}

/// The spots on one side of a lane, around the `x` of the last vote.
fn spots(x: Px, y: Px, direction: Px) -> impl Iterator<Item = Spot> {
    const STEPS: Px = 20;
    const STEP_WIDTH: Px = 100;
    /// Each distance from the lane, with its cost.
    const ROWS: [(Px, Px); 2] = [(220, 11), (420, 21)];
    // A step to the left costs more, because there a tally would seem to precede its votes.
    const LEFT_COST: Px = 8;
    const RIGHT_COST: Px = 2;

    (-STEPS..=STEPS).flat_map(move |step| {
        let cost = step.abs() * if step < 0 { LEFT_COST } else { RIGHT_COST };
        ROWS.map(|(distance, row_cost)| {
            (x + STEP_WIDTH * step, y + direction * distance, i64::from(cost + row_cost))
        })
    })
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
