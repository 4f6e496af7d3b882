//! What the etcd server adds to its Raft library: it waits for its disk, and it refuses changes of
//! the members that endanger the quorum (`etcdserver/raft.go` and `server.go` of etcd 3.4).

use sim_engine::{Duration, Instant, NodeId};

use super::{Cx, Leadership, Out, Role, Server};
use crate::raft::admin::Admin;
use crate::raft::message::Message;
use crate::vec_map::VecMap;

/// The time for which a member must have been connected to count as healthy.
const HEALTH_INTERVAL: Duration = Duration::secs(5);
/// The number of heartbeats without a reply after which a connection counts as lost.
const MISSED_HEARTBEATS: u64 = 3;

const UNHEALTHY: &str = "etcdserver: unhealthy cluster";
const TOO_FEW_STARTED: &str =
    "etcdserver: re-configuration failed due to not enough started members";

/// The connections of a server to its peers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::raft) struct Connections {
    started_at: Instant,
    /// Only a leader gets messages from all peers, so silence before this time means nothing.
    pub(super) led_since: Instant,
    peers: VecMap<NodeId, Connection>,
    /// Whether the server has restarted and has had no heartbeat since. The leader has noticed the
    /// lost connection, and sends no entries before the reply to one.
    pub(super) awaits_heartbeat: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Connection {
    since: Instant,
    last_message: Instant,
}

fn silence_max(cx: &Cx<'_>) -> Duration {
    cx.config().heartbeat_period().times(MISSED_HEARTBEATS)
}

impl Connections {
    pub(super) fn new(cx: &Cx<'_>) -> Self {
        Self {
            started_at: cx.monotonic(),
            led_since: cx.monotonic(),
            peers: VecMap::new(),
            awaits_heartbeat: cx.config().etcd_server && cx.incarnation() > 0,
        }
    }

    /// Notes a message to a leader.
    pub(super) fn note(&mut self, cx: &Cx<'_>, peer: NodeId) {
        let now = cx.monotonic();
        let first = Connection { since: self.started_at, last_message: self.started_at };
        let connection = self.peers.entry(peer).or_insert(first);
        if now.since(connection.last_message.max(self.led_since)) > silence_max(cx) {
            connection.since = now;
        }
        connection.last_message = now;
    }

    /// For how long a peer has been connected; `None` if it is not.
    fn age(&self, cx: &Cx<'_>, peer: NodeId) -> Option<Duration> {
        let connection = self.peers.get(&peer)?;
        let now = cx.monotonic();
        (now.since(connection.last_message) <= silence_max(cx)).then(|| now.since(connection.since))
    }
}

impl Leadership {
    /// Sends a message of the leader. The server hands messages to the network between its syncs,
    /// so those after a pending write wait.
    #[inline]
    pub(super) fn send(&self, to: NodeId, message: Message, out: &mut Out) {
        if self.is_saving {
            out.send(to, message);
        } else {
            out.send_now(to, message);
        }
    }
}

impl Server {
    /// Notes before a step whether the leader waits for its disk.
    pub(super) fn note_disk(&mut self, cx: &Cx<'_>, has_synced: bool) {
        let Role::Leader(leadership) = &mut self.role else { return };
        leadership.is_saving = !leadership.pending_writes.is_empty() && !has_synced;
        if !leadership.is_saving {
            leadership.idle_at = cx.monotonic();
        }
    }

    /// Returns `true` if a sync has lasted for a whole tick. The server misses the next ones.
    pub(super) fn misses_tick(&mut self, cx: &Cx<'_>) -> bool {
        let Role::Leader(leadership) = &mut self.role else { return false };
        let now = cx.monotonic();
        let is_missed = leadership.is_saving && now.since(leadership.idle_at) > cx.config().tick;
        if is_missed {
            leadership.missed_tick_at = Some(now);
        }
        is_missed
    }

    /// The last tick that this leader has missed, by its monotonic clock.
    pub(in crate::raft) const fn missed_tick_at(&self) -> Option<Instant> {
        let Role::Leader(leadership) = &self.role else { return None };
        leadership.missed_tick_at
    }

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
            Admin::AddVoter { .. }
            | Admin::AddLearner { .. }
            | Admin::Remove { .. }
            | Admin::Transfer { .. }
            | Admin::Snapshot {} => Ok(()),
        }
    }

    fn voters(&self) -> impl Iterator<Item = NodeId> {
        self.members.all_nodes().into_iter().filter(|id| self.members.is_voter(*id))
    }

    fn is_healthy(&self, cx: &Cx<'_>, member: NodeId) -> bool {
        member == self.id || self.connections.age(cx, member) >= Some(HEALTH_INTERVAL)
    }

    /// A member that was added counts as started once it has replied.
    fn has_started(&self, member: NodeId) -> bool {
        member == self.id
            || self.configs.is_initial(member)
            || self.connections.peers.contains_key(&member)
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
