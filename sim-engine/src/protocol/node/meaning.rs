//! What facts, messages, timers and states mean, in terms that no protocol owns.
//!
//! Marks of figures and measurements come from these meanings, not from words. A text counts in
//! three ways only: the nodes or the invariant that it names, its width, and whether it equals
//! another one. `scenarios/tests/it/figures/meanings.rs` checks this by rewording runs.

use super::view::{Caption, Row};
use crate::id::{EventId, NodeId};
use crate::time::{Duration, Instant};

/// What a fact, a message, a timer, a state or a violation means to figures and measurements.
///
/// Names, labels and captions are for people: no arrow, lens or measurement depends on the
/// words in them. A figure only avoids equal captions, and labels without room.
///
/// A protocol gets the marks below by returning meanings from the method `meanings` of
/// [`Fact`](super::Fact), [`Payload`](super::Payload), [`Timer`](super::Timer),
/// [`Node`](super::Node) or [`Invariant`](crate::Invariant). All of them are optional, and none
/// changes a run or its digest. [`Trace::meanings`](crate::Trace::meanings) returns those of an
/// event.
///
/// Each variant names what can have it. On anything else it has no effect.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Meaning {
    // Failure detection.
    /// Fact, state or message: the node alone suspects that a peer has failed. Drawn as a hollow
    /// bar.
    Suspects {
        /// The suspected node.
        peer: NodeId,
    },
    /// Fact: the node counts the suspicion of the sender whose message caused the fact.
    CountsSuspicion {
        /// The suspected node.
        peer: NodeId,
    },
    /// Fact: the node considers a peer failed. If that peer is one of at most five owners of
    /// [`Slots`](Self::Slots), a lens shows the way from the first suspicion to its successor.
    DeclaresFailed {
        /// The failed node.
        peer: NodeId,
        /// The nodes whose suspicions it has counted; none if another node has informed it.
        reporters: Vec<NodeId>,
    },
    /// Fact: the node no longer suspects a peer, or no longer considers it failed.
    ClearsSuspicion {
        /// The node that has replied.
        peer: NodeId,
    },
    /// Message: announces that a node has failed.
    FailureNotice,
    /// Fact: the node reports the health of the whole system. A colored strip above its lane shows
    /// it until its next report, or until its role or epoch changes.
    ReportsHealth(Health),
    /// Fact: a client sends its requests to a server from now on. A strip below its lane shows it.
    RoutesTo {
        /// The server; `None` if the client knows none.
        server: Option<NodeId>,
        /// The color of the strip, as an epoch.
        color: u64,
    },

    // Elections.
    /// Fact or state: the node requests votes to become leader.
    Campaigns,
    /// Message: a granted vote. A refusal is none.
    Vote,
    /// Message: a vote that names its candidate, in an election in which all nodes exchange votes.
    Nominates {
        /// The node that the sender supports.
        candidate: NodeId,
        /// What votes are compared by, for the label: `2.5`.
        rank: String,
    },
    /// Fact: the node counts the vote that caused the fact.
    CountsVote,
    /// Fact: the node changes its vote. A vote for the loser of an election is less important.
    VotesFor {
        /// The node that it supports from now on.
        candidate: NodeId,
    },
    /// Fact: the node has won an election.
    WinsElection,
    /// Fact: the node uses another configuration. Candidates in a joint one get two ballots.
    UsesVoters {
        /// The outgoing voters; none unless the configuration is joint.
        old: Vec<NodeId>,
        /// The voters.
        new: Vec<NodeId>,
    },
    /// State: the node is no member, and its epoch is that of the leader which it reports.
    ObservesLeader,
    /// State: the node promotes another one to leader. Drawn as an outlined bar.
    ReplacesLeader,

    // Replication.
    /// Message: only confirms another one. A lesson omits it unless something follows from it.
    Acknowledgment,
    /// Message: carries one log entry. A narrow figure shows only the entry.
    Carries {
        /// The [value](super::Cell::value) of the entry in a view.
        entry: String,
    },
    /// State: the node replicates one of several leaders. Its bar names that one.
    Replicates {
        /// The leader.
        leader: NodeId,
    },
    /// Fact: a replica has confirmed a write. Comparisons measure the lag.
    Replicated {
        /// The time since the write.
        lag: Duration,
    },
    /// Fact or step of a node: the members of a set that decides, such as the replicas that must
    /// have each write. If a set changes in a run, a band below each lane names the node's sets.
    Members {
        /// Identifies the set, and labels the band: `in the ISR`.
        name: &'static str,
        /// The members so far; none if the set is new. Only its first declaration counts.
        before: Vec<NodeId>,
        /// The members from now on.
        now: Vec<NodeId>,
    },
    /// State: all entries up to this index are committed, also those that the view omits.
    CommittedUpTo(u64),
    /// State: tables draw a line after the entries that the node knows as committed, and the
    /// legend gives it this name: `high watermark`.
    CommitLine(&'static str),
    /// State: the entries of logs have another kind of epoch than that of the
    /// [`Lexicon`](super::Lexicon). Figures show it with its own sign.
    SecondEpoch {
        /// Its name: `primary term`.
        name: &'static str,
        /// Its prefix in a figure: `P`.
        sign: &'static str,
        /// Whether the epoch of the node's standing is of this kind, too.
        is_on_bar: bool,
    },
    /// State: the entries up to this index are in a snapshot instead of the log.
    SnapshotUpTo(u64),
    /// State: a log entry has no command. A table prefers to name other lost entries.
    NoOp {
        /// The index of the entry.
        index: u64,
        /// Its epoch.
        epoch: u64,
    },
    /// State: the values of log entries contain their epochs, so tables do not repeat these.
    EntriesShowEpoch,
    /// State: a filled cell of a log is in a finalized segment. Others may be committed, too.
    EntriesAreFinalized,
    /// State: how tables name the places in a log, if not as indexes from 1.
    Positions {
        /// The word for a place: `offset`.
        name: &'static str,
        /// The number of the cell with the index 1.
        first: u64,
    },
    /// State: the number of keys that the node stores. A loss is drawn as bars.
    Keys(u64),
    /// State: the slots of the node's shard. Tables show their owners around a failover.
    Slots {
        /// The slots as text: plain for a replica, in an open box for an owner that refuses
        /// commands, and in a settled one otherwise.
        row: Row,
        /// The lowest slot; `None` if the shard has none.
        first: Option<u64>,
    },

    // Placement of keys. If owners change, a bar or a ring shows them before and after.
    /// State: the node maps keys to the positions from 0 to `last`: slots, buckets or hashes.
    KeySpace {
        /// The greatest position.
        last: u64,
        /// What the positions are, for a label: `16,384 slots`.
        label: String,
    },
    /// State: the node owns these positions of its [`KeySpace`](Self::KeySpace). Repeatable.
    Owns {
        /// The first position.
        first: u64,
        /// The last position, inclusive.
        last: u64,
    },
    /// State: the node hands the keys of one of its positions over to another node.
    Migrates {
        /// The position.
        position: u64,
        /// Its next owner.
        to: NodeId,
    },
    /// State: the node stores a key. Repeatable; a node with many keys names none of them.
    Stores {
        /// The key.
        key: String,
        /// Its position in the [`KeySpace`](Self::KeySpace).
        position: u64,
    },
    /// State: the [`KeySpace`](Self::KeySpace) is a ring, and the node has this position on it.
    /// Repeatable, for virtual nodes.
    OnRing(u64),
    /// State: an entry in the routing table of a node on a ring. Repeatable.
    Finger {
        /// The distance from the node to the position that the entry is for.
        distance: u64,
        /// The node that it takes for the owner of that position.
        peer: NodeId,
    },
    /// Fact: the node passes a lookup on. It is drawn on the ring, and has to end at the first node
    /// at or after its position.
    ForwardsLookup {
        /// The position that is looked up.
        position: u64,
        /// The next node.
        to: NodeId,
        /// True if the node takes that one for the owner.
        is_last: bool,
    },
    /// Fact: the node serves these shards from now on. A strip below its lane shows them.
    Serves {
        /// Their names, such as `R1, R2`; empty if there are none.
        shards: String,
        /// The color of the strip, as an epoch.
        color: u64,
    },

    // Dissemination.
    /// Fact: the node has an update from now on. A grid shows these nodes for each round.
    Informed {
        /// The node that has created the update.
        origin: NodeId,
        /// The round.
        round: u64,
    },

    // Locks.
    /// Fact or state: the node waits for a lock. Comparisons measure locks from the first fact on.
    WaitsForLock,
    /// State: the node believes that it holds the lock, and its epoch identifies it.
    HoldsLock,
    /// Fact: the holder of a lock has finished its job.
    FinishesJob,
    /// Fact: the store that a lock guards has accepted a write.
    AcceptsWrite {
        /// Identifies the job among those of all nodes.
        job: u64,
    },

    // Service registries. Comparisons measure the lookups of clients against the running instances.
    /// Fact: an instance has started, and tries to register.
    Registers {
        /// What stands for it in the [`List`](super::Reply::List) that a lookup returns.
        number: i64,
    },
    /// Fact: the registry has confirmed that.
    Registered,
    /// Fact: the node lists these instances from now on. A strip below its lane shows them.
    Lists {
        /// In the order of their ids.
        instances: Vec<NodeId>,
    },

    // Leases and versions. A state declares them whenever its view changes.
    /// State: something is valid for a time on the node's own clock. A panel shows it in true time,
    /// with the margin or the overlap of its holders.
    Term {
        /// What is valid, for the label: `lease`, `TTL`.
        name: &'static str,
        /// The node that may act meanwhile: this one, or the one that it has granted the term to.
        holder: Option<NodeId>,
        /// The time on the clock from which the term counts.
        since: Instant,
        /// Its length on that clock; `None` if it never ends.
        length: Option<Duration>,
        /// Whether the clock is the time of day instead of the monotonic one.
        is_by_time_of_day: bool,
    },
    /// State: its bar ends with the node's [`Term`](Self::Term), also if the node notices that
    /// only later.
    EndsWithTerm,
    /// State: the node stores a version of a key. Its lane shows the values instead of the role,
    /// and a graph shows concurrent versions with their vectors.
    Version {
        /// The key.
        key: String,
        /// The value; `None` for a tombstone.
        value: Option<String>,
        /// The node that coordinated the write, and the number of the write there.
        dot: (NodeId, u64),
        /// The numbers of the writes that the writer had seen, by coordinator.
        seen: Vec<(NodeId, std::ops::RangeInclusive<u64>)>,
        /// The node for which this one keeps the version as a hint.
        hint_for: Option<NodeId>,
    },
    /// Fact: a client reads from a snapshot from now on. A strip below its lane shows it.
    Snapshot {
        /// The client.
        client: NodeId,
        /// The versions in it, such as `x=1, y=2`; `None` if the client has given it up.
        sees: Option<String>,
        /// The color of the strip, as an epoch.
        color: u64,
    },
    /// Fact: a commit has added versions. The cells of tables are then versions, not a log.
    AddsVersions,
    /// State: the part that the node plays, shown below its name: `home`, `stand-in`.
    Part(&'static str),
    /// Fault of a clock: the clocks of the node just after the change.
    Clocks {
        /// The monotonic clock.
        monotonic: Instant,
        /// The time of day.
        time_of_day: Instant,
        /// The drift of both in parts per million.
        drift_ppm: i32,
    },

    // Subjects of captions.
    /// Fact: its caption is about the message that caused it. Messages of that kind, with the same
    /// meanings, are preferred on their way to the node.
    AboutCause,
    /// Fact: its caption is about votes, which are preferred on their way to the node.
    AboutVotes,
    /// Fact or violation: its caption is about the messages that mean [`Suspects`](Self::Suspects).
    AboutSuspicions,
    /// Fact, violation or step: its caption is about a write to disk, whose sync is drawn.
    AboutDisk,
    /// Fact or step: its caption is about messages of this [kind](super::Payload::kind), which are
    /// preferred on their way to the node.
    AboutMessages(String),
    /// Step: its caption replaces those of the facts with this name just before it.
    AboutFacts(String),
    /// Step: its caption replaces those of the crashes just before it.
    AboutCrashes,

    // What a scenario says about its figure.
    /// Any event: the lesson depends on it. Window, arrows and captions serve it first, and other
    /// facts have no caption.
    Decisive {
        /// Replaces the caption of the protocol.
        caption: Option<String>,
    },
    /// Any event: a table shows the state at this time, instead of those that the figure would
    /// choose.
    Table {
        /// The time of the state.
        at: Instant,
        /// The heading.
        title: String,
    },
    /// Decisive event: the label of its arrow or its timer, or a word beside its number.
    Labeled(String),
    /// Decisive event: a bracket on its lane shows the time that has passed.
    Measures {
        /// The begin of the bracket.
        since: Instant,
        /// Its label.
        text: String,
    },
    /// Decisive event: the player stops before it, and asks the student.
    #[doc(hidden)]
    Asks(Box<Question>),

    // Others.
    /// Step of a node, see [`Effects::explain`](super::Effects::explain): a rule keeps the system
    /// from recovering or from serving. The terminal tells it after the story.
    BlockedBy {
        /// The rule, as a clause.
        rule: String,
        /// Its settings with their values, as the real system spells them; empty if it has none.
        setting: String,
    },
    /// Step of a node, see [`Effects::explain_wait`](super::Effects::explain_wait): a wait ends in
    /// it, or the node lacks something. Figures show these reasons of an outage below its client.
    Waited(Box<super::Wait>),
    /// Fact: from now on the node may serve what it has refused, or send clients to a server that
    /// does. The explanation of an outage goes back to it. A change of its role needs no such fact.
    Unblocks,
    /// Step of a scenario: an administrator sends a command.
    Commands {
        /// The running nodes that receive it.
        nodes: Vec<NodeId>,
        /// The command, as it is typed.
        command: String,
    },
    /// Step: clients are to begin an operation.
    #[doc(hidden)]
    Invokes {
        /// The clients.
        clients: Vec<NodeId>,
        /// The operation.
        operation: super::Operation,
    },
    /// Fact: the reply to a command of an administrator, which `expect.replies` can state.
    Replies {
        /// The command, as it is typed.
        command: String,
        /// The reply, as plain text or as JSON.
        reply: String,
    },
    /// Violation: the client history is inconsistent from the last witness on, which is a reply.
    InconsistentHistory,
    /// Violation: this many acknowledged writes are lost. They are marked on the client's lane.
    LostWrites(u64),
    /// Violation: the write that this reply has acknowledged is among the lost ones. Repeatable.
    RevokesReply(EventId),
    /// Violation: the reply that this step sends to this client is wrong.
    WrongReplyTo(NodeId),
    /// Violation: it is found at the end of the run, but was complete with this event.
    ShowsAt(EventId),
    /// Violation: the time of its [`ShowsAt`](Self::ShowsAt), which the outcome then reports. The
    /// invocation or the reply of an operation needs none.
    ViolatedAt(Instant),
    /// Violation: one of its two sides.
    Evidence(Box<super::Evidence>),
    /// Violation: how the same seed ends without its mutant, or without a fault.
    #[doc(hidden)]
    Twin {
        /// The change and its result.
        sentence: String,
        /// True if that run violates the invariant, too.
        is_violated: bool,
    },
    /// Input of a node: the mutant first acts in this step, as these clauses say.
    #[doc(hidden)]
    Diverges(String),
    /// Input of a node: its program writes this line to stderr in the step.
    #[doc(hidden)]
    Logs(String),
    /// Any event: it would differ if this write of a client had another value.
    #[doc(hidden)]
    DependsOn {
        /// The key.
        key: super::Key,
        /// The value.
        value: i64,
    },
    /// Step: without its fault, the run does not violate this invariant.
    NeededFor(&'static str),
    /// Timer: belongs to the workload instead of the protocol, and is not drawn.
    Workload,
    /// Fact: the run depends on more than its seed from here on.
    Unrepeatable,
    /// State: labels show this instead of the name of the role, for an abbreviation: `SDOWN`.
    ShownAs(&'static str),
    /// Fault of the network: it can delay or lose the messages on these links.
    HoldsUp {
        /// The senders; all if `None`.
        from: Option<Vec<NodeId>>,
        /// The receivers; all if `None`.
        to: Option<Vec<NodeId>>,
    },
    /// Step of a scenario: messages that an earlier step drops can arrive again.
    #[doc(hidden)]
    Delivers,
    /// Fault: its description, as clauses without initial capital and full stop.
    Fault {
        /// At its begin.
        begins: Caption,
        /// At its end; `None` if the part of the node says enough.
        ends: Option<Caption>,
    },
}

/// The health of a system, from the best to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Health {
    /// All data has all its copies.
    Green,
    /// All data is available, but copies are missing.
    Yellow,
    /// Some data is unavailable.
    Red,
}

impl Health {
    /// Returns the name of the color.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Green => "green",
            Self::Yellow => "yellow",
            Self::Red => "red",
        }
    }
}

/// A question about an event, with the values of one run.
#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Question {
    /// The question.
    pub ask: String,
    /// The right answer.
    pub answer: String,
    /// The other choices; none if the answer is a number.
    pub wrong: Vec<String>,
    /// The explanation that follows the answer.
    pub because: Option<String>,
}
