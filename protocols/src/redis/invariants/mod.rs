//! The invariants.
//!
//! Redis guarantees that a replica has the data of its master at some earlier offset. It does not
//! guarantee [`AcknowledgedWrites`]: a master replies before its replicas have a write.

mod acknowledged;
mod answers;
mod catch_up;
mod commands;
mod data;
mod failover;
mod histories;
mod holder;
mod lag;
mod losses;
mod moves;
mod offsets;
mod prefix;
mod replies;
pub(super) mod service;
mod synchronization;
mod wait;

pub use acknowledged::AcknowledgedWrites;
pub use catch_up::ReplicasCatchUp;
pub(super) use catch_up::server_fault;
pub(super) use commands::{COMMANDS_TAKE_EFFECT, CommandsTakeEffect};
pub use data::EqualData;
pub use lag::BoundedLag;
pub use offsets::OffsetMonotonicity;
pub use prefix::ReplicationPrefix;
pub(super) use service::config_of;
pub use synchronization::{NoNeedlessFullSync, NoSyncWithoutMaster};

use std::borrow::Cow;

use sim_engine::{EventId, Invariant, InvariantInfo, InvariantKind, Look, NodeId};

pub(super) use super::evidence::catch_up::{CRON, SNAPSHOT_MIN, snapshot_time, time_to_catch_up};
pub(super) use super::evidence::server;
use super::evidence::{closed_links, overflowed_replicas};
use super::known_limits::overflows::Overflows;
use super::server::Server;
use super::{RedisConfig, RedisNode};
use crate::invariant_table::{Row, create_all, descriptions};
use crate::kit::{
    OPERATIONS_SUCCEED, OperationsSucceed, REQUESTS_ANSWERED, RequestsAnswered, conditional,
    each_recovery, liveness, safety,
};

pub(super) const ACKNOWLEDGED_WRITES: InvariantInfo = InvariantInfo {
    name: "acknowledged-writes-survive",
    kind: InvariantKind::Safety,
    statement: "a write that a client or an administrator saw succeed is in the history of a \
                running server at the end, apart from a replaced master and its replicas; Redis \
                does not guarantee it after a failure, a failover or a full synchronization",
    short: "acknowledged writes survive",
};

const EQUAL_DATA: InvariantInfo = safety(
    "equal-offset-equal-data",
    "same ID and offset: same data",
    "servers with the same replication ID and offset have the same data",
);
const REPLICATION_PREFIX: InvariantInfo = safety(
    "replication-prefix",
    "replicas have a prefix of the stream",
    "a replica has executed a prefix of the stream of its master",
);
const OFFSET_MONOTONICITY: InvariantInfo = safety(
    "offset-monotonicity",
    "offsets only increase",
    "the offset of a server decreases only when it loads a snapshot",
);
const BOUNDED_LAG: InvariantInfo = safety(
    "bounded-replica-lag",
    "no writes without recent replicas",
    "a master with min-replicas-to-write refuses writes 1 s after too many replicas exceed \
     min-replicas-max-lag",
);
const REPLICAS_CATCH_UP: InvariantInfo = liveness(
    "replicas-catch-up",
    "replicas catch up after recovery",
    "replicas receive the stream of their masters after a recovery",
);

/// The invariants of replication, which Sentinel checks as well.
pub(super) const REPLICATION: &[Row<RedisNode>] = &[
    Row::of::<EqualData>(EQUAL_DATA),
    Row::of::<ReplicationPrefix>(REPLICATION_PREFIX),
    Row::of::<OffsetMonotonicity>(OFFSET_MONOTONICITY),
    Row::of_facts::<NoNeedlessFullSync>(),
    Row::of_facts::<NoSyncWithoutMaster>(),
    Row::of::<BoundedLag>(BOUNDED_LAG),
    Row::of::<wait::WaitReplies>(wait::WAIT_MEANS_EXECUTED),
    Row::of::<AcknowledgedWrites>(ACKNOWLEDGED_WRITES),
    Row::new(REPLICAS_CATCH_UP, || {
        conditional::<_, Overflows>(each_recovery::<_, ReplicasCatchUp>())
    }),
    Row::of::<CommandsTakeEffect>(COMMANDS_TAKE_EFFECT),
];

/// The invariants about clients, for a system in which only commands change roles.
const CLIENTS: &[Row<RedisNode>] = &[
    Row::of::<RequestsAnswered<RedisNode>>(REQUESTS_ANSWERED),
    Row::of::<OperationsSucceed<RedisNode>>(OPERATIONS_SUCCEED),
    Row::of::<replies::RepliesFitCommands>(replies::REPLIES_FIT_COMMANDS),
];

/// The descriptions of the invariants of replication.
pub const INFO: &[InvariantInfo] = descriptions!(REPLICATION);

/// The same, followed by the descriptions of the invariants about clients.
pub(super) const WITH_CLIENTS: &[InvariantInfo] = descriptions!(REPLICATION, CLIENTS);

/// Creates the invariants of replication for a run.
pub fn all() -> Vec<Box<dyn Invariant<RedisNode>>> {
    create_all(&[REPLICATION])
}

/// Creates the invariants of [`WITH_CLIENTS`].
pub(super) fn with_clients() -> Vec<Box<dyn Invariant<RedisNode>>> {
    create_all(&[REPLICATION, CLIENTS])
}

/// Returns the server that processed the step.
fn stepped<'a>(look: &Look<'a, RedisNode>) -> Option<&'a Server> {
    server(look.memory(look.node))
}

/// Returns the settings of the node that processed the step.
pub(super) fn own_config<'a>(look: &Look<'a, RedisNode>) -> Cow<'a, RedisConfig> {
    let system = look.config();
    match look.memory(look.node).and_then(RedisNode::server) {
        Some(instance) => Cow::Borrowed(instance.own_config().map_or(system, AsRef::as_ref)),
        None => Cow::Owned(system.of_node(&look.node_list().node_spec(look.node).role, None)),
    }
}

/// Returns the value for a node in a list that grows as needed.
#[inline]
pub(super) fn slot<T: Default + Clone>(list: &mut Vec<T>, node: NodeId) -> &mut T {
    if list.len() <= node.index() {
        grow(list, node);
    }
    &mut list[node.index()]
}

/// Invariants look up a slot several times in each step, so the rare case stays out of line.
#[cold]
#[inline(never)]
fn grow<T: Default + Clone>(list: &mut Vec<T>, node: NodeId) {
    list.resize(node.index() + 1, T::default());
}

/// Returns `true` if an effect has waited for the disk. The memory of its node is then that of a
/// later step, and does not show why the node decided so.
pub(super) fn has_waited(look: &Look<'_, RedisNode>, effect: EventId) -> bool {
    look.released.iter().any(|it| it.id == effect && it.cause != look.event)
}

/// Returns the server in the state in which it emitted a fact.
fn emitter<'a>(look: &Look<'a, RedisNode>, fact: EventId) -> Option<&'a Server> {
    if has_waited(look, fact) { None } else { stepped(look) }
}
