//! The messages and the timers.

use sim_engine::{Duration, Key, Meaning, NodeId, Topics};

use super::admin::Page;
use super::disk::{Document, Entry};
use super::routing::ShardId;
use super::state::{AllocationId, ClusterState, Shard, Voter};
use crate::kit::{self, Request, RequestId, Response, message_bytes};

/// A message. Those between nodes of the cluster travel on links.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
#[message(topics = Topics::OTHER)]
pub enum Message {
    /// A client sends a request to its coordinating node.
    #[message(request)]
    Request(Request),
    /// The coordinating node responds.
    #[message(response)]
    Response(Response),

    /// A node without a master looks for one.
    #[message(label = "ping", routine)]
    Ping,
    /// A node names its master.
    #[message(label = "pong", routine)]
    Pong(Pong),
    /// A candidate asks whether it could win.
    #[message(label = "pre-vote")]
    PreVote { term: u64 },
    /// The receiver has no other master.
    #[message(label = "no master")]
    PreVoteReply(Vote),
    /// A candidate begins a term.
    #[message(label = "start join", epoch = term)]
    StartJoin { term: u64 },
    /// A node asks to be a member, and votes if it has not voted for another node.
    #[message(label = "join", epoch = it.term, means = it.vote.map(|_| Meaning::Vote))]
    Join(Join),
    /// With Zen, the receiver must look for a master again.
    #[message(label = "rejoin")]
    Rejoin,
    /// The master sends the next cluster state.
    #[message(label = format!("state {}", it.version), epoch = it.term, bytes = it.bytes())]
    Publish(Box<ClusterState>),
    /// A node has stored the state with this id.
    #[message(label = "accepted", means = Meaning::Acknowledgment)]
    Accepted { state: u64, vote: Option<Vote> },
    /// A quorum has stored the state.
    #[message(label = "commit", epoch = term)]
    ApplyCommit { state: u64, term: u64 },
    /// A node has applied or rejected the state.
    #[message(label = "done", means = Meaning::Acknowledgment)]
    PublishDone { state: u64, term: u64 },
    /// A node has failed to store the state.
    #[message(label = "rejected")]
    NotStored { state: u64 },
    /// A master that is excluded from the voting configuration names its successor.
    #[message(label = "take over", epoch = term)]
    Abdicate { term: u64 },
    /// The master checks a node.
    #[message(label = "check", epoch = it.term, routine)]
    FollowerCheck(Check),
    /// A node checks its master.
    #[message(label = "check", epoch = it.term, routine)]
    LeaderCheck(Check),
    /// The reply to a check.
    #[message(label = if *is_ok { "ok" } else { "rejected" }, routine = *is_ok)]
    CheckReply { number: u64, is_ok: bool },

    /// A copy has recovered.
    #[message(label = "shard started", epoch = it.term)]
    ShardStarted(CopyReport),
    /// A copy has failed, or has missed a write.
    #[message(label = "shard failed", epoch = it.term)]
    ShardFailed(CopyReport),
    /// The master has a later primary term than that of the report.
    #[message(label = "not primary")]
    NoLongerPrimary(CopyReport),
    /// The master looks for the data of a shard that has unassigned copies.
    #[message(label = "list copies")]
    ListStore { shard: ShardId },
    /// The copy on the disk of a node.
    #[message(label = if id.is_some() { "has a copy" } else { "no copy" })]
    Store { shard: ShardId, id: Option<AllocationId> },
    /// An administrator accepts this copy as the primary.
    #[message(label = "force primary")]
    AllocateStalePrimary { shard: ShardId, id: AllocationId },
    /// An administrator accepts a new copy without documents as the primary.
    #[message(label = "empty primary")]
    AllocateEmptyPrimary { shard: ShardId, id: AllocationId },
    /// An administrator keeps these nodes out of the voting configuration.
    #[message(label = "exclude voters")]
    ExcludeVoters(Vec<Voter>),
    /// An administrator lets all nodes be voters again.
    #[message(label = "clear exclusions")]
    ClearExclusions,
    /// An administrator lets the master assign copies that have failed too often.
    #[message(label = "retry failed")]
    RetryFailed,
    /// The master forces a primary only for a shard without one.
    #[message(label = if *is_accepted { "ok" } else { "rejected" })]
    AllocateReply { shard: ShardId, is_accepted: bool, is_empty: bool },
    /// With Zen, a data node has an index that the cluster state lacks.
    #[message(label = "dangling index", bytes = message_bytes(128, it.len(), 64))]
    OfferIndex(Vec<Shard>),
    /// A node with a copy that the state with this id does not need asks for the other copies.
    #[message(label = "shard active?")]
    ShardActive { shard: ShardId, state: u64 },
    /// Whether the node has its copy open.
    #[message(label = if *is_active { "has a copy" } else { "no copy" })]
    ShardActiveReply { shard: ShardId, state: u64, is_active: bool },

