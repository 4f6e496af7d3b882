//! The requests of a client for a key or a row, and their form in Redis and in SQL.

use sim_engine::{Duration, Instant, Key, NodeId};

use crate::redis::state::{Command, Reply, Value};

/// The value that identifies the owner of a key or a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Owner(pub(super) u64);

impl Owner {
    /// The id of the main thread of any client.
    pub(super) const THREAD: Self = Self(0);

    pub(super) fn of(value: Value) -> Self {
        Self(value.number.cast_unsigned())
    }

    /// The client that drew this nonce.
    pub(super) fn client(self) -> Option<NodeId> {
        if self == Self::THREAD {
            return None;
        }
        u16::try_from(self.0 >> 48).ok().map(NodeId::new)
    }
}

/// The key or the row at a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct StoredKey {
    /// The client that created it.
    pub(super) client: NodeId,
    pub(super) owner: Owner,
    /// The time of day at which it expires.
    pub(super) expires: Option<Instant>,
}

/// A request as it travels to a server.
#[derive(Clone, Copy, Debug)]
pub(super) struct Asked {
    pub(super) number: u64,
    pub(super) request: Request,
    /// `None` if the command contains no owner.
    pub(super) owner: Option<Owner>,
}

impl Asked {
    /// Returns the request in a command of Redis that changes the lock.
    pub(super) fn of(number: u64, command: &Command) -> Option<Self> {
        let (request, value) = match *command {
            Command::Set { value, expires, .. } => (Request::Create(expires), Some(value)),
            Command::Expire(_, ttl) => (Request::Expire(ttl), None),
            Command::CompareAndExpire(_, value, ttl) => (Request::ExpireOwn(ttl), Some(value)),
            Command::Del(_) => (Request::Delete, None),
            Command::CompareAndDelete(_, value) => (Request::DeleteOwn, Some(value)),
            _ => return None,
        };
        Some(Self { number, request, owner: value.map(Owner::of) })
    }
}

/// A request for the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Request {
    /// Creates it with this time to live, unless it exists.
    Create(Option<Duration>),
    /// Returns a new fencing token to the owner.
    Token,
    /// Sets its time to live.
    Expire(Duration),
    /// Sets its time to live if it belongs to the owner.
    ExpireOwn(Duration),
    /// Compares the owner.
    Get,
    /// Deletes it.
    Delete,
    /// Deletes it if it belongs to the owner.
    DeleteOwn,
}

/// The result of a request that succeeded is a fencing token, or 0.
pub(super) type Granted = Option<u64>;

/// Returns the key with a constant name.
pub(super) fn key(name: &'static str) -> Key {
    name.parse().unwrap_or_else(|_| unreachable!("`{name}` has 1 to 15 bytes"))
}

/// The key in Redis.
pub(super) const LOCK: &str = "lock";

impl Request {
    pub(super) fn command(self, owner: Owner) -> Command {
        let lock = key(LOCK);
        let value = Value::from(owner.0.cast_signed());
        match self {
            Self::Create(expires) => Command::Set { key: lock, value, if_absent: true, expires },
            Self::Token => {
                Command::Transaction(vec![Command::Get(lock), Command::Incr(key("token"))])
            }
            Self::Expire(ttl) => Command::Expire(lock, ttl),
            Self::ExpireOwn(ttl) => Command::CompareAndExpire(lock, value, ttl),
            Self::Get => Command::Get(lock),
            Self::Delete => Command::Del(lock),
            Self::DeleteOwn => Command::CompareAndDelete(lock, value),
        }
    }

    pub(super) const fn statement(self) -> &'static str {
        match self {
            Self::Create(_) => "INSERT",
            Self::Token | Self::Get => "SELECT",
            Self::Expire(_) => "UPDATE",
            Self::ExpireOwn(_) => "UPDATE if own",
            Self::Delete => "DELETE",
            Self::DeleteOwn => "DELETE if own",
        }
    }
}

/// Interprets the reply of Redis to a request of this owner.
pub(super) fn granted(reply: &Reply, owner: Owner) -> Granted {
    match reply {
        Reply::Ok | Reply::Number(1) => Some(0),
        Reply::Value(value) => (Owner::of(*value) == owner).then_some(0),
        Reply::List(replies) => match replies.as_slice() {
            [value, Reply::Number(token)] => granted(value, owner).and(Some(token.unsigned_abs())),
            _ => None,
        },
        _ => None,
    }
}
