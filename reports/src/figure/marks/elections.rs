//! Repeated elections, which the figure of a script draws as one bar.

use sim_engine::{Meaning, RoleClass};

use crate::story::{Scene, StateSpan};

/// The label of such a bar.
pub(super) const REPEATED: &str = "repeated elections";
/// Fewer candidacies of a node keep their own bars.
const CANDIDACIES_MIN: usize = 3;

/// Folds the consecutive states of one node.
pub(super) fn fold(scene: &Scene<'_>, states: &[StateSpan]) -> Vec<StateSpan> {
    let is_candidate = |state: &StateSpan| state.standing.class == RoleClass::Candidate;
    let is_in_vain = |state: &StateSpan| {
        let mut leaders = scene.states.iter().filter(|other| other.is_leader());
        let has_leader = leaders.any(|it| it.standing.epoch == state.standing.epoch);
        !state.standing.leads && (is_candidate(state) || !has_leader)
    };
    let is_continued = |one: &StateSpan, next: &StateSpan| {
        one.to == next.from && is_in_vain(one) && is_in_vain(next)
    };
    let mut folded = Vec::new();
    for series in states.chunk_by(is_continued) {
        let candidacies: Vec<&StateSpan> = series.iter().filter(|it| is_candidate(it)).collect();
        let first = &series[0];
        let last = &series[series.len() - 1];
        // The phases of a single election have one epoch, or two.
        if candidacies.len() < CANDIDACIES_MIN || last.standing.epoch < first.standing.epoch + 3 {
            folded.extend_from_slice(series);
            continue;
        }

        // The bar spans several epochs, so it gets the hue and the number of none.
        let standing = sim_engine::Standing { epoch: 0, ..candidacies[0].standing };
        let meanings = vec![Meaning::ShownAs(REPEATED)];
        folded.push(StateSpan { to: last.to, standing, meanings, ..first.clone() });
    }
    folded
}
