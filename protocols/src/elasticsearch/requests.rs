//! The coordinating node routes writes to the primary, and reads to any started copy.

use sim_engine::{Duration, Instant, Key, Meaning, NodeId, Operation, Reply, VecMap};

use super::config::{ElasticsearchConfig, NoMasterBlock};
use super::disk::Document;
use super::io::Io;
use super::message::{Alarm, Index, Lookup, Message};
use super::routing::{ShardId, shard_of};
use super::state::Applied;
use crate::kit::{Answer, Request, RequestId, Response};

pub(super) const NO_MASTER: &str = "no master";
pub(super) const NO_COPY: &str = "no shard available";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct RequestKey {
    session: u64,
    seq: u64,
}

/// The open reads and writes of clients.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Requests {
    writes: VecMap<RequestKey, Write>,
    reads: VecMap<RequestKey, Read>,
    /// Selects the copy for the next read.
    turn: u64,
    /// When the timer of waiting writes expires.
    next_timeout: Option<Instant>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Write {
    index: Index,
    /// Absent while the write waits for another cluster state.
    primary: Option<NodeId>,
    deadline: Instant,
    was_sent: bool,
    block: Block,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Read {
    request: RequestId,
    key: Key,
    /// The first one is being asked.
    copies: Vec<NodeId>,
}

/// What keeps a write from beginning.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Block {
    NoMaster,
    NoPrimary,
    TooFewCopies,
}

/// Returns the node that can execute a write now. The copies are counted only beforehand.
pub(super) fn writable_primary(
    config: &ElasticsearchConfig,
    applied: &Applied,
    shard: ShardId,
) -> Result<NodeId, Block> {
    let needs_master =
        config.no_master_block != NoMasterBlock::MetadataWrite || !applied.state.is_recovered();
    if needs_master && applied.master.is_none() {
        return Err(Block::NoMaster);
    }
    let shard = applied.state.shard(shard);
    let primary = shard.started_primary().ok_or(Block::NoPrimary)?;
    if shard.started().count() < config.active_copies() {
        return Err(Block::TooFewCopies);
    }
    Ok(primary)
}

pub(super) fn blocks_reads(config: &ElasticsearchConfig, applied: &Applied) -> bool {
    applied.master.is_none() && config.no_master_block == NoMasterBlock::All
}

pub(super) fn respond(io: &mut Io<'_, '_>, request: RequestId, answer: Answer) {
    io.out.send(request.client, Message::Response(Response { seq: request.seq, answer }));
}

const fn key_of(request: RequestId) -> RequestKey {
    RequestKey { session: request.session, seq: request.seq }
}

impl Write {
    /// The failure is certain unless a primary, or another node, may have received the write.
    fn failure(&self, io: &Io<'_, '_>) -> Answer {
        let why = if self.block == Block::NoMaster { NO_MASTER } else { "unavailable shards" };
        let client = io.nodes().node_spec(self.index.request.client).role.client();
        let times =
            client.map(|client| client.options(io.config().client_times(), io.nodes()).times);
        let is_repeated = times.is_none_or(|times| times.client_retry < times.client_give_up);
        if self.was_sent || is_repeated { Answer::Unknown(why) } else { Answer::Refused(why) }
    }
}

impl Block {
    fn meaning(self, config: &ElasticsearchConfig) -> Meaning {
        let (rule, setting) = match self {
            Self::NoMaster => {
                ("a node blocks writes until it applies a state of a master", String::new())
            }
            Self::NoPrimary => ("a write waits for a started primary", String::new()),
            Self::TooFewCopies => (
                "a write waits for enough started copies",
                format!("index.write.wait_for_active_shards {}", config.active_copies()),
            ),
        };
        Meaning::BlockedBy { rule: rule.to_owned(), setting }
    }
}

impl Requests {
    pub(super) fn begin(
        &mut self,
        io: &mut Io<'_, '_>,
        applied: &Applied,
        client: NodeId,
        request: Request,
    ) {
        let key = request.key();
        let shard = shard_of(key, io.config().number_of_shards);
        let operation = request.operation;
        let request = request.id(client);
        if let Operation::Write { value, .. } = operation {
            let timeout = io.config().write_timeout;
            let document = Document { key, value };
            let index = Index { request, shard, document, version: 0, timeout };
            let deadline = io.cx.monotonic() + timeout;
            let write =
                Write { index, primary: None, deadline, was_sent: false, block: Block::NoPrimary };
            if self.writes.entry(key_of(request)).or_insert(write).primary.is_none() {
                self.route(io, applied, key_of(request));
            }
        } else if blocks_reads(io.config(), applied) {
            respond(io, request, Answer::Refused(NO_MASTER));
        } else {
            let copies = applied.state.shard(shard).started_in_turn(self.turn);
            self.turn += 1;
            self.ask(io, Read { request, key, copies });
        }
    }

