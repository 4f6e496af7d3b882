//! The messages, the timers and the facts. The server numbers its leases in ascending order.

use sim_engine::{Duration, Instant, Key, Mark, NodeId, Reply};

use crate::kit::{self, Request, Response, text_details};

/// A message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
pub enum Message {
    /// A client sends a request.
    #[message(request)]
    Request(Request),
    /// A cache or the server responds.
    #[message(response)]
    Response(Response),
    /// A cache requests a value and a lease on it.
    #[message(label = format!("fetch {}", it.request.key()))]
    Fetch(Miss),
    /// The server returns the value; without a lease if a write waits.
    #[message(label = format!("{item}, {}", if lease.is_some() { "lease" } else { "no lease" }))]
    Data { miss: Miss, item: Item, lease: Option<u64> },
    /// The server requests the release of a lease.
    #[message(label = "recall {key}")]
    Recall { key: Key, lease: u64 },
    /// A cache has discarded the value.
    #[message(label = "release")]
    Release { lease: u64 },
}

/// A read that a cache could not serve.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Miss {
    pub(super) client: NodeId,
    pub(super) request: Request,
    /// The monotonic clock of the cache.
    pub(super) at: Instant,
    pub(super) incarnation: u32,
}

/// A key and its value.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Item {
    pub(super) key: Key,
    pub(super) value: Reply,
}

impl std::fmt::Display for Item {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.value {
            Reply::Value(Some(value)) => write!(f, "{}={value}", self.key),
            _ => write!(f, "{}=nil", self.key),
        }
    }
}

text_details!(Item);

/// A timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, kit::Timer)]
#[timer(of = super::Lease)]
pub enum Alarm {
    /// A client repeats its request.
    Retry,
    /// A client gives up.
    GiveUp,
    /// The leases from before a restart of the server have ended.
    #[timer(deadline = "{node} waits until the leases from before its restart have ended")]
    #[timer(by = lease_term)]
    Grace,
    /// This lease ends.
    #[timer(deadline = "{node} waits until a lease ends", by = lease_term)]
    Lease(u64),
}

/// A fact.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
#[expect(missing_docs, reason = "the caption of a variant says what its fields are")]
pub enum Fact {
    /// A cache received a lease.
    #[fact(weight = 62, caption = "{node} caches {item} under a lease of {term}.")]
    Cached { item: Item, term: Duration },
    /// A cache served a read.
    #[fact(weight = 72, caption = "{node} has a lease and returns {item} from its cache.")]
    CacheHit { item: Item },
    /// The server returned a value without a lease.
    #[fact(weight = 74, caption = "A write waits, so {node} returns {item} without a lease.")]
    LeaseWithheld { item: Item },
    /// A lease ended on the clock of its holder.
    #[fact(weight = 76, caption = "The lease of {node} ends: it discards {item}.")]
    LeaseExpired { item: Item },
    /// A cache gave up a lease.
    #[fact(weight = 70, caption = "{node} discards {item} and releases its lease.")]
    LeaseReleased { item: Item },
    /// A write conflicts with leases.
    #[fact(
        weight = 84,
        caption = "{node} delays the write: {key} is leased to {holders}.",
        mark = Mark::Waits("leases")
    )]
    WriteDelayed { key: Key, holders: Vec<NodeId> },
    /// The server restarted.
    #[fact(weight = 84, caption = "{node} has no record of leases and delays writes for {wait}.")]
    GraceBegan { wait: Duration },
    /// The server executed a write.
    #[fact(
        weight = if *waited > Duration::ZERO { 86 } else { 10 },
        caption = "{node} writes {item} after a wait of {waited}."
    )]
    Written { item: Item, waited: Duration },
}
