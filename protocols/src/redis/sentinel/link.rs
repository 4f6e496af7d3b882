//! The connections of a Sentinel to one instance, and their periodic commands.

use std::sync::Arc;

use sim_engine::{Duration, Instant, LinkId, NodeId};

use super::instance::Tick;
use crate::kit::Connection;
use crate::redis::Out;
use crate::redis::message::Message;
use crate::redis::process::ProcessFact;
use crate::redis::roles::Port;
use crate::redis::state::{Command, Refusal, Reply};

const PING_PERIOD: Duration = Duration::secs(1);
const HELLO_PERIOD: Duration = Duration::secs(2);
const RECONNECT_PERIOD: Duration = Duration::secs(1);
/// The minimum age of a connection that is closed because it is silent.
const MIN_AGE: Duration = Duration::secs(15);
/// The maximum age of the last valid reply of a replica that is promoted.
const REPLY_AGE: Duration = Duration::secs(5);
/// Without replies, no more commands are sent after this number.
pub(super) const PENDING_MAX: u32 = 100;

/// The numbers of commands on a connection. A reply has the number of its command.
pub(super) mod number {
    pub(in crate::redis::sentinel) const PING: u64 = 1;
    pub(in crate::redis::sentinel) const INFO: u64 = 2;
    pub(in crate::redis::sentinel) const HELLO: u64 = 3;
    pub(in crate::redis::sentinel) const IS_MASTER_DOWN: u64 = 4;
    pub(in crate::redis::sentinel) const REPLICA_OF: u64 = 5;
    pub(in crate::redis::sentinel) const SCRIPT_KILL: u64 = 6;
}

/// The connections to one instance.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Link {
    node: NodeId,
    /// The [address](sim_engine::NodeList::address) that the Sentinel dials.
    pub(super) address: u32,
    /// Whether it was reported that no node listens there.
    is_known_old: bool,
    commands: Option<Open>,
    /// The subscription to `__sentinel__:hello`. Sentinels have none.
    subscription: Option<Open>,
    subscribes: bool,
    pub(super) last_attempt: Option<Instant>,
    /// The number of commands without a reply.
    pending: u32,
    /// When the first ping without a reply was sent. Survives a reconnect.
    unanswered_since: Option<Instant>,
    last_ping: Option<Instant>,
    /// The last valid reply to a ping.
    available_at: Instant,
    /// The last reply to a ping.
    replied_at: Instant,
    /// The last successful publication; `None` publishes at the next tick.
    published_at: Option<Instant>,
    /// The last message on the subscription.
    heard_at: Instant,
}

/// A connection that was dialed.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Open {
    connection: Connection<Port, Message>,
    since: Instant,
}

impl Open {
    fn dial(node: NodeId, port: Port, now: Instant, out: &mut Out) -> Self {
        let mut connection = Connection::new(node, port);
        connection.dial(out);
        Self { connection, since: now }
    }
}

impl Link {
    pub(super) const fn new(node: NodeId, address: u32, subscribes: bool, now: Instant) -> Self {
        Self {
            node,
            address,
            is_known_old: false,
            commands: None,
            subscription: None,
            subscribes,
            last_attempt: None,
            pending: 0,
            // An instance that never accepts a connection must become SDOWN, too.
            unanswered_since: Some(now),
            last_ping: None,
            available_at: now,
            replied_at: now,
            published_at: Some(now),
            heard_at: now,
        }
    }

    /// The number of commands without a reply on the present connection.
    pub(super) fn pending(&self) -> u64 {
        self.pending.into()
    }

    /// Returns `true` if all connections are open, or being opened.
    pub fn is_connected(&self) -> bool {
        self.commands.is_some() && (self.subscription.is_some() || !self.subscribes)
    }

    /// Returns `true` if the instance was connected before this tick, and has replied to a ping in
    /// the last 5 s.
    pub fn is_available(&self, now: Instant) -> bool {
        let is_new =
            [&self.commands, &self.subscription].into_iter().flatten().any(|it| it.since == now);
        self.is_connected() && !is_new && now.since(self.available_at) <= REPLY_AGE
    }

    /// Returns `true` if only the pause between attempts has kept the Sentinel from connecting.
    pub(super) const fn awaits_first_attempt(&self) -> bool {
        self.last_ping.is_none() && !self.is_known_old
    }

    /// Returns `true` if the connections work, and neither a ping nor a hello message is due.
    #[inline]
    pub(super) fn is_idle(&self, tick: &Tick<'_>) -> bool {
        self.is_connected()
            && self.unanswered_since.is_none()
            && self.unanswered_for(tick.now) <= tick.config.down_after.min(PING_PERIOD)
            && !self.is_hello_due(tick.now)
            && !self.misses_hellos(tick.now)
    }

    fn is_hello_due(&self, now: Instant) -> bool {
        self.published_at.is_none_or(|at| now.since(at) > HELLO_PERIOD)
    }

    /// The own hello messages return on the subscription, so a working one is never silent.
    fn misses_hellos(&self, now: Instant) -> bool {
        self.subscribes && now.since(self.heard_at) > HELLO_PERIOD.times(3)
    }

