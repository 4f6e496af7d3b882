//! The mutants. Most of them were bugs of Elasticsearch.

use sim_engine::{Mutant, MutantInfo};

use crate::kit::bug;

pub(super) const ACK_EARLY: Mutant = Mutant("ack-before-master-confirms");
pub(super) const PROMOTE_STALE: Mutant = Mutant("promote-stale-copy");
pub(super) const APPLY_EARLY: Mutant = Mutant("apply-before-commit");
pub(super) const IGNORE_VERSION: Mutant = Mutant("elect-ignoring-version");
pub(super) const JOIN_TWICE: Mutant = Mutant("join-twice-in-a-term");
pub(super) const NEW_QUORUM_ONLY: Mutant = Mutant("quorum-of-new-configuration-only");
pub(super) const NO_RESYNC: Mutant = Mutant("no-resync");
pub(super) const NO_ROLLBACK: Mutant = Mutant("no-rollback");
pub(super) const NO_RESTORE: Mutant = Mutant("promote-without-restore");
pub(super) const CHECKPOINT_EARLY: Mutant = Mutant("checkpoint-before-sync");
pub(super) const SIZE_ONLY: Mutant = Mutant("query-size-only");
pub(super) const FORCE_UNASKED: Mutant = Mutant("force-primary-without-command");
pub(super) const ASSUME_ACCEPTED: Mutant = Mutant("zen-assumes-acceptance");
pub(super) const NO_RETRY: Mutant = Mutant("allocation-without-retries");

const LOSS: &[&str] = &["acknowledged-writes-survive", "global-checkpoint", "copies-converge"];
const FORK: &[&str] = &[
    "cluster-state-lineage",
    "one-master-per-term",
    "acknowledged-writes-survive",
    "global-checkpoint",
];
const DIVERGENCE: &[&str] = &["copies-converge", "global-checkpoint", "requests-answered"];

pub(super) const ALL: &[MutantInfo] = &[
    bug(ACK_EARLY, "the primary acknowledges before the master has removed a failed copy", LOSS),
    bug(PROMOTE_STALE, "the master makes a copy primary that is not in the in-sync set", LOSS),
    bug(APPLY_EARLY, "the master applies a cluster state without waiting for a quorum", FORK),
    bug(IGNORE_VERSION, "a candidate counts nodes that have a later cluster state", FORK),
    bug(JOIN_TWICE, "a node joins a second candidate in the same term", FORK),
    bug(NEW_QUORUM_ONLY, "a quorum needs no majority of the committed configuration", FORK),
    bug(NO_RESYNC, "a new primary does not resend operations to its replicas", DIVERGENCE),
    bug(NO_ROLLBACK, "a replica keeps the documents of an earlier primary term", DIVERGENCE),
    bug(NO_RESTORE, "a new primary does not restore operations from its translog", LOSS),
    bug(CHECKPOINT_EARLY, "the local checkpoint includes operations that are not synced", LOSS),
    bug(SIZE_ONLY, "a shard returns `size` hits instead of `from` + `size`", &["search-page"]),
    bug(FORCE_UNASKED, "the master forces a stale primary without a command", LOSS),
    bug(ASSUME_ACCEPTED, "with Zen, the master counts nodes that have not accepted a state", FORK),
    bug(NO_RETRY, "the master gives up a replica after its first failure", &["copies-converge"]),
];
