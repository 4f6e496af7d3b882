//! The Rust paths that the manual shows. This file only compiles as long as all of them exist.
//!
//! The example crates and `.ci/users` call their methods. The `store` example does the same for
//! `scenarios::cli::main_with` and `scenarios::registry::Entry`.

#![expect(unused_imports, reason = "naming a path is the test")]

use partitura::cluster::{
    Call, Cluster, Context, Crash, Draw, Key, Operation, Reply, Request, Server, TestError, World,
};
use partitura::kit::{
    Client, Connection, Durability, ElectionSafety, LeaderCompleteness, LeaseTerm, Log, LostWrites,
    OPERATIONS_SUCCEED, OperationsSucceed, Precondition, REQUESTS_ANSWERED, RecoveringService,
    RecoveryInvariant, RegularHistory, Replicated, ReplicatedService, RequestsAnswered, Round,
    Router, Sessions, Settings, StateMachineSafety, Store, ToDetail, boxed, conditional,
    each_recovery, impairment, quorum, safety, time_bounds,
};
use partitura::prelude::{
    Answer, Checked, ClientOptions, ClientTimer, ClientTimes, Cx, Duration, Event, EventId,
    EventOf, Fact as _, FactInvariant, Invariant, InvariantInfo, InvariantKind, Key as _,
    LINEARIZABILITY, Lexicon, LinearizableHistory, Look, Machine, Meaning, Message, Model, Mutant,
    MutantClass, MutantInfo, Never, NodeId, NodeView, Only, Operation as _, Out, Protocol as _,
    READ, REFUSALS, Registry as _, Reply as _, Request as _, Response, Role, RoleClass, Row, Saved,
    Servers, Service, ServiceNode, Standing, Test as _, TestError as _, Timer as _, Violation,
    WRITE, each_fact, servers,
};
use partitura::serde::Deserialize;
use partitura::sim_engine::{
    Durable, Evidence, Excuse, Extras, Fact as _, FactSpan, Limit, Mark, NodeSpec, Payload,
    Protocol as _, Recovery, Spellings, Timer as _, Topics, Unit, Wait, Window,
};
use partitura::{
    Entry, Problem, Registry, Scenario, Search, Test, TestError as _, history_checkers,
};
use partitura_tokio::fs::{File, read, rename};
use partitura_tokio::net::{TcpListener, TcpStream, UdpSocket};
use partitura_tokio::task::spawn_blocking;
use partitura_tokio::{
    Cluster as _, Disk, Key as _, Method, Node, Operation as _, Process, Record, Reply as _,
    Request as _, Responder, TestError as _, World as _, cluster, deterministic,
};
