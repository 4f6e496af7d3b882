//! Access for protocols that embed a Raft server.

use sim_engine::{Instant, NodeId, Operation};

use super::{Role, Server};
use crate::raft::state::{Membership, Payload};

impl Server {
    /// The leader of the current term, if known.
    pub fn leader(&self) -> Option<NodeId> {
        self.leader
    }

    /// The commit index.
    pub fn commit(&self) -> u64 {
        self.commit
    }

    /// The configuration in effect.
    pub(crate) fn configuration(&self) -> &Membership {
        &self.members
    }

    /// Returns true if a committed configuration without `server` is the latest one.
    pub(crate) fn has_removed(&self, server: NodeId) -> bool {
        let (index, latest) = self.configs.latest();
        *index <= self.commit && !latest.is_member(server)
    }

    /// When the server last heard from a leader or granted a vote, on its own clock.
    pub fn heard_at(&self) -> Instant {
        self.last_contact
    }

    /// Lets a leader send nothing to these peers, until the next call or the end of its term.
    pub(crate) fn mute(&mut self, peers: Vec<NodeId>) {
        if let Role::Leader(leadership) = &mut self.role {
            leadership.muted = peers;
        }
    }

    /// The client command at `index`; `None` if the entry is of another kind, missing or compacted.
    pub fn command_at(&self, index: u64) -> Option<Operation> {
        match *self.durable.log.entry(index)?.payload() {
            Payload::Command { operation, .. } => Some(operation),
            Payload::Noop | Payload::Members(_) => None,
        }
    }
}
