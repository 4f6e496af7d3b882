//! The mutants: those of Multi-Raft, and those of Raft that also apply to a single group.

use sim_engine::{Mutant, MutantInfo};

use crate::kit::bug;
use crate::raft::mutants as raft;

/// A server executes commands in the group that the client names, whatever the epoch of its map.
pub const WRONG_GROUP_ROUTING: Mutant = Mutant("wrong-group-routing");
/// A leader counts acknowledgments of one group in all groups that it leads.
pub const CROSS_GROUP_ACK: Mutant = Mutant("cross-group-ack");
/// A server whose election timer expires in one group starts an election in all groups.
pub const COMMON_ELECTION: Mutant = Mutant("common-election");
/// A client ignores the new map after its command was rejected.
pub const KEEPS_STALE_MAP: Mutant = Mutant("keeps-stale-map");

/// All mutants.
pub(super) const ALL: &[MutantInfo] = &[
    bug(
        WRONG_GROUP_ROUTING,
        "a server accepts commands based on an outdated map",
        &["key-ownership", "linearizability"],
    ),
    bug(
        CROSS_GROUP_ACK,
        "an acknowledgment of one group counts for all groups that the server leads",
        &["durability", "leader-completeness", "committed-log-append-only"],
    ),
    bug(
        COMMON_ELECTION,
        "an election timeout in one group starts elections in all groups",
        &["groups-independent"],
    ),
    bug(KEEPS_STALE_MAP, "a client keeps its map after a rejection", &["requests-answered"]),
    bug(
        raft::VOTE_NOT_DURABLE,
        "a vote is lost in a crash",
        &["vote-uniqueness", "election-safety"],
    ),
    bug(
        raft::NO_LOG_CHECK,
        "votes are granted without comparing logs",
        &["leader-completeness", "committed-log-append-only", "state-machine-safety"],
    ),
    bug(
        raft::ACK_BEFORE_FSYNC,
        "a follower acknowledges entries before they are on disk",
        &["durability", "leader-completeness"],
    ),
    bug(
        raft::SELF_COUNT_EARLY,
        "a leader counts its own copy before it is on disk",
        &["durability"],
    ),
    bug(
        raft::MATCH_FROM_SENT,
        "a leader counts entries as replicated when it sends them",
        &["durability"],
    ),
    bug(
        raft::NO_DEDUPE,
        "a command is executed once for every copy in the log",
        &["exactly-once", "linearizability"],
    ),
    bug(
        raft::NO_PREV_CHECK,
        "a follower accepts entries without checking the preceding one",
        &["log-matching", "durability", "state-machine-safety"],
    ),
    bug(
        raft::CANDIDATE_GIVES_UP,
        "a candidate that loses an election never starts another one",
        &["election-liveness", "requests-answered"],
    ),
];
