//! The mutants.

use sim_engine::{Mutant, MutantInfo};

use crate::kit::bug;

pub(super) const ACCEPT_OLDER: Mutant = Mutant("accept-older-update");
pub(super) const PUSH_REPLACES: Mutant = Mutant("push-replaces-entries");
pub(super) const DIGEST_WITHOUT_VERSIONS: Mutant = Mutant("digest-without-versions");
pub(super) const NO_INCARNATION: Mutant = Mutant("swim-no-incarnation");
pub(super) const KEEP_TIMER: Mutant = Mutant("swim-keep-suspicion-timer");
pub(super) const NO_REFUTATION: Mutant = Mutant("swim-no-refutation");

pub(super) const ALL: &[MutantInfo] = &[
    bug(ACCEPT_OLDER, "a received version replaces a newer one", &["versions-increase"]),
    bug(
        PUSH_REPLACES,
        "a node discards the entries that a received push does not contain",
        &["versions-increase", "dissemination"],
    ),
    bug(
        DIGEST_WITHOUT_VERSIONS,
        "a pull returns only entries that the digest lacks entirely",
        &["dissemination"],
    ),
    bug(NO_INCARNATION, "alive overrides suspect in the same incarnation", &["incarnation-order"]),
    bug(KEEP_TIMER, "a refutation does not stop the suspicion timer", &["refuted-stays-alive"]),
    bug(NO_REFUTATION, "a suspected member does not refute", &["membership-convergence"]),
];
