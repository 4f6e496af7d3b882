//! The invariants: those of Raft for each group, and those of the store as a whole.

mod history;
mod independence;
mod ownership;
mod projection;
mod requests;

pub use independence::GroupsIndependent;
pub use ownership::KeyOwnership;
pub use projection::GroupProjection;

use sim_engine::embed::PerEmbedded;
use sim_engine::{Invariant, InvariantInfo, Protocol};

use super::MultiRaftNode;
use crate::kit::{FactInvariant, LINEARIZABILITY, REQUESTS_ANSWERED, each_fact, liveness};
use crate::raft;

/// The invariants of the store as a whole.
const OWN: [InvariantInfo; 3] = [
    KeyOwnership::INFO,
    liveness(
        "groups-independent",
        "failures do not affect other groups",
        "a group with a healthy majority is not affected by failures of other groups",
    ),
    LINEARIZABILITY,
];

/// The number of invariants of Raft without linearizability, which is checked over all groups.
const RAFT_COUNT: usize = raft::invariants::OF_GROUP.len();

/// The descriptions of all invariants.
pub(super) const INFO: &[InvariantInfo] = &{
    let mut all = [LINEARIZABILITY; RAFT_COUNT + OWN.len()];
    let mut index = 0;
    while index < all.len() {
        all[index] = if index < RAFT_COUNT {
            <raft::Raft as Protocol>::INVARIANTS[index]
        } else {
            OWN[index - RAFT_COUNT]
        };
        index += 1;
    }
    all
};

/// Creates the invariants for a run.
pub(super) fn all() -> Vec<Box<dyn Invariant<MultiRaftNode>>> {
    let mut all: Vec<Box<dyn Invariant<MultiRaftNode>>> = Vec::new();
    for create in raft::invariants::OF_GROUP {
        let groups = PerEmbedded::<GroupProjection>::new(*create);
        if groups.name() == REQUESTS_ANSWERED.name {
            all.push(Box::new(requests::AnsweredByGroups::new(groups)));
        } else {
            all.push(Box::new(groups));
        }
    }
    all.push(each_fact::<_, KeyOwnership>());
    all.push(Box::<GroupsIndependent>::default());
    all.push(Box::<history::StoreHistory>::default());
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn descriptions_and_invariants_match() {
        let described: Vec<&str> = INFO.iter().map(|info| info.name).collect();
        let created: Vec<&str> = all().iter().map(|invariant| invariant.name()).collect();
        assert_eq!(described, created);
    }
}
