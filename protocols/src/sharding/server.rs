//! A server: it serves its keys, and copies them to their new owners.

use std::collections::{BTreeMap, VecDeque};

use sim_engine::{Event, Key, Meaning, NodeId, Operation, Reply};

use super::config::Scheme;
use super::facts::Fact;
use super::message::{Alarm, Message};
use super::mutants::{READ_ONLY_AFTER_RESTART, SERVE_MOVING};
use super::node::{Cx, Host, Out};
use super::roles::coordinator;
use super::state::{Change, Disk, Plan, Record, Records, label, rank};
use crate::kit::{Answer, EventOf, Request, to_u64};

/// A server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Server {
    pub(super) disk: Disk,
    /// The unacknowledged transfers with their receivers. No transfer is empty.
    pub(super) outgoing: Vec<(NodeId, Records)>,
    /// The transfers that are being received, with their senders.
    incoming: VecDeque<(NodeId, Records)>,
    /// The number of keys in all transfers of this stage.
    moving: u64,
    /// The server itself; `None` only in the default value.
    id: Option<NodeId>,
}

impl Server {
    pub(super) fn boot(cx: &Cx<'_>, disk: Disk) -> Self {
        let mut server = Self { disk, id: Some(cx.id()), ..Self::default() };
        server.prepare_transfers(cx);
        server
    }

    /// Returns what the server owns by the latest map, and the keys that it stores.
    pub(super) fn meanings(&self) -> Vec<Meaning> {
        let Some((id, plan)) = self.id.zip(self.disk.plan.as_ref()) else { return Vec::new() };
        plan.new.meanings(id, self.disk.keys.keys().copied())
    }

    pub(super) fn step(&mut self, cx: &Cx<'_>, event: EventOf<Host>, out: &mut Out) {
        match event {
            // Syncs what a killed process has left in the kernel.
            Event::Started if cx.incarnation() > 0 => {
                out.persist(&mut self.disk, Change::Store(Vec::new()));
            }
            Event::Admin(command) => {
                out.send(coordinator(cx.node_list()), Message::Command { command });
            }
            Event::Timer(_) => self.store_transfer(cx, out),
            Event::Message { from, message } => self.receive(cx, from, message, out),
            _ => {}
        }
    }

    fn receive(&mut self, cx: &Cx<'_>, from: NodeId, message: Message, out: &mut Out) {
        let own = self.disk.plan.as_ref().map(|plan| plan.stage);
        match message {
            Message::Request(request) => self.serve(cx, from, request, out),
            Message::Install { plan } if Some(plan.stage) >= own => {
                self.adopt(cx, plan, out);
                self.proceed(cx, out);
            }
            Message::Transfer { plan, records } if Some(plan.stage) >= own => {
                self.adopt(cx, plan, out);
                self.queue_transfer(cx, (from, records), out);
            }
            Message::Stored { stage, first } if Some(stage) == own => {
                let is_meant = |(to, records): &(_, Records)| *to == from && records[0].0 == first;
                let Some(at) = self.outgoing.iter().position(is_meant) else { return };
                self.outgoing.remove(at);
                if self.outgoing.is_empty() || cx.config().copy_time.is_some() {
                    self.proceed(cx, out);
                }
            }
            _ => {}
        }
    }

    fn adopt(&mut self, cx: &Cx<'_>, plan: Plan, out: &mut Out) {
        let stage = plan.stage;
        match &self.disk.plan {
            Some(own) if own.stage == stage => return,
            Some(_) => {}
            None => {
                let own = cx.config().initial_keys().filter(|key| plan.old.owns(cx.id(), *key));
                let records = own.map(|key| (key, Record::default())).collect();
                out.persist(&mut self.disk, Change::Store(records));
            }
        }
        out.persist(&mut self.disk, Change::Adopt(cx.id(), plan));
        if stage.is_committed {
            out.emit(Fact::KeysHeld { keys: to_u64(self.disk.keys.len()) });
        }
        self.prepare_transfers(cx);
    }

    fn prepare_transfers(&mut self, cx: &Cx<'_>) {
        let mut transfers = BTreeMap::<_, Records>::new();
        if let Some(plan) = self.disk.plan.as_ref().filter(|plan| !plan.stage.is_committed) {
            for (key, record) in &self.disk.keys {
                let single = cx.config().copy_time.map(|_| *key);
                for to in plan.targets(cx.id(), *key) {
                    transfers.entry((single, to)).or_default().push((*key, record.clone()));
                }
            }
        }
        self.incoming.clear();
        self.moving = to_u64(transfers.values().map(Vec::len).sum());
        self.outgoing = transfers.into_iter().map(|((_, to), records)| (to, records)).collect();
    }

