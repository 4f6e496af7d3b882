//! A server: the catalog on top of an embedded Raft server, and the three modes of a lookup.

mod voters;

use sim_engine::embed::Embedding;
use sim_engine::{Disconnection, Duration, Instant, Never, NodeId, Operation, Standing, Wait};

use super::elections::{ELECTION, Elections, refuse_vote};
use super::forwarder::{FORWARD, Forwarder, HOLD};
use super::leadership::{Leadership, Received};
use crate::consul::facts::Fact;
use crate::consul::message::{Alarm, Message, Query, Return, Timer};
use crate::consul::mutants::{
    CRITICAL_FOR_GOOD, FOLLOWER_SERVES_LOOKUPS, IN_RAFT, REPLY_BEFORE_COMMIT,
    RESTARTED_LEADER_REFUSES,
};
use crate::consul::serf::Serf;
use crate::consul::state::{Catalog, Change, server_health};
use crate::consul::{Consul, ConsulNode, Cx, Event, Out};
use crate::embedded::Embedded;
use crate::hosted::share;
use crate::kit::{ReplicatedService, ServiceNode, by_setting};
use crate::raft::{self, RaftNode, RaftRole};
use crate::registry::{Admin, Consistency, RegistryRole, announce};

const LEASE: Timer = Timer::Consul(Alarm::Lease);

/// All times of the embedded Raft server derive from one setting.
fn with_setting(cx: &Cx<'_>, wait: Wait) -> Wait {
    let config = cx.config();
    match wait.embedded_setting {
        Some(_) => by_setting!(wait, Consul, config.election_timeout),
        None => wait,
    }
}

type RaftEvent = sim_engine::Event<RaftNode>;

pub(in crate::consul) fn in_raft(role: &RegistryRole) -> RaftRole {
    match role {
        RegistryRole::Server {} => RaftRole::Server {},
        _ => RaftRole::Client(raft::ClientSettings::default()),
    }
}

struct InServer;

impl Embedding for InServer {
    type Host = ConsulNode;
    type Embedded = RaftNode;

    fn message(&self, message: raft::Message) -> Message {
        Message::Raft(message)
    }
    fn port(&self, port: Never) {
        match port {}
    }
    fn timer(&self, timer: raft::Alarm) -> Timer {
        Timer::Raft(timer)
    }
    fn delta(&self, delta: raft::Delta) -> raft::Delta {
        delta
    }
    fn fact(&self, fact: raft::Fact) -> Fact {
        Fact::Raft(fact)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::consul) struct Server {
    raft: Embedded<RaftNode>,
    /// The state after the entry at `applied`.
    catalog: Catalog,
    applied: u64,
    pub(in crate::consul) listed: Vec<NodeId>,
    elections: Elections,
    forwarder: Forwarder,
    leadership: Option<Leadership>,
    /// When it received `leave`.
    leaves_since: Option<Instant>,
}

impl Server {
    pub(super) fn boot(cx: &Cx<'_>, disk: &raft::Durable) -> Self {
        Self {
            raft: Embedded::boot(cx, &cx.config().raft(), in_raft, disk),
            catalog: Catalog::default(),
            applied: 0,
            listed: Vec::new(),
            elections: Elections::new(cx),
            forwarder: Forwarder::new(),
            leadership: None,
            leaves_since: None,
        }
    }

    pub(in crate::consul) fn raft(&self) -> &raft::Server {
        self.raft.node.server().expect("it is a server of Raft")
    }

    pub(super) fn has_registered(&self, instance: NodeId) -> bool {
        self.catalog.registered.contains(&instance)
    }

    pub(super) fn standing(&self) -> Standing {
        self.elections.standing(self.raft())
    }

    pub(super) fn election_wait(&self, cx: &Cx<'_>) -> Option<Wait> {
        self.elections.wait(cx, self.raft())
    }

