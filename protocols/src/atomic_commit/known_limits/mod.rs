//! The known limits of two-phase and three-phase commit.
//!
//! This file declares them. For three-phase commit, `suspicions` finds the transactions that a
//! limit has affected, and `with_limits` marks the violations that concern those transactions.

mod case;
pub(super) mod suspicions;
pub(super) mod with_limits;

use sim_engine::Limit;

pub(super) const TOTAL_FAILURE: Limit = Limit::named("all-crash-in-doubt")
    .of(&["termination"])
    .because(
        "three-phase commit blocks after all participants have crashed in doubt: only the last \
         to fail could decide (Skeen 1981)",
    )
    .given_up_by(&["variant"])
    .example("replay scenarios/tests/testdata/known-limits/all-crash-in-doubt.json");

pub(super) const SUSPICION: Limit = Limit::named("false-suspicion")
    .of(&["agreement", "integrity", "total-balance", "linearizability"])
    .because("a missing reply is taken for the crash of a node that is up (Skeen 1981)")
    .given_up_by(&["variant"])
    .example("run txn3-partition-diverges");

pub(super) const OWN_TIMEOUT: Limit = Limit::named("decision-by-own-timeout")
    .of(&["agreement", "integrity", "total-balance", "linearizability"])
    .because("each participant decides by its own timeout, without Skeen's termination protocol")
    .given_up_by(&["variant"])
    .example("run txn3-coordinator-crash-diverges");

pub(super) const UNBOUND_VOTE: Limit = Limit::named("unbound-vote")
    .of(&["agreement", "integrity", "total-balance", "linearizability"])
    .because("a yes without locks and without a record does not bind the participant")
    .given_up_by(&["lock_phase"])
    .example("run txn3-double-crash-unblocked@late-locks");

pub(super) const NO_COORDINATOR: Limit = Limit::named("coordinator-unreachable")
    .of(&["non-blocking"])
    .because("two-phase commit blocks while a participant in doubt cannot reach its coordinator")
    .example("run txn2-coordinator-crash-blocks-locks");

pub(super) const NO_TAKEOVER: Limit = Limit::named("takeover-blocked")
    .of(&["non-blocking"])
    .because(
        "three-phase commit blocks while messages are lost or late, or while a participant that \
         its quorum needs is down",
    )
    .example("replay scenarios/tests/testdata/known-limits/takeover-blocked.json");

pub(super) const WAITS_IN_DOUBT: Limit = Limit::named("waits-in-doubt")
    .of(&["non-blocking"])
    .because("participants in doubt wait while faults last (Skeen 1982)")
    .example("run scenarios/tests/testdata/known-limits/waits-in-doubt.json");

pub(super) const OF_TWO_PHASES: &[Limit] = &[NO_COORDINATOR];

pub(super) const OF_THREE_PHASES: &[Limit] =
    &[TOTAL_FAILURE, SUSPICION, OWN_TIMEOUT, UNBOUND_VOTE, NO_TAKEOVER, WAITS_IN_DOUBT];
