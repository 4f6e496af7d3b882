//! The mutants. The first two were the behavior of Consul.

use sim_engine::{Mutant, MutantInfo};

use crate::kit::bug;
use crate::raft::mutants::{LOCAL_READ, NO_NOOP_READ};

const READ_BEFORE_BARRIER: Mutant = Mutant("read-before-barrier");
const CONSISTENT_WITHOUT_QUORUM: Mutant = Mutant("consistent-without-quorum");
pub(super) const REPLY_BEFORE_COMMIT: Mutant = Mutant("reply-before-commit");
pub(super) const FOLLOWER_SERVES_LOOKUPS: Mutant = Mutant("follower-serves-lookups");
pub(super) const CRITICAL_FOR_GOOD: Mutant = Mutant("critical-for-good");
pub(super) const RESTARTED_LEADER_REFUSES: Mutant = Mutant("restarted-leader-refuses-lookups");

/// Those that are mutants of the embedded Raft server, with their names there.
pub(super) const IN_RAFT: [(Mutant, Mutant); 2] =
    [(READ_BEFORE_BARRIER, NO_NOOP_READ), (CONSISTENT_WITHOUT_QUORUM, LOCAL_READ)];

pub(super) const ALL: &[MutantInfo] = &[
    bug(
        READ_BEFORE_BARRIER,
        "a new leader serves consistent lookups before it has applied its log (Consul #2644)",
        &["catalog-linearizable"],
    ),
    bug(
        CONSISTENT_WITHOUT_QUORUM,
        "a leader serves consistent lookups without a majority (Consul #54)",
        &["catalog-linearizable"],
    ),
    bug(
        REPLY_BEFORE_COMMIT,
        "a leader confirms a registration as soon as it has appended it",
        &["catalog-linearizable"],
    ),
    bug(
        FOLLOWER_SERVES_LOOKUPS,
        "a follower answers the lookups of all modes",
        &["catalog-linearizable"],
    ),
    bug(
        CRITICAL_FOR_GOOD,
        "a leader ignores that a critical node is alive again",
        &["live-instances-listed"],
    ),
    bug(
        RESTARTED_LEADER_REFUSES,
        "a leader that has restarted answers each lookup with an error",
        &["operations-succeed"],
    ),
];
