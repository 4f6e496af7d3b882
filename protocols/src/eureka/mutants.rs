//! The mutants. The first two were bugs of Eureka.

use sim_engine::{Mutant, MutantInfo};

use crate::kit::bug;

pub(super) const EVICTION_KEEPS_EXPECTED: Mutant = Mutant("eviction-keeps-expected");
pub(super) const NO_PAUSE_COMPENSATION: Mutant = Mutant("no-pause-compensation");
pub(super) const NO_REGISTER_AFTER_404: Mutant = Mutant("no-register-after-404");
pub(super) const EVICT_IN_SELF_PRESERVATION: Mutant = Mutant("evict-in-self-preservation");

pub(super) const ALL: &[MutantInfo] = &[
    bug(
        EVICTION_KEEPS_EXPECTED,
        "a server goes on expecting the heartbeats of an evicted instance (Eureka #1266)",
        &["dead-instances-removed"],
    ),
    bug(
        NO_PAUSE_COMPENSATION,
        "a server counts its own pause against the leases",
        &["eviction-after-lease"],
    ),
    bug(
        NO_REGISTER_AFTER_404,
        "instances and peers ignore that a server does not know a lease",
        &["live-instances-listed"],
    ),
    bug(
        EVICT_IN_SELF_PRESERVATION,
        "a server evicts although too few heartbeats arrive",
        &["self-preservation"],
    ),
];
