//! A cache: serves reads from the values on which it holds a lease.

use std::collections::BTreeMap;

use sim_engine::{Event, Key, Meaning, NodeId, Operation};

use super::{Cx, Out, Server, respond};
use crate::kit::{Answer, EventOf, Request, only_node};
use crate::lease::message::{Alarm, Fact, Item, Message, Miss};
use crate::lease::{FIRST_INCARNATION, GRANT_AFTER_RECALL};
use crate::term::Term;

/// A cache.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Cache {
    id: NodeId,
    server: NodeId,
    held: BTreeMap<Key, Held>,
    /// The last recalled lease of each key. A recall can overtake its grant.
    recalled: BTreeMap<Key, u64>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Held {
    item: Item,
    lease: u64,
    term: Term,
}

impl Cache {
    pub(super) fn new(cx: &Cx<'_>) -> Self {
        let server = only_node(cx.node_list(), "server").expect("the nodes were checked");
        Self { id: cx.id(), server, held: BTreeMap::new(), recalled: BTreeMap::new() }
    }

    pub(super) fn items(&self) -> impl Iterator<Item = &Item> {
        self.held.values().map(|held| &held.item)
    }

    /// The lease that ends last.
    pub(super) fn last_lease(&self) -> Option<Term> {
        self.held.values().map(|held| held.term).max_by_key(|term| term.until())
    }

    pub(super) fn meanings(&self) -> Vec<Meaning> {
        let declare =
            |lease: Term| vec![lease.meaning("lease", Some(self.id)), Meaning::EndsWithTerm];
        self.last_lease().map_or_else(Vec::new, declare)
    }

    pub(super) fn step(&mut self, cx: &Cx<'_>, event: EventOf<Server>, out: &mut Out) {
        // After a pause, requests can precede the timer, so each step checks the clock.
        self.held.retain(|_, held| {
            let is_due = matches!(event, Event::Timer(Alarm::Lease(it)) if it == held.lease);
            let is_valid = !is_due && cx.monotonic() < held.term.until();
            if !is_valid {
                out.emit(Fact::LeaseExpired { item: held.item.clone() });
            }
            is_valid
        });
        let Event::Message { from, message } = event else { return };
        match message {
            Message::Request(request) => self.on_request(cx, from, request, out),
            Message::Data { .. } if cx.mutant(FIRST_INCARNATION) && cx.incarnation() > 0 => {}
            // An earlier incarnation may have released the lease.
            Message::Data { miss, item, lease } if miss.incarnation == cx.incarnation() => {
                respond(miss.client, &miss.request, item.value.clone(), out);
                if let Some(lease) = lease {
                    let until = cx.config().term().expiry(cx, miss.at);
                    let term = Term::ending(until, cx.config().lease_term);
                    self.keep(cx, Held { item, lease, term }, out);
                }
            }
            Message::Recall { key, lease } => {
                self.recalled.entry(key).and_modify(|it| *it = lease.max(*it)).or_insert(lease);
                if let Some(held) = self.held.remove(&key) {
                    out.cancel_timer(Alarm::Lease(held.lease));
                    out.emit(Fact::LeaseReleased { item: held.item });
                }
                out.send(from, Message::Release { lease });
            }
            _ => {}
        }
    }

    fn on_request(&self, cx: &Cx<'_>, client: NodeId, request: Request, out: &mut Out) {
        let Operation::Read { key } = request.operation else {
            let redirect = request.respond(Answer::Redirect(Some(self.server)));
            return out.send(client, Message::Response(redirect));
        };
        if let Some(Held { item, .. }) = self.held.get(&key) {
            out.emit(Fact::CacheHit { item: item.clone() });
            respond(client, &request, item.value.clone(), out);
        } else {
            let miss = Miss { client, request, at: cx.monotonic(), incarnation: cx.incarnation() };
            out.send(self.server, Message::Fetch(miss));
        }
    }

    fn keep(&mut self, cx: &Cx<'_>, held: Held, out: &mut Out) {
        let is_recalled = self.recalled.get(&held.item.key) >= Some(&held.lease);
        if cx.monotonic() < held.term.until() && (!is_recalled || cx.mutant(GRANT_AFTER_RECALL)) {
            out.set_timer(Alarm::Lease(held.lease), held.term.until() - cx.monotonic());
            out.emit(Fact::Cached { item: held.item.clone(), term: cx.config().lease_term });
            self.held.insert(held.item.key, held);
        }
    }
}
