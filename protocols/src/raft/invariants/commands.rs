//! The commands of an administrator: a leader does what they say, or has a cause to refuse them.

use std::sync::Arc;

use sim_engine::{
    Delivery, Instant, Invariant, InvariantInfo, Look, Moment, NodeId, Reads, Violation,
};

use super::{entry_mut, server};
use crate::kit::safety;
use crate::raft::admin::Admin;
use crate::raft::config::{Profile, RaftConfig};
use crate::raft::facts::{EtcdFact, Fact, StepDown};
use crate::raft::message::{AppendReply, AppendResult, Message};
use crate::raft::server::{Role, Server};
use crate::raft::state::Membership;
use crate::raft::{RaftNode, RaftRole, topics};

/// What a server is in a configuration, once a joint one is left.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Place {
    Voter,
    Learner,
    Outside,
}

impl Place {
    fn of(id: NodeId, members: &Membership) -> Self {
        if let Ok(left) = members.left() {
            return Self::of(id, &left);
        }
        if members.is_voter(id) {
            Self::Voter
        } else if members.is_member(id) {
            Self::Learner
        } else {
            Self::Outside
        }
    }
}

/// A command to change the members, at the leader that has received it.
struct Request<'a> {
    command: &'a Admin,
    before: &'a Membership,
    /// The servers that the command names, with their new places. A later one takes precedence.
    moves: Vec<(NodeId, Place)>,
}

impl<'a> Request<'a> {
    /// `None` if the command changes no members, or names something that is no server.
    fn read(command: &'a Admin, before: &'a Membership, look: &Look<'_, RaftNode>) -> Option<Self> {
        let named: Vec<(&String, Place)> = match command {
            Admin::AddVoter { server } | Admin::Promote { server } => vec![(server, Place::Voter)],
            Admin::AddLearner { server } | Admin::Demote { server } => {
                vec![(server, Place::Learner)]
            }
            Admin::Remove { server } => vec![(server, Place::Outside)],
            Admin::Join { add, learn, remove, .. } => {
                let voters = add.iter().map(|name| (name, Place::Voter));
                let learners = learn.iter().map(|name| (name, Place::Learner));
                let removed = remove.iter().map(|name| (name, Place::Outside));
                voters.chain(learners).chain(removed).collect()
            }
            Admin::Leave {} => Vec::new(),
            Admin::Transfer { .. } | Admin::Snapshot {} | Admin::ForceNewCluster => return None,
        };
        let mut moves = Vec::new();
        for (name, place) in named {
            moves.push((find_server(name, look)?, place));
        }
        Some(Self { command, before, moves })
    }

    fn wanted(&self, id: NodeId) -> Place {
        let moved = self.moves.iter().rfind(|(moved, _)| *moved == id);
        moved.map_or_else(|| Place::of(id, self.before), |(_, place)| *place)
    }

    fn is_met_by(&self, members: &Membership, look: &Look<'_, RaftNode>) -> bool {
        look.node_list().ids().all(|id| Place::of(id, members) == self.wanted(id))
    }

    /// True if the rules of Raft allow the change (dissertation 4.1 and 4.3).
    fn is_valid(&self, look: &Look<'_, RaftNode>) -> bool {
        if matches!(self.command, Admin::Leave {}) {
            return self.before.is_joint();
        }
        let keeps_voter = look.node_list().ids().any(|id| self.wanted(id) == Place::Voter);
        keeps_voter && !self.before.is_joint() && !self.is_met_by(self.before, look)
    }

    /// True if the etcd server has this change, whatever the health of its members.
    fn is_offered_by_etcd(&self) -> bool {
        let place = self.moves.first().map(|(id, _)| Place::of(*id, self.before));
        match self.command {
            Admin::AddVoter { .. } => place == Some(Place::Outside),
            Admin::AddLearner { .. } => {
                place == Some(Place::Outside) && self.before.learners().is_empty()
            }
            Admin::Promote { .. } => place == Some(Place::Learner),
            Admin::Remove { .. } => place != Some(Place::Outside),
            _ => false,
        }
    }

    /// True if the etcd server may refuse the change because of the state of a member.
    fn depends_on_health(&self, look: &Look<'_, RaftNode>) -> bool {
        look.config().strict_reconfig_check
            || self.before.is_forced()
            || matches!(self.command, Admin::Promote { .. })
    }
}

