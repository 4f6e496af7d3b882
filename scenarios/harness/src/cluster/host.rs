//! Runs a user's server as a node of the engine.

use std::collections::VecDeque;
use std::fmt;

use protocols_kit::{
    ClientOptions, ClientTimes, Cx, EventOf, Out, Response, Role, Service, ServiceNode, servers,
};
use serde::Deserialize;
use sim_engine::{
    Duration, Event, Instant, Mutant, Never, NodeId, NodeView, Operation, Rng, RngPurpose,
    RoleClass, Standing,
};

use super::calls::Call;
use super::client::{AtMostOnce, addressee};
use super::server::{Action, Context, Crash, Server};
use super::sessions::{Input, Sessions};
use super::values::{Append, Disk, Fact, Timer, Wire, opaque};
use crate::sweep::catch;

/// The range of the time until a wake-up, in nanoseconds. Time passes even if a clock drifts.
const WAKE_MIN: u64 = 1_000;
const WAKE_MAX: u64 = u64::MAX / 4;
/// The most wake-ups in a row that ask for the next one at a time that has passed.
const OVERDUE_MAX: u32 = 1_000;

pub(super) type HostNode<S> = ServiceNode<Host<S>>;

/// The settings of the system.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct Config {
    client_retry: Duration,
    client_give_up: Duration,
    #[serde(skip)]
    pub(super) mutant: Option<Mutant>,
    /// The role of each server.
    #[serde(skip)]
    pub(super) roles: Vec<&'static str>,
    #[serde(skip)]
    pub(super) has_own_operations: bool,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            client_retry: Duration::millis(30),
            client_give_up: Duration::millis(300),
            mutant: None,
            roles: Vec::new(),
            has_own_operations: false,
        }
    }
}

impl Config {
    pub(super) const fn client_times(&self) -> ClientTimes {
        ClientTimes { client_retry: self.client_retry, client_give_up: self.client_give_up }
    }
}

/// The process of a user's server.
pub(super) struct Host<S: Server> {
    /// `None` before the first step, and after a panic.
    server: Option<S>,
    context: Context<S>,
    /// The copy that the engine applies each write to. The context has the records.
    disk: Disk<S>,
    /// The number of changes so far, and that up to the last sync that was requested.
    written: usize,
    synced: usize,
    /// The tokens of the syncs in the background, oldest first.
    tokens: VecDeque<u64>,
    /// The time for which the timer of the wake-up is set.
    wake: Option<std::time::Duration>,
    overdue_wakes: u32,
    term: Option<u64>,
    sessions: Sessions<S::Message>,
}

opaque!(Host);

impl<S: Server> Clone for Host<S> {
    fn clone(&self) -> Self {
        unreachable!("only a run whose invariants can be copied is copied, and closures cannot")
    }
}

impl<S: Server> fmt::Debug for Host<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Host").field("id", &self.context.id).finish_non_exhaustive()
    }
}

impl<S: Server> Service for Host<S> {
    type Config = Config;
    type Role = Role;
    type Message = Wire<S>;
    type Port = Never;
    type Timer = Timer;
    type Durable = Disk<S>;
    type Command = Operation;
    type Admin = Call;
    type Fact = Fact;
    type Router = AtMostOnce;

    const HAS_CLIENT_TIMES: bool = true;

    fn command_for(operation: &Operation) -> Option<Operation> {
        Some(*operation)
    }

    fn client(cx: &Cx<'_, Self>) -> ClientOptions {
        cx.node_spec().role.options(cx.config().client_times(), cx.node_list())
    }

    fn boot(cx: &Cx<'_, Self>, disk: &Disk<S>) -> Self {
        let lost_power = cx.node_list().is_powered_off(cx.id());
        let crash = if lost_power { Crash::Machine } else { Crash::Process };
        let context = Context {
            id: server_id(cx.id()),
            servers: servers(cx.node_list()).last().map_or(0, server_id),
            nodes: cx.node_list().len(),
            roles: cx.config().roles.clone(),
            last_crash: (cx.incarnation() > 0).then_some(crash),
            now: std::time::Duration::ZERO,
            wake: None,
            records: disk.0.clone(),
            rng: Rng::new(0, RngPurpose::Choice, 0),
            mutant: cx.config().mutant,
            actions: Vec::new(),
        };
        let written = disk.changes();
        Self {
            server: None,
            context,
            disk: Disk::default(),
            written,
            synced: written,
            tokens: VecDeque::new(),
            wake: None,
            overdue_wakes: 0,
            term: None,
            sessions: Sessions::new(cx.incarnation(), cx.monotonic()),
        }
    }

