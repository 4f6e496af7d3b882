//! The reads that caches serve from their own memory, and the leases that have reached them.

use sim_engine::{Delivery, EventId, Key, Look, Moment, NodeId, Operation, VecMap};

use crate::kit::Answer;
use crate::lease::LeaseNode;
use crate::lease::config::LeaseRole;
use crate::lease::message::{Item, Message};
use crate::primary_backup::invariants::drift::{LeaseClocks, LeaseRequest, Reading, Readings};

/// A read that a cache has served without the server.
#[derive(Clone, Debug)]
pub(super) struct Hit {
    pub(super) event: EventId,
    pub(super) client: NodeId,
    pub(super) item: Item,
}

#[derive(Debug, Default)]
pub(super) struct Hits {
    clocks: LeaseClocks,
    /// By cache and key, the leases that can still be valid.
    leases: VecMap<(NodeId, Key), Vec<(Item, LeaseRequest)>>,
    /// The cache and the key, if the step that is about to be checked processes a read.
    read: Option<(NodeId, Key)>,
}

impl Hits {
    pub(super) fn note_delivery(&mut self, delivery: &Delivery<'_, LeaseNode>) {
        let Delivery { from, to, at, .. } = *delivery;
        let term = delivery.config().term();
        let read = |id| Reading::new(at, delivery.machine(id));
        self.read = None;
        match delivery.message {
            Message::Request(request) => {
                if let Operation::Read { key } = request.operation
                    && matches!(delivery.node_list().node_spec(to).role, LeaseRole::Cache {})
                {
                    self.read = Some((to, key));
                }
            }
            Message::Fetch(miss) => {
                let request =
                    LeaseRequest { holder: from, issuer: to, sent: miss.at, arrived: read(to) };
                self.clocks.note_request(request, term);
                self.clocks.note_reading(to, request.arrived, term);
                self.clocks.note_reading(from, read(from), term);
            }
            Message::Data { miss, item, lease: Some(_) } => {
                let now = read(to).clock;
                let leases = self.leases.entry((to, item.key)).or_default();
                leases.retain(|(_, lease)| now < lease.sent + term.length);
                leases.extend(self.clocks.request(to, miss.at).map(|lease| (item.clone(), lease)));
            }
            _ => {}
        }
    }

    /// A restarted server sets one timer for all earlier leases.
    pub(super) fn note_step(&mut self, look: &Look<'_, LeaseNode>) {
        if look.moment == Moment::Boot {
            let now = Reading::new(look.at, look.machine(look.node));
            self.clocks.note_reading(look.node, now, look.config().term());
        }
    }

    /// Returns the read that a cache serves in this step.
    pub(super) fn hit(&self, look: &Look<'_, LeaseNode>) -> Option<Hit> {
        let (_, key) = self.read.filter(|(cache, _)| *cache == look.node)?;
        look.sent().find_map(|(event, client, message)| {
            let Message::Response(response) = message else { return None };
            let Answer::Applied(value) = &response.answer else { return None };
            Some(Hit { event, client, item: Item { key, value: value.clone() } })
        })
    }

    /// Returns `true` if the lease of a hit is valid on the clock of the cache, and has ended at
    /// the server only because of drift.
    pub(super) fn has_drifted(&self, hit: &Hit, look: &Look<'_, LeaseNode>) -> bool {
        let term = look.config().term();
        let read = |id| Reading::new(look.at, look.machine(id));
        let leases = self.leases.get(&(look.node, hit.item.key)).into_iter().flatten();
        leases.filter(|(item, _)| *item == hit.item).any(|(_, lease)| {
            let now = Readings { holder: read(lease.holder), issuer: read(lease.issuer) };
            now.holder.clock < lease.sent + term.length
                && self.clocks.has_drifted(*lease, now, term)
        })
    }
}
