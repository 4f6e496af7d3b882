//! The engine, compiled for each protocol.
//!
//! Generic code is compiled in the crate that calls it. Here the optimizer sees the event loop
//! together with the nodes, and the crates above need neither a copy nor much optimization.

use sim_engine::{Instant, Outcome, Protocol, Simulation, Spec, Trace};

/// A protocol whose engine is compiled in this crate.
pub trait Compiled: Protocol {
    /// Calls [`Simulation::execute`].
    fn execute(spec: Spec<Self::Node>, reseed: Option<(Instant, u64)>) -> (Outcome, Trace);
}

macro_rules! compile {
    ($($protocol:ty),* $(,)?) => {
        $(impl Compiled for $protocol {
            #[inline(never)]
            fn execute(spec: Spec<Self::Node>, reseed: Option<(Instant, u64)>) -> (Outcome, Trace) {
                Simulation::execute(spec, reseed)
            }
        })*
    };
}

compile![
    crate::raft::Raft,
    crate::multi_raft::MultiRaft,
    crate::paxos::Paxos,
    crate::paxos::MultiPaxos,
    crate::atomic_commit::TwoPhaseCommit,
    crate::atomic_commit::ThreePhaseCommit,
    crate::quorum::Quorum,
    crate::quorum_primary::QuorumPrimary,
    crate::dynamo::Dynamo,
    crate::primary_backup::PrimaryBackup,
    crate::lease::Lease,
    crate::sharding::Sharding,
    crate::chord::Chord,
    crate::gossip::Gossip,
    crate::zab::Zab,
    crate::redis::RedisReplication,
    crate::redis::RedisSentinel,
    crate::redis::RedisCluster,
    crate::elasticsearch::Elasticsearch,
    crate::locks::Locks,
    crate::kafka::Kafka,
];