    fn step(&mut self, cx: &mut Cx<'_, Self>, event: EventOf<Self>, out: &mut Out<Self>) {
        let tick = u64::try_from(S::TICK.as_nanos()).unwrap_or(u64::MAX / 2);
        let is_routine = matches!(
            event,
            Event::Timer(_) | Event::Message { message: Wire::Peer { is_routine: true, .. }, .. }
        );
        match event {
            Event::Started => {
                self.context.rng = Rng::new(cx.choose(u64::MAX), RngPurpose::Choice, 0);
                out.set_timer_between(Timer::Tick, Duration::ZERO, Duration::nanos(tick));
            }
            Event::Timer(Timer::Wake) => self.wake = None,
            Event::Timer(_) => {
                let early = Duration::nanos(tick - tick / 10);
                out.set_timer_between(Timer::Tick, early, Duration::nanos(tick + tick / 10));
            }
            Event::DiskFailed => return out.halt(),
            _ => {}
        }
        let now = cx.monotonic();
        self.context.now = std::time::Duration::from_nanos(now.nanos());
        let term = catch(|| {
            self.deliver(event, now);
            self.server.as_ref().and_then(S::leads)
        });
        self.set_wake_timer(out);
        self.release_actions(is_routine, now, out);
        match term {
            Ok(term) => self.set_term(term, out),
            Err(message) => {
                self.server = None;
                out.emit_now(Fact::Panicked(in_one_line(&without_registry(&message))));
                out.halt();
            }
        }
    }

    fn standing(&self) -> Standing {
        if let Some(epoch) = self.term {
            return Standing { role: "leader", class: RoleClass::Leader, leads: true, epoch };
        }
        Standing { role: self.context.role(), class: RoleClass::Follower, leads: false, epoch: 0 }
    }

    fn view(&self) -> NodeView {
        self.server.as_ref().map(super::contents::view).unwrap_or_default()
    }
}

impl<S: Server> Host<S> {
    pub(super) const fn running(&self) -> Option<&S> {
        self.server.as_ref()
    }

    /// The server, unless it waits for a sync: real code would not have reached this state yet.
    pub(super) fn settled(&self, disk: &Disk<S>) -> Option<&S> {
        self.server.as_ref().filter(|_| disk.changes() >= self.synced)
    }

    fn deliver(&mut self, event: EventOf<Self>, now: Instant) {
        let cx = &mut self.context;
        let Some(server) = &mut self.server else {
            let records = cx.records.iter().map(|record| (**record).clone()).collect();
            self.server = Some(S::boot(cx, records));
            return;
        };
        match event {
            Event::Timer(Timer::Wake) => wake_if_due(server, cx, &mut self.overdue_wakes),
            Event::Timer(_) => server.on_tick(cx),
            Event::Admin(action) => server.on_action(cx, action),
            Event::Synced(_) => {
                let token = self.tokens.pop_front().expect("only `start_sync` asks for a ticket");
                server.on_synced(cx, token);
            }
            Event::Message { from, message: Wire::Peer { message, stamp, .. } } => match stamp {
                Some(stamp) => self.sessions.receive(server_id(from), stamp, message, now),
                None => server.on_message(cx, server_id(from), message),
            },
            Event::Message { message: Wire::Request(request, once), .. } if once.is_first() => {
                server.on_request(cx, request);
            }
            _ => {}
        }
        while S::IS_ORDERED
            && let Some((peer, input)) = self.sessions.take(now)
        {
            match input {
                Input::Connected => server.on_connected(cx, peer),
                Input::Message(message) => server.on_message(cx, peer, message),
            }
        }
    }

