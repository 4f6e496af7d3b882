//! A snapshot with transactions that are never committed.
//!
//! A leader sends its tree before a quorum has its history (`LearnerHandler.syncFollower`), and the
//! learner stores it. If that leader fails, the next one can lack the last transactions. Its TRUNC
//! cuts only the log, and the learner loads the same snapshot again (`ZKDatabase.truncateLog`).
//!
//! `history-prefix` and `state-machine-safety` are exempt for a server that has such a SNAP on its
//! disk when the TRUNC reaches it. The exemption passes to each server that receives a SNAP from
//! it, and ends with a SNAP from an unaffected leader, because a SNAP replaces the whole history.

use std::collections::BTreeSet;

use sim_engine::{Delivery, EventId, Invariant, Look, Meaning, NodeId, Reads, VecMap, Violation};

use crate::kit::FactInvariant;
use crate::zab::ZabNode;
use crate::zab::config::ZabConfig;
use crate::zab::message::Message;
use crate::zab::state::Zxid;

pub(super) const DIRTY_SNAPSHOT: &str = "a learner stores the snapshot of a leader without a \
                                         quorum, and TRUNC cannot cut into a snapshot \
                                         (ZOOKEEPER-1549)";

/// An invariant that compares histories, and that known limit.
#[derive(Debug, Default)]
pub(super) struct WithDirtySnapshots<I> {
    condition: I,
    /// The end of the last SNAP that has reached each learner.
    received: VecMap<NodeId, Zxid>,
    /// The learners that have just been told to cut into that SNAP.
    cutting: Vec<NodeId>,
    /// The servers whose history has begun with such a snapshot since then.
    dirty: BTreeSet<NodeId>,
    /// The facts of those servers.
    dirty_facts: BTreeSet<EventId>,
    exercised: u64,
}

impl<I> WithDirtySnapshots<I> {
    /// A SNAP is stored only at NEWLEADER, so the disk decides whether the learner still has it.
    fn note_cut(&mut self, look: &Look<'_, ZabNode>) {
        for learner in self.cutting.drain(..) {
            let stored = look.durable(learner).snapshot.as_ref().map(|snapshot| snapshot.zxid);
            if stored.as_ref() == self.received.get(&learner) {
                self.dirty.insert(learner);
            }
        }
    }
}

impl<I: FactInvariant<ZabNode>> Invariant<ZabNode> for WithDirtySnapshots<I> {
    fn name(&self) -> &'static str {
        I::INFO.name
    }

    fn reads(&self, config: &ZabConfig) -> Reads {
        I::reads(config)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, ZabNode>) {
        match delivery.message {
            Message::Snap { snapshot, .. } => {
                self.received.insert(delivery.to, snapshot.zxid);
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

    fn look(&mut self, look: &Look<'_, ZabNode>) -> Result<(), Violation> {
        self.note_cut(look);
        for (event, fact) in look.facts() {
            if self.dirty.contains(&look.node) {
                self.dirty_facts.insert(event);
            }
            let result = self.condition.check(fact, event, look);
            self.exercised += u64::from(result != Ok(false));
            if let Err(violation) = result {
                let is_dirty = violation.witness.iter().any(|id| self.dirty_facts.contains(id));
                return Err(violation.exempt_if(is_dirty, DIRTY_SNAPSHOT));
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
