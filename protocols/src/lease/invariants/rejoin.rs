//! Each cache serves reads again. Clients that turn to another node would hide one that does not.

use std::collections::BTreeSet;

use sim_engine::{
    Delivery, EventId, Instant, Invariant, Look, NodeId, Operation, Phase, Reads, Recovery, VecMap,
    Violation,
};

use super::CACHES_REJOIN;
use crate::kit::{Answer, RecoveryWatch, Response, reply_limit};
use crate::lease::LeaseNode;
use crate::lease::config::{LeaseConfig, LeaseRole};
use crate::lease::message::Message;

#[derive(Debug, Default)]
pub(super) struct CachesRejoin {
    watch: RecoveryWatch,
    /// The first read that has reached each cache during the recovery.
    reads: VecMap<NodeId, (Instant, EventId)>,
    /// The nodes that have returned a value since their first read.
    serving: BTreeSet<NodeId>,
    exercised: u64,
}

impl Invariant<LeaseNode> for CachesRejoin {
    fn name(&self) -> &'static str {
        CACHES_REJOIN.name
    }

    fn reads(&self, _: &LeaseConfig) -> Reads {
        Reads::MESSAGES
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, LeaseNode>) {
        if self.watch.is_on()
            && let Message::Request(request) = delivery.message
            && matches!(request.operation, Operation::Read { .. })
            && matches!(delivery.node_list().node_spec(delivery.to).role, LeaseRole::Cache {})
        {
            self.reads.entry(delivery.to).or_insert((delivery.at, delivery.event));
        }
    }

    fn look(&mut self, look: &Look<'_, LeaseNode>) -> Result<(), Violation> {
        let is_value = |message: &Message| {
            matches!(message, Message::Response(Response { answer: Answer::Applied(_), .. }))
        };
        if self.reads.contains_key(&look.node) && look.sent().any(|(_, _, it)| is_value(it)) {
            self.serving.insert(look.node);
        }
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, LeaseNode>) -> Result<(), Violation> {
        if recovery.phase == Phase::Begins {
            self.reads.clear();
            self.serving.clear();
        }
        if !self.watch.is_due(recovery) {
            return Ok(());
        }
        for (cache, (at, event)) in self.reads.iter() {
            if self.serving.contains(cache) {
                self.exercised += 1;
            } else if recovery.at.since(*at) >= reply_limit(recovery) {
                let cache = recovery.node_list().name(*cache);
                let why = format!("{cache} serves no read after the faults");
                return Err(Violation::new(why, [*event, recovery.event]));
            }
        }
        Ok(())
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
