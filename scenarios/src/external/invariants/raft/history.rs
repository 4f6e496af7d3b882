//! What the servers of a run have reported, as far as later reports must agree with it.

use std::collections::BTreeMap;

use sim_engine::{EventId, Instant, NodeId};

use crate::external::state::{Log, State};

/// A state, as a server has sent it.
#[derive(Debug)]
pub(in crate::external) struct Report {
    pub(in crate::external) server: NodeId,
    pub(in crate::external) state: State,
    /// It is the first of its process.
    pub(in crate::external) is_first: bool,
}

/// A value, with the step in which a server has reported it.
#[derive(Clone, Debug)]
pub(super) struct Seen<T> {
    pub(super) server: NodeId,
    pub(super) event: EventId,
    pub(super) at: Instant,
    pub(super) value: T,
}

impl Seen<()> {
    const fn with<T>(&self, value: T) -> Seen<T> {
        Seen { server: self.server, event: self.event, at: self.at, value }
    }
}

/// The place of an entry. Of two logs, the one that ends at the greater place is more up-to-date.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Place {
    pub(super) term: u64,
    pub(super) index: usize,
}

impl Place {
    pub(super) fn end_of(log: &Log) -> Self {
        let index = log.last_index();
        Self { term: log.term_at(index), index }
    }
}

/// One term.
#[derive(Debug, Default)]
pub(super) struct Term {
    pub(super) began: Instant,
    /// The end of each candidate's log when it voted for itself.
    pub(super) candidates: BTreeMap<NodeId, Seen<Place>>,
    /// The votes in their order, each with its candidate.
    pub(super) votes: Vec<Seen<NodeId>>,
    /// The election of its first leader, with the latest log of that leader.
    pub(super) leader: Option<Seen<Log>>,
}

/// The reports of a run.
#[derive(Debug, Default)]
pub(in crate::external::invariants) struct History {
    /// The last change of each server, also of one that is down.
    pub(super) latest: BTreeMap<NodeId, Seen<State>>,
    pub(super) terms: BTreeMap<u64, Term>,
    /// The hash of the first log that had an entry at a place.
    pub(super) entries: BTreeMap<Place, Seen<u64>>,
    /// For each index from 1 on, its first commit, with the term of the server at that time.
    pub(super) commits: Vec<Seen<u64>>,
    /// A log that begins with all committed entries.
    pub(super) committed: Log,
}

impl History {
    pub(super) fn leader(&self, term: u64) -> Option<&Seen<Log>> {
        self.terms.get(&term)?.leader.as_ref()
    }

    pub(super) fn votes(&self, term: u64) -> &[Seen<NodeId>] {
        self.terms.get(&term).map_or(&[], |term| &term.votes)
    }

    /// The previous state of a server; the initial one before its first report.
    pub(super) fn state_of(&self, server: NodeId) -> State {
        self.latest.get(&server).map(|seen| seen.value.clone()).unwrap_or_default()
    }

    pub(super) fn add(&mut self, report: Report, event: EventId, at: Instant) {
        let Report { server, state, .. } = report;
        let step = Seen { server, event, at, value: () };
        let old = self.state_of(server);

        let term = self.terms.entry(state.term).or_insert(Term { began: at, ..Term::default() });
        term.votes.extend(state.vote_since(&old).map(|candidate| step.with(candidate)));
        if state.vote == Some(server) {
            term.candidates.entry(server).or_insert(step.with(Place::end_of(&state.log)));
        }
        if state.leads() {
            let leader = term.leader.get_or_insert(step.with(Log::default()));
            if leader.server == server {
                leader.value = state.log.clone();
            }
        }

        for index in state.log.shared_with(&old.log) + 1.. {
            let Some(entry) = state.log.entry(index) else { break };
            self.entries
                .entry(Place { term: entry.term, index })
                .or_insert(step.with(entry.prefix));
        }

        let commit = state.commit.min(state.log.last_index());
        let known = self.commits.len();
        if commit > known && state.log.shared_with(&self.committed) >= known {
            self.commits.resize(commit, step.with(state.term));
            self.committed = state.log.clone();
        }
        self.latest.insert(server, step.with(state));
    }
}