    fn set_wake_timer(&mut self, out: &mut Out<Self>) {
        let Some(time) = self.context.wake else { return };
        if self.wake.replace(time) != Some(time) {
            let nanos = time.saturating_sub(self.context.now).as_nanos();
            let nanos = u64::try_from(nanos).unwrap_or(WAKE_MAX).clamp(WAKE_MIN, WAKE_MAX);
            out.set_timer(Timer::Wake, Duration::nanos(nanos));
        }
    }

    /// Figures take what follows a tick and changes no disk for a heartbeat.
    fn release_actions(&mut self, follows_tick: bool, now: Instant, out: &mut Out<Self>) {
        let is_send = |action: &Action<_, _>| matches!(action, Action::Send { .. });
        let is_routine = follows_tick && self.context.actions.iter().all(is_send);
        let mut actions = self.context.actions.drain(..).peekable();
        while let Some(action) = actions.next() {
            match action {
                Action::Send { to, message } => {
                    let stamp = S::IS_ORDERED.then(|| self.sessions.stamp(to, now));
                    out.send(node_id(to), Wire::Peer { message, is_routine, stamp });
                }
                Action::Write(record) => {
                    self.written += 1;
                    let append = Append(Some(record), Vec::new());
                    // A power failure can tear only the last write, so that should be a record.
                    if actions.next_if(|next| matches!(next, Action::Sync)).is_some() {
                        self.synced = self.written;
                        out.persist(&mut self.disk, append);
                    } else if let Some(Action::StartSync { token }) =
                        actions.next_if(|next| matches!(next, Action::StartSync { .. }))
                    {
                        self.tokens.push_back(token);
                        out.persist_in_background(&mut self.disk, append);
                    } else {
                        out.persist_lazily(&mut self.disk, append);
                    }
                }
                Action::Delete { positions } => {
                    self.written += 1;
                    out.persist_lazily(&mut self.disk, Append(None, positions));
                }
                Action::StartSync { token } => {
                    self.tokens.push_back(token);
                    out.persist_in_background(&mut self.disk, Append::SYNC);
                }
                Action::Sync if self.synced == self.written => {}
                Action::Sync => {
                    self.synced = self.written;
                    out.persist(&mut self.disk, Append::SYNC);
                }
                Action::Answer { request, answer } => {
                    let (client, seq) = addressee(request);
                    out.send(client, Wire::Response(Response { seq, answer }));
                }
                Action::Note(text) => out.emit_now(Fact::Note(text)),
            }
        }
        self.disk.0.clear();
    }

    fn set_term(&mut self, term: Option<u64>, out: &mut Out<Self>) {
        let before = std::mem::replace(&mut self.term, term);
        if let Some(term) = term.filter(|term| Some(*term) != before) {
            out.emit(Fact::BecameLeader { term });
        }
    }
}

/// The timer can expire early, if the clock has begun to drift. It is then set again.
fn wake_if_due<S: Server>(server: &mut S, cx: &mut Context<S>, overdue: &mut u32) {
    let now = cx.now;
    if cx.wake.take_if(|time| *time <= now).is_none() {
        return;
    }
    server.on_wake(cx);
    *overdue = if cx.wake.is_some_and(|time| time <= now) { *overdue + 1 } else { 0 };
    assert!(
        *overdue < OVERDUE_MAX,
        "`Context::wake_at` got a time that has passed, in {OVERDUE_MAX} wake-ups in a row; \
         it takes a time of `Context::now`, not a delay"
    );
}

/// The servers are the first nodes.
pub(super) fn server_id(node: NodeId) -> u64 {
    u64::from(node.number()) + 1
}

pub(super) fn node_id(server: u64) -> NodeId {
    NodeId::new(u16::try_from(server - 1).expect("the id of a server is checked"))
}

/// Begins the place of a panic in a dependency with its crate, which is the same on each machine.
fn without_registry(message: &str) -> String {
    let in_crate = |(_, rest): (&str, &str)| Some(rest.split_once('/')?.1.to_owned());
    let place = message.split_once("/registry/src/").and_then(in_crate);
    place.map_or_else(|| message.to_owned(), |place| format!("panicked at {place}"))
}

pub(super) fn in_one_line(message: &str) -> String {
    message.split_whitespace().collect::<Vec<_>>().join(" ")
}
