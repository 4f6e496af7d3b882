//! The facts of clients, of the servers of the lock, and of the store.

use sim_engine::{Caption, Detail, Meaning, NodeId};

use crate::kit::{self, caption};
use crate::{redis, zab};

/// A fact.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
pub enum Fact {
    /// A client begins to wait for the lock.
    #[fact(means = Meaning::WaitsForLock)]
    LockRequested,
    /// An attempt has failed after this number of servers granted it.
    #[fact(weight = 10)]
    AttemptFailed { granted: u64, servers: u64 },
    /// From now on the client believes that it may act.
    #[fact(weight = 90, caption = Some(acquired(*token)))]
    LockAcquired { token: Option<u64> },
    /// The holder has finished its job.
    #[fact(weight = 55, caption = "{node} has finished its job and releases the lock.")]
    #[fact(means = Meaning::FinishesJob)]
    LockReleased,
    /// The holder abandons its job.
    #[fact(weight = 75, caption = "{node} abandons its job: {reason}.")]
    LockLost { reason: &'static str },
    /// A client waits for the deletion of a znode.
    #[fact(weight = 62, caption = "{node} has znode {own} and watches {watched}.")]
    LockQueued { own: String, watched: String },
    /// A client finds the znode of a create without a reply.
    #[fact(weight = 80, caption = "{node} finds that znode {own} belongs to its session.")]
    OwnZnodeFound { own: String },
    /// A server has the key or the row of this client.
    #[fact(weight = 10)]
    LockStored { owner: NodeId },
    /// A command of a client has changed the time to live.
    #[fact(weight = 40)]
    LockExtended { owner: NodeId, by: NodeId },
    /// A command of a client has deleted the key or the row.
    #[fact(weight = 40)]
    LockDeleted { owner: NodeId, by: NodeId },
    /// A server has removed a key or a row after its time to live.
    #[fact(weight = 68, caption = "The lock of {owner} has expired at {node}.")]
    LockExpired { owner: NodeId },
    /// The store has accepted a write.
    #[fact(weight = 10)]
    #[fact(means = Meaning::AcceptsWrite { job: *job })]
    WriteAccepted { client: NodeId, job: u64, token: Option<u64> },
    /// The store has refused a write.
    #[fact(
        weight = 92,
        caption = "{node} refuses token {token} of {client}: it has seen token {highest} of {of}."
    )]
    WriteRefused { client: NodeId, token: Option<u64>, highest: Option<u64>, of: NodeId },
    /// A fact of Redis.
    #[fact(
        name = listed(it, OF_REDIS), names = OF_REDIS, details = details(it),
        caption = it.caption(), weight = if it.name() == "+promoted-slave" { 80 } else { 0 }
    )]
    #[fact(meanings = it.meanings())]
    Redis(redis::Fact),
    /// A fact of ZooKeeper.
    #[fact(
        name = listed(it, OF_ZOOKEEPER), names = OF_ZOOKEEPER, details = details(it),
        caption = it.caption(), weight = zookeeper_weight(it)
    )]
    #[fact(meanings = it.meanings())]
    Zookeeper(zab::Fact),
}

// The embedded facts that matter to a lock keep their names. All others get the first one.
const OF_REDIS: &[&str] = &["redis-log", "+odown", "+promoted-slave", "+switch-master"];
const OF_ZOOKEEPER: &[&str] = &[
    "zookeeper-log",
    "new-epoch",
    "proposed",
    "disconnected",
    "session-expired",
    "watch-triggered",
];

fn listed(fact: &impl sim_engine::Fact, names: &[&'static str]) -> &'static str {
    if names.contains(&fact.name()) { fact.name() } else { names[0] }
}

/// The end of a session matters to a lock, and so does a timeout other than the configured one.
const fn zookeeper_weight(fact: &zab::Fact) -> u8 {
    match fact {
        zab::Fact::SessionExpired { .. } => 80,
        zab::Fact::SessionTimeoutBounded { has_expired: true, .. } => 78,
        _ => 0,
    }
}

fn details(fact: &impl sim_engine::Fact) -> Vec<(&'static str, Detail)> {
    [kit::details![event = fact.name()], fact.details()].concat()
}

fn acquired(token: Option<u64>) -> Caption {
    match token {
        Some(token) => caption!("{node} holds the lock with fencing token {token}.", token),
        None => Caption { template: "{node} holds the lock.", values: Vec::new() },
    }
}
