//! The list of protocols. Only this module erases their types.

use std::sync::{LazyLock, OnceLock};

use schemars::JsonSchema;
use sim_engine::{Durable, Node, Protocol};

pub use super::protocol::Entry;

use super::protocol::Words;
use super::typed::build;

/// Every protocol, in the order of lists. Those of examples come last.
pub static ALL: LazyLock<Vec<Entry>> =
    LazyLock::new(|| PROTOCOLS.iter().chain(ADDED.get().into_iter().flatten()).copied().collect());

static ADDED: OnceLock<Vec<Entry>> = OnceLock::new();

/// Adds protocols. Has an effect only once, before the first use of the list.
pub(crate) fn add(protocols: &[Entry]) {
    ADDED.get_or_init(|| protocols.to_vec());
}

/// The protocols of this program.
const INCLUDED: &[Entry] = &[
    described::<protocols::raft::Raft>(),
    described::<protocols::multi_raft::MultiRaft>(),
    described::<protocols::paxos::Paxos>(),
    described::<protocols::paxos::MultiPaxos>(),
    described::<protocols::atomic_commit::TwoPhaseCommit>(),
    described::<protocols::atomic_commit::ThreePhaseCommit>(),
    described::<protocols::quorum::Quorum>(),
    described::<protocols::quorum_primary::QuorumPrimary>(),
    described::<protocols::dynamo::Dynamo>(),
    described::<protocols::primary_backup::PrimaryBackup>(),
    described::<protocols::lease::Lease>(),
    described::<protocols::sharding::Sharding>(),
    described::<protocols::chord::Chord>(),
    described::<protocols::gossip::Gossip>(),
    described::<protocols::zab::Zab>(),
    described::<protocols::redis::RedisReplication>(),
    described::<protocols::redis::RedisSentinel>(),
    described::<protocols::redis::RedisCluster>(),
    described::<protocols::locks::Locks>(),
    #[cfg(all(feature = "cli", unix))]
    Entry { build: super::programs::build, ..described::<crate::external::External>() },
];

/// Each protocol compiles the engine once more, and unit tests need only these.
const OF_UNIT_TESTS: &[Entry] = &[
    described::<protocols::raft::Raft>(),
    described::<protocols::quorum::Quorum>(),
    #[cfg(test)]
    Entry::of::<crate::fake::Fake>(),
];

const PROTOCOLS: &[Entry] = if cfg!(test) { OF_UNIT_TESTS } else { INCLUDED };

impl Entry {
    /// The entry of a protocol.
    pub const fn of<P: Protocol + 'static>() -> Self {
        Self {
            name: P::NAME,
            about: P::ABOUT,
            invariants: P::INVARIANTS,
            refusals: P::REFUSALS,
            mutants: P::MUTANTS,
            facts: P::FACTS,
            detail_names: <<P::Node as Node>::Fact as sim_engine::Fact>::detail_names,
            messages: P::MESSAGES,
            timers: P::TIMERS,
            roles: P::ROLES,
            recorded: P::RECORDED,
            settings: P::SETTINGS,
            commands: P::COMMANDS,
            survives: P::SURVIVES,
            build: build::<P>,
            words: None,
        }
    }
}

/// The entry of a protocol that describes its types in the schema.
const fn described<P: Protocol + 'static>() -> Entry
where
    <P::Node as Node>::Config: JsonSchema,
    <P::Node as Node>::Role: JsonSchema,
    <P::Node as Node>::Admin: JsonSchema,
    <<P::Node as Node>::Durable as Durable>::Initial: JsonSchema,
{
    // The schema would only enlarge the engine of the player.
    let words = if cfg!(target_family = "wasm") { None } else { Some(Words::of::<P>()) };
    Entry { words, ..Entry::of::<P>() }
}

/// True if the engine of the player has this protocol.
pub(crate) fn runs_in_browser(name: &str) -> bool {
    name != crate::file::EXTERNAL && PROTOCOLS.iter().any(|entry| entry.name == name)
}

/// The protocol called `name`.
pub fn find(name: &str) -> Option<&'static Entry> {
    ALL.iter().find(|entry| entry.name == name)
}