    pub(super) fn step(&mut self, cx: &mut Cx<'_>, members: &Serf, event: Event, out: &mut Out) {
        if self.changes_voters(cx, &event, out) {
            return;
        }
        let for_raft = match event {
            Event::Admin(Admin::Stop) => return out.halt(),
            Event::Received { link, message: Message::Call(rpc) } => {
                let call = Received { link, rpc, at: cx.monotonic() };
                return self.on_call(cx, members, call, out);
            }
            Event::Received { link, message: Message::KeepAlive } => {
                return out.transmit_now(link, Message::KeepAliveReply);
            }
            Event::Timer(HOLD | FORWARD) => {
                for call in self.forwarder.release(out) {
                    self.on_call(cx, members, call, out);
                }
                return;
            }
            Event::Timer(LEASE) => return self.check_lease(cx, out),
            Event::Timer(ELECTION) => {
                if !self.elections.on_timer(cx, self.raft(), out) {
                    return;
                }
                RaftEvent::Timer(raft::Alarm::Election)
            }
            Event::Message { from, message: Message::Raft(message) } => {
                if refuse_vote(self.raft(), from, &message, out) {
                    return;
                }
                if let Some(leadership) = &mut self.leadership
                    && let Some(term) = message.reply_term()
                {
                    // `handleStaleTerm`: the leader steps down, but does not adopt the term.
                    if term > leadership.term {
                        out.emit_now(Fact::LeadershipLost);
                        return self.step_down(cx, out);
                    }
                    if term == leadership.term {
                        leadership.on_reply(cx, from);
                    }
                }
                RaftEvent::Message { from, message }
            }
            Event::Started => {
                self.elections.start(cx, out);
                RaftEvent::Started
            }
            Event::Timer(Timer::Raft(raft::Alarm::Heartbeat)) => {
                self.back_off(cx, out);
                RaftEvent::Timer(raft::Alarm::Heartbeat)
            }
            Event::LinkDown { link, why: Disconnection::Refused }
                if !self.forwarder.has_connection(link.peer) =>
            {
                if let Some(leadership) = &mut self.leadership {
                    leadership.on_refused(cx, link.peer, out);
                }
                return;
            }
            Event::Timer(Timer::Raft(alarm)) => RaftEvent::Timer(alarm),
            Event::Synced(ticket) => RaftEvent::Synced(ticket),
            Event::DiskFailed => RaftEvent::DiskFailed,
            event => return self.forwarder.step(cx, event, out),
        };
        self.step_raft(cx, for_raft, out);
        self.notice_leader(cx, members, out);
        self.exit_if_removed(cx, out);
    }

    fn back_off(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        if let Some(leadership) = &mut self.leadership
            && let ServiceNode::Server(raft) = &mut self.raft.node
        {
            leadership.dial_silent_followers(cx, raft.configuration(), &self.forwarder, out);
            raft.mute(leadership.skipped_followers(cx));
        }
    }

    /// `getLeader`: a server does not call a leader that gossip has found dead.
    fn live_leader(&self, members: &Serf) -> Option<NodeId> {
        self.raft().leader().filter(|leader| !members.is_dead(*leader))
    }

    fn notice_leader(&mut self, cx: &Cx<'_>, members: &Serf, out: &mut Out) {
        if self.forwarder.awaits_leader() && self.live_leader(members).is_some() {
            self.forwarder.on_leader(cx, out);
        }
    }

