//! The facts that a Raft server emits. Names and details are those of etcd wherever etcd logs the
//! same event.

mod captions;
mod etcd;
mod upkeep;

pub use etcd::EtcdFact;
pub use upkeep::{TransferPhase, Upkeep};

use sim_engine::{Detail, Duration, Mark, Meaning, NodeId, Topics};

use crate::kit::{self, ToDetail, details, text_details};
use crate::raft::state::{Payload, VoterCount};
use crate::raft::topics::{APPLIES, COMMITS, ROLES, VOTES};

/// The end of a log: the term and index of its last entry, written `term/index`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct LogEnd {
    /// The term of the last entry.
    pub term: u64,
    /// Its index.
    pub index: u64,
}

/// A voter's decision on a vote request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct VoteDecision {
    /// The candidate.
    pub candidate: NodeId,
    /// The voter's own term.
    pub term: u64,
    /// The voter's own log.
    pub own_log: LogEnd,
    /// The voter's earlier vote in this term.
    pub own_vote: Option<NodeId>,
    /// The candidate's log.
    pub log: LogEnd,
    /// True if it is a PreVote.
    pub pre: bool,
}

/// A fact about a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
#[fact(topics = Topics::OTHER)]
pub enum Fact {
    /// The server became a follower in this term.
    #[fact(topics = ROLES)]
    BecameFollower { term: u64 },
    /// The server started a PreVote.
    #[fact(topics = ROLES, caption = "{node} starts a PreVote and stays in term {term}.")]
    BecamePreCandidate { term: u64 },
    /// The server started an election.
    #[fact(topics = ROLES)]
    BecameCandidate { term: u64 },
    /// The server won the election with these votes, including its own.
    #[fact(weight = 85, topics = ROLES, details = details![term])]
    #[fact(caption = Some(captions::of_election(*term, votes)))]
    #[fact(means = Meaning::WinsElection, means = Meaning::AboutVotes)]
    BecameLeader { term: u64, votes: VoterCount },
    /// The election timeout elapsed. `pre` is true if a PreVote follows.
    #[fact(weight = 62, topics = ROLES, details = details![term])]
    #[fact(caption = Some(captions::of_timeout(*waited, *next_term, *pre)))]
    ElectionTimeout { term: u64, waited: Duration, next_term: u64, pre: bool },
    /// The candidate requested votes.
    #[fact(names("vote-request", "prevote-request"), topics = VOTES)]
    #[fact(name = if *pre { "prevote-request" } else { "vote-request" })]
    #[fact(details = details![to, term, log])]
    VoteRequest { to: Vec<NodeId>, term: u64, log: LogEnd, pre: bool },
    /// The server granted a vote.
    #[fact(names("vote-cast", "prevote-cast"), topics = VOTES)]
    #[fact(name = if it.pre { "prevote-cast" } else { "vote-cast" }, details = it.details())]
    VoteCast(VoteDecision),
    /// The server rejected a vote request.
    #[fact(names("vote-rejected", "prevote-rejected"), topics = VOTES)]
    #[fact(name = if it.pre { "prevote-rejected" } else { "vote-rejected" })]
    #[fact(weight = if it.pre { 40 } else { 66 }, details = it.details())]
    #[fact(caption = (!it.pre).then(|| captions::of_rejection(it)))]
    VoteRejected(VoteDecision),
    /// The candidate received a reply.
    #[fact(names("vote-reply", "prevote-reply"), topics = VOTES)]
    #[fact(name = if *pre { "prevote-reply" } else { "vote-reply" })]
    #[fact(details = details![from, granted, term])]
    VoteReply { from: NodeId, granted: bool, term: u64, pre: bool },
    /// The votes received so far.
    #[fact(names("vote-tally", "prevote-tally"), topics = VOTES)]
    #[fact(name = if *pre { "prevote-tally" } else { "vote-tally" })]
    #[fact(details = details![granted, rejected])]
    VoteTally { granted: u64, rejected: u64, pre: bool },
    /// The server ignored a vote request because it is in contact with a leader.
    #[fact(weight = 35, details = details![from, request = request(*pre), own_term = term])]
    ElectionIgnoredLease { from: NodeId, pre: bool, term: u64 },
    /// The server learned who is the leader.
    #[fact(topics = ROLES)]
    LeaderElected { leader: NodeId, term: u64 },
    /// The server no longer has a known leader.
    #[fact(topics = ROLES)]
    LeaderLost { leader: NodeId, term: u64 },
    /// A leader or candidate received a higher term.
    #[fact(topics = ROLES)]
    MessageHigherTerm { from: NodeId, term: u64, own_term: u64 },
    /// A leader stepped down.
    #[fact(weight = 85, topics = ROLES, details = details![reason = why.reason()])]
    #[fact(caption = Some(captions::of_step_down(*why)))]
    #[fact(means = Meaning::AboutCause)]
    SteppedDown { why: StepDown },
    /// The leader appended an entry.
    #[fact(weight = 40, caption = "{node} appends {value} at log index {index}.")]
    EntryAppended { index: u64, term: u64, value: Payload },
    /// The leader committed all entries up to `index`.
    #[fact(weight = if *value == Payload::Noop { 55 } else { 75 }, mark = Mark::Majority)]
    #[fact(topics = COMMITS, details = details![index, term])]
    #[fact(caption = Some(captions::of_commit(*index, value, copies)))]
    Committed { index: u64, term: u64, value: Payload, copies: VoterCount },
    /// The server applied the entry at `index`. `state` is the digest of the resulting state.
    /// `executed` is the session and sequence number of its command, unless that was a duplicate.
    #[fact(topics = APPLIES, details = details![index, term])]
    Applied { index: u64, term: u64, state: u64, executed: Option<(u64, u64)> },
    /// The follower removed entries that conflict with the leader's log.
    #[fact(weight = 80, details = details![from, to])]
    #[fact(caption = "The log of {leader} differs from index {from} on: {node} removes {dropped}.")]
    LogTruncated { from: u64, to: u64, dropped: String, leader: NodeId },
    /// The follower rejected entries because of a missing or conflicting previous entry.
    #[fact(weight = 35)]
    AppendRejected { from: NodeId, prev: u64, hint: u64 },
    /// The leader replied to a duplicate command from the session.
    #[fact(weight = 62)]
    #[fact(caption = "{node} has executed this command before: it repeats the reply without \
                      executing it again.")]
    DuplicateAnswered { session: u64, seq: u64 },
    /// Transfers, configuration changes, snapshots and reads.
    #[fact(inner)]
    Upkeep(Upkeep),
    /// A fact that only etcd logs.
    #[fact(inner)]
    Etcd(EtcdFact),
}

/// Why a leader stepped down.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
pub enum StepDown {
    /// It received a higher term.
    HigherTerm { old: u64, new: u64 },
    /// It has lost contact with a majority (CheckQuorum).
    QuorumNotActive { term: u64, after: Duration },
    /// It is no longer a voter.
    Removed { term: u64 },
}

impl ToDetail for LogEnd {
    fn to_detail(&self) -> Detail {
        Detail::Text(format!("{}/{}", self.term, self.index))
    }
}

text_details!(Payload);

impl VoteDecision {
    fn details(&self) -> Vec<(&'static str, Detail)> {
        let Self { candidate, term, own_log, own_vote, log, .. } = self;
        details![to = candidate, term, own_log, own_vote, log]
    }
}

/// The name of a vote request in the log of etcd.
const fn request(pre: bool) -> &'static str {
    if pre { "prevote" } else { "vote" }
}

impl StepDown {
    fn reason(self) -> &'static str {
        match self {
            Self::HigherTerm { .. } => "higher-term",
            Self::QuorumNotActive { .. } => "quorum-not-active",
            Self::Removed { .. } => "removed",
        }
    }
}