    /// The coordinating node forwards a write to the primary.
    #[message(label = it.document.to_string(), bytes = 128)]
    Index(Index),
    /// The write is acknowledged, or must wait for another cluster state.
    #[message(label = if *is_done { "ok" } else { "retry" })]
    IndexReply { request: RequestId, is_done: bool },
    /// The primary sends a write.
    #[message(label = it.label(), epoch = it.term, bytes = it.bytes())]
    Replicate(Batch),
    /// A new primary trims the translog of a replica, or resends operations.
    #[message(label = format!("resync {}", it.label()), epoch = it.term, bytes = it.bytes())]
    Resync(Batch),
    /// The primary sends the global checkpoint without a write.
    #[message(label = format!("checkpoint {}", it.global_checkpoint), epoch = it.term, routine)]
    CheckpointSync(Batch),
    /// An initializing copy requests the operations above a sequence number.
    #[message(label = "recover")]
    StartRecovery(RecoveryStart),
    /// The primary sends them.
    #[message(label = it.label(), epoch = it.term, bytes = it.bytes())]
    Recover(Batch),
    /// A copy confirms or rejects operations.
    #[message(label = if it.checkpoints.is_some() { "ack" } else { "rejected" }, epoch = it.term)]
    #[message(routine = it.purpose == Purpose::Checkpoint)]
    #[message(means = it.checkpoints.map(|_| Meaning::Acknowledgment))]
    ReplicateReply(Receipt),
    /// The primary counts a recovering copy as in sync.
    #[message(label = "in sync")]
    FinalizeRecovery { shard: ShardId, id: AllocationId },