    fn on_call(&mut self, cx: &mut Cx<'_>, members: &Serf, call: Received, out: &mut Out) {
        // Before the first contact, the catalog is empty only because the server has restarted.
        if call.rpc.query == Query::Lookup(Consistency::Stale)
            && self.leadership.is_none()
            && let Some(age) = self.elections.silence(cx, self.raft())
        {
            return call.answer(list(&self.listed, age), out);
        }
        let next_index = self.raft().memory().log.last_index() + 1;
        match (call.rpc.query, &mut self.leadership) {
            (Query::Lookup(_), Some(_))
                if cx.mutant(RESTARTED_LEADER_REFUSES) && cx.incarnation() > 0 =>
            {
                call.answer(Return::LeadershipLost, out);
            }
            // The leader asks no other server, so a deposed one returns an old list as a new one.
            (Query::Lookup(Consistency::Stale | Consistency::Default), Some(_)) => {
                call.answer(list(&self.listed, Duration::ZERO), out);
            }
            // Raft answers a read once a majority has confirmed the leader, and the log is applied.
            (Query::Lookup(_), Some(leadership)) => {
                let seq = cx.nonce();
                leadership.lookups.insert(seq, call);
                let key = "catalog".parse().expect("it is a short word");
                self.request(cx, seq, Operation::Read { key }, out);
            }
            (query, Some(leadership)) => {
                if cx.mutant(REPLY_BEFORE_COMMIT) {
                    call.answer(Return::Done, out);
                }
                leadership.writes.insert(next_index, call);
                let change =
                    if query == Query::Register { Change::Register } else { Change::Deregister };
                let command = change.command(cx.node_list(), call.rpc.origin);
                self.append(cx, command, out);
            }
            (Query::Lookup(_), None) if cx.mutant(FOLLOWER_SERVES_LOOKUPS) => {
                call.answer(list(&self.listed, Duration::ZERO), out);
            }
            (_, None) => {
                let leader = self.live_leader(members);
                self.forwarder.forward(cx, leader, call, out);
            }
        }
    }

    fn append(&mut self, cx: &mut Cx<'_>, command: Operation, out: &mut Out) {
        let index = self.raft().memory().log.last_index() + 1;
        self.request(cx, index, command, out);
        assert_eq!(self.raft().memory().log.last_index(), index, "a leader appends each command");
    }

    /// The server is a client of its own Raft server, with one session for each term.
    fn request(&mut self, cx: &mut Cx<'_>, seq: u64, operation: Operation, out: &mut Out) {
        let session = self.raft().standing().epoch;
        let message = raft::Message::ClientRequest { session, seq, operation };
        self.step_raft(cx, RaftEvent::Message { from: cx.id(), message }, out);
    }

    fn step_raft(&mut self, cx: &mut Cx<'_>, event: RaftEvent, out: &mut Out) {
        let mutant = IN_RAFT.into_iter().find(|(own, _)| cx.mutant(*own)).map(|(_, inner)| inner);
        let replies =
            self.raft.step_as_client(&InServer, cx, &cx.config().raft(), mutant, event, out);
        out.revise_waits(|wait| with_setting(cx, wait));
        let raft = self.raft.node.server().expect("it is a server of Raft");
        self.elections.follow(cx, raft, out);
        // A deposed leader must not take the entries of its successor for its own writes.
        self.follow_leadership(cx, out);
        self.apply_committed(cx, out);
        let Some(leadership) = &mut self.leadership else { return };
        for reply in replies {
            if let raft::Message::ClientReply { seq, .. } = reply
                && let Some(call) = leadership.lookups.remove(&seq)
            {
                call.answer(list(&self.listed, Duration::ZERO), out);
            }
        }
    }

    fn follow_leadership(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let standing = self.raft().standing();
        let led_term = standing.leads.then_some(standing.epoch);
        if let Some(ended) = self.leadership.take_if(|own| Some(own.term) != led_term) {
            if standing.epoch > ended.term {
                out.emit_now(Fact::LeadershipLost);
            }
            ended.end(out);
        }
        if let (Some(term), None) = (led_term, &self.leadership) {
            self.leadership = Some(Leadership::new(cx, term));
            out.emit_now(Fact::LeadershipAcquired { term });
            out.set_timer(LEASE, cx.config().leader_lease());
        }
    }

