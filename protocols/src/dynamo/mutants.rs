//! The mutants.

use sim_engine::{Mutant, MutantInfo};

use crate::kit::bug;

/// A server keeps only the newest of concurrent versions.
pub const DROP_SIBLINGS: Mutant = Mutant("drop-siblings");
/// A coordinator does not count its puts.
pub const NO_INCREMENT: Mutant = Mutant("no-increment");
/// A server deletes a hint when it sends it.
pub const DELETE_HINT_EARLY: Mutant = Mutant("delete-hint-early");
/// Hints count for strict quorums, but gets do not read them.
pub const COUNT_HINTS: Mutant = Mutant("count-hints");
/// Anti-entropy compares and exchanges only keys with a value.
pub const IGNORE_TOMBSTONES: Mutant = Mutant("ignore-tombstones");
/// Tombstones are removed without a grace time.
pub const NO_GRACE: Mutant = Mutant("no-grace");
/// A repair replaces the versions of a home instead of being merged with them.
pub(super) const REPAIR_OVERWRITES: Mutant = Mutant("repair-overwrites");
/// A server does not deliver its hints after a restart.
pub(super) const FORGET_HANDOFF: Mutant = Mutant("no-handoff-after-restart");

/// All mutants.
pub(super) const ALL: &[MutantInfo] = &[
    bug(
        DROP_SIBLINGS,
        "a server keeps only the newest of concurrent versions",
        &["no-lost-updates"],
    ),
    bug(
        NO_INCREMENT,
        "two puts through the same coordinator have the same version",
        &["version-uniqueness", "no-stale-reads"],
    ),
    bug(DELETE_HINT_EARLY, "a server deletes a hint when it sends it", &["hinted-handoff"]),
    bug(
        COUNT_HINTS,
        "hints count for strict quorums, although gets do not read them",
        &["no-stale-reads"],
    ),
    bug(
        IGNORE_TOMBSTONES,
        "anti-entropy ignores deleted keys, so that a deletion does not spread",
        &["convergence"],
    ),
    bug(NO_GRACE, "tombstones are removed at once", &["no-resurrection"]),
    bug(
        REPAIR_OVERWRITES,
        "a repair replaces the versions of a home instead of being merged with them",
        &["no-lost-updates", "no-stale-reads", "no-resurrection", "hinted-handoff"],
    ),
    bug(FORGET_HANDOFF, "a server does not deliver its hints after a restart", &["convergence"]),
];
