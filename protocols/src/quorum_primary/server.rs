//! A server: replica, or primary of an epoch.

use sim_engine::{
    Detail, Event, Key, Meaning, Never, NodeId, NodeView, Operation, Reply, RoleClass, Row,
    Standing, Tone,
};

use super::config::PrimaryConfig;
use super::message::{Admin, Alarm, Fact, Message};
use super::state::{Change, Copies, Copy, Disk, Version};
use super::{COUNT_LATE_ACKS, MAJORITY_ONLY, NO_EPOCH, SERVE_EARLY, SHARED_EPOCH};
use crate::kit::{
    Answer, ClientOptions, Cx, EventOf, Only, Out, READ, Request, RequestId, Role, Round, Servers,
    Service, WRITE, quorum, servers,
};

/// A server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server {
    id: NodeId,
    servers: Vec<NodeId>,
    /// A copy of the disk in memory.
    disk: Disk,
    /// The primary of the current epoch, if known.
    primary: Option<NodeId>,
    state: State,
}

/// The state of a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum State {
    Replica,
    /// Collects the copies of a majority.
    Choosing(Round<Copies>),
    Primary(Primary),
}

/// The state of a primary.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Primary {
    /// Whether a majority has the chosen copies.
    serves: bool,
    /// The servers that receive its writes.
    replicas: Vec<NodeId>,
    /// The copies that are on a majority.
    complete: Copies,
    pending: Vec<Pending>,
}

/// Copies that the primary writes, and what it does when a majority has them.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Pending {
    round: Round<()>,
    copies: Copies,
    /// The request and its response; `None` for the copies of a new primary.
    request: Option<(RequestId, Reply)>,
}

impl Service for Server {
    type Config = PrimaryConfig;
    type Role = Role;
    type Message = Message;
    type Port = Never;
    type Timer = Alarm;
    type Durable = Disk;
    type Command = Only<{ READ | WRITE }>;
    type Admin = Admin;
    type Fact = Fact;
    type Router = Servers;

    const HAS_CLIENT_TIMES: bool = true;

    fn client(cx: &Cx<'_, Self>) -> ClientOptions {
        cx.node_spec().role.options(cx.config().client_times(), cx.node_list())
    }

    fn boot(cx: &Cx<'_, Self>, disk: &Disk) -> Self {
        let servers = servers(cx.node_list()).collect();
        Self { id: cx.id(), servers, disk: disk.clone(), primary: None, state: State::Replica }
    }

    fn step(&mut self, cx: &mut Cx<'_, Self>, event: EventOf<Self>, out: &mut Out<Self>) {
        match event {
            Event::Message { from, message } => self.on_message(cx, from, message, out),
            Event::Timer(Alarm::Takeover) | Event::Admin(Admin::TakeOver {}) => {
                self.take_over(cx, out);
            }
            Event::Timer(Alarm::Heartbeat) => self.on_heartbeat(cx, out),
            Event::Started => out.set_timer(Alarm::Takeover, cx.config().takeover()),
            // The state on disk is unknown. It is read again after the restart.
            Event::DiskFailed => out.halt(),
            Event::Timer(Alarm::Retry | Alarm::GiveUp)
            | Event::Command { .. }
            | Event::Synced(_) => {}
        }
    }

    fn standing(&self) -> Standing {
        let (role, class) = match &self.state {
            State::Primary(primary) if primary.serves => ("primary", RoleClass::Leader),
            // A rival has won the epoch.
            State::Choosing(_) if self.primary.is_some() => ("replica", RoleClass::Follower),
            State::Primary(_) | State::Choosing(_) => ("candidate", RoleClass::Candidate),
            State::Replica => ("replica", RoleClass::Follower),
        };
        Standing { role, class, leads: class == RoleClass::Leader, epoch: self.disk.epoch }
    }

    fn view(&self) -> NodeView {
        Self::disk_view(&self.disk).unwrap_or_default()
    }

    fn details(&self) -> Vec<(&'static str, Detail)> {
        let copies = Detail::Text(self.disk.copies.to_string());
        vec![("copies", copies), ("epoch", Detail::Number(self.disk.epoch))]
    }

    fn meanings(&self) -> Vec<Meaning> {
        Vec::from_iter(
            (self.standing().class == RoleClass::Candidate).then_some(Meaning::Campaigns),
        )
    }

    fn disk_view(disk: &Disk) -> Option<NodeView> {
        let versions = disk.copies.registers.values().map(|copy| copy.version);
        let tone = versions.max().map_or(Tone::Plain, |version| Tone::Settled(version.epoch));
        let versions = disk.copies.registers.values().map(|copy| copy.version.to_string());
        let versions = versions.collect::<Vec<_>>().join(" ");
        let copies = Row::boxed("copies", disk.copies.to_string(), tone);
        Some(NodeView { cells: Vec::new(), rows: vec![copies, Row::plain("version", versions)] })
    }

