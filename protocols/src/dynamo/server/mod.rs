//! A server: it stores keys, and coordinates the operations of clients.

mod anti_entropy;
mod coordination;
mod handoff;

use sim_engine::{
    Detail, Duration, Event, Instant, Key, Meaning, Never, NodeId, NodeView, Row, Tone, VecMap,
};

use super::admin::Admin;
use super::config::{DynamoConfig, Versions};
use super::facts::Fact;
use super::message::{Alarm, Message};
use super::state::{Change, Disk, Siblings};
use super::{Contexts, mutants};
use crate::kit::{ClientOptions, Cx, EventOf, Only, Out, READ, Role, Service, WRITE, servers};
use coordination::Coordination;

use crate::term::Term;

/// A server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server {
    id: NodeId,
    /// A copy of the disk in memory.
    disk: Disk,
    /// The homes of all keys.
    homes: Vec<NodeId>,
    /// The servers that can stand in for a home, in the order of the preference list.
    others: Vec<NodeId>,
    /// The operations that this server coordinates, by the number of their round.
    coordinations: VecMap<u64, Coordination>,
    tombstone_grace: Duration,
}

impl Service for Server {
    type Config = DynamoConfig;
    type Role = Role;
    type Message = Message;
    type Port = Never;
    type Timer = Alarm;
    type Durable = Disk;
    type Command = Only<{ READ | WRITE }>;
    type Admin = Admin;
    type Fact = Fact;
    type Router = Contexts;

    const HAS_CLIENT_TIMES: bool = true;

    fn client(cx: &Cx<'_, Self>) -> ClientOptions {
        cx.node_spec().role.options(cx.config().client_times(), cx.node_list())
    }

    fn boot(cx: &Cx<'_, Self>, disk: &Disk) -> Self {
        let homes = cx.config().homes(cx.node_list());
        let others = servers(cx.node_list()).filter(|id| !homes.contains(id)).collect();
        let coordinations = VecMap::new();
        let tombstone_grace = cx.config().tombstone_grace;
        Self { id: cx.id(), disk: disk.clone(), homes, others, coordinations, tombstone_grace }
    }

    fn step(&mut self, cx: &mut Cx<'_, Self>, event: EventOf<Self>, out: &mut Out<Self>) {
        match event {
            Event::Message { from, message } => self.on_message(cx, from, message, out),
            Event::Timer(Alarm::StandIn(round)) => self.on_missing_replies(cx, round, out),
            Event::Timer(Alarm::Handoff) => self.deliver_hints(cx, out),
            Event::Timer(Alarm::AntiEntropy) => self.compare_keys(cx, out),
            Event::Admin(Admin::Delete { key }) => {
                let context = self.versions(key).context();
                self.put(cx, None, (key, None, context), out);
            }
            Event::Started if cx.mutant(mutants::FORGET_HANDOFF) => {
                self.schedule_comparison(cx, out);
            }
            Event::Started => {
                self.schedule_handoff(cx, out);
                self.schedule_comparison(cx, out);
            }
            // The state on disk is unknown. It is read again after the restart.
            Event::DiskFailed => out.halt(),
            Event::Timer(Alarm::Retry | Alarm::GiveUp)
            | Event::Command { .. }
            | Event::Synced(_) => {}
        }
    }

    fn view(&self) -> NodeView {
        Self::disk_view(&self.disk).unwrap_or_default()
    }

    fn meanings(&self) -> Vec<Meaning> {
        let keys = self.disk.keys.iter().map(|(key, siblings)| (None, *key, siblings));
        let hints = self.disk.hints.iter().map(|((home, key), it)| (Some(*home), *key, it));
        let mut meanings = Vec::new();
        for (hint_for, key, siblings) in keys.chain(hints) {
            meanings.extend(siblings.iter().map(|version| version.meaning(key, hint_for)));
        }
        let deleted = self.disk.keys.values().filter(|siblings| siblings.is_deleted());
        if let Some(last) = deleted.flat_map(Siblings::iter).map(|it| it.written_at).max() {
            let since = Instant::ZERO + Duration::millis(last);
            let grace = Term { since, length: self.tombstone_grace };
            meanings.push(grace.by_time_of_day("grace of the tombstone", None));
        }
        if !self.others.is_empty() {
            let part = if self.homes.contains(&self.id) { "home" } else { "stand-in" };
            meanings.push(Meaning::Part(part));
        }
        meanings
    }

    fn details(&self) -> Vec<(&'static str, Detail)> {
        vec![("keys", Detail::Text(keys_text(&self.disk)))]
    }