fn find_server(name: &str, look: &Look<'_, RaftNode>) -> Option<NodeId> {
    let node_list = look.node_list();
    node_list.find(name).filter(|id| node_list.node_spec(*id).role.is_server())
}

/// Compares the log of a leader before and after the step in which it gets a command.
#[derive(Clone, Debug, Default)]
pub(super) struct CommandsTakeEffect {
    /// The commands that no step has followed yet.
    orders: Vec<Order>,
    /// The latest configuration in the log of each server.
    latest: Vec<Option<Arc<Membership>>>,
    departures: Departures,
    /// Whether a server has got a command, or has had a change that a leader must complete.
    has_changes: bool,
    exercised: u64,
}

#[derive(Clone, Debug)]
struct Order {
    at: Instant,
    node: NodeId,
    command: Admin,
}

impl CommandsTakeEffect {
    pub(super) const INFO: InvariantInfo = safety(
        "commands-take-effect",
        "commands take effect",
        "a leader changes the members or begins a transfer as a command says, and refuses one only \
         for a cause",
    );

    /// The command that this step has processed. A stalled server processes it later, unjudged.
    /// A removed etcd member that exits in this step never does.
    fn take_order(&mut self, look: &Look<'_, RaftNode>) -> Option<Admin> {
        let position = self.orders.iter().position(|order| order.node == look.node)?;
        let order = self.orders.swap_remove(position);
        let is_immediate = look.moment == Moment::Step
            && look.at == order.at
            && !look.machine(look.node).was_stalled(look.at);
        let exits =
            look.facts().any(|(_, fact)| matches!(fact, Fact::Etcd(EtcdFact::MemberRemoved)));
        (is_immediate && !exits).then_some(order.command)
    }

    /// True if this step has changed the latest configuration, which changes only with the log.
    fn has_new_members(&self, look: &Look<'_, RaftNode>) -> bool {
        if !look.has(Reads::WRITES.and(Reads::INCARNATIONS)) {
            return false;
        }
        let Some(server) = server(look, look.node) else { return false };
        let Some(Some(known)) = self.latest.get(look.node.index()) else { return true };
        let (_, latest) = server.configs.latest();
        !Arc::ptr_eq(known, latest)
    }

    #[inline(never)]
    fn check(&mut self, look: &Look<'_, RaftNode>) -> Result<(), Violation> {
        let command = self.take_order(look);
        self.departures.check(look)?;
        let Some(server) = server(look, look.node) else { return Ok(()) };
        if let Some(why) = find_incomplete(server, look) {
            return Err(Violation::new(why, [look.event]));
        }
        let known = entry_mut(&mut self.latest, look.node);
        if let (Some(command), Some(before), Role::Leader(_)) = (command, &*known, &server.role) {
            self.exercised += 1;
            if let Some(why) = find_fault(&command, before, server, look) {
                return Err(Violation::new(why, [look.event]));
            }
        }
        let (_, latest) = server.configs.latest();
        if !known.as_ref().is_some_and(|known| Arc::ptr_eq(known, latest)) {
            self.has_changes |= latest.auto_leave() || !latest.is_voter(server.id);
            *known = Some(Arc::clone(latest));
        }
        Ok(())
    }
}

/// Describes what is wrong with the leader's answer to a command, if anything.
///
/// A leader may refuse to change the members while an earlier change is not committed, or before it
/// has committed an entry of its term.
fn find_fault(
    command: &Admin,
    before: &Arc<Membership>,
    leader: &Server,
    look: &Look<'_, RaftNode>,
) -> Option<String> {
    let name = look.node_list().name(look.node);
    let refusal = || format!("{name} leads and has no cause to refuse `{command}`, but did");
    if let Admin::Transfer { to } = command {
        let target = find_server(to, look)?;
        let is_possible = target != leader.id && leader.members.is_voter(target);
        return (is_possible && !leader.is_transferring()).then(refusal);
    }
    let request = Request::read(command, before, look)?;
    let is_etcd = look.config().etcd_server;
    let is_allowed = !is_etcd || request.is_offered_by_etcd();
    let (index, after) = leader.configs.latest();
    if Arc::ptr_eq(before, after) {
        let is_settled =
            *index <= leader.commit && leader.durable.is_of_current_term(leader.commit);
        let may_refuse = is_etcd && request.depends_on_health(look);
        return (is_settled && is_allowed && !may_refuse && request.is_valid(look)).then(refusal);
    }
    if is_allowed && request.is_met_by(after, look) {
        return None;
    }
    Some(format!("{name} must not answer `{command}` with a change from {before} to {after}"))
}

