//! The mutants.

use sim_engine::{Mutant, MutantInfo};

use crate::kit::{LeaseTerm, bug};

pub(super) const TIMER_ONLY: Mutant = Mutant("lease-timer-only");
pub(super) const IGNORE_EXPIRY: Mutant = Mutant("lease-serve-after-expiry");
pub(super) const ANY_PROMOTE: Mutant = Mutant("semi-sync-any-promote");
pub(super) const SELF_SHRINK: Mutant = Mutant("full-sync-self-shrink");
pub(super) const ACCEPT_OLD_TERM: Mutant = Mutant("replica-accept-old-term");
pub(super) const NO_TRUNCATION: Mutant = Mutant("backup-keeps-divergent-log");
pub(super) const EARLY_FALLBACK: Mutant = Mutant("semi-sync-early-fallback");
pub(super) const ENDLESS_FALLBACK: Mutant = Mutant("semi-sync-never-resumes");
pub(super) const IGNORE_SUCCESSOR: Mutant = Mutant("primary-ignores-later-epoch");

const OVERLAP: &[&str] = &["single-primary", "linearizability"];
const LOSS: &[&str] = &["acknowledged-writes-survive", "linearizability"];

pub(super) const ALL: &[MutantInfo] = &[
    bug(LeaseTerm::FROM_RECEIPT, "the primary counts its lease from the grant's arrival", OVERLAP),
    bug(LeaseTerm::NO_MARGIN, "the manager waits for the term without a margin for drift", OVERLAP),
    bug(LeaseTerm::RESTART_FORGET, "a restarted manager selects a primary at once", OVERLAP),
    bug(TIMER_ONLY, "the primary relies on a timer instead of checking its clock", OVERLAP),
    bug(
        IGNORE_EXPIRY,
        "the primary reports the end of its lease but still accepts requests",
        OVERLAP,
    ),
    bug(ANY_PROMOTE, "the manager promotes a server without comparing logs", LOSS),
    bug(SELF_SHRINK, "the primary removes late backups without the manager", LOSS),
    bug(
        ACCEPT_OLD_TERM,
        "a backup accepts entries from the primary of an earlier epoch",
        &["epoch-fencing", "acknowledged-writes-survive", "linearizability"],
    ),
    bug(
        NO_TRUNCATION,
        "a backup keeps entries that the new primary does not have",
        &["backups-catch-up", "requests-answered"],
    ),
    bug(EARLY_FALLBACK, "the primary falls back before a write has waited for `ack_timeout`", LOSS),
    bug(ENDLESS_FALLBACK, "the primary stays asynchronous after its backups have caught up", LOSS),
    bug(IGNORE_SUCCESSOR, "the primary ignores a later epoch in a rejection or a view", OVERLAP),
];