    fn wait(&self, cx: &Cx<'_, Self>, alarm: Alarm) -> Option<sim_engine::Wait> {
        alarm.wait(cx.config())
    }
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
            Message::Request(request) => self.on_request(cx, from, &request, out),
            Message::Write { epoch, .. } if epoch < self.disk.epoch => {
                out.send(from, Message::Rejection { epoch: self.disk.epoch });
            }
            // A server enters an epoch once, so that only one server gets a majority of copies.
            Message::NewEpoch { epoch }
                if epoch < self.disk.epoch
                    || epoch == self.disk.epoch && !cx.mutant(SHARED_EPOCH) =>
            {
                out.send(from, Message::Rejection { epoch: self.disk.epoch });
            }
            Message::NewEpoch { epoch } => {
                self.enter(cx, epoch, out);
                out.send(from, Message::EpochReply { epoch, copies: self.disk.copies.clone() });
            }
            Message::EpochReply { epoch, copies } => {
                self.on_copies(cx, epoch, (from, copies), out);
            }
            Message::Write { epoch, round, copies } => {
                self.enter(cx, epoch, out);
                self.primary = Some(from);
                self.store(&copies, out);
                out.send(from, Message::WriteReply { epoch, round });
            }
            Message::WriteReply { epoch, round } if epoch == self.disk.epoch => {
                let round = if cx.mutant(COUNT_LATE_ACKS) { self.open_round(round) } else { round };
                self.on_acknowledgment(from, round, out);
            }
            Message::Rejection { epoch } if epoch > self.disk.epoch => self.enter(cx, epoch, out),
            Message::WriteReply { .. } | Message::Rejection { .. } | Message::Response(_) => {}
        }
    }

    /// Enters an epoch of another server, or stays in it.
    fn enter(&mut self, cx: &Cx<'_, Self>, epoch: u64, out: &mut Out<Self>) {
        out.set_timer(Alarm::Takeover, cx.config().takeover());
        if epoch > self.disk.epoch {
            out.persist(&mut self.disk, Change::Epoch(epoch));
            self.primary = None;
            if let State::Primary(_) = std::mem::replace(&mut self.state, State::Replica) {
                out.emit(Fact::Deposed { epoch });
            }
        }
    }

    /// Begins a new epoch and reads the copies of all servers.
    fn take_over(&mut self, cx: &mut Cx<'_, Self>, out: &mut Out<Self>) {
        let epoch = self.disk.epoch + 1;
        self.enter(cx, epoch, out);
        out.emit(Fact::TakeoverBegan { epoch });
        self.state = State::Choosing(Round::new(epoch));
        for server in self.others() {
            out.send(server, Message::NewEpoch { epoch });
        }
        self.on_copies(cx, epoch, (self.id, self.disk.copies.clone()), out);
    }

    fn others(&self) -> Vec<NodeId> {
        self.servers.iter().copied().filter(|id| *id != self.id).collect()
    }

    /// Processes the copies of a server. The highest versions of a majority include each complete
    /// write. They get the new epoch, so that copies which were not found can never replace them.
    fn on_copies(
        &mut self,
        cx: &mut Cx<'_, Self>,
        epoch: u64,
        (from, copies): (NodeId, Copies),
        out: &mut Out<Self>,
    ) {
        let mut replicas = self.others();
        let State::Choosing(round) = &mut self.state else { return };
        let is_new = round.record(epoch, from, copies);
        if !is_new || !quorum::is_majority(&self.servers, |id| round.has_reply(id)) {
            return;
        }
        let mut chosen = Copies::default();
        let replies = round.count(|_| true);
        for (_, copies) in round.replies() {
            chosen.merge(copies);
        }
        for copy in chosen.registers.values_mut() {
            copy.version.epoch = version_epoch(cx, epoch);
        }
        out.emit(Fact::CopiesChosen { epoch, copies: chosen.clone(), replies });
        if cx.mutant(MAJORITY_ONLY) {
            replicas.retain(|server| round.has_reply(*server));
        }
        let serves = cx.mutant(SERVE_EARLY);
        let complete = chosen.clone();
        self.state = State::Primary(Primary { serves, replicas, complete, pending: Vec::new() });
        self.primary = Some(self.id);
        out.cancel_timer(Alarm::Takeover);
        out.set_timer(Alarm::Heartbeat, cx.config().heartbeat_interval);
        self.write(cx.nonce(), chosen, None, out);
    }

    /// Writes copies to all servers. Empty ones confirm that the epoch is still the latest.
    /// `number` is a nonce, so that no late acknowledgment of another round counts.
    fn write(
        &mut self,
        number: u64,
        copies: Copies,
        request: Option<(RequestId, Reply)>,
        out: &mut Out<Self>,
    ) {
        self.store(&copies, out);
        if let State::Primary(primary) = &mut self.state {
            let epoch = self.disk.epoch;
            for server in &primary.replicas {
                out.send(*server, Message::Write { epoch, round: number, copies: copies.clone() });
            }
            primary.pending.push(Pending { round: Round::new(number), copies, request });
        }
        self.on_acknowledgment(self.id, number, out);
    }

    fn store(&mut self, copies: &Copies, out: &mut Out<Self>) {
        let own = &self.disk.copies.registers;
        let is_later = |(key, copy): &(&Key, &Copy)| {
            own.get(*key).is_none_or(|own| own.version < copy.version)
        };
        let later = copies.registers.iter().filter(is_later);
        let facts: Vec<Fact> = later
            .map(|(key, copy)| Fact::Stored { key: *key, value: copy.value, version: copy.version })
            .collect();
        if *copies != Copies::default() {
            out.persist(&mut self.disk, Change::Copies(copies.clone()));
        }
        for fact in facts {
            out.emit(fact);
        }
    }

    /// Returns the first round from `number` on that still waits for acknowledgments.
    fn open_round(&self, number: u64) -> u64 {
        let State::Primary(primary) = &self.state else { return number };
        let mut open = primary.pending.iter().map(|pending| pending.round.number());
        open.find(|open| *open >= number).unwrap_or(number)
    }

    fn on_acknowledgment(&mut self, from: NodeId, number: u64, out: &mut Out<Self>) {
        let State::Primary(primary) = &mut self.state else { return };
        let Some(at) = primary.pending.iter().position(|it| it.round.number() == number) else {
            return;
        };
        let round = &mut primary.pending[at].round;
        round.record(number, from, ());
        if !quorum::is_majority(&self.servers, |id| round.has_reply(id)) {
            return;
        }
        let Pending { copies, request, .. } = primary.pending.remove(at);
        primary.complete.merge(&copies);
        let Some((id, reply)) = request else {
            primary.serves = true;
            out.emit(Fact::BecamePrimary { epoch: self.disk.epoch });
            return;
        };
        for (key, copy) in &copies.registers {
            out.emit(Fact::WriteCompleted { key: *key, value: copy.value });
        }
        let response = crate::kit::Response { seq: id.seq, answer: Answer::Applied(reply) };
        out.send(id.client, Message::Response(response));
    }

    /// Repeats what a majority has not acknowledged, and shows that the primary is up.
    fn on_heartbeat(&self, cx: &Cx<'_, Self>, out: &mut Out<Self>) {
        let State::Primary(primary) = &self.state else { return };
        let epoch = self.disk.epoch;
        for server in primary.replicas.iter().copied() {
            for pending in primary.pending.iter().filter(|it| !it.round.has_reply(server)) {
                let round = pending.round.number();
                let copies = pending.copies.clone();
                out.send(server, Message::Write { epoch, round, copies });
            }
            if primary.pending.is_empty() {
                out.send(server, Message::Write { epoch, round: 0, copies: Copies::default() });
            }
        }
        out.set_timer(Alarm::Heartbeat, cx.config().heartbeat_interval);
    }

    fn on_request(
        &mut self,
        cx: &mut Cx<'_, Self>,
        client: NodeId,
        request: &Request,
        out: &mut Out<Self>,
    ) {
        let id = request.id(client);
        let key = request.key();
        let State::Primary(Primary { serves: true, complete, pending, .. }) = &self.state else {
            let other = self.primary.filter(|primary| *primary != self.id);
            out.send(client, Message::Response(request.respond(Answer::Redirect(other))));
            return;
        };
        if pending.iter().any(|it| it.request.as_ref().is_some_and(|(other, _)| *other == id)) {
            return;
        }
        let Operation::Write { value, .. } = request.operation else {
            let value = complete.registers.get(&key).map(|copy| copy.value);
            self.write(cx.nonce(), Copies::default(), Some((id, Reply::Value(value))), out);
            return;
        };
        let mut requests = self.disk.copies.requests.get(&key).cloned().unwrap_or_default();
        if requests.get(&id.session).is_some_and(|last| *last >= id.seq) {
            out.send(client, Message::Response(request.respond(Answer::Applied(Reply::Done))));
            return;
        }
        let earlier = self.disk.copies.registers.get(&key).map_or(0, |copy| copy.version.counter);
        let version = Version { epoch: version_epoch(cx, self.disk.epoch), counter: earlier + 1 };
        let mut copies = Copies::default();
        copies.registers.insert(key, Copy { version, value });
        requests.insert(id.session, id.seq);
        copies.requests.insert(key, requests);
        self.write(cx.nonce(), copies, Some((id, Reply::Done)), out);
    }
}

/// The epoch in the version of a copy.
fn version_epoch(cx: &Cx<'_, Server>, epoch: u64) -> u64 {
    if cx.mutant(NO_EPOCH) { 0 } else { epoch }
}
