//! The messages between clients, coordinators and participants.

use std::sync::Arc;

use sim_engine::{Key, Meaning, OpId, Operation};

use crate::atomic_commit::state::{Decision, Plan, Txn};
use crate::kit::{self, message_bytes, without};

/// A message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
#[message(bytes = 24)]
pub enum Message {
    /// A client requests a transaction.
    /// `incarnation` is that of the coordinator, as the client knew it when it first sent this
    /// request. A later incarnation may have lost the transaction.
    #[message(label = operation, bytes = 64)]
    Begin { op: OpId, operation: Operation, incarnation: u32 },
    /// The outcome of a transaction, for the client, with the incarnation of the coordinator.
    #[message(label = result.label())]
    Outcome { op: OpId, result: TxnResult, incarnation: u32 },
    /// A client reads one key.
    #[message(label = "read {key}")]
    Read { op: OpId, key: Key },
    /// The reply to a read.
    #[message(label = value.map_or_else(|| "nothing".to_owned(), |value| value.to_string()))]
    Value { op: OpId, value: Option<i64> },
    /// The first phase of two-phase commit: prepare and vote.
    #[message(label = "PREPARE", epoch = OPEN, bytes = bytes(it))]
    Prepare(Arc<Plan>),
    /// The first phase of three-phase commit: vote.
    #[message(label = "CAN COMMIT?", epoch = OPEN, bytes = bytes(it))]
    CanCommit(Arc<Plan>),
    /// The vote of a participant.
    #[message(label = vote.label_and_color().0, epoch = vote.label_and_color().1)]
    Vote { txn: Txn, vote: Vote },
    /// The second phase of three-phase commit: all have voted yes. Contains the plan for
    /// participants that have no record yet.
    #[message(label = "PRE-COMMIT", epoch = COMMIT, bytes = bytes(it))]
    PreCommit(Arc<Plan>),
    /// A request to join an abort quorum.
    #[message(label = "PRE-ABORT", epoch = ABORT)]
    PreAbort(Txn),
    /// The reply to a pre-commit or pre-abort. `done` is false if the participant cannot do it.
    #[message(label = if *done { "ack" } else { "cannot" }, epoch = color(*to))]
    #[message(means = done.then_some(Meaning::Acknowledgment))]
    PreAck { txn: Txn, to: Decision, done: bool },
    /// The decision to commit.
    #[message(label = "COMMIT", epoch = COMMIT)]
    Commit(Txn),
    /// The decision to abort.
    #[message(label = "ABORT", epoch = ABORT)]
    Abort(Txn),
    /// The acknowledgement of a decision.
    #[message(label = "ack")]
    #[message(means = Meaning::Acknowledgment)]
    Ack(Txn),
    /// A request for the state of a transaction. Contains the plan for nodes without a record of
    /// it. `leads` is true if the sender takes over from the coordinator.
    #[message(label = "decision?", epoch = IN_DOUBT)]
    Inquire { plan: Arc<Plan>, leads: bool },
    /// The reply to an inquiry.
    #[message(label = state.label_and_color().0, epoch = state.label_and_color().1)]
    State { txn: Txn, state: State },
    /// A transaction waits for a lock.
    #[message(label = "{waiter} waits for {holder}")]
    Waits { waiter: Txn, holder: Txn },
    /// To the last agent: decide; all others have voted yes.
    #[message(label = "DECIDE", epoch = OPEN, bytes = bytes(it))]
    Decide(Arc<Plan>),
    /// The decision of the last agent, with the value for the client if it commits.
    #[message(label = decision.to_string().to_uppercase(), epoch = color(*decision))]
    Decided { txn: Txn, decision: Decision, value: Option<i64> },
}

/// A vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Vote {
    /// Yes, with the value for the client.
    Yes(Option<i64>),
    /// Read-only: no part in the second phase. With the value that was read.
    Read(Option<i64>),
    /// No, with the reason.
    No(&'static str),
}

/// The reason for the abort of a request that names an earlier incarnation of its coordinator.
pub(super) const RESTARTED: &str = "the coordinator restarted";

/// The outcome of a transaction for its client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum TxnResult {
    /// Committed, with the value that was read or written.
    Committed(Option<i64>),
    /// Aborted, with the reason.
    Aborted(&'static str),
}

/// The state of a transaction at a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum State {
    /// The decision is known.
    Decided(Decision),
    /// It has voted yes (Skeen's w).
    Uncertain,
    /// It is pre-committed: all have voted yes (Skeen's p).
    PreCommitted,
    /// It has joined an abort quorum.
    PreAborted,
    /// It was down since its vote and may have missed the decision.
    Recovering,
}

impl Message {
    /// The message for a decision.
    pub(super) const fn decision(txn: Txn, decision: Decision) -> Self {
        match decision {
            Decision::Commit => Self::Commit(txn),
            Decision::Abort => Self::Abort(txn),
        }
    }
}

/// The message kinds of two-phase commit.
pub(super) const KINDS_2: &[&str] =
    &without::<14>(Message::KINDS, &["CanCommit", "PreCommit", "PreAbort", "PreAck"]);

/// The message kinds of three-phase commit.
pub(super) const KINDS_3: &[&str] =
    &without::<15>(Message::KINDS, &["Prepare", "Decide", "Decided"]);

// The colors of messages, by the state that they report.
const OPEN: u64 = 1;
const IN_DOUBT: u64 = 2;
const COMMIT: u64 = 3;
const ABORT: u64 = 4;

/// The color of a decision.
pub(super) const fn color(decision: Decision) -> u64 {
    match decision {
        Decision::Commit => COMMIT,
        Decision::Abort => ABORT,
    }
}

fn bytes(plan: &Plan) -> u32 {
    message_bytes(32, plan.branches.len(), 32)
}

impl TxnResult {
    fn label(self) -> String {
        match self {
            Self::Committed(value) => value.map_or_else(|| "ok".to_owned(), |it| it.to_string()),
            Self::Aborted(_) => "aborted".to_owned(),
        }
    }
}

impl Vote {
    const fn label_and_color(self) -> (&'static str, u64) {
        match self {
            Self::Yes(_) => ("yes", IN_DOUBT),
            Self::Read(_) => ("read-only", IN_DOUBT),
            Self::No(_) => ("no", ABORT),
        }
    }
}

impl State {
    const fn label_and_color(self) -> (&'static str, u64) {
        match self {
            Self::Decided(Decision::Commit) => ("committed", COMMIT),
            Self::Decided(Decision::Abort) => ("aborted", ABORT),
            Self::Uncertain => ("uncertain", IN_DOUBT),
            Self::PreCommitted => ("pre-committed", COMMIT),
            Self::PreAborted => ("pre-aborted", ABORT),
            Self::Recovering => ("recovering", IN_DOUBT),
        }
    }
}
