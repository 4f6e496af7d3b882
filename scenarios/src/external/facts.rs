//! What can be observed of a program from outside, and in the states that it reports.

use protocols::kit::to_u64;
use sim_engine::{Meaning, NodeId};

use super::state::{RaftRole, State};

/// A fact.
#[derive(Clone, Debug, PartialEq, Eq, Hash, protocols::kit::Fact)]
pub(crate) enum Fact {
    /// The program violated the protocol, which ends the run.
    #[fact(weight = 100, caption = "{node} {what}.")]
    Failed { what: String },
    /// The program wrote a message while it had no input.
    #[fact(weight = 60, caption = "{node} acts on a timer of its own: this run may not repeat.")]
    #[fact(means = Meaning::Unrepeatable)]
    OwnTimer,
    /// The program has child processes.
    #[fact(
        weight = 60,
        caption = "{node} has forked: its processes are paused and ended together."
    )]
    Forked,
    /// The program sent a message to a name that no node has.
    #[fact(weight = 70, caption = "{node} sends a message to `{dest}`, which does not exist.")]
    NodeNotFound { dest: String },
    /// A service that is not a node executed a request.
    #[fact(weight = 30, caption = "{service} answers `{request}` of {node} with `{reply}`.")]
    Served { service: String, request: String, reply: String },
    /// A client received the result of an operation.
    #[fact(weight = 40, caption = "{server} answers `{request}` of {node} with `{reply}`.")]
    Answered { server: String, request: String, reply: String },
    /// A server reported that it has started an election.
    #[fact(weight = 55, caption = "{node} starts an election for term {term}.")]
    BecameCandidate { term: u64 },
    /// A server reported a vote for another one.
    #[fact(weight = 35, caption = "{node} votes for {candidate} in term {term}.")]
    VoteCast { candidate: NodeId, term: u64 },
    /// A server reported that it has won an election.
    #[fact(weight = 85, caption = "{node} becomes leader of term {term}.")]
    BecameLeader { term: u64 },
    /// A leader reported that it no longer leads.
    #[fact(weight = 80, caption = "{node}, leader of term {term}, steps down.")]
    SteppedDown { term: u64 },
    /// A leader reported a new entry.
    #[fact(weight = 40, caption = "{node} appends {value} at log index {index}.")]
    EntryAppended { index: u64, value: String },
    /// A leader reported a higher commit index.
    #[fact(weight = 45, caption = "{node} commits log index {index}.")]
    Committed { index: u64 },
    /// A server reported a log that lacks earlier entries.
    #[fact(weight = 80, caption = "{node} removes its entries from index {from} on.")]
    LogTruncated { from: u64 },
}

/// Returns what has happened between two reports of a server.
pub(super) fn between(server: NodeId, old: &State, new: &State) -> Vec<Fact> {
    let mut facts = Vec::new();
    let term = new.term;
    if old.leads() && !new.still_leads(old) {
        facts.push(Fact::SteppedDown { term: old.term });
    }
    if new.role == RaftRole::Candidate && term > old.term {
        facts.push(Fact::BecameCandidate { term });
    }
    if let Some(candidate) = new.vote_since(old).filter(|candidate| *candidate != server) {
        facts.push(Fact::VoteCast { candidate, term });
    }
    if new.leads() && !new.still_leads(old) {
        facts.push(Fact::BecameLeader { term });
    }

    let changed = new.log.shared_with(&old.log) + 1;
    if changed <= old.log.last_index() {
        facts.push(Fact::LogTruncated { from: to_u64(changed) });
    }
    if let Some(entry) = new.log.entry(changed).filter(|_| new.leads()) {
        facts.push(Fact::EntryAppended { index: to_u64(changed), value: entry.label.to_string() });
    }
    if new.leads() && new.commit > old.commit {
        facts.push(Fact::Committed { index: to_u64(new.commit) });
    }
    facts
}
