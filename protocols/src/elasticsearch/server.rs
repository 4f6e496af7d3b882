//! A node of the cluster: it passes each event to the part that is responsible for it.

use std::collections::VecDeque;

use sim_engine::{Detail, Event, Instant, Key, Meaning, NodeId, NodeView, Operation, Standing};

use super::admin::{ElasticsearchCommand, Page};
use super::cluster::Cluster;
use super::commands;
use super::config::ElasticsearchConfig;
use super::disk::{Change, Disk};
use super::facts::Fact;
use super::io::{Io, Notice, Transport};
use super::leftovers::Leftovers;
use super::message::{Alarm, Message};
use super::mutants::ACK_EARLY;
use super::requests::Requests;
use super::roles::{ElasticsearchRole, founders};
use super::routing::{ShardId, shard_of};
use super::search::{Searcher, Searches};
use super::shard::{ShardCopy, Shards};
use super::state::{Applied, ClusterState};
use super::view;
use crate::kit::{ClientOptions, Cx, EventOf, Only, Out, READ, Request, Servers, Service, WRITE};

/// A node that is not a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server {
    pub(super) role: ElasticsearchRole,
    pub(super) disk: Disk,
    transport: Transport,
    pub(super) parts: Parts,
    /// What the disk has lost in the failure that is reported next.
    damage: Damage,
}

/// The parts of a node, and the cluster state that they act on.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Parts {
    pub(super) applied: Applied,
    pub(super) cluster: Cluster,
    pub(super) shards: Shards,
    leftovers: Leftovers,
    requests: Requests,
    searches: Searches,
    searcher: Searcher,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Damage {
    has_lost_first_state: bool,
    has_lost_cluster_state: bool,
    has_lost_term: bool,
    shards: Vec<ShardId>,
}

impl Service for Server {
    type Config = ElasticsearchConfig;
    type Role = ElasticsearchRole;
    type Message = Message;
    type Port = ();
    type Timer = Alarm;
    type Durable = Disk;
    type Command = Only<{ READ | WRITE }>;
    type Admin = ElasticsearchCommand;
    type Fact = Fact;
    type Router = Servers;

    const HAS_CLIENT_TIMES: bool = true;

    fn command_for(operation: &Operation) -> Option<Self::Command> {
        match operation {
            Operation::Custom(words) => Page::of(operation).map(|_| Only::custom(*words)),
            _ => sim_engine::ClientCommand::from_operation(operation),
        }
    }

    fn client(cx: &Cx<'_, Self>) -> ClientOptions {
        let times = cx.config().client_times();
        let settings = cx.node_spec().role.client();
        settings.map_or(times.into(), |settings| settings.options(times, cx.node_list()))
    }

    fn boot(cx: &Cx<'_, Self>, disk: &Disk) -> Self {
        let parts = Parts {
            applied: Applied { state: ClusterState::blank(cx.config()), master: None },
            cluster: Cluster::new(cx.config()),
            shards: Shards::default(),
            leftovers: Leftovers::default(),
            requests: Requests::default(),
            searches: Searches::default(),
            searcher: Searcher::default(),
        };
        Self {
            role: cx.node_spec().role.clone(),
            disk: disk.clone(),
            transport: Transport::default(),
            parts,
            damage: Damage::default(),
        }
    }

    fn step(&mut self, cx: &mut Cx<'_, Self>, event: EventOf<Self>, out: &mut Out<Self>) {
        let Self { disk, transport, parts, damage, .. } = self;
        let io = &mut Io { cx, out, disk, transport, notices: VecDeque::new() };
        match event {
            Event::Started => parts.start(io),
            Event::Message { from, message } => parts.on_message(io, from, message),
            Event::Received { link, message } => parts.on_message(io, link.peer, message),
            Event::LinkUp(link) if link.is_dialed() => io.on_link_up(link.peer),
            Event::LinkDown { link, .. } if link.is_dialed() => fail_link(io, link.peer),
            Event::LinkUp(_) | Event::LinkDown { .. } | Event::Command { .. } => {}
            Event::Timer(alarm) => parts.on_timer(io, alarm),
            Event::Synced(ticket) => {
                io.on_synced(ticket);
                parts.shards.on_synced(io, &parts.applied, ticket);
            }
            Event::Admin(command) => commands::on_command(io, &parts.applied, &command),
            // A node cannot start without its first write.
            Event::DiskFailed if damage.has_lost_first_state => io.out.halt(),
            Event::DiskFailed => parts.on_disk_error(io, damage),
        }
        while let Some(notice) = io.notices.pop_front() {
            parts.on_notice(io, notice);
        }
    }

