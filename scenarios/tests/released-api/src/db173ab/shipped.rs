//! The shipped protocols and the parts of the kit, under their paths.

pub use protocols::kit::{
    APPEND, CAS, Client, ClientMessage, ClientSettings, ClientTimers, Connection, DISKLESS_FAULTS,
    Durability, ElectionSafety, Entry, INCREMENT, InitialStore, LOCKS, LeaderCompleteness,
    LeaseTerm, Log, LogStart, Milestone, Next, Pending, REGULARITY, REQUESTS_ANSWERED, Record,
    Recovers, RecoveryInvariant, RecoveryWatch, RegularHistory, Replicated, RequestId,
    RequestsAnswered, Round, Router, Sessions, StateDigest, StateMachineSafety, Store, TRANSFER,
    ToDetail, boxed, bug, check_clients, check_count, check_interval, client_history,
    connection_fault, count, each_recovery, impairment, joined, liveness, message_bytes,
    node_fault, of_kind, only_node, quorum, reply_limit, round_trip, safety, sample, script_node,
    script_nodes, script_nodes_with, servers, slow_operations, to_u64, too_slow, uniform_hash,
    unsettled, with_clients, without, wrapped,
};
pub use sim_engine::{embed, faults, script};

use protocols::kit::{Only, READ, Service, WRITE};
use protocols::redis::{Instance, RedisNode};
use sim_engine::{ClientCommand, Event, OpId, Operation, Protocol};

pub const NAMES: [&str; 19] = [
    protocols::raft::Raft::NAME,
    protocols::multi_raft::MultiRaft::NAME,
    protocols::paxos::Paxos::NAME,
    protocols::paxos::MultiPaxos::NAME,
    protocols::atomic_commit::TwoPhaseCommit::NAME,
    protocols::atomic_commit::ThreePhaseCommit::NAME,
    protocols::quorum::Quorum::NAME,
    protocols::quorum_primary::QuorumPrimary::NAME,
    protocols::dynamo::Dynamo::NAME,
    protocols::primary_backup::PrimaryBackup::NAME,
    protocols::lease::Lease::NAME,
    protocols::sharding::Sharding::NAME,
    protocols::chord::Chord::NAME,
    protocols::gossip::Gossip::NAME,
    protocols::zab::Zab::NAME,
    protocols::redis::RedisReplication::NAME,
    protocols::redis::RedisSentinel::NAME,
    protocols::redis::RedisCluster::NAME,
    protocols::locks::Locks::NAME,
];

pub type RedisCommand = Only<{ READ | WRITE | CAS | INCREMENT | LOCKS }>;

pub fn redis_command(operation: &Operation) -> Option<<Instance as Service>::Command> {
    RedisCommand::from_operation(operation)
}

pub fn redis_event(op: OpId, command: RedisCommand) -> Event<RedisNode> {
    Event::Command { op, command }
}
