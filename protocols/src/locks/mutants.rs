//! The mutants.

use sim_engine::{Mutant, MutantInfo};

use crate::kit::bug;

pub(super) const BLIND_DEL: Mutant = Mutant("lock-blind-del");
pub(super) const TWO_STEP: Mutant = Mutant("lock-setnx-two-step");
pub(super) const RENEW_UNCHECKED: Mutant = Mutant("lock-renew-unchecked");
pub(super) const NO_ELAPSED: Mutant = Mutant("redlock-no-elapsed");
pub(super) const NO_UNLOCK: Mutant = Mutant("redlock-partial-no-unlock");
pub(super) const WATCH_ALL: Mutant = Mutant("zklock-watch-all");
pub(super) const EVENT_MEANS_HELD: Mutant = Mutant("zklock-event-means-held");
pub(super) const TOKEN_NOT_TRACKED: Mutant = Mutant("fence-geq-not-tracked");
pub(super) const SHORT_SESSION: Mutant = Mutant("zklock-short-session");
pub(super) const NO_REDIAL: Mutant = Mutant("lock-no-redial");
pub(super) const NO_EXPIRE: Mutant = Mutant("lock-no-expire");
pub(super) const ROW_NOT_DELETED: Mutant = Mutant("lock-row-not-deleted");
pub(super) const NX_IGNORED: Mutant = Mutant("lock-nx-ignored");
pub(super) const MASTER_FOLLOWS: Mutant = Mutant("lock-master-follows-replica");
pub(super) const ENDLESS_JOB: Mutant = Mutant("lock-endless-job");

const OF_OWNER: &[&str] = &["owner-release", "mutual-exclusion"];

pub(super) const ALL: &[MutantInfo] = &[
    bug(BLIND_DEL, "a client deletes the lock without comparing the owner", OF_OWNER),
    bug(
        TWO_STEP,
        "a client sets the key and its expiry in two commands",
        &["lock-liveness", "owner-release"],
    ),
    bug(RENEW_UNCHECKED, "a watchdog extends the lock without comparing the owner", OF_OWNER),
    bug(
        NO_ELAPSED,
        "the validity begins with the reply, not the request",
        &["mutual-exclusion", "lock-validity"],
    ),
    bug(NO_UNLOCK, "a failed attempt leaves its keys on the masters", &["lock-liveness"]),
    bug(WATCH_ALL, "each waiting client watches the lowest znode", &["no-herd-effect"]),
    bug(
        EVENT_MEANS_HELD,
        "a client holds the lock as soon as the znode before its own is deleted",
        &["mutual-exclusion", "queue-order"],
    ),
    bug(
        TOKEN_NOT_TRACKED,
        "the store does not record the highest fencing token",
        &["fencing-order", "no-interleaved-writes"],
    ),
    bug(
        SHORT_SESSION,
        "a server expires sessions before the timeout that its client assumes",
        &["mutual-exclusion"],
    ),
    bug(
        NO_REDIAL,
        "a client does not connect again to a server that it has lost",
        &["clients-reconnect", "lock-liveness"],
    ),
    bug(NO_EXPIRE, "a client sends no `EXPIRE` after its `SETNX`", &["lock-liveness"]),
    bug(ROW_NOT_DELETED, "a client only reads its row when its job ends", &["lock-liveness"]),
    bug(NX_IGNORED, "a server ignores `NX` and overwrites the key", OF_OWNER),
    bug(
        MASTER_FOLLOWS,
        "a restarted master becomes a replica of its own replica when a lock is released",
        &["lock-liveness"],
    ),
    bug(ENDLESS_JOB, "a holder keeps the lock after its last write", &["lock-liveness"]),
];
