//! The log and the content of its entries.

use std::fmt;
use std::sync::Arc;

use sim_engine::Operation;

use super::membership::Membership;
use crate::kit;

pub use crate::kit::LogStart;

/// A log entry.
pub type Entry = kit::Entry<Payload>;
/// The log of a server.
pub type Log = kit::Log<Payload>;

/// The content of an entry.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Payload {
    /// No operation: the first entry of a new leader (section 8).
    Noop,
    /// A client command. Retries have the same `(session, seq)`.
    Command {
        /// The client's session.
        session: u64,
        /// The sequence number in the session.
        seq: u64,
        /// The operation.
        operation: Operation,
    },
    /// A new configuration (dissertation, chapter 4).
    Members(Arc<Membership>),
}

impl fmt::Display for Payload {
    /// The short form in a figure's log: `x=2`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Noop => f.write_str("no-op"),
            Self::Command { operation: Operation::Write { key, value }, .. } => {
                write!(f, "{key}={value}")
            }
            Self::Command { operation: Operation::Increment { key }, .. } => write!(f, "{key}+1"),
            Self::Command { operation: Operation::Append { key, value }, .. } => {
                write!(f, "{key}+{value}")
            }
            Self::Command { operation, .. } => operation.fmt(f),
            Self::Members(members) => f.write_str(&members.label()),
        }
    }
}
