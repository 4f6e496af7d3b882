//! Invariants of a single server.

use std::collections::BTreeSet;

use sim_engine::{Delivery, EventId, Instant, Invariant, Look, Moment, Reads, Violation};

use super::{entry_mut, server};
use crate::raft::config::{Profile, RaftConfig};
use crate::raft::message::Message;
use crate::raft::state::Delta;
use crate::raft::{RaftNode, topics};

/// The term that a server sends never decreases, even after a crash. Its commit index and applied
/// index never decrease within an incarnation. A rejected candidate does not stay behind the term
/// of the voter, or its later requests would be rejected, too.
#[derive(Clone, Debug, Default)]
pub(super) struct Monotonicity {
    seen: Vec<Seen>,
    exercised: u64,
}

#[derive(Clone, Copy, Debug, Default)]
struct Seen {
    /// The highest term that the server has sent.
    sent_term: u64,
    sent_by: EventId,
    term: u64,
    commit: u64,
    applied: u64,
    /// The term and the time of the last rejection, until the server's term is compared with it.
    rejection: Option<(u64, Instant)>,
}

impl Invariant<RaftNode> for Monotonicity {
    fn name(&self) -> &'static str {
        "monotonicity"
    }

    fn reads(&self, _: &RaftConfig) -> Reads {
        Reads::facts(topics::ROLES.and(topics::COMMITS).and(topics::APPLIES))
            .and(Reads::messages(topics::TERMS))
            .and(Reads::INCARNATIONS)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn deliveries(&self, _: &RaftConfig) -> Reads {
        Reads::messages(topics::VOTE_REPLIES)
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RaftNode>) {
        let (Message::RequestVoteReply(vote) | Message::PreVoteReply(vote)) = delivery.message
        else {
            return;
        };
        // etcd drops the messages of some senders.
        let is_processed = delivery.config().profile == Profile::Paper
            && delivery.memory(delivery.to).and_then(RaftNode::server).is_some();
        if !vote.granted && is_processed {
            entry_mut(&mut self.seen, delivery.to).rejection = Some((vote.term, delivery.at));
        }
    }

    fn look(&mut self, look: &Look<'_, RaftNode>) -> Result<(), Violation> {
        let name = || look.node_list().name(look.node);
        let seen = entry_mut(&mut self.seen, look.node);
        if look.moment == Moment::Crash {
            // Volatile state can be lower after the restart.
            *seen = Seen { sent_term: seen.sent_term, sent_by: seen.sent_by, ..Seen::default() };
            return Ok(());
        }
        for (event, _, message) in look.sent() {
            let Some(term) = message.sender_term() else { continue };
            self.exercised += 1;
            if term < seen.sent_term {
                let why = format!(
                    "{} sent term {term} after it had sent term {}",
                    name(),
                    seen.sent_term
                );
                return Err(Violation::new(why, [seen.sent_by, event]));
            }
            if term > seen.sent_term {
                (seen.sent_term, seen.sent_by) = (term, event);
            }
        }
        let Some(server) = server(look, look.node) else { return Ok(()) };
        let now = (server.durable.term, server.commit, server.applied);
        let (own_term, commit, applied) = now;
        if own_term < seen.term || commit < seen.commit || applied < seen.applied {
            let why = format!(
                "{} went back from (term, commit, applied) = ({}, {}, {}) to {now:?}",
                name(),
                seen.term,
                seen.commit,
                seen.applied
            );
            return Err(Violation::new(why, [look.event]));
        }
        if let Some((term, at)) = seen.rejection.take()
            && own_term < term
            && !look.machine(look.node).was_stalled(at)
        {
            let name = name();
            let why = format!("{name} did not adopt term {term} of a voter that rejected it");
            return Err(Violation::new(why, [look.event]));
        }
        (seen.term, seen.commit, seen.applied) = now;
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

/// No server sends a term for which no server started an election. A PreVote contains the next term
/// without starting it (dissertation 9.6).
#[derive(Clone, Debug, Default)]
pub(super) struct TermBeginsWithElection {
    /// The terms with an election, and the initial terms.
    started: BTreeSet<u64>,
    /// The last of them that was sent.
    latest: Option<u64>,
    /// Servers whose initial disk was checked.
    known: Vec<bool>,
    exercised: u64,
}

impl Invariant<RaftNode> for TermBeginsWithElection {
    fn name(&self) -> &'static str {
        "term-begins-with-election"
    }

    fn reads(&self, _: &RaftConfig) -> Reads {
        Reads::messages(topics::TERMS).and(Reads::DISKS)
    }

    fn look(&mut self, look: &Look<'_, RaftNode>) -> Result<(), Violation> {
        if !std::mem::replace(entry_mut(&mut self.known, look.node), true) {
            // The terms on the initial disks are valid.
            self.started.extend(look.node_list().ids().map(|id| look.durable(id).term));
        }
        for delta in look.synced {
            // A candidate can crash before it requests a vote.
            if let Delta::TermAndVote { term, vote: Some(candidate) } = delta
                && *candidate == look.node
            {
                self.started.insert(*term);
            }
        }
        for (event, _, message) in look.sent() {
            let Some(term) = message.sender_term() else { continue };
            if let Message::RequestVote(_) = message {
                self.started.insert(term);
                continue;
            }
            self.exercised += 1;
            if self.latest == Some(term) {
                continue;
            }
            if self.started.contains(&term) {
                self.latest = Some(term);
            } else if !is_own(look, term) {
                let name = look.node_list().name(look.node);
                let why =
                    format!("{name} uses term {term}, but no server started an election for it");
                return Err(Violation::new(why, [event]));
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

/// Returns true if the server is leader of this term. A single-voter cluster sends no vote
/// requests.
fn is_own(look: &Look<'_, RaftNode>, term: u64) -> bool {
    use crate::raft::server::Role;
    server(look, look.node)
        .is_some_and(|server| server.durable.term == term && matches!(server.role, Role::Leader(_)))
}
