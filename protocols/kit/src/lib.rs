//! Parts that protocols share. `partitura::kit` and `protocols::kit` contain them, together with
//! the derives `Fact`, `Message`, `Settings` and `Timer`.
//!
//! - [`Service`] is what a protocol implements for its servers. [`ServiceNode`] adds the clients
//!   and is the node type of the protocol.
//! - [`Client`] executes client operations: one at a time, with retries and a timeout. A [`Router`]
//!   selects the servers; [`Servers`] tries them in turn and follows redirects. [`Round`] counts
//!   the replies of several servers to one request.
//! - [`Connection`] keeps a link to a peer. [`LeaseTerm`] computes when a lease ends.
//! - [`Store`] and [`Sessions`] are the state machine of a replicated log, [`Log`] is that log, and
//!   [`quorum`] counts votes and copies.
//! - [`each_fact`] makes an invariant of a condition on facts. [`LinearizableHistory`] checks what
//!   clients observed, and [`RegularHistory`] a weaker consistency. [`RequestsAnswered`] is a
//!   liveness property. [`Replicated`] says what the facts of a protocol mean, for the invariants
//!   of every replicated log. [`each_recovery`] checks a condition when a recovery ends.
//!   [`LostWrites`] counts the acknowledged writes that are gone.
//! - [`time_bounds`] computes how long progress takes, for suspensions and the time of a recovery.

mod client;
mod connection;
mod detail;
mod durable;
mod invariants;
mod lease;
mod log;
mod numbers;
pub mod prelude;
pub mod quorum;
mod request;
mod role;
mod round;
mod router;
mod script;
mod service;
mod settings;
mod setup;
mod small_quorums;
mod store;
pub mod time_bounds;
mod waits;

pub use client::{Client, Pending};
pub use connection::Connection;
pub use detail::{ListToDetail, ToDetail, count, joined, without};
pub use durable::{InitialStore, Saved};
pub use invariants::{
    Checked, DISKLESS_FAULTS, Durability, ElectionSafety, FactInvariant, LINEARIZABILITY,
    LeaderCompleteness, LinearizableHistory, LostWrites, Milestone, OPERATIONS_SUCCEED,
    OperationsSucceed, Precondition, REGULARITY, REQUESTS_ANSWERED, RecoveringService, Recovers,
    RecoveryInvariant, RecoveryWatch, RegularHistory, Replicated, ReplicatedService,
    RequestsAnswered, StateMachineSafety, boxed, bug, client_history, conditional,
    connection_fault, copyable, copyable_fact, copyable_recovery, each_fact, each_recovery,
    impairment, left_behind, liveness, lost_contact, node_fault, outside_disturbance,
    partial_connection, remaining, reply_limit, round_trip, safety, too_many_lost, too_slow,
    unsettled, with_clients,
};
pub use lease::LeaseTerm;
pub use log::{Entry, Log, LogStart};
pub use numbers::{check_interval, sample, to_u64, uniform_hash, wrapped};
pub use request::{
    APPEND, Answer, CAS, ClientMessage, ClientTimer, ClientTimers, INCREMENT, LOCKS, Only, READ,
    Request, RequestId, Response, TRANSFER, WRITE, message_bytes,
};
pub use role::{ClientOptions, ClientSettings, ClientTimes, Role, servers};
pub use round::Round;
pub use router::{Next, Router, Servers};
pub use script::{script_node, script_nodes, script_nodes_with};
pub use service::{Cx, EventOf, Out, Service, ServiceNode};
pub use setup::{check_clients, of_kind, only_node};
#[doc(hidden)]
pub use small_quorums::with_quorum_sizes;
pub use store::{Machine, REFUSALS, Record, Sessions, StateDigest, Store};
pub use waits::{lack_of_voters, name_setting, wait_for_connection, wait_for_reply, wait_to_retry};

// For the code of the derive `Settings`.
#[doc(hidden)]
pub use settings::{Quantity, check_option, check_positive, check_range, joined_options};

// Derived code names the engine through this crate, so its user needs no dependency on it.
#[doc(hidden)]
pub use sim_engine as __engine;
