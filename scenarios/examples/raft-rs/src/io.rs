//! What the store needs from its surroundings, and how Partitura supplies it.
//!
//! A store that only runs in Partitura could use [`Context`] directly. The trait lets the same code
//! run on sockets, as in `examples/speed.rs`.

use std::ops::RangeInclusive;

use partitura::cluster::{Context, Reply, Request, Server};
use raft::eraftpb::Message;

use crate::{Command, Record, Store};

/// The network, the disk and the clients. Effects take place in the order of the calls.
pub trait Io {
    /// Returns the id of this server.
    fn id(&self) -> u64;
    /// Returns the ids of all servers.
    fn servers(&self) -> RangeInclusive<u64>;
    /// Returns a number in `0..n`.
    fn random(&mut self, n: u64) -> u64;
    /// Sends a message to the server that it names.
    fn send(&mut self, message: Message);
    /// Appends a record without a sync.
    fn write(&mut self, record: Record);
    /// Syncs the disk. Later effects wait for that.
    fn sync(&mut self);
    /// Replies that a request has taken effect.
    fn reply(&mut self, request: u64, reply: Reply);
    /// Tells a client to try another server.
    fn redirect(&mut self, request: u64);

    /// Returns `true` if a test asks for this mistake.
    fn is_mutant(&self, _name: &str) -> bool {
        false
    }

    /// Reports a decisive event.
    fn note(&mut self, _text: String) {}
}

impl Io for Context<Store> {
    fn id(&self) -> u64 {
        Context::id(self)
    }

    fn servers(&self) -> RangeInclusive<u64> {
        Context::servers(self)
    }

    fn random(&mut self, n: u64) -> u64 {
        Context::random(self, n)
    }

    fn send(&mut self, message: Message) {
        Context::send(self, message.to, message);
    }

    fn write(&mut self, record: Record) {
        Context::write(self, record);
    }

    fn sync(&mut self) {
        Context::sync(self);
    }

    fn reply(&mut self, request: u64, reply: Reply) {
        Context::reply(self, request, reply);
    }

    fn redirect(&mut self, request: u64) {
        Context::redirect(self, request);
    }

    fn is_mutant(&self, name: &str) -> bool {
        Context::is_mutant(self, name)
    }

    fn note(&mut self, text: String) {
        Context::note(self, text);
    }
}

impl Server for Store {
    type Message = Message;
    type Record = Record;

    fn boot(cx: &mut Context<Self>, disk: Vec<Record>) -> Self {
        Self::start(cx, &disk)
    }

    fn on_message(&mut self, cx: &mut Context<Self>, _from: u64, message: Message) {
        self.receive(cx, message);
    }

    fn on_request(&mut self, cx: &mut Context<Self>, request: Request) {
        self.request(cx, Command { id: request.id, operation: request.operation });
    }

    fn on_tick(&mut self, cx: &mut Context<Self>) {
        self.tick(cx);
    }

    fn leads(&self) -> Option<u64> {
        self.leader_term()
    }

    fn label(message: &Message) -> String {
        format!("{:?} T{}", message.get_msg_type(), message.term)
    }

    fn torn(record: &Record, random: u64) -> Option<Record> {
        Some(record.cut_short(random))
    }
}
