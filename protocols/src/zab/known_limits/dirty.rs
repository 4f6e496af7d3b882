//! A snapshot with transactions that are never committed.
//!
//! A leader sends its tree before a quorum has its history (`LearnerHandler.syncFollower`), and the
//! learner stores it. If that leader fails, the next one can lack the last transactions. Its TRUNC
//! cuts only the log, and the learner loads the same snapshot again (`ZKDatabase.truncateLog`).
//!
//! A server is *dirty* if it has such a SNAP on its disk when the TRUNC reaches it. That passes to
//! each server that receives a SNAP from it, and ends with a SNAP from an unaffected leader,
//! because a SNAP replaces the whole history. A dirty server still acknowledges, serves and leads.

use std::collections::BTreeSet;

use sim_engine::{Delivery, EventId, Invariant, Look, Meaning, NodeId, Reads, VecMap, Violation};

use crate::kit::{Durability, FactInvariant, LeaderCompleteness, StateMachineSafety};
use crate::zab::ZabNode;
use crate::zab::config::ZabConfig;
use crate::zab::facts::Fact;
use crate::zab::known_limits;
use crate::zab::message::Message;
use crate::zab::roles::Ensemble;
use crate::zab::server::Role;
use crate::zab::state::Zxid;
use crate::zab::topics::REWRITES;

/// Finds the dirty servers from their messages and their disks.
#[derive(Debug, Default)]
pub(crate) struct DirtyServers {
    /// The end of the last SNAP that has reached each learner.
    received: VecMap<NodeId, Zxid>,
    /// The learners that have just been told to cut into that SNAP.
    cutting: Vec<NodeId>,
    /// The servers whose history begins with a snapshot that should have been cut.
    dirty: BTreeSet<NodeId>,
}

impl DirtyServers {
    pub(crate) const DELIVERIES: Reads = Reads::messages(REWRITES);

    pub(crate) fn note_delivery(&mut self, delivery: &Delivery<'_, ZabNode>) {
        match delivery.message {
            Message::Snap { snapshot, .. } => {
                self.received.insert(delivery.to, snapshot.zxid);
                self.cutting.retain(|learner| *learner != delivery.to);
                if self.dirty.contains(&delivery.from) {
                    self.dirty.insert(delivery.to);
                } else {
                    self.dirty.remove(&delivery.to);
                }
            }
            Message::Trunc { keep, .. }
                if self.received.get(&delivery.to).is_some_and(|end| end > keep) =>
            {
                self.cutting.push(delivery.to);
            }
            _ => {}
        }
    }

    /// A SNAP is stored only at NEWLEADER, so the disk decides whether the learner still has it.
    pub(crate) fn note_step(&mut self, look: &Look<'_, ZabNode>) {
        while let Some(learner) = self.cutting.pop() {
            let stored = look.durable(learner).snapshot.as_ref().map(|snapshot| snapshot.zxid);
            if stored.as_ref() == self.received.get(&learner) {
                self.dirty.insert(learner);
            }
        }
    }

    fn contains(&self, server: NodeId) -> bool {
        self.dirty.contains(&server)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.dirty.is_empty()
    }

    /// Returns `true` if a server or its leader is dirty.
    pub(crate) fn affects(&self, id: NodeId, look: &Look<'_, ZabNode>) -> bool {
        if self.is_empty() {
            return false;
        }
        let role = look.memory(id).and_then(ZabNode::server).map(|server| &server.role);
        let follows_one = matches!(role, Some(Role::Learner(it)) if self.contains(it.leader));
        self.contains(id) || follows_one
    }
}

/// An invariant that compares histories, which a dirty server violates.
pub(crate) trait Affected: FactInvariant<ZabNode> {
    /// Returns `true` if a dirty server explains a violation with this fact as a witness.
    fn is_dirty(_: &Fact, look: &Look<'_, ZabNode>, servers: &DirtyServers) -> bool {
        servers.contains(look.node)
    }
}

impl Affected for StateMachineSafety {}

impl Affected for LeaderCompleteness {}

impl Affected for Durability {
    /// A dirty server only excuses that the histories before a transaction differ. So a quorum must
    /// still have the transaction itself, and one of those servers or the leader must be dirty.
    fn is_dirty(fact: &Fact, look: &Look<'_, ZabNode>, servers: &DirtyServers) -> bool {
        let (epoch, zxid) = match *fact {
            Fact::HistoryCommitted { epoch, last, .. } => (epoch, last),
            Fact::Committed { zxid, .. } => (zxid.epoch, zxid),
            _ => return false,
        };
        let has_it = |id: NodeId| {
            let disk = look.durable(id);
            disk.current_epoch >= epoch && disk.last_zxid() >= zxid
        };

        let ensemble = Ensemble::of(look.node_list());
        let mut involved = ensemble.servers().filter(|id| *id == look.node || has_it(*id));
        involved.any(|id| servers.contains(id)) && ensemble.is_quorum(has_it)
    }
}

/// Checks an [`Affected`] invariant, and marks the violations that a dirty server has caused.
#[derive(Debug, Default)]
pub(crate) struct WithDirtySnapshots<I> {
    condition: I,
    servers: DirtyServers,
    /// The facts that stem from a dirty server.
    dirty_facts: BTreeSet<EventId>,
    exercised: u64,
}

impl<I: Affected> Invariant<ZabNode> for WithDirtySnapshots<I> {
    fn name(&self) -> &'static str {
        I::INFO.name
    }

    fn reads(&self, config: &ZabConfig) -> Reads {
        I::reads(config)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn deliveries(&self, _: &ZabConfig) -> Reads {
        DirtyServers::DELIVERIES
    }

    fn delivered(&mut self, delivery: &Delivery<'_, ZabNode>) {
        self.servers.note_delivery(delivery);
    }

    fn look(&mut self, look: &Look<'_, ZabNode>) -> Result<(), Violation> {
        self.servers.note_step(look);
        for (event, fact) in look.facts() {
            if !self.servers.is_empty() && I::is_dirty(fact, look, &self.servers) {
                self.dirty_facts.insert(event);
            }
            let result = self.condition.check(fact, event, look);

            // `Ok(false)` means that the invariant doesn't apply to this fact.
            self.exercised += u64::from(result != Ok(false));
            if let Err(violation) = result {
                let is_dirty = violation.witness.iter().any(|id| self.dirty_facts.contains(id));
                return Err(violation.exempt_if(is_dirty, known_limits::DIRTY_SNAPSHOT.reason));
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.condition.meanings()
    }
}
