//! The etcd server refuses changes of the members that endanger the quorum, and exits when it is
//! removed (`etcdserver/server.go` of etcd 3.4).

use sim_engine::{Duration, NodeId};

use super::{Cx, Out, Role, Server};
use crate::raft::admin::Admin;
use crate::raft::facts::{EtcdFact, Fact};
use crate::raft::message::Message;
use crate::raft::mutants::ALWAYS_UNHEALTHY;
use crate::raft::state::Membership;

/// The time for which a member must have been connected to count as healthy.
pub(in crate::raft) const HEALTH_INTERVAL: Duration = Duration::secs(5);
/// The time for which a member runs after it has applied its own removal.
const REMOVAL_DELAY: Duration = Duration::secs(1);

pub(in crate::raft) const UNHEALTHY: &str = "etcdserver: unhealthy cluster";
pub(in crate::raft) const TOO_FEW_STARTED: &str =
    "etcdserver: re-configuration failed due to not enough started members";

impl Server {
    /// Checks a command as the server does before it proposes a change of the members.
    pub(super) fn check_change(&self, cx: &Cx<'_>, admin: &Admin) -> Result<(), &'static str> {
        let member = |name: &str| cx.node_list().find(name).ok_or("unknown server");
        let is_member = |id| self.members.all_nodes().contains(&id);
        let is_learner = |id| is_member(id) && !self.members.is_voter(id);
        let is_strict = cx.config().strict_reconfig_check;
        match admin {
            Admin::Demote { .. } | Admin::Join { .. } | Admin::Leave {} => {
                Err("only the Raft library has this change; set `etcd_server` to false")
            }
            Admin::AddVoter { server } | Admin::AddLearner { server }
                if is_member(member(server)?) =>
            {
                Err("etcdserver: Peer URLs already exists")
            }
            Admin::AddVoter { server } | Admin::AddLearner { server }
                if self.has_old_log(cx, member(server)?) =>
            {
                Err("that server has the log of the old cluster; erase its disk first")
            }
            Admin::AddVoter { .. } if is_strict && !self.may_grow() => Err(TOO_FEW_STARTED),
            Admin::AddVoter { .. } | Admin::AddLearner { .. }
                if is_strict && !self.voters().all(|id| self.is_healthy(cx, id)) =>
            {
                Err(UNHEALTHY)
            }
            Admin::AddLearner { .. } if self.members.all_nodes().into_iter().any(is_learner) => {
                Err("etcdserver: too many learner members in cluster")
            }
            Admin::Promote { server } | Admin::Remove { server } if !is_member(member(server)?) => {
                Err("etcdserver: member not found")
            }
            Admin::Promote { server } if !is_learner(member(server)?) => {
                Err("etcdserver: can only promote a learner member")
            }
            Admin::Promote { server } => self.check_promotion(cx, member(server)?),
            Admin::Remove { server } if is_strict && !is_learner(member(server)?) => {
                self.check_removal(cx, member(server)?)
            }
            Admin::Transfer { to } if !self.members.is_voter(member(to)?) => {
                Err("etcdserver: bad leader transferee")
            }
            Admin::AddVoter { .. }
            | Admin::AddLearner { .. }
            | Admin::Remove { .. }
            | Admin::ForceNewCluster
            | Admin::Transfer { .. }
            | Admin::Snapshot {} => Ok(()),
        }
    }

    /// Notes a new configuration. A server with an erased disk is a new member, so the removals in
    /// its log are those of its predecessor.
    pub(super) fn note_removal(&mut self, cx: &Cx<'_>, next: &Membership) {
        let is_in = |members: &Membership| members.all_nodes().contains(&self.id);
        if is_in(&self.members) && !is_in(next) && cx.node_list().wipes(self.id) == 0 {
            self.exits_at.get_or_insert(cx.monotonic() + REMOVAL_DELAY);
        }
    }

    /// Handles what etcd's transport does not pass on to Raft. Returns `true` for such a message.
    ///
    /// A member that has missed its removal campaigns with a log that lacks it. Its request must
    /// not raise the term of the others. They tell it of the removal, and it exits.
    pub(super) fn stops_at_transport(
        &self,
        cx: &Cx<'_>,
        from: NodeId,
        message: &Message,
        out: &mut Out,
    ) -> bool {
        if self.is_of_old_cluster(cx, from) {
            return true;
        }
        if !cx.config().etcd_server {
            return false;
        }

        if matches!(message, Message::MemberRemoved) {
            if cx.node_list().wipes(self.id) == 0 {
                out.emit_now(Fact::Etcd(EtcdFact::MemberRemoved));
                out.halt();
            }
            return true;
        }

        let (Message::RequestVote(request) | Message::PreVote(request)) = message else {
            return false;
        };
        let is_outsider = !self.members.all_nodes().contains(&from)
            && !self.durable.log.is_up_to_date(request.last_term, request.last_index);
        // A change that is not applied yet may add the sender.
        let is_settled = self.configs.latest().0 <= self.applied;
        if is_outsider && is_settled && cx.node_list().wipes(from) == 0 {
            out.send(from, Message::MemberRemoved);
        }
        is_outsider
    }

    fn voters(&self) -> impl Iterator<Item = NodeId> {
        self.members.all_nodes().into_iter().filter(|id| self.members.is_voter(*id))
    }

    fn is_healthy(&self, cx: &Cx<'_>, member: NodeId) -> bool {
        if cx.mutant(ALWAYS_UNHEALTHY) {
            return member == self.id;
        }
        member == self.id || self.connections.age(cx, member) >= Some(HEALTH_INTERVAL)
    }

    /// A member that was added counts as started once it has replied.
    fn has_started(&self, member: NodeId) -> bool {
        member == self.id
            || self.configs.is_initial(member)
            || self.connections.has_heard_from(member)
    }

    /// The started members must be a quorum with the new one, except in a cluster of one.
    fn may_grow(&self) -> bool {
        let members = self.voters().count() + 1;
        members == 2 || self.voters().filter(|id| self.has_started(*id)).count() > members / 2
    }

    fn check_promotion(&self, cx: &Cx<'_>, learner: NodeId) -> Result<(), &'static str> {
        let Role::Leader(leadership) = &self.role else { return Ok(()) };
        let started = self.voters().filter(|id| self.has_started(*id)).count();
        if cx.config().strict_reconfig_check && started * 2 < self.voters().count() {
            return Err(TOO_FEW_STARTED);
        }
        if leadership.matched(self.id, learner) * 10 < self.durable.log.last_index() * 9 {
            return Err("etcdserver: can only promote a learner member which is in sync with \
                        leader");
        }
        Ok(())
    }

    fn check_removal(&self, cx: &Cx<'_>, member: NodeId) -> Result<(), &'static str> {
        let others = || self.voters().filter(|id| *id != member);
        let quorum = others().count() / 2 + 1;
        if others().filter(|id| self.has_started(*id)).count() < quorum {
            return Err(TOO_FEW_STARTED);
        }
        let is_down = member != self.id && self.connections.age(cx, member).is_none();
        // The member counts as healthy, whether it is or not.
        let healthy = self.voters().filter(|id| self.is_healthy(cx, *id)).count();
        if is_down || healthy > quorum { Ok(()) } else { Err(UNHEALTHY) }
    }
}