    /// Sends the next transfers, or reports that the stage is complete.
    fn proceed(&self, cx: &Cx<'_>, out: &mut Out) {
        let Some(plan @ Plan { stage, .. }) = &self.disk.plan else { return };
        let at_once = cx.config().copy_time.map_or(usize::MAX, |_| 1);
        for (to, records) in self.outgoing.iter().take(at_once).cloned() {
            out.send(to, Message::Transfer { plan: plan.clone(), records });
        }
        if self.outgoing.is_empty() {
            let keys = if stage.is_committed { to_u64(self.disk.keys.len()) } else { self.moving };
            out.send(coordinator(cx.node_list()), Message::Done { stage: *stage, keys });
        }
    }

    fn queue_transfer(&mut self, cx: &Cx<'_>, transfer: (NodeId, Records), out: &mut Out) {
        let from = transfer.0;
        let first = transfer.1[0].0;
        if self.disk.keys.contains_key(&first) {
            self.acknowledge(from, first, out);
        } else if !self.incoming.contains(&transfer) {
            self.incoming.push_back(transfer);
            match cx.config().copy_time {
                None => self.store_transfer(cx, out),
                Some(time) if self.incoming.len() == 1 => out.set_timer(Alarm::Copy, time),
                Some(_) => {}
            }
        }
    }

    fn store_transfer(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let Some((from, records)) = self.incoming.pop_front() else { return };
        let first = records[0].0;
        let keys = to_u64(records.len());
        let which = label(&records);
        out.persist(&mut self.disk, Change::Store(records));
        out.emit(Fact::KeysReceived { from, keys, which });
        self.acknowledge(from, first, out);
        if let Some(time) = cx.config().copy_time
            && !self.incoming.is_empty()
        {
            out.set_timer(Alarm::Copy, time);
        }
    }

    fn acknowledge(&self, source: NodeId, first: Key, out: &mut Out) {
        if let Some(Plan { stage, .. }) = self.disk.plan {
            out.send(source, Message::Stored { stage, first });
        }
    }

    /// Executes a request. While a key moves, neither of its owners serves it.
    fn serve(&mut self, cx: &Cx<'_>, client: NodeId, request: Request, out: &mut Out) {
        let (Some(plan), key) = (&self.disk.plan, request.key()) else { return };
        let has_key = plan.committed().owns(cx.id(), key);
        if !(plan.new.owns(cx.id(), key) || has_key && cx.mutant(SERVE_MOVING)) {
            out.emit(Fact::WrongOwner { key, client });
            return out.send(client, Message::WrongOwner { version: plan.stage.version });
        } else if !has_key {
            return;
        }
        let mut record = self.disk.keys.get(&key).cloned().unwrap_or_default();
        let answer = match request.operation {
            Operation::Write { .. } if cx.config().replicas > 1 => Answer::Refused("read-only"),
            Operation::Write { .. }
                if cx.mutant(READ_ONLY_AFTER_RESTART) && cx.incarnation() > 0 =>
            {
                Answer::Refused("read-only")
            }
            Operation::Write { value, .. } => {
                if record.sessions.insert(request.session, request.seq) < Some(request.seq) {
                    record.value = Some(value);
                    out.persist(&mut self.disk, Change::Store(vec![(key, record)]));
                    out.emit(Fact::KeyWritten { key });
                    self.request_split(cx, key, out);
                }
                Answer::Applied(Reply::Done)
            }
            _ => Answer::Applied(Reply::Value(record.value)),
        };
        out.send(client, Message::Response(request.respond(answer)));
    }

    /// Requests a split if the range of `key` is too large.
    fn request_split(&self, cx: &Cx<'_>, key: Key, out: &mut Out) {
        let (Some(plan), Scheme::Ranges) = (&self.disk.plan, cx.config().scheme) else { return };
        let shard = plan.new.shard(key);
        let all = self.disk.keys.keys().copied();
        let mut keys: Vec<Key> = all.filter(|it| plan.new.shard(*it) == shard).collect();
        if keys.len() > cx.config().split_size.into() {
            keys.sort_by_key(|it| rank(*it));
            let split = Message::Split { stage: plan.stage, key: keys[keys.len() / 2] };
            out.send(coordinator(cx.node_list()), split);
        }
    }
}
