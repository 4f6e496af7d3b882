//! A learner: a follower or an observer, from the connection to its leader to the service of
//! clients.

use std::sync::Arc;

use sim_engine::{LinkId, NodeId, Ticket};

use super::{Cx, Out, Phase, Role, Server};
use crate::zab::facts::Fact;
use crate::zab::message::{Message, Sync};
use crate::zab::mutants::{
    ACK_BEFORE_FSYNC, ACK_NEWLEADER_UNLOGGED, COMMITTED_HOLE, EPOCH_BEFORE_LOG, EPOCH_NOT_DURABLE,
    NO_EPOCH_CHECK, OMITS_SESSIONS, PARTIAL_SNAP, TRUNC_LOG_ONLY, WRITER_SURVIVES,
};
use crate::zab::roles::Port;
use crate::zab::state::{Delta, Entry, Snapshot, Zxid};

/// The state of a learner.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Learner {
    pub(in crate::zab) leader: NodeId,
    pub(in crate::zab) phase: Phase,
    /// The connections that the leader has refused.
    pub(super) tries: u64,
    /// The leader has accepted its connection.
    pub(super) is_linked: bool,
    /// It has received NEWLEADER.
    pub(super) has_history: bool,
    /// The write of an epoch that is not on disk yet.
    pub(super) epoch_write: Option<Ticket>,
    /// Its history begins with a snapshot of the leader.
    pub(super) has_snapshot_to_write: bool,
    /// The snapshot of the leader. It is written to disk at NEWLEADER.
    pub(super) snapshot: Option<Arc<Snapshot>>,
    /// The transactions that the leader sent before NEWLEADER. They are logged then.
    received: Vec<Entry>,
}

impl Server {
    pub(super) fn follow(&mut self, cx: &mut Cx<'_>, leader: NodeId, out: &mut Out) {
        assert!(matches!(self.role, Role::Looking), "a learner comes from an election");
        assert_ne!(leader, self.id, "a server does not follow itself");
        out.emit_now(Fact::Following { leader, zxid: self.last_zxid() });
        self.role = Role::Learner(Learner {
            leader,
            phase: Phase::Discovery,
            tries: 0,
            is_linked: false,
            has_history: false,
            epoch_write: None,
            has_snapshot_to_write: false,
            snapshot: None,
            received: Vec::new(),
        });
        self.await_leader(cx, out);
        self.dial_leader(out);
    }

    /// Gives up the leader.
    pub(super) fn leave_leader(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let Role::Learner(learner) = &mut self.role else { return };
        let leader = learner.leader;
        let is_partial = learner.snapshot.is_some();
        out.close(LinkId::dialed(leader, Port::Quorum));
        // A learner that serves ends its loop without an exception after a disk error.
        if self.after_error.is_none() || learner.phase != Phase::Broadcast {
            out.emit_now(Fact::LeaderLost { leader });
        }
        if is_partial {
            // The tree on disk is still the old one.
            if cx.mutant(PARTIAL_SNAP) {
                self.new_leader = learner.snapshot.take().map_or(self.new_leader, |it| it.zxid);
            } else {
                self.reload();
            }
        }
        self.start_over(cx, out);
    }

    /// Dispatches a packet of the leader. They arrive in this order: LEADERINFO; DIFF, TRUNC or
    /// SNAP; NEWLEADER; UPTODATE. Proposals and commits can precede UPTODATE.
    pub(super) fn on_leader_message(&mut self, cx: &mut Cx<'_>, message: Message, out: &mut Out) {
        let Role::Learner(learner) = &mut self.role else { return };

        // A packet that waited for the disk of the leader can be meant for an earlier connection.
        // Each one begins with LEADERINFO, and has only one.
        match (&message, learner.phase) {
            (Message::LeaderInfo { .. }, Phase::Discovery) => {}
            (Message::Refused, Phase::Discovery) => return self.on_refused(cx, out),
            (Message::LeaderInfo { epoch }, _) if *epoch == self.durable.accepted_epoch => return,
            (Message::LeaderInfo { .. }, _) => return self.leave_leader(cx, out),
            (_, Phase::Discovery) => return,
            _ => {}
        }

        match message {
            Message::Proposal(_) | Message::Inform(_) | Message::Ping
                if self.after_error.is_some() =>
            {
                self.leave_leader(cx, out);
            }
            Message::Proposal(entry) => self.on_proposal(cx, entry, out),
            Message::Commit { zxid } => self.on_commit(cx, zxid, out),
            Message::Inform(entry) => {
                let zxid = entry.payload().zxid;
                out.persist(&mut self.durable, Delta::Append(entry));
                self.on_commit(cx, zxid, out);
            }
            // The thread that would answer waits for the history to reach the disk.
            Message::Ping if learner.has_history && learner.epoch_write.is_some() => {}
            Message::Ping => {
                let mut sessions = self.clients.take_touched();
                if cx.mutant(OMITS_SESSIONS) {
                    sessions.clear();
                }
                self.to_leader_now(Message::PingReply { sessions }, out);
            }
            Message::LeaderInfo { epoch } => self.on_epoch(cx, epoch, out),
            Message::Diff(sync) => self.receive(sync),
            Message::Trunc { keep, sync } => self.on_trunc(cx, keep, sync, out),
            Message::Snap { snapshot, sync } => {
                self.tree.clone_from(&snapshot.tree);
                learner.snapshot = Some(snapshot);
                self.receive(sync);
            }
            Message::NewLeader { epoch } => self.on_new_leader(cx, epoch, out),
            Message::UpToDate { epoch } => self.on_up_to_date(cx, epoch, out),
            Message::Revalidated { session, is_open } => {
                self.on_revalidated(session, is_open, out);
            }
            Message::SessionMoved { session } => self.clients.disconnect(session, out),
            Message::SyncReply { client } => self.on_sync_reply(cx, client, out),
            // Others are not sent to learners.
            _ => {}
        }

        self.await_leader(cx, out);
    }

