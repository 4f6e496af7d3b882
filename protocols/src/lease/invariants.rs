//! The invariants.

use std::collections::BTreeMap;

use history_checkers::Model;
use sim_engine::{EventId, Invariant, InvariantInfo, Key, Look, NodeId, Recovery, Violation};

use super::LeaseNode;
use super::message::{Fact, Item};
use crate::kit::{
    Checked, FactInvariant, LINEARIZABILITY, LinearizableHistory, REQUESTS_ANSWERED,
    RecoveringService, RequestsAnswered, boxed, each_fact, impairment, of_kind, reply_limit,
    round_trip, safety, servers, too_slow,
};
use crate::lease::server::Server;

pub(super) const INFO: &[InvariantInfo] = &[Consistency::INFO, LINEARIZABILITY, REQUESTS_ANSWERED];

pub(super) fn all() -> Vec<Box<dyn Invariant<LeaseNode>>> {
    vec![
        each_fact::<_, Consistency>(),
        Box::new(LinearizableHistory::new(Model::Register, &[])),
        boxed::<_, RequestsAnswered<LeaseNode>>(),
    ]
}

#[derive(Debug, Default)]
struct Consistency {
    /// The last write of each key, as a witness.
    writes: BTreeMap<Key, EventId>,
}

impl FactInvariant<LeaseNode> for Consistency {
    const INFO: InvariantInfo = safety(
        "cache-consistency",
        "caches return no stale data",
        "a value that a cache returns under a lease is on the disk of the server at that instant",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, LeaseNode>) -> Checked {
        if let Fact::Written { item, .. } = fact {
            self.writes.insert(item.key, event);
        }
        let Fact::CacheHit { item } = fact else { return Ok(false) };
        for server in of_kind(look.node_list(), "server") {
            let stored = Item { key: item.key, value: look.durable(server).store.read(item.key) };
            if stored != *item {
                let [cache, server] = [look.node, server].map(|id| look.node_list().name(id));
                let why = format!("{cache} returns {item}, but {server} has {stored}");
                let write = self.writes.get(&item.key).copied();
                return Err(Violation::new(why, write.into_iter().chain([event])));
            }
        }
        Ok(true)
    }
}

/// Progress requires clients that wait longer than a lease lasts.
impl RecoveringService for Server {
    fn suspension(recovery: &Recovery<'_, LeaseNode>) -> Option<String> {
        let all: Vec<NodeId> = servers(recovery.node_list()).collect();
        let (config, round) = (recovery.config(), round_trip(recovery));
        let write = config.term().with_margin() + round.times(2);
        impairment(recovery, &all)
            .or_else(|| too_slow("a redirect", round, config.client_retry))
            .or_else(|| too_slow("a write", write, config.client_give_up))
            .or_else(|| {
                too_slow("a reply", write.times(2) + config.client_retry, reply_limit(recovery))
            })
    }
}