    fn reread(&mut self, durable: &Disk) {
        let memory = &self.disk;
        let has_lost_term = memory.term != durable.term;
        let has_lost_state = has_lost_term
            || memory.accepted.id != durable.accepted.id
            || memory.accepted.committed_voters != durable.accepted.committed_voters;
        let has_lost_cluster_state = self.role.is_eligible() && has_lost_state;
        let has_lost_first_state = memory.is_bootstrapped != durable.is_bootstrapped;
        let shards = &self.parts.shards;
        let is_lost = |shard: &ShardId| {
            let differs = || memory.stores.get(shard) != durable.stores.get(shard);
            shards.open_copy(*shard).map_or_else(differs, ShardCopy::is_syncing)
        };
        let shards: Vec<ShardId> = memory.stores.keys().copied().filter(is_lost).collect();
        for shard in &shards {
            self.disk.stores.remove(shard);
            self.disk.stores.extend(durable.stores.get(shard).map(|store| (*shard, store.clone())));
        }
        // With Zen, which has no terms, no election depends on what a node has stored.
        if has_lost_cluster_state && self.disk.term > 0 {
            self.disk.term = durable.term;
            self.disk.accepted.clone_from(&durable.accepted);
            if !self.parts.applied.state.is_recovered() {
                self.disk.accepted.forget_routing();
            }
        }
        self.damage =
            Damage { has_lost_first_state, has_lost_cluster_state, has_lost_term, shards };
    }

    fn wait(&self, cx: &Cx<'_, Self>, alarm: Alarm) -> Option<sim_engine::Wait> {
        super::waits::of_alarm(cx.config(), &self.transport, alarm)
    }

    fn standing(&self) -> Standing {
        view::standing(self)
    }

    fn view(&self) -> NodeView {
        view::of_memory(self)
    }

    fn details(&self) -> Vec<(&'static str, Detail)> {
        view::details(self)
    }

    fn meanings(&self) -> Vec<Meaning> {
        view::meanings(self)
    }

    fn shard_of(&self, config: &ElasticsearchConfig, key: Key) -> Option<usize> {
        Some(usize::from(shard_of(key, config.number_of_shards)))
    }

    fn disk_view(disk: &Disk) -> Option<NodeView> {
        Some(view::of_disk(disk))
    }
}

fn fail_link(io: &mut Io<'_, '_>, peer: NodeId) {
    if io.disconnect(peer) {
        io.notices.push_back(Notice::Disconnected(peer));
    }
}

impl Parts {
    /// A run begins with a formed cluster. A node that starts later, or again, must join it.
    fn start(&mut self, io: &mut Io<'_, '_>) {
        let has_first_disk = !io.disk.is_bootstrapped && io.nodes().wipes(io.me()) == 0;
        let is_new = has_first_disk && founders(io.nodes()).contains(&io.me());
        if is_new {
            let state = ClusterState::initial(io.config(), io.nodes());
            io.persist(Change::Bootstrap(io.me(), Box::new(state)));
        }
        let is_member = io.disk.accepted.has_member(io.me(), io.cx.incarnation());
        if is_new && is_member && io.cx.monotonic() == Instant::ZERO {
            self.cluster.bootstrap(io);
            self.shards.bootstrap(io);
            self.apply(io);
        } else {
            io.disk.accepted.forget_routing();
            self.cluster.look_for_master(io);
        }
        if io.cx.node_spec().role.holds_data() {
            io.out.set_timer(Alarm::TranslogSync, io.config().translog_sync_interval);
            schedule_refresh(io);
        }
    }

    fn on_notice(&mut self, io: &mut Io<'_, '_>, notice: Notice) {
        match notice {
            Notice::Local(message) => self.on_message(io, io.me(), message),
            Notice::Disconnected(peer) => {
                self.cluster.on_disconnected(io, peer);
                self.fail_requests(io, peer);
            }
            Notice::Apply => self.apply(io),
            Notice::MasterLost => self.on_master_lost(io),
        }
    }

    fn on_master_lost(&mut self, io: &mut Io<'_, '_>) {
        self.applied.master = None;
        if io.mutant(ACK_EARLY) {
            self.shards.give_up_replicas(io, &self.applied);
        }
    }

    fn on_disk_error(&mut self, io: &mut Io<'_, '_>, damage: &Damage) {
        if damage.has_lost_cluster_state {
            io.emit(Fact::StateWriteFailed);
            io.withdraw_promises();
            self.cluster.on_write_failed(io, damage.has_lost_term);
        }
        self.shards.on_disk_error(io, &self.applied, &damage.shards);
    }

    fn fail_requests(&mut self, io: &mut Io<'_, '_>, peer: NodeId) {
        self.shards.on_disconnected(io, &self.applied, peer);
        self.requests.on_disconnected(io, &self.applied, peer);
        self.searches.on_disconnected(io, peer);
    }

