//! The protocols of this program.

use std::sync::{LazyLock, OnceLock};

pub use partitura::Entry;
use partitura::Registry;

use crate::catalog;

/// Every protocol, in the order of lists. Those of examples come last.
pub static ALL: LazyLock<Vec<Entry>> =
    LazyLock::new(|| PROTOCOLS.iter().chain(ADDED.get().into_iter().flatten()).copied().collect());

static ADDED: OnceLock<Vec<Entry>> = OnceLock::new();

/// The protocols of [`ALL`] and the scenarios of the catalog.
pub fn shipped() -> &'static Registry {
    static SHIPPED: LazyLock<Registry> = LazyLock::new(|| Registry::of(&ALL, catalog::ALL));
    &SHIPPED
}

/// Adds protocols. Has an effect only once, before the first use of the list.
pub(crate) fn add(protocols: &[Entry]) {
    ADDED.get_or_init(|| protocols.to_vec());
}

/// The protocols of this program.
const INCLUDED: &[Entry] = &[
    Entry::described::<protocols::raft::Raft>(),
    Entry::described::<protocols::multi_raft::MultiRaft>(),
    Entry::described::<protocols::paxos::Paxos>(),
    Entry::described::<protocols::paxos::MultiPaxos>(),
    Entry::described::<protocols::atomic_commit::TwoPhaseCommit>(),
    Entry::described::<protocols::atomic_commit::ThreePhaseCommit>(),
    Entry::described::<protocols::quorum::Quorum>(),
    Entry::described::<protocols::quorum_primary::QuorumPrimary>(),
    Entry::described::<protocols::dynamo::Dynamo>(),
    Entry::described::<protocols::primary_backup::PrimaryBackup>(),
    Entry::described::<protocols::lease::Lease>(),
    Entry::described::<protocols::sharding::Sharding>(),
    Entry::described::<protocols::chord::Chord>(),
    Entry::described::<protocols::gossip::Gossip>(),
    Entry::described::<protocols::zab::Zab>(),
    Entry::described::<protocols::redis::RedisReplication>(),
    Entry::described::<protocols::redis::RedisSentinel>(),
    Entry::described::<protocols::redis::RedisCluster>(),
    Entry::described::<protocols::locks::Locks>(),
    #[cfg(all(feature = "cli", unix))]
    Entry { build: crate::external::build, ..Entry::described::<crate::external::External>() },
];

/// Each protocol compiles the engine once more, and unit tests need only these.
const OF_UNIT_TESTS: &[Entry] =
    &[Entry::described::<protocols::raft::Raft>(), Entry::described::<protocols::quorum::Quorum>()];

const PROTOCOLS: &[Entry] = if cfg!(test) { OF_UNIT_TESTS } else { INCLUDED };

/// True if the engine of the player has this protocol.
pub(crate) fn runs_in_browser(name: &str) -> bool {
    name != crate::file::EXTERNAL && PROTOCOLS.iter().any(|entry| entry.name == name)
}

/// The protocol called `name`.
pub fn find(name: &str) -> Option<&'static Entry> {
    ALL.iter().find(|entry| entry.name == name)
}