    /// Handles LEADERINFO, the paper's NEWEPOCH: accepts the epoch of the leader unless a higher
    /// one is accepted already, and replies with ACKEPOCH (`Learner.registerWithLeader`).
    fn on_epoch(&mut self, cx: &mut Cx<'_>, epoch: u64, out: &mut Out) {
        assert_eq!(self.phase(), Some(Phase::Discovery), "a learner accepts one epoch per leader");
        let accepted = self.durable.accepted_epoch;

        // The leader of the accepted epoch relies on this server to follow no earlier one.
        if cx.mutant(NO_EPOCH_CHECK) {
            // Bug: any epoch is accepted.
        } else if epoch < accepted {
            return self.leave_leader(cx, out);
        }

        // The reply waits for this write, so the acceptance outlasts a crash.
        let is_new = epoch != accepted;
        if cx.mutant(EPOCH_NOT_DURABLE) {
            self.durable.accepted_epoch = epoch;
        } else if is_new {
            self.store_epoch(Delta::AcceptedEpoch(epoch), out);
        }
        assert_eq!(self.durable.accepted_epoch, epoch, "the acknowledged epoch is recorded");
        self.enter(Phase::Synchronization, out);

        // A server that accepts an epoch again may have supported another leader with it. It omits
        // its current epoch, and the leader does not count it for the quorum.
        let current = is_new.then_some(self.durable.current_epoch);
        self.to_leader(Message::AckEpoch { epoch, current, last: self.history_end(cx) }, out);
    }

    fn enter(&mut self, phase: Phase, out: &mut Out) {
        if let Role::Learner(learner) = &mut self.role {
            assert!(phase >= learner.phase, "a learner never returns to an earlier phase");
            learner.phase = phase;
            let epoch = self.durable.accepted_epoch;
            out.emit_now(Fact::Phase { phase: phase.name(), epoch });
        }
    }

    /// Keeps the transactions that this server lacks in memory, until NEWLEADER logs them.
    fn receive(&mut self, sync: Sync) {
        if let Role::Learner(learner) = &mut self.role {
            learner.received = sync.entries;
            self.committed = sync.committed;
        }
    }

    /// Handles TRUNC: removes the transactions after `keep` from the log and from the tree, and
    /// takes the leader's from `sync` instead (`Learner.syncWithLeader`).
    ///
    /// The leader has every committed transaction, so the removed ones were only proposed.
    fn on_trunc(&mut self, cx: &mut Cx<'_>, keep: Zxid, sync: Sync, out: &mut Out) {
        let Role::Learner(learner) = &self.role else { return };
        let leader = learner.leader;

        // The log is addressed by index, and sorted by zxid.
        let log = &self.durable.log;
        let kept_count = log.entries().partition_point(|entry| entry.payload().zxid <= keep);
        let last_kept = log.start().index + u64::try_from(kept_count).unwrap_or(u64::MAX);
        let removed = log.entries_after(last_kept, u32::MAX);
        let dropped = describe_zxids(removed);
        let kept_by_mutant =
            if cx.mutant(WRITER_SURVIVES) { removed.last().cloned() } else { None };

        out.persist(&mut self.durable, Delta::TruncateAfter(last_kept));
        out.emit(Fact::LogTruncated { dropped, after: keep, leader });
        if let Some(entry) = kept_by_mutant {
            out.persist(&mut self.durable, Delta::Append(entry));
        }

        // The tree contains the removed transactions. They cannot be undone, so it is built again
        // from the disk (`ZKDatabase.truncateLog`).
        if cx.mutant(TRUNC_LOG_ONLY) {
            self.applied = last_kept;
        } else {
            self.reload();
        }

        self.receive(sync);
    }

