//! Invariants of elections.

use std::collections::BTreeMap;

use sim_engine::{EventId, Evidence, Invariant, Look, Meaning, NodeId, Reads, Violation};

use crate::raft::config::{Profile, RaftConfig};
use crate::raft::facts::{Fact, LogEnd, VoteDecision};
use crate::raft::message::Message;
use crate::raft::{RaftNode, topics};

/// At most one vote per server and term, even after a crash (section 5.2).
#[derive(Clone, Debug, Default)]
pub(super) struct VoteUniqueness {
    votes: BTreeMap<(NodeId, u64), (NodeId, EventId)>,
    exercised: u64,
    evidence: Vec<Meaning>,
}

/// The vote in a message from `sender` to `receiver`: its term and the candidate.
fn vote_in(message: &Message, sender: NodeId, receiver: NodeId) -> Option<(u64, NodeId)> {
    match message {
        Message::RequestVoteReply(vote) => vote.granted.then_some((vote.term, receiver)),
        // A candidate votes for itself.
        Message::RequestVote(request) => Some((request.term, sender)),
        _ => None,
    }
}

impl Invariant<RaftNode> for VoteUniqueness {
    fn name(&self) -> &'static str {
        "vote-uniqueness"
    }

    /// Checks sent votes only: a crash can discard a vote before it is sent.
    fn reads(&self, _: &RaftConfig) -> Reads {
        Reads::messages(topics::VOTES)
    }

    fn look(&mut self, look: &Look<'_, RaftNode>) -> Result<(), Violation> {
        for (event, to, message) in look.sent() {
            let Some((term, candidate)) = vote_in(message, look.node, to) else { continue };
            self.exercised += 1;
            let (first, earlier) =
                *self.votes.entry((look.node, term)).or_insert((candidate, event));
            if first != candidate {
                let name = |id| look.node_list().name(id);
                let voter = name(look.node);
                let one = name(first);
                let two = name(candidate);
                let why = format!("{voter} voted for {one} and for {two} in term {term}");
                let side = |event, name: &str| {
                    Evidence::new(look.node, event, format!("votes for {name} in term {term}"))
                };
                self.evidence = vec![side(earlier, one).into(), side(event, two).into()];
                return Err(Violation::new(why, [earlier, event]));
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.evidence.clone()
    }
}

/// A server votes for an eligible candidate, whatever its own configuration is: the candidate can
/// have a newer one (`campaign_learner_must_vote` of etcd/raft).
#[derive(Clone, Debug, Default)]
pub(super) struct VoteGranting {
    /// The term of the only vote request so far, by candidate and voter; `None` after several
    /// requests, as delayed and duplicate messages make it unclear which one a reply belongs to.
    requested: BTreeMap<(NodeId, NodeId), Option<u64>>,
    exercised: u64,
}

impl VoteGranting {
    /// Returns true if the fact contains a reason to reject the vote.
    fn has_reason(decision: &VoteDecision) -> bool {
        let end = |log: &LogEnd| (log.term, log.index);
        decision.own_vote.is_some_and(|vote| vote != decision.candidate)
            || end(&decision.own_log) > end(&decision.log)
    }
}

impl Invariant<RaftNode> for VoteGranting {
    fn name(&self) -> &'static str {
        "vote-granting"
    }

    /// In etcd's profile a voter with a known leader rejects, too, and the fact does not contain
    /// this reason.
    fn reads(&self, config: &RaftConfig) -> Reads {
        match config.profile {
            Profile::Etcd => Reads::NOTHING,
            Profile::Paper => Reads::messages(topics::VOTES).and(Reads::facts(topics::VOTES)),
        }
    }

    fn look(&mut self, look: &Look<'_, RaftNode>) -> Result<(), Violation> {
        for (_, to, message) in look.sent() {
            if let Message::RequestVote(request) = message {
                let requested = self.requested.entry((look.node, to));
                requested.and_modify(|term| *term = None).or_insert(Some(request.term));
            }
        }
        for (event, fact) in look.facts() {
            let (Fact::VoteCast(decision) | Fact::VoteRejected(decision)) = fact else { continue };
            let requested = self.requested.get(&(decision.candidate, look.node)).copied().flatten();
            if decision.pre || requested != Some(decision.term) {
                continue;
            }
            self.exercised += 1;
            if matches!(fact, Fact::VoteRejected(_)) && !Self::has_reason(decision) {
                let voter = look.node_list().name(look.node);
                let candidate = look.node_list().name(decision.candidate);
                let why = format!(
                    "{voter} rejected the vote for eligible candidate {candidate} in term {}",
                    decision.term
                );
                return Err(Violation::new(why, [event]));
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
