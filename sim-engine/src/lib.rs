//! The deterministic discrete-event simulation engine of Partitura.
//!
//! A run is a pure function of a scenario and a seed. A single-threaded event loop drives the
//! nodes, which are state machines, through a simulated network and a list of faults. It checks
//! invariants and records a trace that can be replayed and drawn.
//!
//! This crate is internal and can change in any release. To model a protocol, use the names that
//! `partitura::sim_engine` re-exports.
//!
//! # Overview
//!
//! - [`Node`] is the trait that a protocol implements: an [`Event`] in, an ordered list of
//!   [`Effects`] out.
//! - [`Spec`] describes a run: a [`NodeList`], settings, a network, [`Step`]s, client operations.
//! - [`Simulation`] executes a run and returns an [`Outcome`] and, if requested, a [`Trace`].
//! - [`Invariant`] is a condition that must hold; a [`Violation`] names the events that show it.
//! - [`Fault`] is everything that can be injected; [`Chaos`] generates random fault schedules.
//! - [`embed`] runs one node inside another.
//! - [`script`] tests a protocol step by step with recorded text.
//! - [`Protocol`] lists the names that scenarios and figures use.
//! - [`Meaning`] declares what a fact, a message, a timer or a state means to figures.
//!
//! # Event loop
//!
//! Events are processed in the order of their time; events of the same time keep the order in
//! which they were scheduled. For each event the engine
//!
//! 1. drops or postpones it if a fault requires that,
//! 2. calls [`Node::step`] and executes its effects in order,
//! 3. checks the invariants,
//! 4. adds the event to the [`Digest`] and to the trace.
//!
//! Time is counted in nanoseconds as `u64`. Floating-point numbers are not used.
//!
//! The engine contains no protocol, performs no I/O and starts no thread.

mod conditions;
mod digest;
mod engine;
mod fixed_point;
mod id;
mod network;
mod protocol;
mod rate;
mod rng;
mod scenario;
mod testing;
mod time;
mod trace;
#[doc(hidden)]
pub mod vec_map;

pub use conditions::{Delay, DiskSpec, Link};
pub use digest::{Digest, DigestHasher};
pub use engine::Simulation;
pub use engine::{Branch, BranchEnd};
pub use id::{EventId, NodeId, OpId, Ticket};
pub use network::{Filter, FilterAction, Room, RoomLink, Topology};
pub use protocol::invariants::{
    Delivery, End, Excuse, Invariant, Look, MachineTimes, Moment, Phase, Reads, Recovery,
    Violation, Window,
};
pub use protocol::node::{
    Admin, Caption, Cell, ClientCommand, CustomOperation, Data, Detail, Dialer, Disconnection,
    DiskError, Durable, Effect, Effects, Ended, Ending, Event, Evidence, Fact, FactSpan, FactView,
    Force, Health, History, InitialWrite, Key, LedShards, Lexicon, LinkId, LinkView, Mark, Meaning,
    Mutant, Never, Node, NodeList, NodeSpec, NodeView, Operation, OperationCounts, OperationRecord,
    Outage, Payload, Port, Released, Reply, Role, RoleClass, Row, Span, Standing, StepContext,
    Timer, TimerSetting, TimerSlot, Tone, Topics, Variables, Wait, WaitKind,
};
pub use protocol::node::{
    Epilogue, EpilogueNotes, HoldUntil, Interception, Interference, Occasion, OccasionKind,
    Question,
};
pub use protocol::{
    EdgeBy, Exemption, Extras, InvariantInfo, InvariantKind, Limit, MutantClass, MutantInfo,
    Protocol, Recorded, RecordedEdge, RecordedNode, Replay, SURVIVED, Setting, SetupError,
    SetupPart, Spelling, Spellings, StoryEvent, Strict, Unit, UsualStory, embedding as embed,
};
pub use rate::PerMillion;
pub use rng::{Rng, RngPurpose};
pub use scenario::faults::{ChaosKind, Fault};
pub use scenario::{
    Action, Chaos, Condition, Direct, KindOptions, Occurrence, PlannedOperation, Rate, Release,
    Repeat, RunOptions, Selector, Spec, Step, TimerLimit, Trigger, faults, nodes_named,
};
pub use testing::{NodeHarness, script};
pub use time::{Duration, Instant};
pub use trace::{
    CauseEdge, CauseGraph, Chain, CrashCause, DropCause, EventKind, FaultCount, FaultView, How,
    Inconclusive, InvariantResult, Link as ChainLink, Measurements, MessageCounts, NodePart,
    Outcome, Recording, RunEnd, SelectorMatch, Status, Stopped, Trace, TraceEvent, Turmoil,
    ViolationRecord,
};
pub use vec_map::VecMap;