    fn route(&mut self, io: &mut Io<'_, '_>, applied: &Applied, key: RequestKey) {
        let Some(write) = self.writes.get_mut(&key) else { return };
        let config = io.config();
        write.index.version = applied.state.version;
        write.index.timeout = write.deadline.since(io.cx.monotonic());
        match writable_primary(config, applied, write.index.shard) {
            Ok(primary) => {
                write.was_sent = true;
                write.primary = Some(primary);
                io.send(primary, Message::Index(write.index));
            }
            Err(block) => {
                write.block = block;
                io.out.explain(|| block.meaning(config));
                self.wait(io, key);
            }
        }
    }

    fn wait(&mut self, io: &mut Io<'_, '_>, key: RequestKey) {
        let Some(write) = self.writes.get_mut(&key) else { return };
        write.primary = None;
        if self.next_timeout.is_none_or(|next| write.deadline < next) {
            self.next_timeout = Some(write.deadline);
            // A timer can expire a little early on a drifting clock.
            let rest = write.deadline.since(io.cx.monotonic()).max(Duration::millis(1));
            io.out.set_timer(Alarm::WriteTimeout, rest);
        }
    }

    /// Repeats a write with the next cluster state. It may have taken effect already.
    fn retry(&mut self, io: &mut Io<'_, '_>, applied: &Applied, key: RequestKey) {
        let now = io.cx.monotonic();
        let is_due =
            |write: &Write| write.index.version < applied.state.version && now < write.deadline;
        if self.writes.get(&key).is_some_and(is_due) {
            self.route(io, applied, key);
        } else {
            self.wait(io, key);
        }
    }

    fn writes_at(&self, primary: Option<NodeId>) -> Vec<RequestKey> {
        let writes = self.writes.iter().filter(|(_, write)| write.primary == primary);
        writes.map(|(key, _)| *key).collect()
    }

    pub(super) fn on_state(&mut self, io: &mut Io<'_, '_>, applied: &Applied) {
        for key in self.writes_at(None) {
            self.route(io, applied, key);
        }
    }

    pub(super) fn on_timeout(&mut self, io: &mut Io<'_, '_>) {
        self.next_timeout = None;
        let now = io.cx.monotonic();
        self.writes.retain(|_, write| {
            let is_over = write.primary.is_none() && write.deadline <= now;
            if is_over {
                respond(io, write.index.request, write.failure(io));
            }
            !is_over
        });
        for key in self.writes_at(None) {
            self.wait(io, key);
        }
    }

    pub(super) fn on_index_reply(
        &mut self,
        io: &mut Io<'_, '_>,
        applied: &Applied,
        from: NodeId,
        request: RequestId,
        is_done: bool,
    ) {
        let key = key_of(request);
        if self.writes.get(&key).is_none_or(|write| write.primary != Some(from)) {
            return;
        }
        if is_done {
            self.writes.remove(&key);
            respond(io, request, Answer::Applied(Reply::Done));
        } else {
            self.retry(io, applied, key);
        }
    }

    fn ask(&mut self, io: &mut Io<'_, '_>, read: Read) {
        let Some(&copy) = read.copies.first() else {
            return respond(io, read.request, Answer::Refused(NO_COPY));
        };
        io.send(copy, Message::Get { request: read.request, key: read.key });
        self.reads.insert(key_of(read.request), read);
    }

    pub(super) fn on_get_reply(
        &mut self,
        io: &mut Io<'_, '_>,
        from: NodeId,
        request: RequestId,
        found: Lookup,
    ) {
        let Some(mut read) = self.reads.remove(&key_of(request)) else { return };
        match found {
            Lookup::Value(value) => respond(io, request, Answer::Applied(Reply::Value(value))),
            Lookup::NoCopy => {
                read.copies.retain(|copy| *copy != from);
                self.ask(io, read);
            }
        }
    }

    pub(super) fn on_disconnected(&mut self, io: &mut Io<'_, '_>, applied: &Applied, peer: NodeId) {
        for key in self.writes_at(Some(peer)) {
            self.retry(io, applied, key);
        }
        let reads = self.reads.values().filter(|read| read.copies.first() == Some(&peer));
        for request in reads.map(|read| read.request).collect::<Vec<_>>() {
            self.on_get_reply(io, peer, request, Lookup::NoCopy);
        }
    }
}
