//! The facts.

use sim_engine::{Duration, Key, Meaning, NodeId};

use crate::kit;

/// A fact.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
#[expect(missing_docs, reason = "the caption of a variant says what its fields are")]
pub enum Fact {
    /// A server begins to act as primary, or has a lease again.
    #[fact(
        weight = if *epoch > 1 { 86 } else { 40 },
        caption = "{node} becomes primary of epoch {epoch}."
    )]
    BecamePrimary { epoch: u64 },
    /// The lease ended on the clock of its holder.
    #[fact(weight = 88, caption = "The lease of {node} ends after {term} on its clock: it stops.")]
    LeaseExpired { term: Duration },
    /// The manager begins a failover.
    #[fact(
        weight = 84,
        caption = "{node} has not heard from {primary} for {waited} on its clock and begins a \
                   failover."
    )]
    PrimaryTimedOut { primary: NodeId, waited: Duration },
    /// The manager selected a primary.
    #[fact(weight = 55, caption = "{node} has reports from {servers} and promotes {primary}.")]
    Promoted { primary: NodeId, epoch: u64, servers: Vec<NodeId> },
    /// A primary learned of a later epoch.
    #[fact(weight = 70, caption = "{node} learns of epoch {epoch} and becomes a backup.")]
    #[fact(means = about("NewEpoch"), means = about("Rejection"))]
    Deposed { epoch: u64 },
    /// A backup rejected entries.
    #[fact(weight = 72, caption = "{node} is in epoch {epoch} and rejects entries from {from}.")]
    Rejected { from: NodeId, epoch: u64 },
    /// The primary replied to a write.
    #[fact(
        weight = 62,
        caption = "{node} acknowledges {write} with {copies} of {servers} copies confirmed."
    )]
    #[fact(means = about("Ack"))]
    Acknowledged { write: String, copies: u64, servers: u64 },
    /// A backup confirmed an entry this long after the primary appended it.
    #[fact(weight = 20, caption = "{backup} confirms log index {index} after {replication_lag}.")]
    #[fact(means = Meaning::Replicated { lag: *replication_lag })]
    Replicated { backup: NodeId, index: u64, replication_lag: Duration },
    /// A backup requested entries.
    #[fact(weight = 25, caption = "{backup} requests the log from index {index}.")]
    Fetched { backup: NodeId, index: u64 },
    /// The primary served a read.
    #[fact(weight = 30, caption = "{node} returns {key}={value}.")]
    Read { key: Key, value: Option<i64> },
    /// A backup removed entries.
    #[fact(weight = 82, caption = "{node} discards {entries}, which {primary} does not have.")]
    Truncated { entries: String, primary: NodeId },
    /// The primary stopped waiting for backups.
    #[fact(
        weight = 85,
        caption = "{node} has waited {waited} for backups and falls back to asynchronous \
                   replication."
    )]
    FellBack { waited: Duration },
    /// The primary waits for backups again.
    #[fact(weight = 75, caption = "Enough backups have caught up: {node} waits for them again.")]
    SemiSyncResumed,
    /// The primary uses another in-sync set.
    #[fact(weight = 83, caption = "The in-sync set of {node} is now {servers}.")]
    InSyncChanged { servers: Vec<NodeId> },
}

fn about(kind: &str) -> Meaning {
    Meaning::AboutMessages(kind.to_owned())
}
