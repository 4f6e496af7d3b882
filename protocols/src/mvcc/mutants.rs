//! The mutants.

use sim_engine::{Mutant, MutantInfo};

use crate::kit::bug;

pub(super) const DIRTY_READ: Mutant = Mutant("dirty-read");
pub(super) const READ_NEWEST: Mutant = Mutant("read-ignores-snapshot");
pub(super) const LAST_COMMITTER_WINS: Mutant = Mutant("last-committer-wins");
pub(super) const VACUUM_IGNORES_SNAPSHOTS: Mutant = Mutant("vacuum-ignores-snapshots");
pub(super) const COMMIT_BEFORE_SYNC: Mutant = Mutant("commit-before-sync");
pub(super) const ROLLBACK_LOGS_COMMIT: Mutant = Mutant("rollback-logs-commit");
pub(super) const NO_RECONNECT: Mutant = Mutant("client-never-reconnects");

const WRONG_READ: &[&str] = &["snapshot-reads", "isolation"];

pub(super) const ALL: &[MutantInfo] = &[
    bug(DIRTY_READ, "a read returns the uncommitted write of another transaction", WRONG_READ),
    bug(READ_NEWEST, "a read returns the newest version instead of its snapshot's", WRONG_READ),
    bug(
        LAST_COMMITTER_WINS,
        "a write replaces a version that is newer than its snapshot",
        &["first-committer-wins", "isolation"],
    ),
    bug(VACUUM_IGNORES_SNAPSHOTS, "the vacuum keeps only the newest versions", WRONG_READ),
    bug(
        COMMIT_BEFORE_SYNC,
        "a commit is visible and acknowledged before it is on disk",
        &["commits-are-durable", "snapshot-reads"],
    ),
    bug(
        ROLLBACK_LOGS_COMMIT,
        "a rollback writes a commit record",
        &["commits-are-durable", "snapshot-reads", "isolation"],
    ),
    bug(
        NO_RECONNECT,
        "a client does not dial again after it has lost its connection",
        &["requests-answered"],
    ),
];
