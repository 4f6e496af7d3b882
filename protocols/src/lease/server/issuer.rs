//! The server: issues leases, and delays a write until those on its key have ended.

use std::collections::BTreeMap;

use sim_engine::{Event, Instant, Key, Meaning, NodeId, Operation, Reply};

use super::{Cx, Out, Server, respond};
use crate::kit::{EventOf, LeaseTerm, Machine, Request};
use crate::lease::GRANT_DURING_WRITE;
use crate::lease::message::{Alarm, Fact, Item, Message, Miss};
use crate::term::Term;

/// The server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Issuer {
    machine: Machine,
    /// The latest lease of each cache on each key. It binds the server even if the grant is lost.
    leases: BTreeMap<(Key, NodeId), Grant>,
    /// The delayed writes, with their clients and times of arrival.
    writes: Vec<(Request, NodeId, Instant)>,
    /// The time in which leases from before a restart may still be valid.
    grace: Option<Term>,
}

/// A lease, and the time for which it binds the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Grant {
    lease: u64,
    wait: Term,
}

impl Issuer {
    pub(super) fn new(machine: Machine) -> Self {
        Self { machine, leases: BTreeMap::new(), writes: Vec::new(), grace: None }
    }

    pub(super) fn delays_writes(&self) -> bool {
        self.grace.is_some() || !self.writes.is_empty()
    }

    pub(super) fn items(&self) -> impl Iterator<Item = Item> {
        self.machine.store.registers().map(|(key, _)| self.item(*key))
    }

    /// The times for which leases bind the server.
    pub(super) fn waits(&self) -> impl Iterator<Item = Term> {
        self.leases.values().map(|grant| grant.wait).chain(self.grace)
    }

    pub(super) fn meanings(&self) -> Vec<Meaning> {
        let waits =
            self.leases.iter().map(|((_, cache), it)| it.wait.meaning("wait", Some(*cache)));
        waits.chain(self.grace.map(|grace| grace.meaning("wait", None))).collect()
    }

    fn item(&self, key: Key) -> Item {
        Item { key, value: self.machine.store.read(key) }
    }

    /// The caches with a lease on a key, and these leases.
    fn holders(&self, key: Key) -> impl Iterator<Item = (NodeId, u64)> {
        let all = (key, NodeId::new(0))..=(key, NodeId::new(u16::MAX));
        self.leases.range(all).map(|((_, cache), grant)| (*cache, grant.lease))
    }

    pub(super) fn step(&mut self, cx: &mut Cx<'_>, event: &EventOf<Server>, out: &mut Out) {
        match *event {
            Event::Started if cx.incarnation() > 0 && !cx.mutant(LeaseTerm::RESTART_FORGET) => {
                let wait = cx.config().term().issuer_wait(cx);
                self.grace = Some(Term { since: cx.monotonic(), length: wait });
                out.set_timer(Alarm::Grace, wait);
                out.emit(Fact::GraceBegan { wait });
            }
            Event::Timer(Alarm::Grace) => self.grace = None,
            Event::Timer(Alarm::Lease(lease))
            | Event::Message { message: Message::Release { lease }, .. } => {
                self.leases.retain(|_, grant| grant.lease != lease);
                out.cancel_timer(Alarm::Lease(lease));
            }
            Event::Message { from, message: Message::Fetch(it) } => {
                self.on_fetch(cx, from, it, out);
            }
            Event::Message { from, message: Message::Request(request) } => {
                self.on_request(cx, from, request, out);
            }
            // The state on disk is unknown. It is read again after the restart.
            Event::DiskFailed => return out.halt(),
            _ => {}
        }
        self.execute_writes(cx, out);
    }

    fn on_fetch(&mut self, cx: &mut Cx<'_>, cache: NodeId, miss: Miss, out: &mut Out) {
        let item = self.item(miss.request.key());
        let is_written = self.writes.iter().any(|(write, ..)| write.key() == item.key);
        let lease = (!is_written || cx.mutant(GRANT_DURING_WRITE)).then(|| cx.nonce());
        if let Some(lease) = lease {
            let wait = Term { since: cx.monotonic(), length: cx.config().term().issuer_wait(cx) };
            self.leases.insert((item.key, cache), Grant { lease, wait });
            out.set_timer(Alarm::Lease(lease), wait.length);
        } else {
            out.emit(Fact::LeaseWithheld { item: item.clone() });
        }
        out.send(cache, Message::Data { miss, item, lease });
    }

    fn on_request(&mut self, cx: &Cx<'_>, client: NodeId, request: Request, out: &mut Out) {
        let key = request.key();
        if matches!(request.operation, Operation::Read { .. }) {
            return respond(client, &request, self.machine.store.read(key), out);
        }
        if self.machine.answered(&request).is_some() {
            return respond(client, &request, Reply::Done, out);
        }
        if self.writes.iter().all(|(write, ..)| *write != request) {
            self.writes.push((request, client, cx.monotonic()));
            let holders: Vec<NodeId> = self.holders(key).map(|(cache, _)| cache).collect();
            if !holders.is_empty() {
                out.emit(Fact::WriteDelayed { key, holders });
            }
        }
        // A repeated request also repeats the recalls.
        if cx.config().recalls {
            for (cache, lease) in self.holders(key) {
                out.send(cache, Message::Recall { key, lease });
            }
        }
    }

    fn execute_writes(&mut self, cx: &Cx<'_>, out: &mut Out) {
        for write @ (request, client, since) in std::mem::take(&mut self.writes) {
            if self.grace.is_some() || self.holders(request.key()).next().is_some() {
                self.writes.push(write);
            } else if self.machine.answered(&request).is_none() {
                out.persist(&mut self.machine, request);
                let item = self.item(request.key());
                let waited = cx.monotonic() - since;
                out.emit(Fact::Written { item, waited });
                respond(client, &request, Reply::Done, out);
            }
        }
    }
}