    fn disk_view(disk: &Disk) -> Option<NodeView> {
        let hints = disk.hints.iter().map(|((_, key), siblings)| format!("{key}={siblings}"));
        let hints = hints.collect::<Vec<_>>().join(" ");
        let tone = if hints.is_empty() { Tone::Plain } else { Tone::Open(2) };
        let rows =
            vec![Row::plain("keys", keys_text(disk)), Row::boxed("hints for others", hints, tone)];
        Some(NodeView { cells: Vec::new(), rows })
    }

    fn wait(&self, cx: &Cx<'_, Self>, alarm: Alarm) -> Option<sim_engine::Wait> {
        alarm.wait(cx.config())
    }
}

fn keys_text(disk: &Disk) -> String {
    let keys = disk.keys.iter().map(|(key, siblings)| format!("{key}={siblings}"));
    keys.collect::<Vec<_>>().join(" ")
}

impl Server {
    fn on_message(
        &mut self,
        cx: &mut Cx<'_, Self>,
        from: NodeId,
        message: Message,
        out: &mut Out<Self>,
    ) {
        match message {
            Message::Get { id, key } => self.get(cx, id, key, out),
            Message::Put { id, key, value, context } => {
                self.put(cx, Some(id), (key, Some(value), context), out);
            }
            Message::Fetch { round, key } => {
                out.send(from, Message::FetchReply { round, siblings: self.versions(key) });
            }
            Message::FetchReply { round, siblings } => {
                self.on_reply(cx, round, (from, siblings), out);
            }
            Message::Store { round, key, version, home } => {
                self.store(cx, (home, key), &Siblings::from(version), out);
                out.send(from, Message::StoreReply { round });
            }
            Message::StoreReply { round } => {
                self.on_reply(cx, round, (from, Siblings::default()), out);
            }
            Message::Repair { key, siblings } if cx.mutant(mutants::REPAIR_OVERWRITES) => {
                out.persist(&mut self.disk, Change::Key(key, Some(siblings)));
            }
            Message::Repair { key, siblings } => self.store(cx, (None, key), &siblings, out),
            Message::Handoff { key, siblings } => {
                self.store(cx, (None, key), &siblings, out);
                out.send(from, Message::HandoffReply { key, siblings });
            }
            Message::HandoffReply { key, siblings } => {
                self.on_delivery(from, key, siblings, out);
            }
            Message::Compare { level, hashes } => {
                self.on_hashes(cx, (from, level), &hashes, out);
            }
            Message::Exchange { leaves, entries, is_reply } => {
                self.on_exchange(cx, (from, &leaves), (entries, is_reply), out);
            }
            Message::GetReply { .. } | Message::PutReply { .. } => {}
        }
    }

    /// Returns the versions of a key, with those in hints.
    fn versions(&self, key: Key) -> Siblings {
        let mut siblings = self.disk.keys.get(&key).cloned().unwrap_or_default();
        for (_, hint) in self.disk.hints.iter().filter(|((_, other), _)| *other == key) {
            siblings.merge(hint, Versions::Dotted);
        }
        siblings
    }

    /// Adds versions of a key. With a home, they are a hint for it.
    fn store(
        &mut self,
        cx: &Cx<'_, Self>,
        (home, key): (Option<NodeId>, Key),
        added: &Siblings,
        out: &mut Out<Self>,
    ) {
        let own = match home {
            Some(home) => self.disk.hints.get(&(home, key)),
            None => self.disk.keys.get(&key),
        };
        let versions = if cx.mutant(mutants::DROP_SIBLINGS) {
            Versions::LastWriterWins
        } else {
            cx.config().versions
        };
        let own = own.cloned().unwrap_or_default();
        let mut siblings = own.clone();
        let replaced = siblings.merge(added, versions);
        if siblings != own {
            let stored = Some(siblings.clone());
            let (change, fact) = match home {
                Some(home) => {
                    (Change::Hint(home, key, stored), Fact::HintStored { home, key, siblings })
                }
                None => (Change::Key(key, stored), Fact::Stored { key, siblings }),
            };
            let had_hints = !self.disk.hints.is_empty();
            out.persist(&mut self.disk, change);
            out.emit(fact);
            // Further hints must not postpone the next attempt.
            if !had_hints {
                self.schedule_handoff(cx, out);
            }
        }
        for replacement in replaced {
            out.emit(Fact::Replaced { key, old: replacement.old, new: replacement.new });
        }
    }
}
