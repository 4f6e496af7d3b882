//! The state of a leader.

use std::collections::{BTreeSet, VecDeque};

use sim_engine::{Instant, LinkId, NodeId, Ticket, VecMap};

use super::{Out, Phase, Role, Server, Sessions};
use crate::zab::message::Message;
use crate::zab::roles::Port;
use crate::zab::state::{Tree, Zxid};

/// The state of a leader.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Leader {
    pub(in crate::zab) phase: Phase,
    /// Its epoch; 0 until a quorum is connected.
    pub(in crate::zab) epoch: u64,
    /// The highest accepted epoch of a connected learner.
    pub(super) accepted: u64,
    /// The voters that have named their accepted epoch, with the leader.
    pub(super) connected: BTreeSet<NodeId>,
    pub(in crate::zab) learners: VecMap<NodeId, Handler>,
    /// The learners that have accepted its epoch, and have supported no other leader in it.
    pub(super) supporters: BTreeSet<NodeId>,
    /// The last index that each learner has acknowledged, from NEWLEADER on. An acknowledgement
    /// outlasts its connection (`Leader.processAck`).
    pub(super) acks: VecMap<NodeId, u64>,
    /// The write of an epoch after which the next wait for a quorum begins.
    pub(super) epoch_write: Option<Ticket>,
    /// The index of the last transaction of earlier epochs.
    pub(super) inherited: u64,
    /// The last proposal.
    pub(super) last: Zxid,
    /// The tree after all proposals, against which requests are checked.
    pub(super) prepared: Tree,
    /// The writes of the own log that are not on disk yet.
    pub(super) own_writes: VecDeque<(Ticket, u64)>,
    /// The last index that is on the own disk.
    pub(super) own_acked: u64,
    /// Calls of `sync` that wait for an index: the learner and its client.
    pub(super) syncs: VecDeque<(u64, NodeId, NodeId)>,
    pub(super) sessions: Sessions,
    /// From this time on it accepts learners.
    pub(super) listens: Instant,
    pub(super) half_ticks: u64,
}

/// What the leader knows of a learner.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Handler {
    pub(in crate::zab) stage: HandlerStage,
    /// The end of its history.
    pub(super) last: Zxid,
    /// The last index that it has received with the synchronization.
    pub(super) synced: u64,
    /// The last index that it has acknowledged on this connection.
    pub(in crate::zab) acked: u64,
    pub(super) heard: Instant,
    /// A proposal that it has not acknowledged, and since when.
    pub(super) awaited: Option<(u64, Instant)>,
}

/// The progress of a learner.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum HandlerStage {
    /// It is connected.
    Connected,
    /// It has accepted the epoch.
    Accepted,
    /// The history is on its way. From now on it receives proposals.
    Syncing,
    /// It has stored the history.
    Synced,
}

impl Handler {
    pub(super) const fn new(heard: Instant) -> Self {
        Self {
            stage: HandlerStage::Connected,
            last: Zxid::new(0, 0),
            synced: 0,
            acked: 0,
            heard,
            awaited: None,
        }
    }

    /// Notes the oldest missing acknowledgement: answers to pings do not keep a follower whose disk
    /// hangs. `last` is the index of the last proposal.
    pub(super) fn await_ack(&mut self, last: u64, now: Instant) {
        if self.awaited.is_none_or(|(index, _)| index <= self.acked) {
            let is_behind = self.stage == HandlerStage::Synced && self.acked < last;
            self.awaited = is_behind.then_some((last, now));
        }
    }
}

impl Leader {
    /// Sends a message to a learner. Before the leader serves, messages wait for its disk, which
    /// holds the epoch that they name.
    pub(super) fn send(&self, to: NodeId, message: Message, out: &mut Out) {
        let link = LinkId::accepted(to, Port::Quorum);
        if self.phase == Phase::Broadcast {
            out.transmit_now(link, message);
        } else {
            out.transmit(link, message);
        }
    }

    /// Returns `true` if the learner has reached this stage.
    pub(in crate::zab) fn has_reached(&self, id: NodeId, stage: HandlerStage) -> bool {
        self.learners.get(&id).is_some_and(|handler| handler.stage >= stage)
    }

    /// The learners that have reached this stage.
    pub(super) fn learners_at(&self, stage: HandlerStage) -> Vec<NodeId> {
        let ids = self.learners.keys().copied();
        ids.filter(|id| self.has_reached(*id, stage)).collect()
    }
}

impl Server {
    /// The state as leader.
    pub(in crate::zab) fn leader(&self) -> Option<&Leader> {
        match &self.role {
            Role::Leader(leader) => Some(leader),
            Role::Looking | Role::Learner(_) => None,
        }
    }
}
