//! Voting configurations: their quorums, and their automatic changes (`Reconfigurator`).

use sim_engine::NodeId;

use crate::elasticsearch::io::Io;
use crate::elasticsearch::mutants::NEW_QUORUM_ONLY;
use crate::elasticsearch::state::{ClusterState, Voter};

fn is_majority(configuration: &[Voter], votes: &[Voter]) -> bool {
    let count = configuration.iter().filter(|voter| votes.contains(voter)).count();
    2 * count > configuration.len()
}

/// A quorum is a majority of both the newest and the last committed configuration.
pub(super) fn is_quorum(io: &Io<'_, '_>, state: &ClusterState, votes: &[Voter]) -> bool {
    if io.mutant(NEW_QUORUM_ONLY) {
        return is_majority(&state.voters, votes);
    }
    is_majority(&state.voters, votes) && is_majority(&state.committed_voters, votes)
}

/// Returns the best configuration for the `live` nodes, which are members and have voted for the
/// master. Its size is odd, and does not shrink below three unless voters are `excluded`.
pub(super) fn reconfigured(
    current: &[Voter],
    live: &[Voter],
    excluded: &[Voter],
    master: NodeId,
    shrinks: bool,
) -> Vec<Voter> {
    let is_wanted = |voter: &&Voter| !excluded.contains(voter);
    let least = match current.iter().filter(is_wanted).count() {
        size if !shrinks => size,
        0..3 => 1,
        _ => 3,
    };
    let mut voters: Vec<Voter> = live.iter().filter(is_wanted).copied().collect();
    let odd = voters.len().saturating_sub(1) | 1;
    voters.extend(current.iter().filter(is_wanted).filter(|voter| !live.contains(voter)));
    voters.sort_unstable_by_key(|voter| {
        let is_live = live.contains(voter);
        (!(is_live && voter.node == master), !is_live, !current.contains(voter), *voter)
    });
    voters.truncate(odd.max(least));
    voters.sort_unstable();
    if is_majority(&voters, live) { voters } else { current.to_vec() }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn next(current: &[u16], live: &[u16], shrinks: bool) -> Vec<u16> {
        let voters = |nodes: &[u16]| -> Vec<Voter> {
            nodes.iter().map(|node| Voter { node: NodeId::new(*node), disk: 0 }).collect()
        };
        let next =
            reconfigured(&voters(current), &voters(live), &[], NodeId::new(live[0]), shrinks);
        next.iter().map(|voter| voter.node.number()).collect()
    }

    #[test]
    fn four_live_nodes_give_three_voters_with_the_master() {
        assert_eq!(next(&[1, 2, 3, 4, 5], &[4, 1, 2, 3], true), [1, 2, 4]);
        assert_eq!(next(&[1, 2, 3, 4, 5], &[4, 1, 2, 3], false), [1, 2, 3, 4, 5]);
    }

    #[test]
    fn three_voters_do_not_shrink_but_replace_a_failed_one() {
        assert_eq!(next(&[1, 2, 3], &[1, 2], true), [1, 2, 3]);
        assert_eq!(next(&[1, 2, 3], &[1, 2, 4], true), [1, 2, 4]);
    }

    #[test]
    fn one_voter_grows_only_to_an_odd_size() {
        assert_eq!(next(&[1], &[1, 2], true), [1]);
        assert_eq!(next(&[1], &[1, 2, 3], true), [1, 2, 3]);
    }
}