/// Describes a committed change that a leader has not completed: it must leave a joint
/// configuration, and step down if it is no longer a voter (dissertation 4.2.2 and 4.3).
fn find_incomplete(leader: &Server, look: &Look<'_, RaftNode>) -> Option<String> {
    let (index, members) = leader.configs.latest();
    let is_incomplete = matches!(leader.role, Role::Leader(_))
        && *index <= leader.commit
        && (members.auto_leave() || !members.is_voter(leader.id))
        && leader.durable.is_of_current_term(leader.commit);
    is_incomplete.then(|| {
        let name = look.node_list().name(look.node);
        format!("{name} has committed the change to {members}, but has not completed it")
    })
}

/// In etcd a change takes effect when it is applied. A leader must therefore send the commit of its
/// own removal before it steps down, or the others may need its vote forever.
#[derive(Clone, Debug, Default)]
struct Departures {
    /// The last delivery, if it acknowledges the removal of a leader.
    acknowledgment: Option<(NodeId, Instant)>,
    /// By server: the index of its removal, from the commit until a message has announced it.
    unannounced: Vec<Option<u64>>,
}

impl Departures {
    fn note_delivery(&mut self, delivery: &Delivery<'_, RaftNode>) {
        if delivery.config().profile != Profile::Etcd {
            return;
        }
        let Message::AppendEntriesReply(AppendReply {
            result: AppendResult::Matches { index, .. },
            ..
        }) = delivery.message
        else {
            return;
        };
        let receiver = delivery.memory(delivery.to).and_then(RaftNode::server);
        let is_leaving = receiver.is_some_and(|server| {
            let (removal, members) = server.configs.latest();
            // Later entries can keep the peer's window full, and then etcd sends it nothing.
            let unacknowledged = server.durable.log.last_index().saturating_sub(*index);
            matches!(server.role, Role::Leader(_))
                && unacknowledged < u64::from(delivery.config().max_inflight)
                && (server.commit + 1..=*index).contains(removal)
                && !members.is_voter(server.id)
        });
        self.acknowledgment = is_leaving.then_some((delivery.to, delivery.at));
    }

    /// Judges only a commit upon an acknowledgment, whose sender is then known to be in step.
    fn check(&mut self, look: &Look<'_, RaftNode>) -> Result<(), Violation> {
        let is_acknowledged = self.acknowledgment.take() == Some((look.node, look.at));
        let unannounced = entry_mut(&mut self.unannounced, look.node);
        if !is_acknowledged && unannounced.is_none() {
            return Ok(());
        }
        let (Some(server), Moment::Step) = (server(look, look.node), look.moment) else {
            *unannounced = None;
            return Ok(());
        };
        if is_acknowledged && !look.machine(look.node).was_stalled(look.at) {
            let (removal, _) = server.configs.latest();
            *unannounced = if *removal <= server.commit { Some(*removal) } else { None };
        }
        let Some(index) = *unannounced else { return Ok(()) };
        let announces = |message: &Message| match message {
            Message::AppendEntries(append) => index <= append.commit,
            _ => false,
        };
        if look.sent().any(|(_, _, message)| announces(message)) {
            *unannounced = None;
            return Ok(());
        }
        for (event, fact) in look.facts() {
            if let Fact::SteppedDown { why: StepDown::Removed { .. } } = fact {
                let name = look.node_list().name(look.node);
                let why = format!("{name} stepped down without sending the commit of its removal");
                return Err(Violation::new(why, [event]));
            }
        }
        Ok(())
    }
}

impl Invariant<RaftNode> for CommandsTakeEffect {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn commanded(&mut self, at: Instant, node: NodeId, command: &Admin) {
        self.has_changes = true;
        self.orders.retain(|order| order.node != node);
        self.orders.push(Order { at, node, command: command.clone() });
    }

    fn reads_role(&self, role: &RaftRole) -> bool {
        role.is_server()
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn deliveries(&self, config: &RaftConfig) -> Reads {
        if config.profile == Profile::Etcd {
            Reads::messages(topics::ANSWERS)
        } else {
            Reads::NOTHING
        }
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RaftNode>) {
        self.departures.note_delivery(delivery);
    }

    fn look(&mut self, look: &Look<'_, RaftNode>) -> Result<(), Violation> {
        // Until then, it is enough to follow the configurations.
        if !self.has_changes && !self.has_new_members(look) {
            return Ok(());
        }
        self.check(look)
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
