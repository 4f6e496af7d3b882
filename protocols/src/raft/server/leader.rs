//! A server that is known to lead.

use sim_engine::NodeId;

use super::{Cx, Leadership, Out, Role, Server};
use crate::kit::Machine;
use crate::raft::mutants::COUNT_OLD_ACKS;
use crate::raft::state::{Durable, Membership};

/// The state of a leader, with the parts of its server that it reads. Its functions cannot change
/// the role, so they need not check it.
pub(super) struct Leader<'a> {
    pub(super) state: &'a mut Leadership,
    pub(super) id: NodeId,
    pub(super) members: &'a Membership,
    pub(super) durable: &'a Durable,
    pub(super) machine: &'a Machine,
    pub(super) commit: u64,
    pub(super) applied: u64,
}

impl Server {
    /// Returns the server as a leader, if it is one.
    #[inline]
    pub(super) fn as_leader(&mut self) -> Option<Leader<'_>> {
        let Self { id, commit, applied, .. } = *self;
        let Self { role: Role::Leader(state), members, durable, machine, .. } = self else {
            return None;
        };
        Some(Leader { state, id, members, durable, machine, commit, applied })
    }

    /// Handles the term of a follower's reply. If that is the term that this server leads, the
    /// follower counts as active, and the result has its position.
    #[inline]
    pub(super) fn accept_reply(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        term: u64,
        out: &mut Out,
    ) -> Option<(Leader<'_>, usize)> {
        if term > self.durable.term {
            self.on_higher_term(cx, from, term, out);
            return None;
        }
        let term = if cx.mutant(COUNT_OLD_ACKS) { self.durable.term } else { term };
        // A reply from an earlier term describes a log that may have been overwritten since.
        let leader = self.as_leader().filter(|leader| leader.durable.term == term)?;
        // A removed member can still reply.
        let position = leader.state.position_of(from)?;
        leader.state.progress[position].is_active = true;
        Some((leader, position))
    }
}
