//! Reads without log entries: ReadIndex, leases, local reads (dissertation 6.4).

use std::collections::VecDeque;

use sim_engine::{Instant, Key, NodeId, VecMap};

use super::{Cx, Leader, Out, RequestId, Role, Server};
use crate::kit::{Answer, Machine};
use crate::raft::config::Reads;
use crate::raft::facts::{Fact, Upkeep};
use crate::raft::message::{Message, ReadId};
use crate::raft::mutants::{
    LEASE_AFTER_TIMEOUT_NOW, LOCAL_READ, NO_NOOP_READ, READ_ID_REUSE, VOTES_IN_LEASE,
};

/// A pending read of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ReadRequest {
    pub(super) request_id: RequestId,
    pub(super) key: Key,
}

/// The origin of a request to confirm the leadership.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Requester {
    /// A client's read at the leader.
    Client(ReadRequest),
    /// A client's read at a follower.
    Server(NodeId, ReadId),
    /// The leader's lease, which starts at the time of the request.
    Lease(Instant),
}

/// A request that waits for acknowledgements of a quorum.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct PendingRead {
    /// Unique in the term. A retried read gets a new ID.
    id: u64,
    /// The read index: the commit index at the time of the request.
    index: u64,
    requester: Requester,
    acks: Vec<NodeId>,
}

/// The leader's pending confirmations. Dropped when it steps down.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ReadQueue {
    last_id: u64,
    /// Reads that wait for the first committed entry of the leader's term.
    postponed: Vec<Requester>,
    pending: VecDeque<PendingRead>,
    lease_until: Instant,
}

/// The pending reads of a server's clients.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ClientReads {
    /// Reads that wait for a read index from the leader.
    forwarded: VecMap<ReadId, ReadRequest>,
    /// Reads with their read index, which must be applied first.
    confirmed: Vec<(u64, ReadRequest)>,
}

impl ReadRequest {
    /// Answers the read from the state at log index `index`.
    pub(super) fn answer(self, machine: &Machine, index: u64, out: &mut Out) {
        let RequestId { client, session, seq } = self.request_id;
        out.emit_now(Fact::Upkeep(Upkeep::ReadServed { session, seq, index }));
        let answer = Answer::Applied(machine.store.read(self.key));
        out.send_now(client, Message::ClientReply { seq, answer });
    }
}

impl ClientReads {
    pub(super) fn clear_forwarded(&mut self) {
        self.forwarded.clear();
    }
}

impl ReadQueue {
    /// The ID of the latest pending request. A reply with it confirms all requests up to it.
    pub(super) fn context(&self) -> u64 {
        self.pending.back().map_or(0, |read| read.id)
    }
}

impl Server {
    pub(super) fn assert_reads(&self, cx: &Cx<'_>) {
        let ClientReads { forwarded, confirmed } = &self.client_reads;
        assert!(self.leader.is_some() || forwarded.is_empty(), "a forwarded read has a leader");
        for (index, _) in confirmed {
            assert!(*index > self.applied, "a confirmed read waits only for its index");
        }
        if let Role::Leader(leadership) = &self.role
            && !cx.mutant(READ_ID_REUSE)
        {
            let ids = leadership.reads.pending.iter().map(|read| read.id);
            assert!(ids.is_sorted_by(|one, next| one < next), "each pending read has a new ID");
        }
    }

    /// Handles a read without a log entry.
    pub(super) fn on_read(&mut self, cx: &mut Cx<'_>, read: ReadRequest, out: &mut Out) {
        let RequestId { client, session, seq } = read.request_id;
        if cx.config().reads == Reads::Local {
            // Not linearizable: this server can lag, or be a deposed leader.
            return read.answer(&self.machine, self.applied, out);
        }

        if let Some(mut leader) = self.as_leader() {
            return leader.read_as_leader(cx, Requester::Client(read), out);
        }

        match self.leader {
            Some(leader) if cx.config().reads == Reads::ReadIndex => {
                // The leader only supplies the read index; this server answers (dissertation §6.4).
                let id = ReadId { session, seq };
                self.client_reads.forwarded.insert(id, read);
                out.send_now(leader, Message::ReadIndex(id));
            }
            leader => {
                let answer = Answer::Redirect(leader);
                out.send(client, Message::ClientReply { seq, answer });
            }
        }
    }

    /// Handles a follower's request for a read index.
    pub(super) fn on_read_index(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        id: ReadId,
        out: &mut Out,
    ) {
        if let Some(mut leader) = self.as_leader() {
            leader.read_as_leader(cx, Requester::Server(from, id), out);
        }
    }

    /// Handles the read index from the leader.
    pub(super) fn on_read_confirmed(&mut self, id: ReadId, index: u64, out: &mut Out) {
        if let Some(read) = self.client_reads.forwarded.remove(&id) {
            // This server may not have applied all that the leader had committed by then.
            self.client_reads.confirmed.push((index, read));
            self.answer_confirmed_reads(out);
        }
    }

    /// Answers the reads whose read index is applied.
    pub(super) fn answer_confirmed_reads(&mut self, out: &mut Out) {
        if self.client_reads.confirmed.is_empty() {
            return;
        }
        let applied = self.applied;
        let (ready, waiting) = std::mem::take(&mut self.client_reads.confirmed)
            .into_iter()
            .partition(|(index, _)| *index <= applied);
        self.client_reads.confirmed = waiting;
        for (_, read) in ready {
            read.answer(&self.machine, self.applied, out);
        }
    }

