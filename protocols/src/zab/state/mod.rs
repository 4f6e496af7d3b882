//! The replicated state and what is on disk. Nothing here sends messages.

mod call;
mod durable;
mod requests;
mod sync;
mod tree;
mod txn;
mod zxid;

pub use call::{Call, Outcome, Watch, WatchKind};
pub use durable::{Delta, Durable, Initial, Snapshot};
pub(in crate::zab) use requests::{REFUSALS, SESSION_EXPIRED, error_code};
pub use sync::{CommittedLog, SyncDecision, SyncKind, decide};
pub use tree::{Tree, Watched, Znode};
pub use txn::{Change, Path, Session, Txn};
pub use zxid::Zxid;

/// A log entry. Its term is the epoch of the transaction.
pub type Entry = crate::kit::Entry<Txn>;
/// The transaction log.
pub type Log = crate::kit::Log<Txn>;