    fn apply_committed(&mut self, cx: &Cx<'_>, out: &mut Out) {
        if self.applied == self.raft().commit() {
            return;
        }
        while self.applied < self.raft().commit() {
            self.applied += 1;
            let command = self.raft().command_at(self.applied);
            let change = command.and_then(|command| Change::of(cx.node_list(), command));
            let Some((change, instance)) = change else { continue };
            let has_changed = self.catalog.apply(change, instance);
            let term = self.raft().memory().log.term_at(self.applied);
            let own = self.leadership.as_mut().filter(|leadership| Some(leadership.term) == term);
            let Some(leadership) = own else { continue };
            if has_changed {
                out.emit_now(fact_of(change, instance));
            }
            if let Some(call) = leadership.writes.remove(&self.applied) {
                call.answer(Return::Done, out);
            }
        }
        announce(&mut self.listed, self.catalog.healthy(), |fact| {
            out.emit_now(Fact::Registry(fact));
        });
    }

    fn check_lease(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let Some(leadership) = &self.leadership else { return };
        let lease = cx.config().leader_lease();
        if leadership.has_lease(cx, self.raft().configuration()) {
            return out.set_timer(LEASE, share(lease, 5));
        }
        out.emit_now(Fact::LeaseLost { lease });
        self.step_down(cx, out);
    }

    /// Ends the leadership within its term.
    fn step_down(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        // Raft's own check forgets all replies, so the second one in a row ends the leadership.
        for _ in 0..2 {
            self.step_raft(cx, RaftEvent::Timer(raft::Alarm::CheckQuorum), out);
        }
        assert!(self.leadership.is_none(), "a leader without replies steps down");
    }

    pub(super) fn on_gossip(&mut self, cx: &mut Cx<'_>, members: &Serf, out: &mut Out) {
        self.reconcile(cx, members, out);
        self.reconcile_followers(cx, members, out);
        self.notice_leader(cx, members, out);
        self.request_change(cx, out);
    }

    /// Servers are in the catalog, too. So one that was cut off has missed an entry, and cannot win
    /// the election that its return causes.
    fn reconcile_followers(&mut self, cx: &mut Cx<'_>, members: &Serf, out: &mut Out) {
        while let Some(leadership) = &mut self.leadership
            && let Some(follower) = leadership.changed_follower(members)
        {
            let is_dead = members.is_dead(follower);
            leadership.marked.insert(follower, is_dead);
            self.append(cx, server_health(follower, is_dead), out);
        }
    }

    /// `reconcileMember`: the leader writes what its failure detector has found.
    fn reconcile(&mut self, cx: &mut Cx<'_>, members: &Serf, out: &mut Out) {
        if self.leadership.is_none() {
            return;
        }
        let applied_term = self.raft().memory().log.term_at(self.applied);
        let registered: Vec<NodeId> = self.catalog.registered.iter().copied().collect();
        for instance in registered {
            // The catalog is complete only with an entry of the leader's own term.
            let ready = self.leadership.as_mut().filter(|own| Some(own.term) == applied_term);
            let Some(leadership) = ready else { return };
            let is_dead = members.is_dead(instance);
            if !is_dead && cx.mutant(CRITICAL_FOR_GOOD) {
                continue;
            }
            let committed = self.catalog.critical.contains(&instance);
            if leadership.marked.insert(instance, is_dead).unwrap_or(committed) != is_dead {
                let change = if is_dead { Change::Critical } else { Change::Passing };
                let command = change.command(cx.node_list(), instance);
                self.append(cx, command, out);
            }
        }
    }
}

fn list(listed: &[NodeId], age: Duration) -> Return {
    Return::Instances { listed: listed.to_vec(), age }
}

const fn fact_of(change: Change, instance: NodeId) -> Fact {
    match change {
        Change::Register => Fact::ServiceRegistered { instance },
        Change::Deregister => Fact::ServiceDeregistered { instance },
        Change::Critical => Fact::MarkedCritical { instance },
        Change::Passing => Fact::MarkedPassing { instance },
    }
}
