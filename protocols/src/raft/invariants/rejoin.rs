//! The invariant of PreVote: a rejoining server does not disrupt the cluster (dissertation 9.6).

use sim_engine::{Instant, Invariant, Look, NodeId, Phase, Reads, Recovery, Violation};

use super::liveness::settled_members;
use super::{entry_mut, server};
use crate::kit::RecoveryWatch;
use crate::raft::RaftNode;
use crate::raft::config::{Profile, RaftConfig};
use crate::raft::facts::{Fact, Upkeep};
use crate::raft::server::{Role, Server};

/// With PreVote, a rejoining server does not change the term while a majority is in contact with
/// the leader.
#[derive(Clone, Debug, Default)]
pub(super) struct NoDisruptiveRejoin {
    watch: RecoveryWatch,
    contacts: Vec<Contact>,
    leader_term: Option<LeaderTerm>,
    exercised: u64,
}

/// A server's contact with its leader. Times are simulated time, not the server's clock.
#[derive(Clone, Copy, Debug, Default)]
struct Contact {
    /// The last contact.
    last: Option<Instant>,
    /// The last contact on the server's clock.
    last_on_clock: Instant,
    /// The end of the last gap of at least the minimum election timeout.
    last_gap: Instant,
}

/// A leader that was in contact with a majority when the recovery began.
#[derive(Clone, Debug)]
struct LeaderTerm {
    term: u64,
    /// The leader and the servers in contact with it.
    followers: Vec<NodeId>,
    members: usize,
}

/// Returns true if the settings make servers ignore candidates while they are in contact with a
/// leader.
fn is_checked(config: &RaftConfig) -> bool {
    config.pre_vote && (config.check_quorum || config.profile == Profile::Paper)
}

impl NoDisruptiveRejoin {
    /// Records whether the server of this step is in contact with its leader.
    fn record_contact(&mut self, look: &Look<'_, RaftNode>) {
        let timeout = look.config().election_timeout.min;
        let contact = entry_mut(&mut self.contacts, look.node);
        let Some(server) = server(look, look.node) else {
            *contact = Contact { last_gap: look.at, ..Contact::default() };
            return;
        };
        let leads = matches!(server.role, Role::Leader(_));
        if leads || server.leader.is_some() && server.last_contact != contact.last_on_clock {
            if contact.last.is_none_or(|last| look.at.since(last) >= timeout) {
                contact.last_gap = look.at;
            }
            (contact.last, contact.last_on_clock) = (Some(look.at), server.last_contact);
        }
    }

    fn is_in_contact(&self, id: NodeId, now: Instant, config: &RaftConfig) -> bool {
        let last = self.contacts.get(id.index()).and_then(|contact| contact.last);
        last.is_some_and(|last| now.since(last) < config.election_timeout.min)
    }

    /// The term that the recovered servers rejoin, if a majority follows its leader.
    fn leader_term(&self, recovery: &Recovery<'_, RaftNode>) -> Option<LeaderTerm> {
        let memory = |id: NodeId| match recovery.memory(id) {
            Some(RaftNode::Server(server)) => Some(&**server),
            Some(RaftNode::Client(_)) | None => None,
        };
        let members = settled_members(recovery)?;
        let members = members.voters();
        let known = |id: &NodeId| {
            memory(*id).map_or(0, |server| server.durable.term).max(recovery.durable(*id).term)
        };
        let term = members.iter().map(known).max()?;
        let leads =
            |server: &Server| matches!(server.role, Role::Leader(_)) && server.durable.term == term;
        let leader = *members.iter().find(|id| memory(**id).is_some_and(leads))?;
        let is_follower = |id: &NodeId| {
            let follows = memory(*id)
                .is_some_and(|server| server.durable.term == term && server.leader == Some(leader));
            follows && self.is_in_contact(*id, recovery.at, recovery.config())
        };
        let followers: Vec<NodeId> = members.iter().copied().filter(is_follower).collect();
        let is_rejoin =
            recovery.window.core.iter().any(|id| members.contains(id) && !followers.contains(id));
        let leader_term = LeaderTerm { term, members: members.len(), followers };
        (is_rejoin && leader_term.followers.len() * 2 > leader_term.members).then_some(leader_term)
    }

    /// A follower has left the term: a violation if a majority was in contact with the leader
    /// throughout.
    fn term_changed(&mut self, look: &Look<'_, RaftNode>) -> Result<(), Violation> {
        let Some(leader_term) = self.leader_term.take() else { return Ok(()) };
        let config = look.config();
        let long_before = |last_gap: Instant| last_gap + config.election_timeout.max;
        let throughout = |id: &&NodeId| {
            let contact = self.contacts.get(id.index()).copied().unwrap_or_default();
            self.is_in_contact(**id, look.at, config)
                && long_before(contact.last_gap) < self.watch.since()
        };
        if leader_term.followers.iter().filter(throughout).count() * 2 <= leader_term.members {
            return Ok(());
        }
        self.exercised += 1;
        let (name, term) = (look.node_list().name(look.node), leader_term.term);
        let why =
            format!("{name} left term {term}, although a majority was in contact with its leader");
        Err(Violation::new(why, [look.event]))
    }
}

impl Invariant<RaftNode> for NoDisruptiveRejoin {
    fn name(&self) -> &'static str {
        "no-disruptive-rejoin"
    }

    fn reads(&self, config: &RaftConfig) -> Reads {
        if is_checked(config) { Reads::STEPS } else { Reads::NOTHING }
    }

    fn look(&mut self, look: &Look<'_, RaftNode>) -> Result<(), Violation> {
        let is_on_purpose = |fact: &Fact| {
            matches!(fact, Fact::Upkeep(Upkeep::Transfer { .. } | Upkeep::MembersChanged { .. }))
        };
        if look.facts().any(|(_, fact)| is_on_purpose(fact)) {
            self.leader_term = None;
        }
        let has_left = self.leader_term.as_ref().is_some_and(|leader_term| {
            leader_term.followers.contains(&look.node)
                && server(look, look.node)
                    .is_some_and(|server| server.durable.term > leader_term.term)
        });
        if has_left {
            return self.term_changed(look);
        }
        self.record_contact(look);
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, RaftNode>) -> Result<(), Violation> {
        let is_due = self.watch.is_due(recovery);
        if recovery.phase == Phase::Begins && is_checked(recovery.config()) {
            self.leader_term = self.leader_term(recovery);
        }
        if self.watch.suspension_reason().is_some() {
            self.leader_term = None;
        }
        if is_due && self.leader_term.take().is_some() {
            self.exercised += 1;
        }
        Ok(())
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
