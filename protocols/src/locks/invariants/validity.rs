//! A holder stops in time. Unlike `mutual-exclusion`, this needs no second client at that moment.

use sim_engine::{
    EventId, Instant, Invariant, InvariantInfo, Moment, NodeId, Reads, VecMap, Violation,
};

use super::claims::{Claims, true_length};
use super::{Delivery, Look};
use crate::kit::safety;
use crate::locks::LockNode;
use crate::locks::config::{Design, LockConfig};
use crate::locks::facts::Fact;
use crate::locks::message::Message;
use crate::locks::roles::LockRole;

pub(super) const INFO: InvariantInfo = safety(
    "lock-validity",
    "a holder stops before its lock ends",
    "with `stops_when_lost`, a client that is not paused holds a key or a row for less than the \
     time to live since its request",
);

#[derive(Debug, Default)]
pub(super) struct LockValidity {
    claims: Claims,
    holders: VecMap<NodeId, Holder>,
    exercised: u64,
}

#[derive(Clone, Copy, Debug)]
struct Holder {
    acquired: EventId,
    /// The true time at which the timer of its work expires.
    work_ends: Instant,
}

impl LockValidity {
    /// Checks a step of a holder. Its timer is late after a stall or a change of its clock's rate.
    fn check(&mut self, holder: Holder, look: &Look<'_>) -> Result<(), Violation> {
        // A stalled client keeps the order of its inputs: earlier timers precede its work.
        let has_passed_timer =
            || ends_work(look) && self.claims.was_due_before(look.node, holder.work_ends, look);
        let is_behind = look.machine(look.node).was_stalled(look.at) && !has_passed_timer();
        if is_behind || self.claims.is_timer_late(look.node, look) {
            return Ok(());
        }
        self.exercised += 1;
        if !self.claims.is_overdue(look.node, look) {
            return Ok(());
        }
        let witnesses = [holder.acquired, look.event];
        let holder = look.node_list().name(look.node);
        let why = format!("{holder} holds the lock after its time to live");
        Err(Violation::new(why, witnesses))
    }

    fn note_acquisition(&mut self, acquired: EventId, look: &Look<'_>) {
        let LockRole::Client(jobs) = &look.node_list().node_spec(look.node).role else { return };
        let work_ends = look.at + true_length(jobs.work, look.machine(look.node).drift_ppm);
        self.claims.note_acquisition(look);
        self.holders.insert(look.node, Holder { acquired, work_ends });
    }
}

/// Returns `true` for a step that a holder takes only after its work.
fn ends_work(look: &Look<'_>) -> bool {
    look.facts().any(|(_, fact)| matches!(fact, Fact::LockReleased))
        || look.sent().any(|(_, _, sent)| matches!(sent, Message::Write { is_last: true, .. }))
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
        if let Some(&holder) = self.holders.get(&look.node) {
            self.check(holder, look)?;
        }
        self.claims.note_requests(look);
        for (event, fact) in look.facts() {
            match fact {
                Fact::LockAcquired { .. } => self.note_acquisition(event, look),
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
