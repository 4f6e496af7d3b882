//! The protocols of this program.

use std::sync::{LazyLock, OnceLock};

pub use partitura::Entry;
use partitura::Registry;
use partitura::run::build_with;
use protocols::compiled::Compiled;
use schemars::JsonSchema;
use sim_engine::{Durable, Node};

use crate::catalog;

/// Every protocol, in the order of lists. Those of examples come last.
pub static ALL: LazyLock<Vec<Entry>> =
    LazyLock::new(|| PROTOCOLS.iter().chain(ADDED.get().into_iter().flatten()).copied().collect());

static ADDED: OnceLock<Vec<Entry>> = OnceLock::new();

/// The protocols of [`ALL`] and the scenarios of the catalog.
pub fn shipped() -> &'static Registry {
    // A page brings its scenario: the catalog would only enlarge the engine of the player.
    const CATALOG: &[catalog::CatalogEntry] = if cfg!(player_engine) { &[] } else { catalog::ALL };
    static SHIPPED: LazyLock<Registry> = LazyLock::new(|| Registry::of(&ALL, CATALOG));
    &SHIPPED
}

/// Adds protocols. Has an effect only once, before the first use of the list.
pub(crate) fn add(protocols: &[Entry]) {
    ADDED.get_or_init(|| protocols.to_vec());
}

/// The protocols of this program.
const PROTOCOLS: &[Entry] = &[
    entry::<protocols::raft::Raft>(),
    entry::<protocols::multi_raft::MultiRaft>(),
    entry::<protocols::paxos::Paxos>(),
    entry::<protocols::paxos::MultiPaxos>(),
    entry::<protocols::atomic_commit::TwoPhaseCommit>(),
    entry::<protocols::atomic_commit::ThreePhaseCommit>(),
    entry::<protocols::quorum::Quorum>(),
    entry::<protocols::quorum_primary::QuorumPrimary>(),
    entry::<protocols::dynamo::Dynamo>(),
    entry::<protocols::primary_backup::PrimaryBackup>(),
    entry::<protocols::lease::Lease>(),
    entry::<protocols::sharding::Sharding>(),
    entry::<protocols::chord::Chord>(),
    entry::<protocols::gossip::Gossip>(),
    entry::<protocols::zab::Zab>(),
    entry::<protocols::redis::RedisReplication>(),
    entry::<protocols::redis::RedisSentinel>(),
    entry::<protocols::redis::RedisCluster>(),
    entry::<protocols::elasticsearch::Elasticsearch>(),
    entry::<protocols::locks::Locks>(),
    entry::<protocols::kafka::Kafka>(),
    #[cfg(all(feature = "cli", unix))]
    Entry { build: crate::external::build, ..Entry::described::<crate::external::External>() },
];

/// The entry of a shipped protocol.
const fn entry<P: Compiled + 'static>() -> Entry
where
    <P::Node as Node>::Config: JsonSchema,
    <P::Node as Node>::Role: JsonSchema,
    <P::Node as Node>::Admin: JsonSchema,
    <<P::Node as Node>::Durable as Durable>::Initial: JsonSchema,
{
    Entry {
        build: |draft| build_with::<P>(draft, Box::new(P::execute), |_, _| {}),
        ..Entry::described::<P>()
    }
}

/// True if the engine of the player has this protocol.
pub(crate) fn runs_in_browser(name: &str) -> bool {
    name != partitura::file::EXTERNAL && PROTOCOLS.iter().any(|entry| entry.name == name)
}

/// The protocol called `name`.
pub fn find(name: &str) -> Option<&'static Entry> {
    ALL.iter().find(|entry| entry.name == name)
}