    /// Handles NEWLEADER: stores the history, then the epoch, then acknowledges both
    /// (`Learner.syncWithLeader`). The paper stores both atomically; here the order makes a crash
    /// in between harmless. After a DIFF, ZooKeeper 3.8.4 has the opposite order.
    fn on_new_leader(&mut self, cx: &mut Cx<'_>, epoch: u64, out: &mut Out) {
        let Role::Learner(learner) = &self.role else { return };
        assert_ne!(learner.phase, Phase::Discovery, "NEWLEADER follows LEADERINFO");
        let link = LinkId::dialed(learner.leader, Port::Quorum);
        let ack = Message::Ack { zxid: Zxid::new(epoch, 0) };

        if cx.mutant(ACK_NEWLEADER_UNLOGGED) {
            // Bug: step 3 comes first.
            out.transmit_now(link, ack);
            self.store_history(cx, out);
            return self.store_epoch(Delta::CurrentEpoch(epoch), out);
        }
        if cx.mutant(EPOCH_BEFORE_LOG) {
            // Bug: step 2 comes first.
            out.persist(&mut self.durable, Delta::CurrentEpoch(epoch));
            self.store_history(cx, out);
            return out.transmit(link, ack);
        }

        // 1. The history that DIFF, TRUNC or SNAP has brought.
        self.store_history(cx, out);

        // 2. The epoch. Votes compare it first: with the epoch but not its history, this server
        // could win an election and erase committed transactions.
        self.store_epoch(Delta::CurrentEpoch(epoch), out);
        assert_eq!(self.durable.current_epoch, epoch, "the acknowledged history has its epoch");

        // 3. The acknowledgement. It waits for the disk, since the leader commits the history then.
        out.transmit(link, ack);
    }

    /// Writes what the leader has sent before NEWLEADER: a snapshot, if any, then transactions.
    fn store_history(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let Role::Learner(learner) = &mut self.role else { return };
        let snapshot = learner.snapshot.take();
        let received = std::mem::take(&mut learner.received);
        learner.has_history = true;
        learner.has_snapshot_to_write = snapshot.is_some();

        if let Some(snapshot) = snapshot {
            self.applied = snapshot.last.index;
            self.first_cached = snapshot.last.index + 1;
            out.persist(&mut self.durable, Delta::Replace(snapshot));
        }

        if cx.mutant(COMMITTED_HOLE) && !received.is_empty() {
            // Bug: as a leader, this server will leave these transactions out of a DIFF.
            let last = self.durable.log.last_index();
            let length = u64::try_from(received.len()).unwrap_or(0);
            self.uncached = (last + 1, last + length);
        }

        for entry in received {
            out.persist(&mut self.durable, Delta::Append(entry));
        }
    }

    fn on_up_to_date(&mut self, cx: &mut Cx<'_>, epoch: u64, out: &mut Out) {
        self.election.vote.epoch = epoch;
        self.enter(Phase::Broadcast, out);
        self.deliver(cx, self.committed, out);
        self.serve(out);
    }

    /// Handles PROPOSAL: logs the transaction and acknowledges it. Only its COMMIT changes the
    /// tree (`FollowerZooKeeperServer.logRequest`).
    fn on_proposal(&mut self, cx: &Cx<'_>, entry: Entry, out: &mut Out) {
        assert!(!self.has_disk_error(), "no proposal is logged after a failed write");
        let ack = Message::Ack { zxid: entry.payload().zxid };

        if cx.mutant(ACK_BEFORE_FSYNC) {
            // Bug: no message waits for a lazy write.
            out.persist_lazily(&mut self.durable, Delta::Append(entry));
        } else {
            out.persist(&mut self.durable, Delta::Append(entry));
        }

        // The ACK waits for the disk: the leader counts it as a durable copy (ZAB paper, phase 3).
        self.to_leader(ack, out);
    }

    fn on_commit(&mut self, cx: &mut Cx<'_>, zxid: Zxid, out: &mut Out) {
        // ZooKeeper ignores a COMMIT if no proposal is pending, and exits if it is for another one.
        let Some(next) = self.durable.log.entry(self.committed + 1) else { return };
        if next.payload().zxid != zxid {
            return out.halt();
        }
        self.committed += 1;
        // A COMMIT can arrive before UPTODATE, which then delivers the transaction.
        if self.is_serving() {
            self.deliver(cx, self.committed, out);
        }
    }
}

/// Lists the zxids of transactions, for a fact.
fn describe_zxids(entries: &[Entry]) -> String {
    let words: Vec<_> = entries.iter().map(|entry| entry.payload().zxid.to_string()).collect();
    words.join(", ")
}
