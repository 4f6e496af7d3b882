//! The life of an open copy: it recovers, is started, and can be promoted.

use sim_engine::NodeId;

use super::copy::ShardCopy;
use super::primary::{Acting, Primary};
use crate::elasticsearch::facts::Fact;
use crate::elasticsearch::io::Io;
use crate::elasticsearch::message::{CopyReport, Message};
use crate::elasticsearch::state::{Applied, Assignment};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::elasticsearch) struct LocalShard {
    pub(in crate::elasticsearch) copy: ShardCopy,
    pub(in crate::elasticsearch) role: CopyRole,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::elasticsearch) enum CopyRole {
    /// It will be the primary, and syncs what it has found on the disk.
    Opening,
    /// It receives the history from this node.
    Recovering(NodeId),
    /// It waits until the master has started it.
    Recovered,
    Replica,
    Primary(Primary),
}

impl LocalShard {
    pub(super) const fn report(&self) -> CopyReport {
        CopyReport { shard: self.copy.shard, id: self.copy.id, term: self.copy.term }
    }

    pub(super) fn acting<'p>(&'p mut self, applied: &'p Applied) -> Option<Acting<'p>> {
        let CopyRole::Primary(primary) = &mut self.role else { return None };
        Some(Acting { primary, copy: &mut self.copy, applied })
    }

    /// Returns `true` if this open copy can become what the cluster state says.
    pub(super) fn fits(&self, assignment: &Assignment, term: u64) -> bool {
        let is_same_term = self.copy.term == term;
        self.copy.id == assignment.id
            && match self.role {
                CopyRole::Primary(_) => {
                    assignment.is_primary && assignment.is_started && is_same_term
                }
                CopyRole::Opening | CopyRole::Recovering(_) => {
                    !assignment.is_started && is_same_term
                }
                CopyRole::Recovered => assignment.is_started || is_same_term,
                CopyRole::Replica => assignment.is_started,
            }
    }

    pub(super) fn finish_recovery(&mut self, io: &mut Io<'_, '_>, applied: &Applied) {
        self.role = CopyRole::Recovered;
        self.copy.documents.refresh();
        io.send_to_master(applied, Message::ShardStarted(self.report()));
    }

    pub(super) fn update(
        &mut self,
        io: &mut Io<'_, '_>,
        applied: &Applied,
        assignment: Assignment,
    ) {
        let term = applied.state.shard(self.copy.shard).primary_term;
        let is_promoted = assignment.is_primary && !matches!(self.role, CopyRole::Primary(_));
        if !assignment.is_started {
            if self.role == CopyRole::Recovered {
                io.send_to_master(applied, Message::ShardStarted(self.report()));
            }
            return;
        }
        if is_promoted {
            let no_ops = self.copy.promote(io, term);
            io.emit(Fact::BecamePrimary { shard: self.copy.shard, term, no_ops });
            self.role = CopyRole::Primary(Primary::default());
        }
        let Some(mut primary) = self.acting(applied) else {
            self.role = CopyRole::Replica;
            return;
        };
        primary.apply(io);
        if is_promoted {
            primary.resync(io);
        }
    }
}