    /// Opens missing connections, at most once a second.
    pub(super) fn reconnect(&mut self, tick: &Tick<'_>, out: &mut Out) {
        let now = tick.now;
        let is_early = self.last_attempt.is_some_and(|last| now.since(last) < RECONNECT_PERIOD);
        if self.is_connected() || is_early {
            return;
        }
        self.last_attempt = Some(now);
        if self.address != tick.node_list.address(self.node) {
            if !std::mem::replace(&mut self.is_known_old, true) {
                out.emit(ProcessFact::OldAddress { peer: self.node }.into());
            }
            return;
        }
        if self.commands.is_none() {
            self.commands = Some(Open::dial(self.node, Port::Commands, now, out));
            self.pending = 0;
            self.ping(now, out);
        }
        if self.subscribes && self.subscription.is_none() {
            self.subscription = Some(Open::dial(self.node, Port::Subscription, now, out));
            self.heard_at = now;
        }
    }

    /// Includes the time before the first ping without a reply.
    pub(super) fn unanswered_for(&self, now: Instant) -> Duration {
        now.since(self.replied_at)
    }

    /// Sends the commands that are due.
    pub(super) fn send_periodic(&mut self, tick: &Tick<'_>, is_info_due: bool, out: &mut Out) {
        let now = tick.now;
        if !self.is_connected() || self.pending >= PENDING_MAX {
            return;
        }
        if is_info_due {
            self.send(number::INFO, Command::Info, out);
        }
        let period = tick.config.down_after.min(PING_PERIOD);
        let half = Duration::nanos(period.as_nanos() / 2);
        if now.since(self.replied_at) > period
            && self.last_ping.is_none_or(|last| now.since(last) > half)
        {
            self.ping(now, out);
        }
        if self.is_hello_due(now) {
            self.send(number::HELLO, Command::Publish(Arc::new(tick.hello)), out);
        }
    }

    pub(super) fn send(&mut self, number: u64, command: Command, out: &mut Out) {
        if let Some(open) = &mut self.commands {
            open.connection.send(Message::Command { number, command }, out);
            self.pending += 1;
        }
    }

    fn ping(&mut self, now: Instant, out: &mut Out) {
        self.send(number::PING, Command::Ping, out);
        self.last_ping = Some(now);
        // A later ping must not restart the silence (`sentinelSendPing`).
        self.unanswered_since.get_or_insert(now);
    }

    /// Publishes the configuration at the next tick.
    pub(super) const fn publish_soon(&mut self) {
        self.published_at = None;
    }

    /// Notes a reply. A server that loads its data or has lost its master counts as available.
    pub(super) fn on_reply(&mut self, now: Instant, number: u64, reply: &Reply) {
        self.pending = self.pending.saturating_sub(1);
        match number {
            number::PING => {
                self.replied_at = now;
                let is_valid = matches!(
                    reply,
                    Reply::Pong | Reply::Error(Refusal::Loading | Refusal::MasterDown)
                );
                if is_valid {
                    self.available_at = now;
                    self.unanswered_since = None;
                }
            }
            number::HELLO if !matches!(reply, Reply::Error(_)) => self.published_at = Some(now),
            _ => {}
        }
    }

    pub(super) const fn on_hello(&mut self, now: Instant) {
        self.heard_at = now;
    }

    pub(super) fn came_up(&mut self, link: LinkId<Port>, out: &mut Out) {
        for open in [&mut self.commands, &mut self.subscription].into_iter().flatten() {
            open.connection.came_up(link, out);
        }
    }

    pub(super) fn went_down(&mut self, link: LinkId<Port>) {
        match link.port {
            Port::Commands => {
                self.commands = None;
                self.pending = 0;
            }
            Port::Subscription => self.subscription = None,
            Port::Replication | Port::Bus | Port::Migration => {}
        }
    }

    /// For how long the instance has sent no valid reply.
    pub(super) fn silent_for(&self, now: Instant) -> Duration {
        match self.unanswered_since {
            Some(since) => now.since(since),
            None if !self.is_connected() => now.since(self.available_at),
            None => Duration::ZERO,
        }
    }

    /// Closes connections that are old and silent, so that they are opened again.
    pub(super) fn close_silent(&mut self, now: Instant, down_after: Duration, out: &mut Out) {
        let half = Duration::nanos(down_after.as_nanos() / 2);
        let is_old =
            |open: &Option<Open>| open.as_ref().is_some_and(|open| now.since(open.since) > MIN_AGE);
        let is_silent = self.unanswered_since.is_some_and(|since| now.since(since) > half);
        if is_old(&self.commands) && is_silent && now.since(self.replied_at) > half {
            self.commands = None;
            self.pending = 0;
            out.close(LinkId::dialed(self.node, Port::Commands));
        }
        if is_old(&self.subscription) && self.misses_hellos(now) {
            self.subscription = None;
            out.close(LinkId::dialed(self.node, Port::Subscription));
        }
    }

    /// Closes all connections.
    pub(super) fn close(&mut self, out: &mut Out) {
        for (open, port) in
            [(&mut self.commands, Port::Commands), (&mut self.subscription, Port::Subscription)]
        {
            if open.take().is_some() {
                out.close(LinkId::dialed(self.node, port));
            }
        }
    }
}
