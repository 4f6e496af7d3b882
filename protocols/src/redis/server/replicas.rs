//! The replicas of a server.

use sim_engine::{Instant, LinkId, NodeId};

use super::Server;
use crate::redis::facts::Fact;
use crate::redis::message::Message;
use crate::redis::mutants::ZERO_IS_A_LIMIT;
use crate::redis::obstacles::Obstacle;
use crate::redis::roles::Port;
use crate::redis::state::{Backlog, ReplicaState};
use crate::redis::{Cx, Out};

/// The data that the kernels of both ends accept from a connection that stalls: the default
/// maximum of `tcp_wmem` on Linux.
const SOCKET_BUFFER: u64 = 4 << 20;

/// A connected replica.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Replica {
    pub(super) node: NodeId,
    pub(super) state: ReplicaState,
    /// The last acknowledged offset, and its time.
    pub(super) acked: u64,
    pub(super) acked_at: Instant,
    /// The offset of the master when that acknowledgement arrived.
    sent_by_then: u64,
    /// The offset at which its stream began.
    pub(super) synced: u64,
    /// The [address](sim_engine::NodeList::address) of its connection.
    pub(super) address: u32,
    /// Since when its output buffer has been above the soft limit.
    crowded_since: Option<Instant>,
}

impl Replica {
    /// The replica.
    pub const fn node(&self) -> NodeId {
        self.node
    }

    /// The state.
    pub const fn state(&self) -> ReplicaState {
        self.state
    }

    /// The last acknowledged offset.
    pub const fn acked(&self) -> u64 {
        self.acked
    }

    /// The time of the last acknowledgement.
    pub const fn acked_at(&self) -> Instant {
        self.acked_at
    }

    pub(super) const fn link(&self) -> LinkId<Port> {
        LinkId::accepted(self.node, Port::Replication)
    }

    /// Returns `true` if the replica receives the stream.
    pub(super) fn is_streaming(&self) -> bool {
        self.state == ReplicaState::Online
    }

    /// Returns `true` if the snapshot that is being saved is for this replica.
    pub(super) const fn awaits_snapshot(&self) -> bool {
        matches!(self.state, ReplicaState::SendBulk(_))
    }

    /// The size of its output buffer. A replica that acknowledges in time is taken to be as far
    /// behind as at its last acknowledgement.
    fn buffered(&self, backlog: &Backlog, offset: u64, now: Instant) -> u64 {
        match self.next_unsent() {
            Some(next) => backlog.buffered(next),
            None if self.is_streaming() => {
                let sent = if self.lag(now) > 1 { offset } else { self.sent_by_then };
                sent.saturating_sub(self.acked.max(self.synced) + SOCKET_BUFFER)
            }
            None => 0,
        }
    }

    /// Returns `true` if the replica counts for `WAIT` and `min_replicas_to_write`.
    pub(super) const fn is_online(&self) -> bool {
        matches!(self.state, ReplicaState::Online | ReplicaState::Loading(_))
    }

    /// The first offset of the stream in the output buffer, while the replica synchronizes.
    pub(super) const fn next_unsent(&self) -> Option<u64> {
        match self.state {
            ReplicaState::SendBulk(offset) | ReplicaState::Loading(offset) => Some(offset + 1),
            ReplicaState::WaitBgsave | ReplicaState::Online => None,
        }
    }

    /// The whole seconds since the last acknowledgement.
    pub(super) fn lag(&self, now: Instant) -> u64 {
        seconds(now).saturating_sub(seconds(self.acked_at))
    }
}

/// The whole seconds of a clock. Redis compares these, not exact times.
pub(super) const fn seconds(time: Instant) -> u64 {
    time.nanos() / 1_000_000_000
}

impl Server {
    /// Adds a replica, or replaces it if it has connected again.
    pub(super) fn add_replica(&mut self, cx: &Cx<'_>, node: NodeId, state: ReplicaState) {
        self.replicas.retain(|replica| replica.node != node);
        self.replicas.push(Replica {
            node,
            state,
            acked: 0,
            acked_at: cx.local_now(),
            sent_by_then: 0,
            synced: self.position.offset,
            address: cx.node_list().address(node),
            crowded_since: None,
        });
    }

    pub(super) fn replica_mut(&mut self, node: NodeId) -> Option<&mut Replica> {
        self.replicas.iter_mut().find(|replica| replica.node == node)
    }

