//! The two sides of a violation, as data.

use super::history::OperationRecord;
use super::meaning::Meaning;
use super::operation::Key;
use crate::id::{EventId, NodeId};

/// One of the two things that contradict each other in a violation.
///
/// An invariant returns both from [`meanings`](crate::Invariant::meanings), the one that completes
/// the violation last. The figure of a failure ends its lanes with them, and follows each back to
/// its origin. Without them, it takes the first and the last witness.
///
/// ```
/// use sim_engine::{EventId, Evidence, Meaning, NodeId};
///
/// let first = Evidence::new(NodeId::new(0), EventId(17), "commits T1");
/// let second = Evidence::new(NodeId::new(1), EventId(42), "aborts T1");
/// let meanings: Vec<Meaning> = vec![first.into(), second.into()];
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Evidence {
    /// The node.
    pub node: NodeId,
    /// One of its events.
    pub event: EventId,
    /// What the node has or does, in a few words and without its name. Empty for the event of a
    /// client's operation, which describes itself.
    pub value: String,
    /// The key and the value of the client's write that it is about.
    pub write: Option<(Key, i64)>,
}

impl Evidence {
    /// Returns what a node has or does in an event.
    pub fn new(node: NodeId, event: EventId, value: impl Into<String>) -> Self {
        Self { node, event, value: value.into(), write: None }
    }

    /// Returns a client's operation, with its result.
    pub fn of_operation(record: &OperationRecord) -> Self {
        Self::new(record.client, record.invoked, "")
    }

    /// Names the client's write that the value comes from. The figure shows its way to the node.
    #[must_use]
    pub fn about_write(self, key: Key, value: i64) -> Self {
        Self { write: Some((key, value)), ..self }
    }
}

impl From<Evidence> for Meaning {
    fn from(evidence: Evidence) -> Self {
        Self::Evidence(Box::new(evidence))
    }
}
