//! What the checkers of transactions and of logs share: outcomes and anomalies.

use std::fmt;

/// How a request ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Completion {
    /// It took effect and was answered at this time.
    Ok(u64),
    /// It did not take effect and never will.
    Failed,
    /// It may take effect at any time after its invocation, or never.
    Unknown,
}

impl Completion {
    /// Returns the time of a successful answer.
    pub(crate) fn acknowledged(self) -> Option<u64> {
        match self {
            Self::Ok(time) => Some(time),
            Self::Failed | Self::Unknown => None,
        }
    }
}

/// Proof that a history violates a guarantee.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Anomaly {
    /// The name in Jepsen's reports, such as `G1a` or `lost-write`.
    pub name: &'static str,
    /// One sentence without a period. `T3` is the transaction with index 3.
    pub message: String,
    /// Indices into the history, in the order of the message.
    pub witnesses: Vec<usize>,
}

impl Anomaly {
    pub(crate) fn new(name: &'static str, witnesses: &[usize], message: String) -> Self {
        Self { name, message, witnesses: witnesses.to_vec() }
    }
}

impl fmt::Display for Anomaly {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.name, self.message)
    }
}

impl std::error::Error for Anomaly {}
