//! The mutants.

use sim_engine::{Mutant, MutantInfo};

use crate::kit::bug;

pub(super) const NO_DIRECTORY_RENAME: Mutant = Mutant("no-directory-rename");
pub(super) const SPLIT_WITHOUT_LEASE_RECOVERY: Mutant = Mutant("split-without-lease-recovery");
pub(super) const LEASE_RECOVERY_RETRIED_FAST: Mutant = Mutant("lease-recovery-retried-fast");
pub(super) const NEW_MASTER_SKIPS_DEAD_SERVERS: Mutant = Mutant("new-master-skips-dead-servers");
pub(super) const CLOSE_WITHOUT_FLUSH: Mutant = Mutant("close-without-flush");
pub(super) const CLOSED_REGION_SERVES_READS: Mutant = Mutant("closed-region-serves-reads");
pub(super) const CLIENT_KEEPS_LOCATION: Mutant = Mutant("client-keeps-location");
pub(super) const DEAD_SERVER_GOES_ON: Mutant = Mutant("dead-server-goes-on");

pub(super) const ALL: &[MutantInfo] = &[
    bug(
        NO_DIRECTORY_RENAME,
        "the master does not rename the WAL directory of a dead server (HBASE-2312)",
        &["one-writer-per-region", "acknowledged-puts-survive"],
    ),
    bug(
        SPLIT_WITHOUT_LEASE_RECOVERY,
        "the master splits a WAL whose last file is still open",
        &["one-writer-per-region", "acknowledged-puts-survive"],
    ),
    bug(
        LEASE_RECOVERY_RETRIED_FAST,
        "the master restarts a lease recovery before it can end (HBASE-8389)",
        &["regions-open", "requests-answered"],
    ),
    bug(
        NEW_MASTER_SKIPS_DEAD_SERVERS,
        "a new master ignores the servers that died before its takeover",
        &["regions-open", "requests-answered"],
    ),
    bug(
        CLOSE_WITHOUT_FLUSH,
        "a region that moves drops its memstore",
        &["acknowledged-puts-survive"],
    ),
    bug(
        CLOSED_REGION_SERVES_READS,
        "a RegionServer answers reads of a region that has moved",
        &["reads-are-current"],
    ),
    bug(
        CLIENT_KEEPS_LOCATION,
        "a client keeps a cached location after an error",
        &["requests-answered"],
    ),
    bug(
        DEAD_SERVER_GOES_ON,
        "a RegionServer that learns of its death goes on until HDFS refuses it",
        &["reads-are-current", "regions-open", "requests-answered"],
    ),
];
