//! The mutants.

use sim_engine::{Mutant, MutantInfo};

use crate::kit::bug;

pub(super) const REBUILD_TABLE: Mutant = Mutant("rebuild-table");
pub(super) const COMMIT_EARLY: Mutant = Mutant("commit-map-early");
pub(super) const SERVE_MOVING: Mutant = Mutant("serve-moving-keys");
pub(super) const NO_RESEND: Mutant = Mutant("no-map-resend");
pub(super) const KEEP_MAP: Mutant = Mutant("client-keeps-first-map");
pub(super) const READ_ONLY_AFTER_RESTART: Mutant = Mutant("read-only-after-restart");

pub(super) const ALL: &[MutantInfo] = &[
    bug(REBUILD_TABLE, "all buckets are assigned anew when a server joins", &["minimal-movement"]),
    bug(
        COMMIT_EARLY,
        "the coordinator commits a map when the first server is done",
        &["keys-at-owners", "linearizability"],
    ),
    bug(
        SERVE_MOVING,
        "the old owner serves a key after it has sent a copy",
        &["linearizability", "keys-at-owners"],
    ),
    bug(NO_RESEND, "the coordinator sends each map once", &["rebalancing-ends"]),
    bug(
        KEEP_MAP,
        "a client never replaces its first map",
        &["requests-answered", "operations-succeed"],
    ),
    bug(READ_ONLY_AFTER_RESTART, "a restarted server refuses all writes", &["operations-succeed"]),
];
