//! Each cache serves reads again. Clients that turn to another node would hide one that does not.

use std::collections::BTreeSet;

use sim_engine::{
    Delivery, EventId, Instant, Look, NodeId, NodeList, Operation, Reads, Recovery, VecMap,
    Violation,
};

use super::CACHES_REJOIN;
use crate::kit::{Answer, RecoveryInvariant, RecoveryWatch, Response, reply_limit, to_u64};
use crate::lease::LeaseNode;
use crate::lease::config::LeaseRole;
use crate::lease::message::Message;

#[derive(Debug, Default)]
pub(super) struct CachesRejoin {
    /// The first read that has reached each cache during the recovery.
    reads: VecMap<NodeId, (Instant, EventId)>,
    /// The nodes that have returned a value since their first read.
    serving: BTreeSet<NodeId>,
    /// The messages of the recovery between a cache and the origin that haven't arrived.
    missing: Vec<(NodeId, Message)>,
}

/// The cache at one end of a message whose other end is the origin.
fn cache_of(nodes: &NodeList<LeaseRole>, from: NodeId, to: NodeId) -> Option<NodeId> {
    match (&nodes.node_spec(from).role, &nodes.node_spec(to).role) {
        (LeaseRole::Cache { .. }, LeaseRole::Server { .. }) => Some(from),
        (LeaseRole::Server { .. }, LeaseRole::Cache { .. }) => Some(to),
        _ => None,
    }
}

impl RecoveryInvariant<LeaseNode> for CachesRejoin {
    const NAME: &'static str = CACHES_REJOIN.name;
    const READS_DELIVERIES: bool = true;
    const READS: Reads = Reads::MESSAGES;

    fn note_delivery(&mut self, delivery: &Delivery<'_, LeaseNode>, is_recovering: bool) {
        let cache = cache_of(delivery.node_list(), delivery.from, delivery.to);
        let is_it = |(id, sent): &(NodeId, Message)| Some(*id) == cache && sent == delivery.message;
        if let Some(index) = self.missing.iter().rposition(is_it) {
            self.missing.swap_remove(index);
        }

        if is_recovering
            && let Message::Request(request) = delivery.message
            && matches!(request.operation, Operation::Read { .. })
            && matches!(delivery.node_list().node_spec(delivery.to).role, LeaseRole::Cache {})
        {
            self.reads.entry(delivery.to).or_insert((delivery.at, delivery.event));
        }
    }

    fn look(&mut self, look: &Look<'_, LeaseNode>, is_recovering: bool) {
        for (_, to, message) in look.sent() {
            if is_recovering && let Some(cache) = cache_of(look.node_list(), look.node, to) {
                self.missing.push((cache, message.clone()));
            }
        }

        let is_value = |message: &Message| {
            matches!(message, Message::Response(Response { answer: Answer::Applied(_), .. }))
        };
        if self.reads.contains_key(&look.node) && look.sent().any(|(_, _, it)| is_value(it)) {
            self.serving.insert(look.node);
        }
    }

    fn is_due(&self, watch: &mut RecoveryWatch, recovery: &Recovery<'_, LeaseNode>) -> bool {
        watch.is_due(recovery)
    }

    fn begin(&mut self, _: &Recovery<'_, LeaseNode>) {
        *self = Self::default();
    }

    fn check(&self, recovery: &Recovery<'_, LeaseNode>) -> Result<u64, Violation> {
        for (cache, (at, event)) in self.reads.iter() {
            // Clients don't return to a cache, so one lost message can leave it without a reply.
            let is_missing_one = self.missing.iter().any(|(id, _)| id == cache);
            let was_unlucky = recovery.usual_link().loss > 0 && is_missing_one;
            let is_overdue = recovery.at.since(*at) >= reply_limit(recovery);

            if !self.serving.contains(cache) && !was_unlucky && is_overdue {
                let cache = recovery.node_list().name(*cache);
                let why = format!("{cache} serves no read after the faults");
                return Err(Violation::new(why, [*event, recovery.event]));
            }
        }
        Ok(to_u64(self.serving.len()))
    }
}