    /// Acts on a committed state. Closing the links to the nodes that it removes is what ends the
    /// requests to a node behind a silent cut (`NodeConnectionsService`).
    fn apply(&mut self, io: &mut Io<'_, '_>) {
        let state = io.disk.accepted.clone();
        io.emit(Fact::Applied { version: state.version });
        let next = Applied { master: state.master, state };
        let earlier = std::mem::replace(&mut self.applied, next);
        for (node, incarnation) in earlier.state.nodes {
            if !self.applied.state.has_member(node, incarnation) && io.disconnect(node) {
                self.cluster.on_link_replaced(io, node);
                self.fail_requests(io, node);
            }
        }
        for node in self.applied.state.nodes.keys() {
            io.connect(*node);
        }
        self.shards.apply(io, &self.applied);
        self.leftovers.apply(io, &self.applied.state);
        if !io.disk.dangling.is_empty() && io.disk.stores.keys().next().is_some() {
            io.send_to_master(&self.applied, Message::OfferIndex(io.disk.dangling.clone()));
        }
        self.requests.on_state(io, &self.applied);
        self.cluster.advance(io);
    }

    fn on_timer(&mut self, io: &mut Io<'_, '_>, alarm: Alarm) {
        match alarm {
            Alarm::Connect(peer) => fail_link(io, NodeId::new(peer)),
            Alarm::WriteTimeout => self.requests.on_timeout(io),
            Alarm::EarlyWrites => self.shards.expire_writes(io),
            Alarm::Refresh => {
                self.shards.refresh(io);
                self.searcher.on_refreshed(io, &mut self.shards);
                schedule_refresh(io);
            }
            Alarm::TranslogSync => {
                self.shards.sync_in_background(io, &self.applied);
                io.out.set_timer(Alarm::TranslogSync, io.config().translog_sync_interval);
            }
            _ => self.cluster.on_timer(io, alarm),
        }
    }

    fn on_message(&mut self, io: &mut Io<'_, '_>, from: NodeId, message: Message) {
        let applied = &self.applied;
        match message {
            Message::Request(request) => self.on_request(io, from, request),
            Message::Index(index) => self.shards.on_index(io, applied, from, index),
            Message::IndexReply { request, is_done } => {
                self.requests.on_index_reply(io, applied, from, request, is_done);
            }
            Message::Replicate(batch)
            | Message::Resync(batch)
            | Message::Recover(batch)
            | Message::CheckpointSync(batch) => self.shards.on_batch(io, from, &batch),
            Message::ReplicateReply(receipt) => self.shards.on_receipt(io, applied, receipt),
            Message::StartRecovery(start) => self.shards.on_recovery_start(io, applied, start),
            Message::FinalizeRecovery { shard, id } => {
                self.shards.on_recovered(io, applied, shard, id);
            }
            Message::NoLongerPrimary(report) => self.shards.on_demoted(io, report),
            Message::AllocateReply { shard, is_accepted, is_empty } => {
                commands::on_allocate_reply(io, shard, is_accepted, is_empty);
            }
            Message::ShardActive { shard, state } => {
                let is_active = self.shards.readable(shard).is_some();
                io.reply(from, Message::ShardActiveReply { shard, state, is_active });
            }
            Message::ShardActiveReply { shard, state, is_active } => {
                if is_active && state == applied.state.id {
                    self.leftovers.on_active(io, from, shard);
                }
            }
            Message::ListStore { shard } => {
                let id = io.disk.stores.get(&shard).map(|store| store.id);
                io.reply(from, Message::Store { shard, id });
            }
            Message::Get { request, key } => {
                let found = self.shards.get(io, key);
                io.reply(from, Message::GetReply { request, found });
            }
            Message::GetReply { request, found } => {
                self.requests.on_get_reply(io, from, request, found);
            }
            Message::Query(query) => self.searcher.on_query(io, &mut self.shards, from, query),
            Message::FreeContext(context) => self.searcher.free(context),
            Message::Fetch(fetch) => self.searcher.on_fetch(io, &self.shards, from, &fetch),
            Message::QueryReply(hits) | Message::FetchReply(hits) => {
                self.searches.on_hits(io, from, hits);
            }
            message => self.cluster.on_message(io, from, message),
        }
    }

    fn on_request(&mut self, io: &mut Io<'_, '_>, client: NodeId, request: Request) {
        match Page::of(&request.operation) {
            Some(page) => self.searches.begin(io, &self.applied, request.id(client), page),
            None => self.requests.begin(io, &self.applied, client, request),
        }
    }
}

fn schedule_refresh(io: &mut Io<'_, '_>) {
    if let Some(period) = io.config().refresh_period() {
        io.out.set_timer(Alarm::Refresh, period);
    }
}
