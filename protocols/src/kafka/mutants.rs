//! The mutants. Most are bugs that Kafka has had.

use sim_engine::{Mutant, MutantInfo};

use crate::kit::bug;

pub(super) const TRUNCATE_TO_HW: Mutant = Mutant("truncate-to-hw");
pub(super) const REPLY_WITHOUT_EPOCH: Mutant = Mutant("epoch-reply-without-epoch");
pub(super) const JOIN_AT_HW: Mutant = Mutant("join-at-hw-only");
pub(super) const OLD_BROKER_EPOCH: Mutant = Mutant("join-with-old-broker-epoch");
pub(super) const NO_HW_AFTER_SHRINK: Mutant = Mutant("no-hw-after-shrink");
pub(super) const HW_BELOW_MIN_ISR: Mutant = Mutant("hw-below-min-isr");
pub(super) const SHRINK_EARLY: Mutant = Mutant("shrink-before-confirmation");
pub(super) const IGNORE_PENDING: Mutant = Mutant("hw-ignores-pending-member");
pub(super) const ELECT_LONGEST: Mutant = Mutant("elect-longest-log");
pub(super) const FORGET_SEQUENCES: Mutant = Mutant("forget-sequences");
pub(super) const READ_UNCOMMITTED: Mutant = Mutant("consume-above-hw");
pub(super) const ELR_KEEPS_RESTARTED: Mutant = Mutant("elr-keeps-restarted-broker");
pub(super) const KEEP_LEADER_EPOCH: Mutant = Mutant("elect-in-same-epoch");
pub(super) const OBEY_OLD_CONTROLLER: Mutant = Mutant("obey-old-controller");
pub(super) const KEEP_PROPOSAL: Mutant = Mutant("proposal-never-repeated");
pub(super) const NO_REFRESH: Mutant = Mutant("client-keeps-old-leader");
pub(super) const READ_EARLY: Mutant = Mutant("consume-before-hw-catches-up");
pub(super) const READ_FIRST: Mutant = Mutant("consume-first-value");
pub(super) const REPEAT_LAST: Mutant = Mutant("new-leader-repeats-last-record");
pub(super) const DROP_UNCONFIRMED: Mutant = Mutant("acks-zero-dropped-below-min-isr");
pub(super) const LEADER_TRUNCATES: Mutant = Mutant("new-leader-truncates-to-hw");
pub(super) const NO_FLUSH: Mutant = Mutant("flush-interval-ignored");
pub(super) const KEEP_FAILED_LEADER: Mutant = Mutant("failed-leader-keeps-epoch");

const LOSS: &[&str] = &["isr-completeness", "acknowledged-writes-survive"];
const DIVERGENCE: &[&str] = &["log-matching", "isr-completeness", "acknowledged-writes-survive"];

pub(super) const ALL: &[MutantInfo] = &[
    bug(
        TRUNCATE_TO_HW,
        "a follower truncates to its own high watermark instead of comparing epochs (KIP-101)",
        DIVERGENCE,
    ),
    bug(
        REPLY_WITHOUT_EPOCH,
        "a follower truncates once, to the leader's offset, whatever its epoch is (KIP-279)",
        DIVERGENCE,
    ),
    bug(
        JOIN_AT_HW,
        "a follower joins the ISR before it has reached the leader's epoch (KAFKA-7128)",
        LOSS,
    ),
    bug(
        OLD_BROKER_EPOCH,
        "the controller adds a replica that has restarted since its last fetch (KIP-903)",
        LOSS,
    ),
    bug(
        NO_HW_AFTER_SHRINK,
        "the leader does not raise the high watermark when the ISR shrinks (KAFKA-13091)",
        &["high-watermark-advances"],
    ),
    bug(HW_BELOW_MIN_ISR, "the high watermark rises below the minimum ISR (KAFKA-15583)", LOSS),
    bug(SHRINK_EARLY, "the leader stops waiting for a follower before the controller agrees", LOSS),
    bug(IGNORE_PENDING, "the leader does not wait for a follower that it has proposed", LOSS),
    bug(ELECT_LONGEST, "the KRaft controller elects the longest log, in the ISR or not", LOSS),
    bug(FORGET_SEQUENCES, "a new leader knows no sequence numbers", &["no-duplicates"]),
    bug(READ_UNCOMMITTED, "consumers read up to the end of the log", &["isr-completeness"]),
    bug(ELR_KEEPS_RESTARTED, "a broker stays an eligible leader after a crash", LOSS),
    bug(
        KEEP_LEADER_EPOCH,
        "the controller changes the leader without a new leader epoch",
        &["election-safety", "log-matching", "isr-completeness", "acknowledged-writes-survive"],
    ),
    bug(
        OBEY_OLD_CONTROLLER,
        "a broker accepts requests from an earlier controller epoch",
        &["controller-fencing"],
    ),
    bug(
        KEEP_PROPOSAL,
        "a leader does not repeat a proposal without a response",
        &["replicas-catch-up", "requests-answered"],
    ),
    bug(NO_REFRESH, "a client never asks for a leader again", &["requests-answered"]),
    bug(
        READ_EARLY,
        "a new leader serves reads before its high watermark has caught up (KIP-207)",
        &["reads-match-log"],
    ),
    bug(READ_FIRST, "a read returns the first value of a key, not the last", &["reads-match-log"]),
    bug(REPEAT_LAST, "a new leader appends the last record of its log again", &["no-duplicates"]),
    bug(
        DROP_UNCONFIRMED,
        "a leader below the minimum ISR drops the records that are sent with acks=0",
        &["acknowledged-writes-survive"],
    ),
    bug(LEADER_TRUNCATES, "a new leader discards the records above its high watermark", DIVERGENCE),
    bug(NO_FLUSH, "a broker ignores `flush_interval_messages`", LOSS),
    bug(
        KEEP_FAILED_LEADER,
        "with ZooKeeper, the controller waits for a failed leader and keeps its leader epoch",
        &[
            "log-matching",
            "isr-completeness",
            "acknowledged-writes-survive",
            "replicas-catch-up",
            "requests-answered",
        ],
    ),
];
