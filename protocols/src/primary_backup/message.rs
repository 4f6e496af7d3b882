//! The messages and the timers.

use sim_engine::{Instant, Meaning};

use super::state::{Entry, InSync, Position, View, label};
use crate::kit::{self, Request, Response, message_bytes};

/// A message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
pub enum Message {
    /// A client sends a request.
    #[message(request)]
    Request(Request),
    /// The primary responds, or another node redirects.
    #[message(response)]
    Response(Response),
    /// A server is up.
    #[message(label = "heartbeat", epoch = it.epoch, routine = it.proposal.is_none())]
    Heartbeat(Status),
    /// The heartbeat of a primary that has or had a lease.
    #[message(label = "renew", epoch = it.epoch)]
    Renew(Status),
    /// The manager replies to a heartbeat without granting a lease.
    #[message(label = "view", epoch = it.epoch, routine)]
    View(View),
    /// The manager grants the lease that was requested at this time of the primary's clock.
    #[message(label = "lease", epoch = view.epoch)]
    Grant { view: View, requested: Instant },
    /// The manager begins a failover.
    #[message(label = "epoch {epoch}", epoch = epoch)]
    NewEpoch { epoch: u64 },
    /// A server has entered the new epoch and reports the end of its log.
    #[message(label = format!("index {}", it.end.index), epoch = it.epoch)]
    Report(Status),
    /// The manager promotes the receiver without a lease.
    #[message(label = "promote", epoch = it.epoch)]
    Promote(View),
    /// The primary sends a part of its log.
    #[message(
        label = label(&it.entries),
        epoch = it.epoch,
        bytes = message_bytes(32, it.entries.len(), 48),
        routine = it.entries.is_empty()
    )]
    Replicate(Batch),
    /// A backup has the log up to this index on disk.
    #[message(label = "ack", epoch = epoch)]
    #[message(means = Meaning::Acknowledgment)]
    Ack { epoch: u64, index: u64 },
    /// A backup requests the entries after a position of its log.
    #[message(label = format!("fetch from {}", after.index + 1), epoch = epoch)]
    Fetch { epoch: u64, after: Position },
    /// The receiver is the primary of an earlier epoch.
    #[message(label = "epoch is {epoch}", epoch = epoch)]
    Rejection { epoch: u64 },
}

/// What a server reports to the manager.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Status {
    pub(super) epoch: u64,
    /// The monotonic clock of the server.
    pub(super) sent: Instant,
    pub(super) end: Position,
    /// The server was primary of this epoch before a restart, and releases its lease.
    pub(super) has_resigned: bool,
    /// The next in-sync set.
    pub(super) proposal: Option<InSync>,
}

/// The entries after a position. Without entries, it checks that a backup has the position.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Batch {
    pub(super) epoch: u64,
    pub(super) after: Position,
    pub(super) entries: Vec<Entry>,
    pub(super) commit: u64,
}

/// A timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, kit::Timer)]
#[timer(of = super::PrimaryBackup)]
pub enum Alarm {
    /// A client repeats its request.
    Retry,
    /// A client gives up.
    GiveUp,
    /// A server sends a heartbeat.
    #[timer(pause = "{node} waits until its next heartbeat", by = lease_term)]
    Heartbeat,
    /// The primary repeats a renewal.
    #[timer(pause = "{node} pauses before it tries again")]
    Renew,
    /// The lease of the primary ends.
    #[timer(deadline = "{node} waits until a lease ends", by = lease_term)]
    Lease,
    /// The primary sends entries, or a backup polls.
    #[timer(pause = "{node} waits until its next round of log shipping", by = shipping_interval)]
    Shipping,
    /// The manager begins a failover.
    #[timer(deadline = "{node} waits for a heartbeat of the primary", by = lease_term)]
    Failover,
    /// The manager stops waiting for reports that it does not need.
    #[timer(deadline = "{node} waits for the reports of further backups", by = lease_term)]
    Promotion,
}
