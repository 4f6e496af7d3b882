//! The mutants.

use sim_engine::{Mutant, MutantInfo};

use crate::kit::bug;

/// A replica acknowledges a write that is not on its disk yet.
pub const ACK_BEFORE_FSYNC: Mutant = Mutant("ack-before-fsync");
/// A client counts a duplicate reply as that of another replica.
pub const COUNT_DUPLICATES: Mutant = Mutant("count-duplicates");
/// A client counts replies to earlier operations.
pub const COUNT_LATE_REPLIES: Mutant = Mutant("count-late-replies");
/// A read returns before it has written its value back.
pub const NO_WRITE_BACK: Mutant = Mutant("no-write-back");
/// A read returns after the first acknowledgment of its write-back.
pub const WRITE_BACK_TO_ONE: Mutant = Mutant("write-back-to-one");
/// A client counts only its own writes.
pub const OWN_COUNTER: Mutant = Mutant("own-counter");
/// Versions do not contain the writer.
pub const NO_WRITER: Mutant = Mutant("no-writer");
/// A replica stores each write that it receives.
pub const STORE_OLDER: Mutant = Mutant("store-older");
/// A client does not update replicas with an older version.
pub const NO_READ_REPAIR: Mutant = Mutant("no-read-repair");
/// A client does not repair a replica that replies after the read has returned.
pub(super) const NO_LATE_REPAIR: Mutant = Mutant("no-late-repair");
/// A client repairs replicas although read repair is off.
pub(super) const ALWAYS_REPAIRS: Mutant = Mutant("always-repairs");
/// A client ignores its own time limit.
pub(super) const IGNORES_GIVE_UP: Mutant = Mutant("ignores-give-up");
/// A write returns a value, like a read.
pub(super) const WRITE_RETURNS_VALUE: Mutant = Mutant("write-returns-value");

/// All mutants.
pub(super) const ALL: &[MutantInfo] = &[
    bug(
        ACK_BEFORE_FSYNC,
        "a replica acknowledges a write before it is on disk",
        &["durability", "regularity", "linearizability"],
    ),
    bug(
        COUNT_DUPLICATES,
        "a client counts a duplicate reply as that of another replica",
        &["durability", "regularity", "linearizability"],
    ),
    bug(
        COUNT_LATE_REPLIES,
        "a client counts replies to earlier operations",
        &["durability", "regularity", "linearizability", "convergence"],
    ),
    bug(NO_WRITE_BACK, "a read returns without writing its value back", &["linearizability"]),
    bug(
        WRITE_BACK_TO_ONE,
        "a read returns after the first acknowledgment of its write-back",
        &["linearizability"],
    ),
    bug(
        OWN_COUNTER,
        "a client counts its own writes instead of reading the latest version",
        &["regularity", "linearizability"],
    ),
    bug(
        NO_WRITER,
        "concurrent writes of two clients can have the same version",
        &["version-uniqueness", "linearizability"],
    ),
    bug(
        STORE_OLDER,
        "a replica replaces a later version with an older one",
        &["durability", "regularity", "linearizability"],
    ),
    bug(
        NO_READ_REPAIR,
        "a client does not update replicas that replied with an older version",
        &["convergence"],
    ),
    bug(
        NO_LATE_REPAIR,
        "a client does not repair a replica that replies after the read has returned",
        &["convergence"],
    ),
    bug(ALWAYS_REPAIRS, "a client repairs replicas although read repair is off", &["convergence"]),
    bug(IGNORES_GIVE_UP, "a client ignores its own time limit", &["valid-endings"]),
    bug(WRITE_RETURNS_VALUE, "a write returns a value, like a read", &["valid-endings"]),
];
