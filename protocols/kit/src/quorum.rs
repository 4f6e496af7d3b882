//! Majorities: votes, copies and committed indices.

use sim_engine::NodeId;

/// The state of an election.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Tally {
    /// A majority granted its votes.
    Won,
    /// A majority can no longer be reached.
    Lost,
    /// Not decided yet.
    Pending,
}

/// The smallest number of `n` servers that is a majority.
#[inline]
pub const fn majority(n: usize) -> usize {
    n / 2 + 1
}

/// Up to this number of voters, counting needs no heap allocation.
const STACK_VOTERS_MAX: usize = 9;

/// Returns the highest index that a majority of `voters` has; `u64::MAX` without voters.
pub fn majority_index(voters: &[NodeId], matched: impl Fn(NodeId) -> u64) -> u64 {
    let mut few = [0; STACK_VOTERS_MAX];
    let mut many = Vec::new();
    let indices = if let Some(few) = few.get_mut(..voters.len()) {
        few
    } else {
        many.resize(voters.len(), 0);
        many.as_mut_slice()
    };
    for (index, voter) in indices.iter_mut().zip(voters) {
        *index = matched(*voter);
    }
    indices.sort_unstable();
    let Some(quorum_position) = indices.len().checked_sub(1).map(|last| last / 2) else {
        return u64::MAX;
    };
    indices[quorum_position]
}

/// Returns the state of an election among `voters`. It is won if there are none.
pub fn tally(voters: &[NodeId], vote: impl Fn(NodeId) -> Option<bool>) -> Tally {
    let rejected = voters.iter().filter(|voter| vote(**voter) == Some(false)).count();
    if is_majority(voters, |voter| vote(voter) == Some(true)) {
        Tally::Won
    } else if voters.len() - rejected < majority(voters.len()) {
        Tally::Lost
    } else {
        Tally::Pending
    }
}

/// Returns `true` if `has` is true for a majority of `voters`, or if there are none. Stops as soon
/// as the result is certain.
pub fn is_majority(voters: &[NodeId], has: impl Fn(NodeId) -> bool) -> bool {
    voters.is_empty() || has_copies(voters, majority(voters.len()), has)
}

/// Returns `true` if `has` is true for at least `wanted` of `servers`, as for read and write
/// quorums. Stops as soon as the result is certain.
pub fn has_copies(servers: &[NodeId], wanted: usize, has: impl Fn(NodeId) -> bool) -> bool {
    let mut lacking = wanted;
    lacking == 0
        || servers.iter().any(|server| {
            lacking -= usize::from(has(*server));
            lacking == 0
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    const SERVERS: [NodeId; 4] = [NodeId::new(0), NodeId::new(1), NodeId::new(2), NodeId::new(3)];

    #[test]
    fn majority_of_four_is_three() {
        let below = |n: u16| move |id: NodeId| id.number() < n;
        assert!(is_majority(&SERVERS, below(3)) && !is_majority(&SERVERS, below(2)));
        assert!(has_copies(&SERVERS, 2, below(2)) && !has_copies(&SERVERS, 3, below(2)));
        assert_eq!(majority_index(&SERVERS, |id| u64::from(id.number())), 1);
    }

    #[test]
    fn election_is_lost_if_no_majority_is_left() {
        let votes = |yes: u16, no: u16| {
            tally(&SERVERS, |id| match id.number() {
                n if n < yes => Some(true),
                n if n < yes + no => Some(false),
                _ => None,
            })
        };
        assert_eq!(
            [votes(3, 0), votes(2, 1), votes(2, 2)],
            [Tally::Won, Tally::Pending, Tally::Lost]
        );
    }
}