    pub(super) fn on_replica_lost(&mut self, cx: &Cx<'_>, node: NodeId, out: &mut Out) {
        let before = self.replicas.len();
        self.replicas.retain(|replica| replica.node != node);
        assert!(before <= self.replicas.len() + 1, "a replica is listed once");
        if self.replicas.len() < before {
            out.emit(Fact::ReplicaLost { replica: node });
            self.last_replica = cx.local_now();
            self.count_good_replicas(cx);
        }
    }

    /// Closes the links to some replicas. They connect again.
    pub(super) fn drop_replicas(
        &mut self,
        cx: &Cx<'_>,
        out: &mut Out,
        is_dropped: impl Fn(&Replica) -> bool,
    ) {
        let dropped: Vec<NodeId> =
            self.replicas.iter().filter(|it| is_dropped(it)).map(Replica::node).collect();
        for node in dropped {
            out.close(LinkId::accepted(node, Port::Replication));
            self.on_replica_lost(cx, node, out);
        }
    }

    /// A replica has executed the stream up to `offset`. The first acknowledgement after a snapshot
    /// starts the stream.
    pub(super) fn on_ack(&mut self, cx: &mut Cx<'_>, node: NodeId, offset: u64, out: &mut Out) {
        let now = cx.local_now();
        let sent = self.position.offset;
        let Some(replica) = self.replica_mut(node) else { return };
        replica.sent_by_then = sent;
        replica.acked = replica.acked.max(offset);
        replica.acked_at = now;
        if let ReplicaState::Loading(sent) = replica.state {
            replica.state = ReplicaState::Online;
            self.send_backlog(node, sent + 1, out);
        }
        self.on_acknowledged(cx, out);
        self.continue_failover(cx, out);
        assert!(!self.has_satisfied_waiter(cx), "`WAIT` ends with the last acknowledgement");
    }

    /// Sends the stream from the offset `next` on.
    pub(super) fn send_backlog(&self, node: NodeId, next: u64, out: &mut Out) {
        let Some(backlog) = &self.backlog else { return };
        let entries = backlog.since(next);
        if !entries.is_empty() {
            let link = LinkId::accepted(node, Port::Replication);
            out.transmit(link, Message::Backlog(entries));
        }
    }

    /// A replica that remains after a check of the buffers is within both limits.
    pub(super) fn assert_buffer_fits(&self, cx: &Cx<'_>, replica: &Replica) {
        let Some(backlog) = &self.backlog else { return };
        let config = cx.config();
        let now = cx.local_now();
        let bytes = replica.buffered(backlog, self.position.offset, now);
        let unconfirmed = self.position.offset.saturating_sub(replica.acked.max(replica.synced));
        assert!(
            !replica.is_streaming()
                || replica.lag(now) <= 1
                || unconfirmed <= bytes + SOCKET_BUFFER,
            "the stream for a stalled replica is in a buffer"
        );
        let hard = config.replica_output_buffer_limit;
        assert!(hard == 0 || bytes < hard.max(config.repl_backlog_size), "the hard limit applies");
        let soft = config.replica_output_buffer_soft_limit;
        let is_recent = |since| now.since(since) <= config.replica_output_buffer_soft_time;
        assert!(
            soft == 0 || bytes < soft || replica.crowded_since.is_some_and(is_recent),
            "the soft limit applies"
        );
    }

    /// Drops the replicas whose output buffer exceeds a limit: `checkClientOutputBufferLimits`.
    pub(super) fn check_buffers(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let Some(backlog) = &self.backlog else { return };
        let config = cx.config();
        let now = cx.local_now();
        let reaches = |bytes: u64, limit: u64| limit > 0 && bytes >= limit;
        let mut over = Vec::new();
        for replica in &mut self.replicas {
            let bytes = replica.buffered(backlog, self.position.offset, now);
            let soft = config.replica_output_buffer_soft_limit;
            let is_crowded =
                if cx.mutant(ZERO_IS_A_LIMIT) { bytes >= soft } else { reaches(bytes, soft) };
            replica.crowded_since = is_crowded.then(|| replica.crowded_since.unwrap_or(now));
            let is_late = |since| now.since(since) > config.replica_output_buffer_soft_time;
            // The buffer shares its memory with the backlog.
            let is_full = reaches(bytes, config.replica_output_buffer_limit)
                && bytes >= config.repl_backlog_size;
            if is_full || replica.crowded_since.is_some_and(is_late) {
                over.push((replica.node, bytes));
            }
        }
        for (replica, bytes) in over {
            out.emit(Fact::BufferLimit { replica, bytes });
            out.explain(|| Obstacle::FullBuffer.meaning(config));
            self.drop_replicas(cx, out, |it| it.node == replica);
        }
    }
}
