//! A holder stops in time. Unlike `mutual-exclusion`, this needs no second client at that moment.

use sim_engine::{EventId, Invariant, InvariantInfo, Moment, NodeId, Reads, Violation};

use super::claims::Claims;
use super::{Delivery, Look};
use crate::kit::safety;
use crate::locks::LockNode;
use crate::locks::config::{Design, LockConfig};
use crate::locks::facts::Fact;
use crate::vec_map::VecMap;

pub(super) const INFO: InvariantInfo = safety(
    "lock-validity",
    "a holder stops before its lock ends",
    "with `stops_when_lost`, a client that is not paused holds a key or a row for less than the \
     time to live since its request",
);

#[derive(Debug, Default)]
pub(super) struct LockValidity {
    claims: Claims,
    /// The holders, with their acquisitions.
    holders: VecMap<NodeId, EventId>,
    exercised: u64,
}

impl LockValidity {
    /// Checks a step of a holder. Its timer is late after a pause, and wrong if its clock drifts.
    fn check(&mut self, acquired: EventId, look: &Look<'_>) -> Result<(), Violation> {
        let machine = look.machine(look.node);
        let claim = self.claims.of(look.node);
        if machine.was_stalled(look.at) || claim.is_some_and(|it| it.has_drifted(machine, look.at))
        {
            return Ok(());
        }
        self.exercised += 1;
        if !self.claims.is_overdue(look.node, look) {
            return Ok(());
        }
        let holder = look.node_list().name(look.node);
        let why = format!("{holder} holds the lock after its time to live");
        Err(Violation::new(why, [acquired, look.event]))
    }
}

impl Invariant<LockNode> for LockValidity {
    fn name(&self) -> &'static str {
        INFO.name
    }

    fn reads(&self, config: &LockConfig) -> Reads {
        if config.design == Design::Zookeeper || !config.expires() || !config.stops_when_lost {
            return Reads::NOTHING;
        }
        Reads::FACTS.and(Reads::MESSAGES).and(Reads::INCARNATIONS)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_>) {
        self.claims.note_reply(delivery);
    }

    fn look(&mut self, look: &Look<'_>) -> Result<(), Violation> {
        if look.moment == Moment::Crash {
            self.claims.forget(look.node);
            self.holders.remove(&look.node);
            return Ok(());
        }
        if let Some(&acquired) = self.holders.get(&look.node) {
            self.check(acquired, look)?;
        }
        self.claims.note_requests(look);
        for (event, fact) in look.facts() {
            match fact {
                Fact::LockAcquired { .. } => drop(self.holders.insert(look.node, event)),
                Fact::LockReleased | Fact::LockLost { .. } => drop(self.holders.remove(&look.node)),
                _ => {}
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
