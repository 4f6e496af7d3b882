//! Broadcast: the leader proposes transactions and commits them in order, each once a quorum has
//! stored it.

use sim_engine::{NodeId, Ticket};

use super::{Cx, HandlerStage, Out, Phase, Role, Server};
use crate::kit::quorum;
use crate::zab::facts::Fact;
use crate::zab::message::Message;
use crate::zab::mutants::{
    CHECK_WITHOUT_PROPOSALS, COMMIT_OUT_OF_ORDER, COUNTER_OVERFLOW, OBSERVER_COUNTS,
    PROPOSE_TO_SYNCED_ONLY,
};
use crate::zab::roles::Alarm;
use crate::zab::state::{Call, Change, Delta, Entry, Session, Txn, Zxid};

impl Server {
    /// Checks a client's write, converts it into a transaction and proposes that
    /// (`PrepRequestProcessor`). `seq` is the number of the call in its session.
    ///
    /// The transaction is applied after all open proposals, so it is checked against their result
    /// (`ZooKeeperServer.outstandingChanges`). Otherwise two conditional writes could both succeed.
    pub(super) fn request(
        &mut self,
        cx: &mut Cx<'_>,
        session: Session,
        (seq, call): (u64, Call),
        out: &mut Out,
    ) {
        let Role::Leader(leader) = &mut self.role else { return };

        // `leader.prepared` is the tree after all proposals; `self.tree` has only committed ones.
        let tree = if cx.mutant(CHECK_WITHOUT_PROPOSALS) { &self.tree } else { &leader.prepared };
        let change = tree.prepare(session, &call);

        // A session ends at the proposal, so that its client cannot resume it before the commit.
        if change == Change::CloseSession {
            leader.sessions.remove(session);
            out.emit_now(Fact::SessionClosed { client: session.client, session: session.number });
        }

        self.propose(cx, (session, seq), change, out);
    }

    /// Gives a change the next zxid, sends it to the followers and logs it (`Leader.propose`).
    pub(super) fn propose(
        &mut self,
        cx: &mut Cx<'_>,
        (session, seq): (Session, u64),
        change: Change,
        out: &mut Out,
    ) {
        let Role::Leader(leader) = &mut self.role else { return };
        // A leader proposes only after the history of earlier epochs is committed (ZAB paper,
        // primary integrity).
        if leader.phase != Phase::Broadcast {
            return;
        }
        let stays_open = change == Change::CloseSession && leader.sessions.is_open(session);
        assert!(!stays_open, "no client can resume a session whose end is proposed");

        let zxid = leader.last.next();
        // A carry would produce an epoch that no quorum has accepted. An election starts a new
        // epoch and resets the counter (`Leader.propose`).
        if zxid.counter == Zxid::COUNTER_MAX && !cx.mutant(COUNTER_OVERFLOW) {
            return self.stop_leading(cx, "the counter of the zxid is used up", out);
        }

        let txn = Txn { zxid, session: Some(session), seq, change };
        leader.last = zxid;
        leader.prepared.apply(&txn);
        let entry = Entry::new(zxid.epoch, txn);

        // A follower that still synchronizes needs the proposal, too: the history on its way ends
        // before it.
        let stage = if cx.mutant(PROPOSE_TO_SYNCED_ONLY) {
            HandlerStage::Synced
        } else {
            HandlerStage::Syncing
        };
        out.emit_now(Fact::Proposed { zxid, change });
        for (id, handler) in leader.learners.iter() {
            if handler.stage >= stage && self.ensemble.is_voter(*id) {
                leader.send(*id, Message::Proposal(entry.clone()), out);
            }
        }

        if self.after_error.is_some() {
            // The followers can still commit it.
            return self.durable.log.append(&[entry]);
        }
        // The leader writes in parallel with its followers. Its copy counts once it is synced.
        let ticket = out.persist_with_ticket(&mut self.durable, Delta::Append(entry));
        leader.own_writes.push_back((ticket, self.durable.log.last_index()));
    }

