//! The facts.

use sim_engine::{Duration, Health, Mark, Meaning, NodeId, Topics};

use super::admin::Page;
use super::disk::Document;
use super::routing::ShardId;
use super::state::ClusterState;
use crate::kit;

pub(super) const STATES: Topics = Topics::one(0);
pub(super) const FAILURES: Topics = Topics::one(1);
pub(super) const CHECKPOINTS: Topics = Topics::one(2);
pub(super) const SEARCHES: Topics = Topics::one(3);

/// A fact.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
#[fact(topics = Topics::OTHER)]
pub enum Fact {
    /// A candidate has won an election, or is the master at the start.
    #[fact(weight = if *term > 1 { 86 } else { 0 }, topics = STATES)]
    #[fact(caption = "{node} is the master of term {term}, with the votes of {votes}.")]
    ElectedAsMaster { term: u64, votes: Vec<NodeId> },
    /// With Zen, a node selects a candidate from those that have answered its pings.
    #[fact(weight = 44, topics = STATES, caption = "{node} selects {candidate} as master.")]
    ZenSelected { candidate: NodeId, version: u64, highest_version: u64 },
    /// With Zen, a node has enough joins to be the master.
    #[fact(weight = 86, caption = "{node} becomes master with the joins of {joins}.")]
    ZenElected { joins: Vec<NodeId> },
    /// With Zen, a round of pings has found too few master-eligible nodes.
    #[fact(weight = 64, caption = "{node} finds {found} of {needed} nodes for an election.")]
    NotEnoughMasterNodes { found: u64, needed: u64 },
    /// A node gives up its master.
    #[fact(weight = 74, caption = "{node} loses its master {master}: {reason}.")]
    MasterLeft { master: NodeId, reason: &'static str },
    /// The master becomes a candidate.
    #[fact(weight = 80, caption = "{node} stops being master: {reason}.")]
    SteppedDown { reason: &'static str },
    /// The master decides to remove a node.
    #[fact(weight = 76, caption = "{node} considers {member} failed: {reason}.")]
    NodeLeft { member: NodeId, reason: &'static str },
    /// A committed state has another member.
    #[fact(weight = 58, caption = "{node} adds {member} to the cluster.")]
    NodeJoin { member: NodeId },
    /// The master sends a cluster state that it has derived from another one.
    #[fact(weight = 15, topics = STATES, caption = "{node} publishes cluster state {version}.")]
    Published {
        term: u64,
        version: u64,
        #[fact(hidden)]
        id: u64,
        #[fact(hidden)]
        parent: u64,
    },
    /// The master commits a cluster state.
    #[fact(weight = 35, topics = STATES)]
    #[fact(mark = if accepted_by.len() > 1 { Mark::Majority } else { Mark::None })]
    #[fact(caption = "{node} commits cluster state {version}.")]
    Committed {
        version: u64,
        accepted_by: Vec<NodeId>,
        #[fact(hidden)]
        state: Box<ClusterState>,
    },
    /// The master stops waiting for the nodes that have not applied a committed state.
    #[fact(weight = 71, caption = "{node} stops waiting for {silent} to apply state {version}.")]
    PublicationTimedOut { version: u64, silent: Vec<NodeId> },
    /// A node acts on a cluster state.
    #[fact(weight = 10, topics = STATES, caption = "{node} applies cluster state {version}.")]
    Applied { version: u64 },
    /// A committed state has another voting configuration.
    #[fact(weight = 72, caption = "The voting configuration is now {voters}.")]
    VotingConfiguration { voters: Vec<NodeId> },
    /// The first state of a master is committed, or a state with another health.
    #[fact(weight = if *is_initial { 0 } else { 50 })]
    #[fact(caption = "{node} reports that the cluster health is {health}.")]
    #[fact(means = Meaning::ReportsHealth(*health))]
    ClusterHealth {
        health: Health,
        #[fact(hidden)]
        is_initial: bool,
    },
    /// A committed state names another primary.
    #[fact(weight = 84)]
    #[fact(caption = "{node} makes {primary} primary of shard {shard}, in primary term {term}.")]
    PrimaryAssigned { shard: ShardId, primary: NodeId, term: u64 },
    /// A committed state has a new copy that must recover.
    #[fact(weight = 56, caption = "{node} assigns a replica of shard {shard} to {replica}.")]
    ReplicaAssigned { shard: ShardId, replica: NodeId },
    /// A committed state has another in-sync set.
    #[fact(weight = 78, caption = "The in-sync copies of shard {shard} are now on {copies}.")]
    InSyncChanged { shard: ShardId, copies: Vec<NodeId> },
    /// A node replies to `allocate_stale_primary`.
    #[fact(weight = 82, caption = "allocate_stale_primary for shard {shard}: {reply}.")]
    #[fact(means = Meaning::Replies {
        command: format!("allocate_stale_primary {shard}"),
        reply: (*reply).to_owned(),
    })]
    StalePrimaryRequested { shard: ShardId, reply: &'static str },
    /// A node replies to a command other than `allocate_stale_primary`.
    #[fact(weight = 82, caption = "{node} replies to {command}: {reply}.")]
    #[fact(means = Meaning::Replies { command: command.clone(), reply: (*reply).to_owned() })]
    CommandAnswered { command: String, reply: &'static str },
    /// With Zen, a committed state has the index of a data node, which the master lacked.
    #[fact(weight = 81, caption = "{node} imports the index from the data nodes.")]
    IndexImported,
    /// A disk error keeps a master-eligible node from storing its term or a cluster state.
    #[fact(weight = 79, caption = "{node} cannot store the cluster state.")]
    StateWriteFailed,

    /// A copy begins to act as primary.
    #[fact(weight = 68, topics = STATES)]
    #[fact(caption = "{node} acts as primary of shard {shard}, in primary term {term}.")]
    #[fact(means = Meaning::Unblocks)]
    BecamePrimary { shard: ShardId, term: u64, no_ops: u64 },
    /// The master has rejected a report of a primary with an earlier term.
    #[fact(weight = 83, caption = "{node} learns that it is no longer primary of shard {shard}.")]
    Demoted { shard: ShardId },
    /// A primary asks the master to remove a copy.
    #[fact(weight = 70, caption = "{node} asks to remove the copy of shard {shard} on {replica}.")]
    ReplicaFailed { shard: ShardId, replica: NodeId },
    /// A disk error has closed a copy.
    #[fact(weight = 80, topics = FAILURES)]
    #[fact(caption = "A disk error fails the copy of shard {shard} on {node}.")]
    TranslogFailed { shard: ShardId },
    /// A node deletes its copy, because all copies of the shard are started on other nodes.
    #[fact(weight = 57, caption = "{node} deletes its old copy of shard {shard}.")]
    CopyDeleted { shard: ShardId },
    /// The primary acknowledges a write.
    #[fact(weight = 40, caption = "{node} acknowledges {write}.")]
    Acknowledged { write: Document, shard: ShardId, seq_no: u64, copies: u32 },
    /// A replica has confirmed a write this long after the primary began it.
    #[fact(weight = 12, caption = "{replica} confirms operation {seq_no} after {lag}.")]
    #[fact(means = Meaning::Replicated { lag: *lag })]
    Replicated { replica: NodeId, seq_no: u64, lag: Duration },
    /// The primary advances the global checkpoint.
    #[fact(weight = 14, topics = CHECKPOINTS)]
    #[fact(caption = "The global checkpoint of shard {shard} is {seq_no}.")]
    GlobalCheckpoint {
        shard: ShardId,
        seq_no: u64,
        #[fact(hidden)]
        history: u64,
    },
    /// A replica sees a later primary term.
    #[fact(weight = 66, caption = "{node} sees primary term {term} of shard {shard}.")]
    DetectedNewPrimary { shard: ShardId, term: u64 },
    /// A replica undoes the operations above the global checkpoint.
    #[fact(weight = 73, caption = "{node} rolls shard {shard} back to operation {seq_no}.")]
    RolledBack { shard: ShardId, seq_no: u64, undone: u64 },
    /// A replica has confirmed the operations that a new primary has resent.
    #[fact(weight = 54, caption = "{node} has resynchronized shard {shard} on {replica}.")]
    ResyncCompleted { shard: ShardId, replica: NodeId },
    /// The primary sends a recovering copy what it lacks.
    #[fact(weight = 62, topics = STATES)]
    #[fact(caption = "{node} recovers {replica}; operations sent: {operations}.")]
    RecoveryStarted { shard: ShardId, replica: NodeId, above: u64, operations: u64 },
    /// A copy makes writes searchable.
    #[fact(weight = 45, caption = "{node} refreshes shard {shard}; new documents: {documents}.")]
    Refreshed { shard: ShardId, documents: u64 },

    /// A search waits for the refresh of an idle shard.
    #[fact(weight = 60, caption = "Shard {shard} on {node} was idle: the search awaits a refresh.")]
    SearchAwaitsRefresh { shard: ShardId },
    /// A copy has executed the query phase.
    #[fact(weight = 22, topics = SEARCHES)]
    #[fact(caption = "{node} searches shard {shard}; hits: {rows}.")]
    Queried {
        shard: ShardId,
        rows: u64,
        #[fact(hidden)]
        search: u64,
        #[fact(hidden)]
        page: Page,
    },
    /// The coordinating node has merged the results of the query phase.
    #[fact(weight = 52, caption = "{node} merges the hits: it keeps {kept} of {rows}.")]
    Merged { rows: u64, kept: u64, shards: u32 },
    /// A search has no result from a shard.
    #[fact(weight = 75, caption = "Shard {shard} fails in the {phase} phase of a search.")]
    SearchShardFailed { shard: ShardId, phase: &'static str },
    /// The coordinating node has the result of a search.
    #[fact(weight = 48, topics = SEARCHES)]
    #[fact(caption = "{node} ends a search; hits: {hits}, failed shards: {failed} of {shards}.")]
    SearchCompleted {
        hits: u64,
        failed: u32,
        shards: u32,
        rows: u64,
        #[fact(hidden)]
        result: Box<SearchResult>,
    },
}

/// What a search has returned, and from where.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct SearchResult {
    pub(super) search: u64,
    pub(super) page: Page,
    /// The node that was last asked for each shard.
    pub(super) sources: Vec<Option<NodeId>>,
    pub(super) documents: Vec<Document>,
}

kit::text_details!(Document);
