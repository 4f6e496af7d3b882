//! The mutants. The first three were bugs of Hadoop.

use sim_engine::{Mutant, MutantInfo};

use crate::kit::bug;

pub(super) const ACCEPTED_BEATS_NEWER_WRITER: Mutant = Mutant("accepted-beats-newer-writer");
pub(super) const JOURNAL_WITHOUT_SEGMENT_ID: Mutant = Mutant("journal-without-segment-id");
pub(super) const ACCEPT_NOT_ATOMIC: Mutant = Mutant("accept-not-atomic");
pub(super) const LONGEST_WINS: Mutant = Mutant("longest-wins");
pub(super) const EQUAL_EPOCH_ACCEPTED: Mutant = Mutant("equal-epoch-accepted");
pub(super) const ACTIVE_WITHOUT_CATCH_UP: Mutant = Mutant("active-without-catch-up");
pub(super) const STANDBY_SERVES_READS: Mutant = Mutant("standby-serves-reads");
pub(super) const REPLY_BEFORE_JOURNAL: Mutant = Mutant("reply-before-journal");
pub(super) const NO_RETRY_AFTER_FENCING: Mutant = Mutant("no-retry-after-failed-fencing");
pub(super) const SSH_TIMEOUT_IGNORED: Mutant = Mutant("sshfence-timeout-ignored");

pub(super) const ALL: &[MutantInfo] = &[
    bug(
        ACCEPTED_BEATS_NEWER_WRITER,
        "an accepted recovery outranks the segment of a later writer (HDFS-3845)",
        &["acknowledged-edits-survive"],
    ),
    bug(
        JOURNAL_WITHOUT_SEGMENT_ID,
        "a JournalNode that has missed a roll extends its old segment (HDFS-3797)",
        &["segments-agree"],
    ),
    bug(
        ACCEPT_NOT_ATOMIC,
        "a JournalNode does not complete an interrupted recovery (HDFS-3955)",
        &["recovery-matches-segment"],
    ),
    bug(LONGEST_WINS, "a recovery always chooses the longest copy", &["segments-agree"]),
    bug(
        EQUAL_EPOCH_ACCEPTED,
        "a JournalNode promises the same epoch twice",
        &["one-writer-per-epoch"],
    ),
    bug(
        ACTIVE_WITHOUT_CATCH_UP,
        "a standby becomes active without the edits that it has not tailed",
        &["acknowledged-edits-survive"],
    ),
    bug(
        STANDBY_SERVES_READS,
        "a standby answers reads from what it has tailed",
        &["linearizability"],
    ),
    bug(
        REPLY_BEFORE_JOURNAL,
        "a NameNode acknowledges an edit before it is in the log",
        &["acknowledged-edits-survive"],
    ),
    bug(
        NO_RETRY_AFTER_FENCING,
        "a failover controller keeps the lock after its fencing has failed",
        &["requests-answered"],
    ),
    bug(
        SSH_TIMEOUT_IGNORED,
        "a failover controller takes over although `sshfence` has timed out",
        &["linearizability"],
    ),
];