    /// A write of the own log is on disk.
    pub(super) fn on_synced(&mut self, cx: &mut Cx<'_>, ticket: Ticket, out: &mut Out) {
        let Role::Leader(leader) = &mut self.role else { return };
        while let Some((first, index)) = leader.own_writes.front().copied()
            && first <= ticket
        {
            assert!(index > leader.own_acked, "the leader's log is synced in order");
            leader.own_writes.pop_front();
            leader.own_acked = index;
        }
        let has_epoch = leader.epoch_write.take_if(|write| *write <= ticket).is_some();
        if has_epoch && leader.phase != Phase::Broadcast {
            out.set_timer(Alarm::Init, cx.config().init_time());
        }
        if has_epoch && leader.phase == Phase::Synchronization {
            // A single voter is a quorum once its epoch and its history are on its disk.
            return self.establish(cx, out);
        }
        self.advance_commit(cx, out);
    }

    pub(super) fn on_ack(&mut self, cx: &mut Cx<'_>, from: NodeId, zxid: Zxid, out: &mut Out) {
        // No transaction has counter 0: this acknowledges NEWLEADER.
        if zxid.is_new_epoch() {
            return self.on_history_acked(cx, from, out);
        }
        let Role::Leader(leader) = &mut self.role else { return };
        // The counters of an epoch have no gaps, so the zxid determines the log index.
        let index = (leader.inherited + zxid.counter).saturating_sub(cx.config().initial_counter);
        if let Some(handler) = leader.learners.get_mut(&from)
            && handler.stage == HandlerStage::Synced
        {
            // A follower logs in order, so it has all earlier proposals as well.
            handler.acked = handler.acked.max(index);
            leader.acks.insert(from, handler.acked);
            self.advance_commit(cx, out);
        }
    }

    /// Commits what a quorum has stored.
    pub(super) fn advance_commit(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let Role::Leader(leader) = &mut self.role else { return };
        let acked = |id| match leader.acks.get(&id) {
            _ if id == self.id => leader.own_acked,
            Some(index) => *index,
            None => 0,
        };
        let voters = &self.ensemble.voters;
        let index = if cx.mutant(OBSERVER_COUNTS) {
            let mut all: Vec<u64> = self.ensemble.servers().map(acked).collect();
            all.sort_unstable_by(|one, two| two.cmp(one));
            all[quorum::majority(voters.len()) - 1]
        } else if cx.mutant(COMMIT_OUT_OF_ORDER) {
            // The last one that a quorum has, without a look at the ones before.
            let mut proposed = (self.committed + 1..=self.durable.log.last_index()).rev();
            let is_stored = |index: &u64| self.ensemble.is_quorum(|id| acked(id) >= *index);
            proposed.find(is_stored).unwrap_or(self.committed)
        } else {
            quorum::majority_index(voters, acked)
        };
        if leader.phase != Phase::Broadcast || index <= self.committed {
            return;
        }
        assert!(self.committed >= leader.inherited, "earlier epochs are committed first");
        // Each transaction gets its own COMMIT, in the order of the zxids: it can depend on all
        // before it (`Leader.tryToCommit`).
        let from = std::mem::replace(&mut self.committed, index);
        for index in from + 1..=index {
            let Some(entry) = self.durable.log.entry(index) else { break };
            let zxid = entry.payload().zxid;
            let change = entry.payload().change;
            let copies = voters.iter().filter(|id| acked(**id) >= index).count();
            let [copies, voters] =
                [copies, voters.len()].map(|n| u64::try_from(n).unwrap_or(u64::MAX));
            out.emit_now(Fact::Committed { zxid, change, copies, voters, index });
            for (id, handler) in leader.learners.iter() {
                if handler.stage < HandlerStage::Syncing {
                    continue;
                }
                let message = if self.ensemble.is_voter(*id) {
                    Message::Commit { zxid }
                } else {
                    // An observer has not received the proposal (`Leader.inform`).
                    Message::Inform(entry.clone())
                };
                leader.send(*id, message, out);
            }
        }
        self.deliver(cx, index, out);
        self.answer_syncs(out);
    }
}
