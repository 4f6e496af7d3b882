//! The mutants.

use sim_engine::{Mutant, MutantInfo};

use crate::kit::bug;

pub(super) const JUMP_BEYOND: Mutant = Mutant("jump-beyond");
pub(super) const NO_REJOIN: Mutant = Mutant("no-rejoin");
pub(super) const NO_RETRY: Mutant = Mutant("no-lookup-retry");
pub(super) const FORGET_LOOKUP: Mutant = Mutant("forget-lookup");

pub(super) const ALL: &[MutantInfo] = &[
    bug(JUMP_BEYOND, "a lookup ends at the first finger beyond the key", &["lookup-ends-at-owner"]),
    bug(
        NO_REJOIN,
        "a node with a successor never joins again, so the rings of a partition stay apart",
        &["ring-convergence"],
    ),
    bug(NO_RETRY, "a node does not repeat a lookup that has no reply", &["lookups-complete"]),
    bug(FORGET_LOOKUP, "a node discards a lookup at its first timeout", &["lookups-complete"]),
];
