//! Requests of clients and the responses of servers.

use std::fmt;

use sim_engine::{ClientCommand, CustomOperation, Key, NodeId, Operation, Payload, Reply};

/// A request. Retries have the same session and number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Request {
    /// The session: unique to a client and its incarnation, so that an earlier command does not
    /// count as a retry.
    pub session: u64,
    /// The number of the operation in the session, from 1.
    pub seq: u64,
    /// The operation.
    pub operation: Operation,
}

/// Identifies a request, and the client that receives the response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct RequestId {
    /// The client.
    pub client: NodeId,
    /// The session of the client.
    pub session: u64,
    /// The number in the session.
    pub seq: u64,
}

/// The response to a request.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Response {
    /// The number of the request.
    pub seq: u64,
    /// The result.
    pub answer: Answer,
}

/// The result of a request.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Answer {
    /// The operation took effect, now or earlier.
    Applied(Reply),
    /// The operation has no effect and never will, for this reason.
    Refused(&'static str),
    /// Another server is responsible. Contains that server, if known.
    Redirect(Option<NodeId>),
    /// The operation may or may not take effect.
    Unknown(&'static str),
}

impl Request {
    /// Returns the identity of the request, received from `client`.
    pub const fn id(&self, client: NodeId) -> RequestId {
        RequestId { client, session: self.session, seq: self.seq }
    }

    /// Returns the key of the operation; for a transfer, the account to debit.
    ///
    /// # Panics
    ///
    /// Panics for a [custom](Only::custom) operation, whose keys only its protocol knows.
    pub const fn key(&self) -> Key {
        match self.operation {
            Operation::Read { key }
            | Operation::Write { key, .. }
            | Operation::Cas { key, .. }
            | Operation::Append { key, .. }
            | Operation::Increment { key }
            | Operation::Acquire { lock: key }
            | Operation::Release { lock: key }
            | Operation::Transfer { from: key, .. } => key,
            Operation::Custom(_) => panic!("a custom operation has no key"),
        }
    }

    /// Returns the response.
    pub const fn respond(&self, answer: Answer) -> Response {
        Response { seq: self.seq, answer }
    }
}

impl fmt::Display for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.operation.fmt(f)
    }
}

impl fmt::Display for Response {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.answer.fmt(f)
    }
}

impl fmt::Display for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Applied(reply) => reply.fmt(f),
            Self::Refused(_) => f.write_str("refused"),
            Self::Redirect(_) => f.write_str("not leader"),
            Self::Unknown(_) => f.write_str("unknown"),
        }
    }
}

/// Messages that contain requests and responses; the derive `Message` implements it.
pub trait ClientMessage: Payload {
    /// Creates the message of a client.
    fn request(request: Request) -> Self;
    /// Creates the message of a server.
    fn response(response: Response) -> Self;
    /// Returns the response in the message, if it is one.
    fn into_response(self) -> Option<Response>;
}

/// The size of a message with a header and `n` items of `each` bytes.
pub fn message_bytes(header: u32, n: usize, each: u32) -> u32 {
    u32::try_from(n).unwrap_or(u32::MAX).saturating_mul(each).saturating_add(header)
}

/// The timers of clients; the derive `Timer` implements it.
#[diagnostic::on_unimplemented(note = "a derived timer needs the variants `Retry` and `GiveUp`")]
pub trait ClientTimers: sim_engine::Timer {
    /// The client repeats its request.
    const RETRY: Self;
    /// The client gives up.
    const GIVE_UP: Self;
}

/// The timers of a protocol whose servers have none.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ClientTimer {
    /// The client repeats its request.
    Retry,
    /// The client gives up.
    GiveUp,
}

impl ClientTimer {
    /// The names of all timers.
    pub const NAMES: &'static [&'static str] = &["retry", "give-up"];
}

impl sim_engine::Timer for ClientTimer {
    const PLAIN: u16 = 2;

    fn slot(self) -> sim_engine::TimerSlot {
        match self {
            Self::Retry => sim_engine::TimerSlot::Plain(0),
            Self::GiveUp => sim_engine::TimerSlot::Plain(1),
        }
    }

    fn name(self) -> &'static str {
        match self {
            Self::Retry => "retry",
            Self::GiveUp => "give-up",
        }
    }

    fn named(name: &str) -> Option<Self> {
        [Self::Retry, Self::GiveUp].into_iter().find(|timer| timer.name() == name)
    }
}

impl ClientTimers for ClientTimer {
    const RETRY: Self = Self::Retry;
    const GIVE_UP: Self = Self::GiveUp;
}

/// Reads.
pub const READ: u8 = 1;
/// Writes.
pub const WRITE: u8 = 2;
/// Compare-and-set.
pub const CAS: u8 = 4;
/// Appends to lists.
pub const APPEND: u8 = 8;
/// Increments of counters.
pub const INCREMENT: u8 = 16;
/// Acquires and releases of locks.
pub const LOCKS: u8 = 32;
/// Transfers.
pub const TRANSFER: u8 = 64;

/// The commands of a protocol that supports some operations: `Only<{ READ | WRITE }>`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Only<const KINDS: u8>(Operation);

impl<const KINDS: u8> Only<KINDS> {
    /// Returns the command for a custom operation, which
    /// [`Service::command_for`](crate::Service::command_for) accepts besides the `KINDS`.
    pub const fn custom(operation: CustomOperation) -> Self {
        Self(Operation::Custom(operation))
    }
}

impl<const KINDS: u8> ClientCommand for Only<KINDS> {
    fn from_operation(operation: &Operation) -> Option<Self> {
        let kind = match operation {
            Operation::Read { .. } => READ,
            Operation::Write { .. } => WRITE,
            Operation::Cas { .. } => CAS,
            Operation::Append { .. } => APPEND,
            Operation::Increment { .. } => INCREMENT,
            Operation::Acquire { .. } | Operation::Release { .. } => LOCKS,
            Operation::Transfer { .. } => TRANSFER,
            Operation::Custom(_) => return None,
        };
        (KINDS & kind != 0).then_some(Self(*operation))
    }
}

impl<const KINDS: u8> From<Only<KINDS>> for Operation {
    fn from(Only(operation): Only<KINDS>) -> Self {
        operation
    }
}
