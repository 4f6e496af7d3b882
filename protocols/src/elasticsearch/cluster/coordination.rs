//! Elections from version 7.0 on (`CoordinationState`, `PreVoteCollector`, `PeerFinder`).

use sim_engine::{Duration, Instant, Meaning, NodeId, VecMap};

use super::voting::is_quorum;
use crate::elasticsearch::disk::Change;
use crate::elasticsearch::facts::Fact;
use crate::elasticsearch::io::Io;
use crate::elasticsearch::message::{Alarm, Message, Vote};
use crate::elasticsearch::mutants::IGNORE_VERSION;
use crate::elasticsearch::roles::{eligible_nodes, is_eligible};
use crate::elasticsearch::state::{ClusterState, Voter};
use crate::elasticsearch::waits;

/// What a node knows of elections, besides the term and the accepted state on its disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Coordination {
    max_term_seen: u64,
    /// The vote in the current term. It is absent until the term is raised after a restart, and the
    /// node cannot win until then: it may have been the master of that term.
    given: Option<GivenVote>,
    /// The votes for this node in the current term.
    votes: Vec<Voter>,
    has_won: bool,
    /// The master-eligible nodes that have replied, with the time.
    peers: VecMap<NodeId, Instant>,
    /// The number of elections since the peers became a quorum; absent while they are none.
    attempts: Option<u64>,
    pre_votes: Option<Vec<Voter>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct GivenVote {
    candidate: NodeId,
    vote: Vote,
}

pub(super) fn own_vote(io: &Io<'_, '_>) -> Vote {
    let accepted = &io.disk.accepted;
    Vote { term: io.disk.term, accepted_term: accepted.term, accepted_version: accepted.version }
}

/// The candidate, not the voter, compares the states.
fn is_usable(io: &Io<'_, '_>, vote: Vote) -> bool {
    if io.mutant(IGNORE_VERSION) {
        return true;
    }
    let own = &io.disk.accepted;
    (vote.accepted_term, vote.accepted_version) <= (own.term, own.version)
}

/// Returns `true` if a published state can replace the accepted one.
pub(super) fn accepts(io: &Io<'_, '_>, state: &ClusterState) -> bool {
    let accepted = &io.disk.accepted;
    state.term == io.disk.term && (accepted.term < state.term || accepted.version < state.version)
}

/// Commits the accepted state, if it has this id and the current term.
pub(super) fn commit(io: &mut Io<'_, '_>, id: u64) -> bool {
    let accepted = &io.disk.accepted;
    let is_current = accepted.id == id && accepted.term == io.disk.term;
    if is_current && accepted.committed_voters != accepted.voters {
        io.persist_if_eligible(Change::CommitVoters);
    }
    is_current
}

impl Coordination {
    /// Gives the first master the votes of all members.
    pub(super) fn bootstrap(&mut self, io: &mut Io<'_, '_>) {
        self.given = Some(GivenVote { candidate: io.me(), vote: own_vote(io) });
        let members = &io.disk.accepted.nodes;
        let eligible = eligible_nodes(io.nodes()).filter(|node| members.contains_key(node));
        self.votes = eligible.map(|node| Voter::of(io.nodes(), node)).collect();
        assert!(self.wins(io), "all master-eligible members are a quorum");
    }

    pub(super) fn votes(&self) -> &[Voter] {
        &self.votes
    }

    pub(super) fn note_term(&mut self, term: u64) {
        self.max_term_seen = self.max_term_seen.max(term);
    }

    pub(super) fn vote_for(&mut self, io: &mut Io<'_, '_>, candidate: NodeId, term: u64) {
        assert!(term > io.disk.term, "a node votes once in a term");
        io.persist_if_eligible(Change::Term(term));
        self.forget_votes();
        self.given = Some(GivenVote { candidate, vote: own_vote(io) });
    }

    /// Afterwards the node can only vote and win in a later term.
    pub(super) fn forget_votes(&mut self) {
        self.given = None;
        self.votes.clear();
        self.has_won = false;
        self.pre_votes = None;
    }

    pub(super) fn vote_given_to(&self, candidate: NodeId) -> Option<Vote> {
        self.given.filter(|given| given.candidate == candidate).map(|given| given.vote)
    }

    pub(super) fn count(&mut self, io: &Io<'_, '_>, from: NodeId, vote: Vote) {
        let voter = Voter::of(io.nodes(), from);
        let is_valid = self.given.is_some() && vote.term == io.disk.term && is_usable(io, vote);
        if is_valid && is_eligible(io.nodes(), from) && !self.votes.contains(&voter) {
            self.votes.push(voter);
        }
    }

    /// Returns `true` once in a term, when the votes have become a quorum.
    pub(super) fn wins(&mut self, io: &mut Io<'_, '_>) -> bool {
        // Its own vote shows that the term is on its disk.
        let has_own_vote = self.votes.contains(&Voter::of(io.nodes(), io.me()));
        if self.has_won || !has_own_vote || !is_quorum(io, &io.disk.accepted, &self.votes) {
            return false;
        }
        self.has_won = true;
        let votes = self.votes.iter().map(|voter| voter.node).collect();
        io.emit(Fact::ElectedAsMaster { term: io.disk.term, votes });
        true
    }