    /// The coordinating node reads a document from a copy.
    #[message(label = "get {key}")]
    Get { request: RequestId, key: Key },
    /// The value of the document, unless the node has no such copy.
    #[message(label = "document")]
    GetReply { request: RequestId, found: Lookup },
    /// The first phase of a search.
    #[message(label = format!("top {}", it.page.end()))]
    Query(Query),
    /// The sort values of the best hits, or their documents.
    #[message(label = it.label(), bytes = it.bytes())]
    QueryReply(Hits),
    /// The second phase: the documents of these hits.
    #[message(label = format!("fetch {}", it.keys.len()))]
    Fetch(Fetch),
    /// A copy has none of the hits of the page, and can drop its view.
    #[message(label = "free", routine)]
    FreeContext(ContextId),
    /// The documents.
    #[message(label = it.label(), bytes = it.bytes())]
    FetchReply(Hits),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Pong {
    pub(super) master: Option<NodeId>,
    pub(super) term: u64,
    pub(super) version: u64,
    /// Otherwise the version is that on its disk.
    pub(super) is_recovered: bool,
}

/// The term of a node, and its last accepted state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Vote {
    pub(super) term: u64,
    pub(super) accepted_term: u64,
    pub(super) accepted_version: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Join {
    pub(super) term: u64,
    pub(super) incarnation: u32,
    pub(super) vote: Option<Vote>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Check {
    pub(super) number: u64,
    pub(super) term: u64,
    pub(super) version: u64,
    /// That of the follower.
    pub(super) incarnation: u32,
}

/// A copy, in the primary term that the sender knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct CopyReport {
    pub(super) shard: ShardId,
    pub(super) id: AllocationId,
    pub(super) term: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Index {
    pub(super) request: RequestId,
    pub(super) shard: ShardId,
    pub(super) document: Document,
    /// The version of the cluster state by which it was routed.
    pub(super) version: u64,
    /// How long it may still wait.
    pub(super) timeout: Duration,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct RecoveryStart {
    pub(super) shard: ShardId,
    pub(super) id: AllocationId,
    pub(super) above: u64,
}

/// Why a primary contacts a copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Purpose {
    Write { seq_no: u64 },
    Trim { above: u64 },
    Resync,
    Recovery,
    Checkpoint,
}

/// Operations for one copy.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Batch {
    pub(super) shard: ShardId,
    pub(super) target: AllocationId,
    pub(super) term: u64,
    pub(super) purpose: Purpose,
    pub(super) global_checkpoint: u64,
    pub(super) entries: Vec<Entry>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Checkpoints {
    /// All operations up to this one are processed and synced.
    pub(super) local: u64,
    /// All in-sync copies have reached this one.
    pub(super) global: u64,
}

/// The reply to a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Receipt {
    pub(super) shard: ShardId,
    pub(super) id: AllocationId,
    pub(super) term: u64,
    pub(super) purpose: Purpose,
    /// Absent if the batch is rejected.
    pub(super) checkpoints: Option<Checkpoints>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Lookup {
    Value(Option<i64>),
    NoCopy,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Query {
    pub(super) search: u64,
    pub(super) shard: ShardId,
    pub(super) page: Page,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ContextId {
    pub(super) search: u64,
    pub(super) shard: ShardId,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Fetch {
    pub(super) context: ContextId,
    pub(super) keys: Vec<Key>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Hits {
    pub(super) search: u64,
    pub(super) shard: ShardId,
    /// Absent if the shard has failed.
    pub(super) rows: Option<Vec<Document>>,
    /// Otherwise the rows stand for ids and sort values.
    pub(super) has_sources: bool,
}

impl Index {
    pub(super) const fn reply(&self, is_done: bool) -> Message {
        Message::IndexReply { request: self.request, is_done }
    }
}

impl Batch {
    fn label(&self) -> String {
        match (self.purpose, self.entries.as_slice()) {
            (Purpose::Trim { above }, _) => format!("trim above {above}"),
            (_, [entry]) => entry.to_string(),
            (_, entries) => format!("{} ops", entries.len()),
        }
    }

    fn bytes(&self) -> u32 {
        message_bytes(48, self.entries.len(), 96)
    }

    pub(super) const fn receipt(&self, checkpoints: Option<Checkpoints>) -> Receipt {
        let Self { shard, target, term, purpose, .. } = *self;
        Receipt { shard, id: target, term, purpose, checkpoints }
    }
}

impl Hits {
    fn label(&self) -> String {
        let Some(rows) = &self.rows else { return "failed".to_owned() };
        let noun = if self.has_sources { "doc" } else { "id" };
        format!("{} {noun}{}", rows.len(), if rows.len() == 1 { "" } else { "s" })
    }

    fn bytes(&self) -> u32 {
        let each = if self.has_sources { 96 } else { 12 };
        message_bytes(32, self.rows.as_ref().map_or(0, Vec::len), each)
    }
}

/// A timer. The number in a variant is that of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, kit::Timer)]
pub enum Alarm {
    /// A client repeats its request.
    Retry,
    /// A client gives up.
    GiveUp,
    /// An attempt to connect has failed.
    Connect(u16),
    /// The next check is due, or the last one has failed.
    Check(u16),
    /// A node without a master contacts the others.
    FindPeers,
    /// A candidate begins an election; with Zen, it stops waiting for the result.
    Election,
    /// A publication ends.
    Publish,
    /// The master removes a node that has not applied a published state.
    Lag(u16),
    /// The master replaces the replicas of a node that has left.
    DelayedAllocation(u16),
    /// A write stops waiting for a cluster state.
    WriteTimeout,
    /// The node of a primary returns the writes that have waited too long.
    EarlyWrites,
    /// The copies make their writes searchable.
    Refresh,
    /// The copies sync their translogs and checkpoints.
    TranslogSync,
}
