//! What a run leaves behind: events, their causes, an outcome.

mod causes;
mod chain;
mod events;
mod internals;
mod meanings;
mod outages;
mod outcome;
mod outline;
mod recorder;

pub use crate::protocol::node::Turmoil;
pub use causes::{CauseEdge, CauseGraph};
pub use chain::{Chain, How, Link};
pub use events::{
    CrashCause, DropCause, EventKind, FaultView, NodePart, SelectorMatch, Trace, TraceEvent,
};
pub use outcome::{
    FaultCount, Inconclusive, InvariantResult, Measurements, MessageCounts, Outcome, RunEnd,
    Status, Stopped, ViolationRecord,
};
pub use recorder::Recording;
pub(crate) use recorder::Sink;
