//! Each cache serves reads again. Clients that turn to another node would hide one that does not.

use std::collections::BTreeSet;

use sim_engine::{
    Delivery, EventId, Instant, Invariant, Look, NodeId, NodeList, Operation, Phase, Reads,
    Recovery, VecMap, Violation,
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
    /// For each cache, the messages between it and the origin that haven't arrived.
    missing: VecMap<NodeId, u64>,
    exercised: u64,
}

/// The cache at one end of a message whose other end is the origin.
fn cache_of(nodes: &NodeList<LeaseRole>, from: NodeId, to: NodeId) -> Option<NodeId> {
    match (&nodes.node_spec(from).role, &nodes.node_spec(to).role) {
        (LeaseRole::Cache { .. }, LeaseRole::Server { .. }) => Some(from),
        (LeaseRole::Server { .. }, LeaseRole::Cache { .. }) => Some(to),
        _ => None,
    }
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
        let cache = cache_of(delivery.node_list(), delivery.from, delivery.to);
        if let Some(missing) = cache.and_then(|cache| self.missing.get_mut(&cache)) {
            *missing = missing.saturating_sub(1);
        }

        if self.watch.is_on()
            && let Message::Request(request) = delivery.message
            && matches!(request.operation, Operation::Read { .. })
            && matches!(delivery.node_list().node_spec(delivery.to).role, LeaseRole::Cache {})
        {
            self.reads.entry(delivery.to).or_insert((delivery.at, delivery.event));
        }
    }

    fn look(&mut self, look: &Look<'_, LeaseNode>) -> Result<(), Violation> {
        for (_, to, _) in look.sent() {
            if let Some(cache) = cache_of(look.node_list(), look.node, to) {
                *self.missing.entry(cache).or_insert(0) += 1;
            }
        }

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
            self.missing.clear();
        }
        if !self.watch.is_due(recovery) {
            return Ok(());
        }
        for (cache, (at, event)) in self.reads.iter() {
            // Clients don't return to a cache, so one lost message can leave it without a reply.
            let was_unlucky = recovery.usual_link().loss > 0 && self.missing.get(cache) > Some(&0);

            if self.serving.contains(cache) {
                self.exercised += 1;
            } else if !was_unlucky && recovery.at.since(*at) >= reply_limit(recovery) {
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
