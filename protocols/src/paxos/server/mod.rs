//! A process with one or all of the three roles.
//!
//! Only the replies of an acceptor wait for the disk, so that a leader with a slow disk can use a
//! majority of other acceptors.

mod acceptor;
mod leader;
mod learner;
mod proposer;
mod view;

use std::collections::VecDeque;

use sim_engine::{Detail, Event, Never, NodeId, NodeView, Operation, Standing, Ticket, VecMap};

use super::config::PaxosConfig;
use super::facts::Fact;
use super::message::{Alarm, Message, PaxosAdmin};
use super::mutants::BALLOT_NOT_DURABLE;
use super::roles::{PaxosRole, nodes};
use super::state::{DECREE, Disk, Proposal, Value};
use crate::kit::{self, ClientOptions, EventOf, Machine, RequestId, Servers, Service, details};
use proposer::Phase;

type Cx<'a> = kit::Cx<'a, Server>;
type Out = kit::Out<Server>;

/// The most proposals that one query returns or one heartbeat repeats.
const BATCH: usize = 128;

/// A proposer, an acceptor, a learner, or all three.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server {
    role: PaxosRole,
    is_multi: bool,
    /// A copy of the disk in memory.
    pub(super) disk: Disk,
    /// Replies of the acceptor to the proposer in this process, which wait for their writes.
    own_replies: VecDeque<(Ticket, Message)>,
    /// The highest ballot seen, and its proposer if that has completed phase 1.
    highest: u64,
    leader: Option<NodeId>,
    phase: Phase,
    /// The proposer's own value of a single decree; in a log, the values that wait for a slot.
    pub(super) queue: VecDeque<Value>,
    /// The `Accepted` messages of each open slot.
    votes: VecMap<u64, Vec<(NodeId, Proposal)>>,
    /// The last applied slot, and the state after it.
    pub(super) applied: u64,
    machine: Machine,
    /// The request of each session that this leader has to answer.
    requests: VecMap<u64, RequestId>,
}

impl Service for Server {
    type Config = PaxosConfig;
    type Role = PaxosRole;
    type Message = Message;
    type Port = Never;
    type Timer = Alarm;
    type Durable = Disk;
    type Command = Operation;
    type Admin = PaxosAdmin;
    type Fact = Fact;
    type Router = Servers;

    const HAS_CLIENT_TIMES: bool = true;

    fn client(cx: &Cx<'_>) -> ClientOptions {
        let times = cx.config().client_times();
        let PaxosRole::Client(settings) = &cx.node_spec().role else { return times.into() };
        settings.options(times, cx.node_list())
    }

    fn boot(cx: &Cx<'_>, disk: &Disk) -> Self {
        let tried = if cx.mutant(BALLOT_NOT_DURABLE) { 0 } else { disk.tried };
        let mut server = Self {
            role: cx.node_spec().role.clone(),
            is_multi: cx.config().is_multi,
            disk: Disk { tried, ..disk.clone() },
            own_replies: VecDeque::new(),
            // A ballot from before the crash could otherwise get a second value.
            highest: tried.max(disk.promised),
            leader: None,
            phase: Phase::Idle,
            queue: VecDeque::new(),
            votes: VecMap::new(),
            applied: 0,
            machine: Machine::default(),
            requests: VecMap::new(),
        };
        while server.apply_next(cx).is_some() {}
        server
    }

    fn step(&mut self, cx: &mut Cx<'_>, event: EventOf<Self>, out: &mut Out) {
        match event {
            Event::Message { from, message } => self.on_message(cx, from, message, out),
            Event::Admin(PaxosAdmin::Propose { value }) => self.on_propose(cx, value, out),
            Event::Synced(synced) => {
                self.on_ballot_synced(cx, synced, out);
                let ready = self.own_replies.partition_point(|(ticket, _)| *ticket <= synced);
                for (_, reply) in self.own_replies.drain(..ready).collect::<Vec<_>>() {
                    self.on_message(cx, cx.id(), reply, out);
                }
            }
            Event::Timer(Alarm::Ballot) => self.on_ballot_timer(cx, out),
            Event::Timer(Alarm::Heartbeat) => self.send_heartbeats(cx, out),
            Event::Timer(Alarm::Query) => {
                broadcast(cx, PaxosRole::proposes, &Message::Query { first: DECREE }, out);
                self.await_decree(cx, out);
            }
            Event::Started => {
                self.await_leader(cx, out);
                self.await_decree(cx, out);
            }
            // The state on disk is unknown. It is read again after the restart.
            Event::DiskFailed => out.halt(),
            Event::Timer(Alarm::Retry | Alarm::GiveUp) | Event::Command { .. } => {}
        }
    }

    fn standing(&self) -> Standing {
        view::standing(self)
    }

    fn view(&self) -> NodeView {
        view::of_server(self)
    }

    fn details(&self) -> Vec<(&'static str, Detail)> {
        details![
            ballot = self.disk.tried,
            value = self.queue.front().copied(),
            promised = self.disk.promised,
            accepted = self.disk.accepted.values().next_back().copied(),
            applied = self.applied,
            missing = self.applied + 1,
        ]
    }

    fn disk_view(disk: &Disk) -> Option<NodeView> {
        Some(view::of_disk(disk))
    }

    fn wait(&self, cx: &Cx<'_>, alarm: Alarm) -> Option<sim_engine::Wait> {
        alarm.wait(cx.config())
    }
}

impl Server {
    fn on_message(&mut self, cx: &Cx<'_>, from: NodeId, message: Message, out: &mut Out) {
        match message {
            Message::Prepare { ballot, first } => self.on_prepare(cx, from, ballot, first, out),
            Message::Promise { ballot, first, accepted } => {
                self.phase.record_promise(from, ballot, first, accepted);
                self.finish_phase_one(cx, out);
            }
            Message::Accept(proposal) => self.on_accept(cx, from, proposal, out),
            Message::Accepted(proposal) => self.on_accepted(cx, from, proposal, out),
            Message::Nack { promised } => self.observe_ballot(cx, promised, out),
            Message::Chosen(proposals) => self.on_chosen(cx, from, &proposals.0, out),
            Message::Query { first } => self.on_query(from, first, out),
            Message::Forward(value) => self.on_forward(cx, from, value, out),
            Message::Heartbeat { ballot, applied } => {
                self.on_heartbeat(cx, from, ballot, applied, out);
            }
            Message::Request(request) => self.on_request(cx, from, request, out),
            Message::Response(_) => {}
        }
    }

    /// Sends a message to all acceptors, including the one in this process.
    fn send_to_acceptors(&mut self, cx: &Cx<'_>, message: Message, out: &mut Out) {
        broadcast(cx, PaxosRole::accepts, &message, out);
        if self.role.accepts() {
            self.on_message(cx, cx.id(), message, out);
        }
    }
}

/// Sends a message to the other nodes with a role.
fn broadcast(cx: &Cx<'_>, role: fn(&PaxosRole) -> bool, message: &Message, out: &mut Out) {
    for to in nodes(cx.node_list(), role).filter(|id| *id != cx.id()) {
        out.send_now(to, message.clone());
    }
}
