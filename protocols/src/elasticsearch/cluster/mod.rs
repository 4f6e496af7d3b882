//! The place of a node in the cluster: candidate, follower or master.
//!
//! `coordination` or `zen` decides who is elected and which states are accepted. Both share fault
//! detection (`checks`) and the work of the `master`, with other timeouts and quorums.

mod allocation;
mod changes;
mod checks;
mod coordination;
mod findings;
mod lag;
mod master;
mod members;
mod voting;
mod zen;

use sim_engine::{NodeId, VecMap};

use super::config::ElasticsearchConfig;
use super::facts::Fact;
use super::io::{Io, Notice};
use super::message::{Alarm, Message, Pong};
use super::state::{ClusterState, Voter};
use checks::Checks;
use coordination::Coordination;
use master::{Master, Progress};
use zen::Zen;

/// The part of a node that finds or is the master.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Cluster {
    pub(super) mode: Mode,
    election: Election,
    checks: Checks,
    /// The nodes that have joined this candidate, with their incarnations.
    joins: VecMap<NodeId, u32>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Mode {
    Candidate,
    Follower(NodeId),
    Master(Box<Master>),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Election {
    Coordination(Coordination),
    Zen(Zen),
}

impl Cluster {
    pub(super) fn new(config: &ElasticsearchConfig) -> Self {
        let election = if config.is_zen() {
            Election::Zen(Zen::default())
        } else {
            Election::Coordination(Coordination::default())
        };
        Self { mode: Mode::Candidate, election, checks: Checks::default(), joins: VecMap::new() }
    }

    /// Takes the place that the first cluster state gives this node.
    pub(super) fn bootstrap(&mut self, io: &mut Io<'_, '_>) {
        match io.disk.accepted.master {
            Some(master) if master != io.me() => self.follow(io, master),
            _ => {
                if let Election::Coordination(coordination) = &mut self.election {
                    coordination.bootstrap(io);
                }
                self.mode = Mode::Master(Box::new(Master::initial(io)));
            }
        }
    }

    fn master(&self, io: &Io<'_, '_>) -> Option<NodeId> {
        match self.mode {
            Mode::Candidate => None,
            Mode::Follower(master) => Some(master),
            Mode::Master(_) => Some(io.me()),
        }
    }

    pub(super) const fn is_master(&self) -> bool {
        matches!(self.mode, Mode::Master(_))
    }

    const fn is_candidate(&self) -> bool {
        matches!(self.mode, Mode::Candidate)
    }

    pub(super) fn look_for_master(&mut self, io: &mut Io<'_, '_>) {
        match &mut self.election {
            Election::Coordination(coordination) => coordination.find_peers(io),
            Election::Zen(zen) => zen.begin_pings(io),
        }
    }

    /// Changes the mode, and ends what belongs to the previous one.
    fn enter(&mut self, io: &mut Io<'_, '_>, mode: Mode) {
        self.mode = mode;
        self.joins.clear();
        self.checks.watch_only(io, &VecMap::new(), false);
        for alarm in [Alarm::FindPeers, Alarm::Election, Alarm::Publish] {
            io.out.cancel_timer(alarm);
        }
        if let Election::Coordination(coordination) = &mut self.election {
            coordination.forget_peers();
        }
    }

    fn become_candidate(&mut self, io: &mut Io<'_, '_>, reason: &'static str) {
        match self.mode {
            Mode::Candidate => return,
            Mode::Follower(master) => io.emit(Fact::MasterLeft { master, reason }),
            Mode::Master(_) => io.emit(Fact::SteppedDown { reason }),
        }
        self.enter(io, Mode::Candidate);
        io.notices.push_back(Notice::MasterLost);
        self.look_for_master(io);
    }

    fn follow(&mut self, io: &mut Io<'_, '_>, master: NodeId) {
        if self.master(io) != Some(master) {
            self.enter(io, Mode::Follower(master));
            let watched = [(master, io.cx.incarnation())].into_iter().collect();
            self.checks.watch_only(io, &watched, false);
        }
    }

    fn become_master(&mut self, io: &mut Io<'_, '_>) {
        self.joins.insert(io.me(), io.cx.incarnation());
        let master = Master::elected(std::mem::take(&mut self.joins));
        self.enter(io, Mode::Master(Box::new(master)));
    }

    /// Lets the master continue its publication or begin the next one.
    pub(super) fn advance(&mut self, io: &mut Io<'_, '_>) {
        let Mode::Master(master) = &mut self.mode else { return };
        let votes: &[Voter] = match &self.election {
            Election::Coordination(coordination) => coordination.votes(),
            Election::Zen(_) => &[],
        };
        match master.advance(io, votes) {
            Progress::Continues => self.checks.watch_only(io, master.members(), true),
            Progress::Completed => io.notices.push_front(Notice::Apply),
            Progress::Excluded { successor } => {
                io.notices.push_front(Notice::Apply);
                io.send(successor, Message::Abdicate { term: io.disk.term });
                self.become_candidate(io, "it is excluded from the voting configuration");
            }
            Progress::Failed => self.become_candidate(io, "no quorum for its cluster state"),
            // A node that has voted for another candidate can only vote in a later term.
            Progress::LacksVote => self.renew_term(io),
        }
    }

    fn renew_term(&mut self, io: &mut Io<'_, '_>) {
        self.become_candidate(io, "it needs a later term");
        if let Election::Coordination(coordination) = &mut self.election {
            coordination.start_election(io);
        }
    }

    pub(super) fn on_disconnected(&mut self, io: &mut Io<'_, '_>, peer: NodeId) {
        let is_candidate = self.is_candidate();
        match &mut self.election {
            Election::Coordination(coordination) => coordination.on_disconnected(peer),
            Election::Zen(zen) if is_candidate => zen.on_refused(io, peer),
            Election::Zen(_) => {}
        }
        if let Mode::Master(master) = &mut self.mode {
            master.on_disconnected(peer);
        }
        if self.checks.is_watching(peer) {
            self.on_failed(io, peer, "disconnected");
        }
        self.advance(io);
    }

    /// The open check of a node is lost with a link that this node has given up.
    pub(super) fn on_link_replaced(&mut self, io: &mut Io<'_, '_>, peer: NodeId) {
        self.checks.restart(io, peer);
        if let Mode::Master(master) = &mut self.mode {
            master.repeat_inquiries(peer);
        }
    }

    /// The node has returned to the term and the state on its disk (`LucenePersistedState`). A
    /// follower stays one, until the master removes it for its lag.
    pub(super) fn on_write_failed(&mut self, io: &mut Io<'_, '_>, has_lost_term: bool) {
        let must_leave = has_lost_term || self.is_master();
        if let Election::Coordination(coordination) = &mut self.election
            && must_leave
        {
            coordination.forget_votes();
            self.become_candidate(io, "it cannot store the cluster state");
        }
    }

    fn on_failed(&mut self, io: &mut Io<'_, '_>, peer: NodeId, reason: &'static str) {
        match &mut self.mode {
            Mode::Master(master) => master.remove(io, peer, reason),
            Mode::Follower(_) | Mode::Candidate => self.become_candidate(io, reason),
        }
    }

    pub(super) fn on_timer(&mut self, io: &mut Io<'_, '_>, alarm: Alarm) {
        match (alarm, &mut self.mode, &mut self.election) {
            (Alarm::Check(peer), ..) => {
                let peer = NodeId::new(peer);
                if self.checks.on_timer(io, peer) {
                    self.on_failed(io, peer, checks::RETRIES_EXCEEDED);
                }
            }
            (Alarm::Lag(peer), Mode::Master(master), _) => {
                let peer = NodeId::new(peer);
                if master.is_lagging(peer) {
                    master.remove(io, peer, lag::LAGGING);
                }
            }
            (_, Mode::Master(master), _) => master.on_timer(alarm),
            (Alarm::FindPeers, Mode::Candidate, Election::Coordination(coordination)) => {
                coordination.find_peers(io);
            }
            (Alarm::Election, Mode::Candidate, Election::Coordination(coordination)) => {
                coordination.start_pre_vote(io);
            }
            (Alarm::FindPeers, Mode::Candidate, Election::Zen(zen)) => {
                zen.continue_pings(io, &mut self.joins);
                self.count_zen_joins(io);
            }
            (Alarm::Election, Mode::Candidate, Election::Zen(zen)) => {
                zen::reject_joins(io, &mut self.joins);
                zen.begin_pings(io);
            }
            _ => {}
        }
        self.advance(io);
    }

    pub(super) fn on_message(&mut self, io: &mut Io<'_, '_>, from: NodeId, message: Message) {
        match message {
            Message::Ping => {
                let master = self.master(io);
                let version = io.disk.accepted.version;
                let is_recovered = io.disk.accepted.is_recovered();
                let pong = Pong { master, term: io.disk.term, version, is_recovered };
                io.reply(from, Message::Pong(pong));
            }
            Message::Pong(pong) => self.on_pong(io, from, pong),
            Message::PreVote { term } => self.on_pre_vote(io, from, term),
            Message::PreVoteReply(vote) => {
                if let (Mode::Candidate, Election::Coordination(coordination)) =
                    (&self.mode, &mut self.election)
                {
                    coordination.on_pre_vote_reply(io, from, vote);
                }
            }
            Message::StartJoin { term } => self.on_start_join(io, from, term),
            Message::Join(join) => self.on_join(io, from, join),
            Message::Abdicate { term } if term == io.disk.term => self.renew_term(io),
            Message::Rejoin => self.on_rejoin(io, from),
            Message::Publish(state) => self.on_publish(io, from, state),
            Message::ApplyCommit { state, .. } => self.on_commit(io, from, state),
            Message::FollowerCheck(check) => self.on_follower_check(io, from, check),
            Message::LeaderCheck(check) => {
                let is_ok = matches!(&self.mode, Mode::Master(master)
                    if master.members().get(&from) == Some(&check.incarnation));
                io.reply(from, Message::CheckReply { number: check.number, is_ok });
            }
            Message::CheckReply { number, is_ok } => {
                if self.checks.on_reply(io, from, number, is_ok) {
                    self.on_failed(io, from, "checks rejected");
                }
            }
            message => self.on_message_for_master(io, from, &message),
        }
        self.advance(io);
    }

    fn on_message_for_master(&mut self, io: &mut Io<'_, '_>, from: NodeId, message: &Message) {
        let Mode::Master(master) = &mut self.mode else { return };
        master.on_message(io, from, message);
        match (message, &mut self.election) {
            (Message::Accepted { vote: Some(vote), .. }, Election::Coordination(coordination)) => {
                coordination.count(io, from, *vote);
            }
            (Message::PublishDone { term, .. }, _) => self.note_term(io, *term),
            _ => {}
        }
    }
}

/// Returns `true` if the state has this process as a member. A restarted node must join first.
fn has_me(io: &Io<'_, '_>, state: &ClusterState) -> bool {
    state.has_member(io.me(), io.cx.incarnation())
}