    /// Returns true if the server may have confirmed a lease that has not expired: before it
    /// restarted, or to a leader that it has forgotten because of a higher term.
    pub(super) fn may_have_acked_lease(&self, cx: &Cx<'_>) -> bool {
        // The lease assumes that no voter of its quorum helps to elect another leader within the
        // minimum election timeout (dissertation §6.4.1).
        let is_recent = |at| cx.monotonic() - at < cx.config().election_timeout.min;
        cx.config().reads == Reads::Lease
            && self.lease_acked_at.is_some_and(is_recent)
            && !cx.mutant(VOTES_IN_LEASE)
    }
}

impl Leader<'_> {
    /// Starts a read without a log entry: ReadIndex (§8; dissertation §6.4). The commit index must
    /// be current, and this server must still lead. `on_read_ack` completes the read.
    fn read_as_leader(&mut self, cx: &Cx<'_>, requester: Requester, out: &mut Out) {
        // A new leader has all committed entries, but its commit index can lag until it has
        // committed one of its own term.
        if cx.mutant(NO_NOOP_READ) {
            // Bug: the read can miss the last writes of the previous leader.
        } else if !self.durable.is_of_current_term(self.commit) {
            return self.state.reads.postponed.push(requester);
        }

        if cx.mutant(LOCAL_READ) {
            // Bug: a deposed leader answers, too.
            return self.complete_read(cx, requester, self.commit, out);
        }

        // No other leader can exist during a lease, or if this server is the only voter.
        if self.has_lease(cx) || self.members.is_quorum(|id| id == self.id) {
            return self.complete_read(cx, requester, self.commit, out);
        }

        // Otherwise one may exist by now. Replies of a quorum to heartbeats sent after the read
        // arrived rule that out.
        self.queue_read(cx, requester);
        self.send_heartbeats(cx, out);
    }

    /// Returns true if a lease confirms the leadership without messages (dissertation §6.4.1).
    fn has_lease(&self, cx: &Cx<'_>) -> bool {
        if cx.config().reads != Reads::Lease || cx.monotonic() >= self.state.reads.lease_until {
            return false;
        }
        if cx.mutant(LEASE_AFTER_TIMEOUT_NOW) {
            return self.state.transfer.is_none();
        }

        // The target of a leadership transfer can be elected before the lease ends.
        self.state.transfer.is_none() && !self.state.has_sent_timeout_now
    }

    /// Notes the commit index as the read index, under an ID that the next heartbeats carry.
    fn queue_read(&mut self, cx: &Cx<'_>, requester: Requester) {
        let index = self.commit;
        let reads = &mut self.state.reads;
        // With a reused ID, a reply from before the read could confirm it.
        reads.last_id += 1;
        let id = match requester {
            Requester::Server(_, read) if cx.mutant(READ_ID_REUSE) => read.session,
            Requester::Client(read) if cx.mutant(READ_ID_REUSE) => read.request_id.session,
            Requester::Server(..) | Requester::Client(_) | Requester::Lease(_) => reads.last_id,
        };
        reads.pending.push_back(PendingRead { id, index, requester, acks: Vec::new() });
    }

    /// Requests a new lease with the next heartbeat, unless a request is pending.
    pub(super) fn renew_lease(&mut self, cx: &Cx<'_>) {
        if cx.config().reads != Reads::Lease || self.state.transfer.is_some() {
            return;
        }
        let pending = &self.state.reads.pending;
        if !pending.iter().any(|read| matches!(read.requester, Requester::Lease(_))) {
            // The lease counts from before the heartbeat: the followers' timeouts start later.
            self.queue_read(cx, Requester::Lease(cx.monotonic()));
        }
    }

    /// Handles a follower's confirmation of the leadership for all requests up to `context`.
    pub(super) fn on_read_ack(&mut self, cx: &Cx<'_>, from: NodeId, context: u64, out: &mut Out) {
        let me = self.id;
        let pending = &mut self.state.reads.pending;
        let Some(position) = pending.iter().position(|read| read.id == context) else { return };
        let read = &mut pending[position];
        if !read.acks.contains(&from) {
            read.acks.push(from);
        }
        let acks = &pending[position].acks;
        if self.members.is_quorum(|id| id == me || acks.contains(&id)) {
            // Earlier requests were also queued before this heartbeat, so it confirms them, too.
            let confirmed: Vec<PendingRead> = pending.drain(..=position).collect();
            for read in confirmed {
                self.complete_read(cx, read.requester, read.index, out);
            }
        }
    }

    /// Completes a request: the leadership is confirmed for the time when the commit index was
    /// `index`.
    fn complete_read(&mut self, cx: &Cx<'_>, requester: Requester, index: u64, out: &mut Out) {
        assert!(index <= self.commit, "a read index is committed");
        match requester {
            Requester::Client(read) => read.answer(self.machine, self.applied, out),
            Requester::Server(from, id) => {
                out.send_now(from, Message::ReadIndexReply { id, index });
            }
            Requester::Lease(since) => self.state.reads.lease_until = since + cx.config().lease(),
        }
    }

    /// Handles the postponed reads once an entry of the current term is committed.
    pub(super) fn start_postponed_reads(&mut self, cx: &Cx<'_>, out: &mut Out) {
        if self.state.reads.postponed.is_empty() || !self.durable.is_of_current_term(self.commit) {
            return;
        }
        for requester in std::mem::take(&mut self.state.reads.postponed) {
            self.read_as_leader(cx, requester, out);
        }
    }
}