    pub(super) fn forget_peers(&mut self) {
        self.peers.clear();
        self.attempts = None;
        self.pre_votes = None;
    }

    pub(super) fn find_peers(&mut self, io: &mut Io<'_, '_>) {
        let config = io.config();
        let now = io.cx.monotonic();
        let patience = config.find_peers_interval + config.connect_timeout;
        self.peers.retain(|_, heard| now.since(*heard) <= patience);
        // The first round has no replies yet.
        if !self.peers.is_empty() && is_eligible(io.nodes(), io.me()) && !self.could_win(io) {
            let nodes = io.nodes();
            let state = &io.disk.accepted;
            io.out.explain_wait(|| {
                let is_found = |voter: &Voter| {
                    self.peers.contains_key(&voter.node) && Voter::of(nodes, voter.node) == *voter
                };
                let lacks = |voters: &&Vec<Voter>| {
                    let found = voters.iter().filter(|voter| is_found(voter)).count();
                    // A wiped node knows no voters.
                    !voters.is_empty() && found * 2 <= voters.len()
                };
                let voters = [&state.voters, &state.committed_voters].into_iter().find(lacks)?;
                let has = |node| voters.iter().any(|voter| voter.node == node && is_found(voter));
                Some(crate::kit::lack_of_voters(voters.iter().map(|it| it.node).collect(), has))
            });
        }
        // If all eligible nodes are wiped, only the others still know the voters.
        if !is_eligible(io.nodes(), io.me()) {
            let nodes = io.nodes();
            let voters = &io.disk.accepted.voters;
            io.out.explain_wait(|| {
                let erased = voters.iter().filter(|voter| Voter::of(nodes, voter.node) != **voter);
                let erased: Vec<NodeId> = erased.map(|voter| voter.node).collect();
                let is_lost = !voters.is_empty() && erased.len() * 2 >= voters.len();
                let all = voters.iter().map(|voter| voter.node).collect();
                is_lost.then(|| waits::lack_of_disks(all, erased))
            });
        }
        for node in eligible_nodes(io.nodes()) {
            io.send(node, Message::Ping);
        }
        io.out.set_timer(Alarm::FindPeers, config.find_peers_interval);
    }

    pub(super) fn on_disconnected(&mut self, peer: NodeId) {
        self.peers.remove(&peer);
    }

    pub(super) fn on_peer_found(&mut self, io: &mut Io<'_, '_>, peer: NodeId) {
        self.peers.insert(peer, io.cx.monotonic());
        if self.attempts.is_none() && self.could_win(io) {
            self.schedule(io, 0);
        }
    }

    fn could_win(&self, io: &Io<'_, '_>) -> bool {
        let peers: Vec<_> = self.peers.keys().map(|node| Voter::of(io.nodes(), *node)).collect();
        is_eligible(io.nodes(), io.me()) && is_quorum(io, &io.disk.accepted, &peers)
    }

    /// The limit of the random wait grows with each attempt (`ElectionSchedulerFactory`).
    fn schedule(&mut self, io: &mut Io<'_, '_>, attempts: u64) {
        let config = io.config();
        let limit = config.election_initial_timeout + config.election_back_off_time.times(attempts);
        let grace = if attempts == 0 { Duration::ZERO } else { config.election_duration };
        self.attempts = Some(attempts);
        io.out.set_timer_between(
            Alarm::Election,
            grace,
            grace + limit.min(config.election_max_timeout),
        );
    }

    pub(super) fn start_pre_vote(&mut self, io: &mut Io<'_, '_>) {
        if !self.could_win(io) {
            self.attempts = None;
            io.out.explain(|| Meaning::BlockedBy {
                rule: "an election needs a majority of the voting configuration".to_owned(),
                setting: String::new(),
            });
            return;
        }
        self.schedule(io, self.attempts.unwrap_or(0) + 1);
        if !io.disk.accepted.may_win(Voter::of(io.nodes(), io.me())) {
            return;
        }
        self.pre_votes = Some(Vec::new());
        for peer in self.peers.keys() {
            io.send(*peer, Message::PreVote { term: io.disk.term });
        }
    }

    pub(super) fn on_pre_vote_reply(&mut self, io: &mut Io<'_, '_>, from: NodeId, vote: Vote) {
        self.note_term(vote.term);
        let Some(pre_votes) = self.pre_votes.as_mut() else { return };
        if !is_usable(io, vote) {
            return;
        }
        pre_votes.push(Voter::of(io.nodes(), from));
        if is_quorum(io, &io.disk.accepted, pre_votes) {
            self.start_election(io);
        }
    }

    pub(super) fn start_election(&mut self, io: &mut Io<'_, '_>) {
        self.pre_votes = None;
        let term = self.max_term_seen.max(io.disk.term) + 1;
        for node in eligible_nodes(io.nodes()) {
            io.send(node, Message::StartJoin { term });
        }
    }
}
