//! The safety properties of Raft. Each check judges one change of one server. Sections are those of
//! the paper (Ongaro and Ousterhout 2014).

use std::collections::BTreeSet;

use sim_engine::{EventId, Evidence, Look, NodeId, NodeList};

use super::history::{History, Place, Report, Seen};
use crate::external::config::{Role, servers};
use crate::external::node::Proxy;
use crate::external::state::State;

/// Whether a property has applied to a change.
pub(super) type Checked = Result<bool, Breach>;

/// A violation, with the one or two steps that show it.
#[derive(Debug)]
pub(super) struct Breach {
    pub(super) why: String,
    pub(super) sides: Vec<Evidence>,
}

/// A report that is not yet part of the history.
pub(super) struct Change<'a> {
    history: &'a History,
    nodes: &'a NodeList<Role>,
    server: NodeId,
    event: EventId,
    old: State,
    new: &'a State,
    /// The process has just started.
    is_start: bool,
    /// The index up to which the log is unchanged.
    kept: usize,
}

impl<'a> Change<'a> {
    pub(super) fn new(history: &'a History, report: &'a Report, look: &Look<'a, Proxy>) -> Self {
        let old = history.state_of(report.server);
        Self {
            history,
            nodes: look.node_list(),
            server: report.server,
            event: look.event,
            kept: report.state.log.shared_with(&old.log),
            old,
            new: &report.state,
            is_start: report.is_first,
        }
    }

    fn majority(&self) -> usize {
        servers(self.nodes).len() / 2 + 1
    }

    fn is_election(&self) -> bool {
        self.new.leads() && !self.new.still_leads(&self.old)
    }

    /// The candidate of a new vote. Some programs also note an elected leader as their vote.
    fn vote(&self) -> Option<NodeId> {
        let leader = self.history.leader(self.new.term).map(|leader| leader.server);
        self.new.vote_since(&self.old).filter(|candidate| Some(*candidate) != leader)
    }

    /// Fails with what the server does.
    fn is_wrong(&self, does: &str) -> Checked {
        let why = format!("{} {does}", self.nodes.name(self.server));
        Err(Breach { why, sides: vec![Evidence::new(self.server, self.event, does)] })
    }

    /// Fails with what the server does, and with what an earlier step did.
    fn contradicts<T>(&self, does: &str, earlier: &Seen<T>, did: &str) -> Checked {
        let name = self.nodes.name(self.server);
        let other =
            if earlier.server == self.server { "it" } else { self.nodes.name(earlier.server) };
        let sides = vec![
            Evidence::new(earlier.server, earlier.event, did),
            Evidence::new(self.server, self.event, does),
        ];
        Err(Breach { why: format!("{name} {does}, but {other} {did}"), sides })
    }
}

/// `currentTerm` only increases, and it is on stable storage with `votedFor` (Figure 2).
pub(super) fn persistent_state(change: &Change<'_>) -> Checked {
    let Change { old, new, .. } = change;
    let Some(earlier) = change.history.latest.get(&change.server) else { return Ok(false) };
    if new.term < old.term {
        let does = format!("goes back to term {}", new.term);
        return change.contradicts(&does, earlier, &format!("was in term {}", old.term));
    }
    // A candidate that has given up needs its own vote no more.
    let is_needed = change.is_start || old.vote != Some(change.server);
    if let Some(candidate) = old.vote
        && new.term == old.term
        && new.vote.is_none()
        && is_needed
    {
        let does = if change.is_start { "restarts without its vote" } else { "clears its vote" };
        let did = format!("voted for {} in term {}", change.nodes.name(candidate), old.term);
        return change.contradicts(does, earlier, &did);
    }
    Ok(change.is_start || new.term > old.term)
}

/// The log is on stable storage (Figure 2).
pub(super) fn persistent_log(change: &Change<'_>) -> Checked {
    let earlier = change.history.latest.get(&change.server);
    let Some(earlier) = earlier.filter(|_| change.is_start) else { return Ok(false) };
    if change.kept < change.old.log.last_index() {
        let does = format!("restarts without its entry at index {}", change.kept + 1);
        return change.contradicts(&does, earlier, "had that entry before the crash");
    }
    Ok(change.kept > 0)
}

/// A server votes for at most one candidate in a term (§5.2).
pub(super) fn vote_uniqueness(change: &Change<'_>) -> Checked {
    let Some(candidate) = change.vote() else { return Ok(false) };
    let term = change.new.term;
    let mut votes = change.history.votes(term).iter();
    let other = votes.find(|vote| vote.server == change.server && vote.value != candidate);
    let Some(other) = other else { return Ok(true) };

    let does = format!("votes for {} in term {term}", change.nodes.name(candidate));
    let did = format!("voted for {} in term {term}", change.nodes.name(other.value));
    change.contradicts(&does, other, &did)
}

/// A voter refuses a candidate whose log is less up-to-date than its own (§5.4.1).
pub(super) fn election_restriction(change: &Change<'_>) -> Checked {
    let Some(candidate) = change.vote() else { return Ok(false) };
    let term = change.history.terms.get(&change.new.term);
    let Some(candidacy) = term.and_then(|it| it.candidates.get(&candidate)) else {
        return Ok(false);
    };
    let own = Place::end_of(&change.old.log);
    if candidacy.value >= own {
        return Ok(true);
    }

    let end = |Place { term, index }| format!("a log that ends at index {index} in term {term}");
    let does = format!("votes for {} and has {}", change.nodes.name(candidate), end(own));
    change.contradicts(&does, candidacy, &format!("has {}", end(candidacy.value)))
}

