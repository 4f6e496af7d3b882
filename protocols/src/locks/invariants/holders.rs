//! At most one client holds the lock.

use sim_engine::{
    EventId, Evidence, Invariant, InvariantInfo, Meaning, Moment, NodeId, VecMap, Violation,
};

use super::expiring::ExpiringLocks;
use super::sessions::Sessions;
use super::{Delivery, Look};
use crate::kit::safety;
use crate::locks::LockNode;
use crate::locks::config::Design;
use crate::locks::facts::Fact;

pub(super) const INFO: InvariantInfo = safety(
    "mutual-exclusion",
    "at most one client holds the lock",
    "no two clients believe at the same time that they hold the lock, even if one is paused",
);

/// Exercised whenever the lock passes to another client.
#[derive(Debug, Default)]
pub(super) struct MutualExclusion {
    /// The holders, with their acquisitions.
    holders: VecMap<NodeId, EventId>,
    latest: Option<NodeId>,
    expiring: ExpiringLocks,
    sessions: Sessions,
    /// The holders whose overlap with the latest acquisition has no known limit.
    unexplained: Vec<NodeId>,
    exercised: u64,
    evidence: Vec<Meaning>,
}

impl MutualExclusion {
    pub(super) fn is_holder(&self, client: NodeId) -> bool {
        self.holders.contains_key(&client)
    }

    pub(super) fn unexplained(&self) -> &[NodeId] {
        &self.unexplained
    }

    fn acquire(&mut self, event: EventId, look: &Look<'_>) -> Result<(), Violation> {
        let new = look.node;
        let has_sessions = look.config().design == Design::Zookeeper;
        if has_sessions {
            self.sessions.note_acquisition(new);
        } else {
            self.expiring.note_acquisition(look);
            self.holders.keys().for_each(|holder| self.expiring.note_holder(*holder, look));
        }
        let is_passed = self.latest.replace(new).is_some_and(|latest| latest != new);
        self.exercised += u64::from(is_passed || !self.holders.is_empty());
        self.unexplained.clear();
        let violations = self.holders.iter().map(|(old, acquired)| {
            let exemption = if has_sessions {
                self.sessions.limit([*old, new], look)
            } else {
                self.expiring.limit([*old, new], look)
            };
            self.unexplained.extend(exemption.is_none().then_some(*old));
            let [new, old] = [new, *old].map(|id| look.node_list().name(id));
            let why = format!("{new} acquires the lock while {old} holds it");
            (*acquired, Violation { exemption, ..Violation::new(why, [*acquired, event]) })
        });
        // A known limit must not hide another cause. Otherwise the latest holder is named.
        let worst = violations.max_by_key(|(acquired, it)| (it.exemption.is_none(), *acquired));
        if let Some((acquired, _)) = &worst
            && let Some((old, _)) = self.holders.iter().find(|(_, own)| *own == acquired)
        {
            let holds = Evidence::new(*old, *acquired, "holds the lock");
            let takes = Evidence::new(new, event, "acquires the lock");
            self.evidence = vec![holds.into(), takes.into()];
        }
        self.holders.insert(new, event);
        worst.map_or(Ok(()), |(_, violation)| Err(violation))
    }
}

impl Invariant<LockNode> for MutualExclusion {
    fn name(&self) -> &'static str {
        INFO.name
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_>) {
        if delivery.config().design == Design::Zookeeper {
            self.sessions.note_delivery(delivery);
        } else {
            self.expiring.note_delivery(delivery);
        }
    }

    fn look(&mut self, look: &Look<'_>) -> Result<(), Violation> {
        if look.moment == Moment::Crash {
            self.holders.remove(&look.node);
        }
        if look.config().design == Design::Zookeeper {
            self.sessions.note_step(look);
        } else {
            self.expiring.note_step(look);
        }
        let mut result = Ok(());
        for (event, fact) in look.facts() {
            match fact {
                Fact::LockAcquired { .. } => result = self.acquire(event, look),
                Fact::LockReleased | Fact::LockLost { .. } => drop(self.holders.remove(&look.node)),
                Fact::LockExpired { owner } if self.holders.contains_key(owner) => {
                    self.expiring.note_holder(*owner, look);
                }
                _ => {}
            }
        }
        result
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.evidence.clone()
    }
}
