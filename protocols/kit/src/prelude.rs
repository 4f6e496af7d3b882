//! The names that a small protocol needs, except for the derives.

pub use history_checkers::Model;
pub use sim_engine::{
    Event, EventId, Invariant, InvariantInfo, InvariantKind, Key, Lexicon, Look, Meaning, Mutant,
    MutantClass, MutantInfo, Never, NodeId, NodeView, Operation, Protocol, Reply, RoleClass, Row,
    Standing, Violation,
};

pub use super::{
    Answer, Checked, ClientOptions, ClientTimer, ClientTimes, Cx, EventOf, FactInvariant,
    LINEARIZABILITY, LinearizableHistory, Machine, Only, Out, READ, REFUSALS, Request, Response,
    Role, Saved, Servers, Service, ServiceNode, WRITE, each_fact,
};