/// A candidate wins with the votes of a majority, all of the same term (§5.2).
pub(super) fn election_majority(change: &Change<'_>) -> Checked {
    if !change.is_election() {
        return Ok(false);
    }
    let term = change.new.term;
    let received = change.history.votes(term).iter().filter(|vote| vote.value == change.server);
    let mut voters: BTreeSet<NodeId> = received.map(|vote| vote.server).collect();
    voters.extend(change.new.vote.filter(|own| *own == change.server));

    let count = voters.len();
    let needed = change.majority();
    if count < needed {
        return change.is_wrong(&format!(
            "leads term {term} with {count} of the {needed} votes that it needs"
        ));
    }
    Ok(true)
}

/// Election Safety (Figure 3).
pub(super) fn election_safety(change: &Change<'_>) -> Checked {
    if !change.is_election() {
        return Ok(false);
    }
    let term = change.new.term;
    match change.history.leader(term) {
        Some(first) if first.server != change.server => {
            change.contradicts(&format!("leads term {term}"), first, "was elected in that term")
        }
        Some(_) | None => Ok(true),
    }
}

/// Leader Completeness (Figure 3). A late election of an earlier term need not have the entry.
pub(super) fn leader_completeness(change: &Change<'_>) -> Checked {
    let Change { history, new, .. } = change;
    if !change.is_election() || history.commits.is_empty() {
        return Ok(false);
    }
    let shared = new.log.shared_with(&history.committed);
    match history.commits.get(shared) {
        Some(commit) if commit.value < new.term => {
            let does = format!("leads term {} without the entry at index {}", new.term, shared + 1);
            change.contradicts(&does, commit, "has committed that entry")
        }
        Some(_) | None => Ok(true),
    }
}

/// Leader Append-Only (Figure 3).
pub(super) fn leader_append_only(change: &Change<'_>) -> Checked {
    if !change.new.still_leads(&change.old) {
        return Ok(false);
    }
    if change.kept < change.old.log.last_index() {
        let index = change.kept + 1;
        return change.is_wrong(&format!("removes its entry at index {index} while it leads"));
    }
    Ok(true)
}

/// Log Matching (Figure 3).
pub(super) fn log_matching(change: &Change<'_>) -> Checked {
    let mut has_applied = false;
    for index in change.kept + 1.. {
        let Some(entry) = change.new.log.entry(index) else { break };
        let term = entry.term;
        let Some(first) = change.history.entries.get(&Place { term, index }) else { continue };
        if first.value != entry.prefix {
            let does = format!("stores an entry of term {term} at index {index}");
            return change.contradicts(&does, first, "had another log up to such an entry");
        }
        has_applied = true;
    }
    Ok(has_applied)
}

/// Entries flow only from the leader of the current term to its followers (§5.1, §5.3).
pub(super) fn entries_from_leader(change: &Change<'_>) -> Checked {
    let State { log, term, .. } = change.new;
    if change.new.leads() || change.is_start || log.last_index() == change.kept {
        return Ok(false);
    }
    let does = format!("appends at index {} in term {term}", log.last_index());
    match change.history.leader(*term) {
        Some(leader) if log.shared_with(&leader.value) == log.last_index() => Ok(true),
        Some(leader) => change.contradicts(&does, leader, "leads that term with another log"),
        None => change.is_wrong(&format!("{does}, which has no leader")),
    }
}

/// No leader in or after the term of a commit conflicts with that entry, so none removes it (§5.3).
pub(super) fn commits_are_kept(change: &Change<'_>) -> Checked {
    let Change { history, kept, .. } = *change;
    let had_entry = change.old.log.shared_with(&history.committed) > kept;
    match history.commits.get(kept) {
        Some(commit) if had_entry && commit.value <= change.new.term => {
            let does = format!("removes its entry at index {}", kept + 1);
            change.contradicts(&does, commit, "has committed that entry")
        }
        Some(_) | None => Ok(!history.commits.is_empty()),
    }
}

/// State Machine Safety (Figure 3), for the entries that a server may apply.
pub(super) fn state_machine_safety(change: &Change<'_>) -> Checked {
    let State { log, commit, .. } = change.new;
    let last = log.last_index();
    if *commit > last {
        return change.is_wrong(&format!("has commit index {commit} in a log that ends at {last}"));
    }
    let shared = log.shared_with(&change.history.committed);
    match change.history.commits.get(shared) {
        Some(first) if shared < *commit => {
            let does = format!("commits its entry at index {}", shared + 1);
            change.contradicts(&does, first, "has committed another entry there")
        }
        Some(_) | None => Ok(*commit > 0),
    }
}

/// An entry is committed only when a majority stores it (§5.3).
pub(super) fn durability(change: &Change<'_>) -> Checked {
    let State { log, commit, .. } = change.new;
    if *commit <= change.history.commits.len() {
        return Ok(false);
    }
    let others = change.history.latest.values().filter(|other| other.server != change.server);
    let copies = 1 + others.filter(|other| other.value.log.shared_with(log) >= *commit).count();

    let needed = change.majority();
    if copies < needed {
        let does =
            format!("commits index {commit} with {copies} of the {needed} copies that it needs");
        return change.is_wrong(&does);
    }
    Ok(true)
}

/// A leader counts copies only for entries of its own term (§5.4.2).
pub(super) fn current_term_commit(change: &Change<'_>) -> Checked {
    let Change { old, new, .. } = change;
    if !new.leads() || new.commit <= old.commit {
        return Ok(false);
    }
    let State { term, commit, .. } = new;
    match new.log.entry(*commit).map(|entry| entry.term) {
        Some(older) if older < *term => change
            .is_wrong(&format!("leads term {term} and commits index {commit} of term {older}")),
        Some(_) | None => Ok(true),
    }
}
