//! Redis Sentinel: replaces a master that fails.
//!
//! ```text
//! every Sentinel      one Sentinel                    others
//!   |  no reply for     |                               |
//!   |  down_after:      |  is the master down?          |
//!   |  SDOWN            |------------------------------>|
//!   |                   |  quorum agrees: ODOWN         |
//!   |                   |  vote for me in epoch E       |
//!   |                   |------------------------------>|
//!   |                   |  majority and quorum: leader  |
//!   |                   |  REPLICAOF NO ONE to a replica
//!   |                   |  hello: new master, epoch E   |
//!   |                   |------------------------------>|  +switch-master
//! ```
//!
//! The election is no consensus protocol: there is no log, a vote is for one failover, and the
//! leader has no other task. Sentinels agree on the master because the configuration with the
//! greatest epoch wins.
//!
//! Source: `sentinel.c` of Redis 7.0. Names of events are those that Sentinels publish.
//!
//! # Terms
//!
//! An *instance* is a monitored master, replica or Sentinel. *SDOWN* is one Sentinel's opinion that
//! it is down; *ODOWN* means that `quorum` Sentinels share this opinion of the master. The
//! *current epoch* is the greatest one known, the *leader epoch* that of the last vote, and the
//! *configuration epoch* that of the failover which chose the master. In *TILT*, after a jump of
//! its clock, a Sentinel starts no failover and reports no master as down, but still votes.
//!
//! `emit` and `explain` only describe the run. A *mutant* is a deliberate bug: `cx.mutant(..)` is
//! false in a correct Sentinel.
//!
//! # Stages, in the order of reading
//!
//! 1. `tick`: the periodic work, which drives the other stages.
//! 2. `link`, `instance`: unanswered pings lead to SDOWN.
//! 3. `election`: ODOWN, and the votes for a leader.
//! 4. `failover`, `selection`: the leader promotes a replica, and connects the others to it.
//! 5. `hello`: the other Sentinels adopt the new configuration.
//! 6. `report`: `INFO` shows the old master when it returns, and it becomes a replica.
//!
//! # What must always hold
//!
//! - ODOWN needs the own SDOWN.
//! - A running Sentinel votes once per epoch, and saves that epoch before it replies.
//! - A replica is announced as the master only after it has reported that role.
//! - A hello message replaces a configuration only with one of a greater epoch.
//!
//! # What Redis does not guarantee
//!
//! - Acknowledged writes survive: `sen-partition-split-brain`.
//! - A failed master is replaced: `sen-no-failover` has the usual obstacles. The violation of
//!   `failed-master-replaced` names the rule that decided.
//! - Sentinels agree if their configurations have the same epoch: `sen-different-masters`. This can
//!   also happen if a second failover begins before the first leader has finished, or if two
//!   failovers by command have one epoch. `sentinels-agree` names these known limits.
//!
//! `docs/redis.md` lists what is left out.

mod administration;
mod client;
mod consistency;
mod election;
mod evidence;
mod failover;
mod hello;
mod inspection;
mod instance;
pub mod invariants;
mod known_limits;
mod link;
pub mod mutants;
mod protocol;
mod recorded;
mod report;
mod selection;
mod start;
mod tick;

pub use client::MasterConnection;
pub use failover::{Failover, Phase};
pub use instance::{Monitored, Report};
pub use link::Link;
pub use protocol::RedisSentinel;

use std::collections::BTreeSet;
use std::sync::Arc;

use sim_engine::{Event, Instant, LinkId, NodeId};

use self::link::number;
use self::mutants::{ANY_ANSWER_AGREES, IGNORE_RELAYED_CONFIG, NAME_FIRST_MASTER, NO_SCRIPT_KILL};
use super::config::RedisConfig;
use super::events::SentinelEvent;
use super::facts::Fact;
use super::message::Message;
use super::process::ProcessFact;
use super::roles::{Port, Timer};
use super::state::{Change, Command, Disk, Monitor, Query, Refusal, Reply};
use super::{Cx, EventOf, Out};

/// A Sentinel.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Sentinel {
    id: NodeId,
    /// Its settings; `None` if they are those of the system.
    pub(super) own_config: Option<Arc<RedisConfig>>,
    /// The monitored master.
    master: Monitored,
    /// Whether enough Sentinels consider the master down (ODOWN).
    is_odown: bool,
    replicas: Vec<Replica>,
    sentinels: Vec<Peer>,
    /// Peers that have returned with a new ID at a new address. Their old entries stay down.
    vanished: usize,
    /// The highest known epoch.
    current_epoch: u64,
    /// The epoch of the failover that made the master the master.
    config_epoch: u64,
    /// The last vote. Only the epoch survives a restart.
    vote: Option<NodeId>,
    leader_epoch: u64,
    failover: Failover,
    /// Since when the Sentinel decides nothing, because its clock jumped.
    tilt_since: Option<Instant>,
    /// The same on the monotonic clock, and not renewed by a further jump.
    tilt_began: Option<Instant>,
    last_tick: Instant,
    /// Clients that receive `+switch-master`.
    subscribers: BTreeSet<LinkId<Port>>,
    disk: Disk,
}

/// A replica of the master.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Replica {
    /// The instance.
    pub instance: Monitored,
    /// How far it is connected to the new master during a failover.
    pub(super) reconfiguration: Reconfiguration,
    /// Whether it has not reacted in time, so that the failover does not wait for it.
    pub(super) is_given_up: bool,
}

/// The progress of a replica towards the new master.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Reconfiguration {
    /// Nothing was sent.
    None,
    /// `REPLICAOF` was sent.
    Sent(Instant),
    /// The replica follows the new master, but its link is down.
    InProgress,
    /// It receives the stream.
    Done,
}

/// Another Sentinel, with its last answer.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Peer {
    /// The instance.
    pub instance: Monitored,
    /// Whether it considers the master down.
    pub says_down: bool,
    /// The time of its answer.
    pub answered_at: Option<Instant>,
    /// The Sentinel that it voted for, and the epoch.
    pub vote: Option<(NodeId, u64)>,
    /// Its [ID](crate::redis::state::Hello::id).
    id: u32,
}

impl Sentinel {
    /// Processes an event.
    pub fn step(&mut self, cx: &mut Cx<'_>, event: EventOf, out: &mut Out) {
        match event {
            Event::Timer(Timer::Tick) => self.on_tick(cx, out),
            Event::Received { link, message } => self.on_message(cx, link, message, out),
            Event::LinkUp(link) if link.is_dialed() => {
                if let Some(instance) = self.instance_mut(link.peer) {
                    instance.link.came_up(link, out);
                }
            }
            Event::LinkUp(link) if link.port == Port::Subscription => {
                self.subscribers.insert(link);
            }
            Event::LinkDown { link, .. } if link.is_dialed() => {
                if let Some(instance) = self.instance_mut(link.peer) {
                    instance.link.went_down(link);
                }
            }
            Event::LinkDown { link, .. } => {
                self.subscribers.remove(&link);
            }
            Event::Started => self.start(cx, out),
            Event::Admin(admin) => self.on_admin(cx, &admin, out),
            // After a restart it can then vote twice (`sentinelFlushConfig`).
            Event::DiskFailed => out.emit(ProcessFact::ConfigNotSaved.into()),
            Event::LinkUp(_)
            | Event::Timer(_)
            | Event::Message { .. }
            | Event::Command { .. }
            | Event::Synced(_) => {}
        }
    }

    fn on_message(&mut self, cx: &mut Cx<'_>, link: LinkId<Port>, message: Message, out: &mut Out) {
        match message {
            Message::Command { number, command } => {
                let reply = self.execute(cx, link.peer, &command, out);
                out.transmit(link, Message::Reply { number, reply });
            }
            Message::Reply { number, reply } => self.on_reply(cx, (link.peer, number), &reply, out),
            Message::Hello(hello) => {
                let now = cx.local_now();
                if let Some(instance) = self.instance_mut(link.peer) {
                    instance.link.on_hello(now);
                }
                if cx.mutant(IGNORE_RELAYED_CONFIG) && hello.config_epoch > self.config_epoch {
                    return;
                }
                self.on_hello(cx, &hello, out);
            }
            _ => {}
        }
    }

    /// Executes the command of a client or of another Sentinel.
    fn execute(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        command: &Command,
        out: &mut Out,
    ) -> Reply {
        match command {
            Command::Ping => Reply::Pong,
            Command::Publish(hello) => {
                self.on_hello(cx, hello, out);
                Reply::Receivers(1)
            }
            Command::Sentinel(Query::MasterAddress) if cx.mutant(NAME_FIRST_MASTER) => {
                Reply::Address(start::first_master(cx.node_list(), self.id))
            }
            Command::Sentinel(Query::MasterAddress) => {
                let master = self.current_master();
                let is_current = self.address_of(master) == cx.node_list().address(master);
                if is_current { Reply::Address(master) } else { Reply::OldAddress(master) }
            }
            Command::Sentinel(Query::IsMasterDown { master, epoch, wants_vote }) => {
                let candidate = wants_vote.then_some(from);
                self.on_is_master_down(cx, *master, (candidate, *epoch), out)
            }
            _ => Reply::Error(Refusal::UnknownCommand),
        }
    }

    fn on_reply(
        &mut self,
        cx: &mut Cx<'_>,
        (from, number): (NodeId, u64),
        reply: &Reply,
        out: &mut Out,
    ) {
        let now = cx.local_now();
        let Some(instance) = self.instance_mut(from) else { return };
        if number == number::PING {
            if matches!(reply, Reply::Error(Refusal::Busy)) && cx.mutant(NO_SCRIPT_KILL) {
                instance.is_kill_sent = instance.is_down();
            }
            instance.on_ping_reply(now, cx.config().sentinel.down_after, reply, out);
        }
        instance.link.on_reply(now, number, reply);
        match reply {
            Reply::Info(info) if number == number::INFO => self.on_info(cx, from, info, out),
            Reply::MasterDown { vote, .. } if cx.mutant(ANY_ANSWER_AGREES) => {
                self.on_master_down_reply(now, from, (true, *vote), out);
            }
            Reply::MasterDown { is_down, vote } => {
                self.on_master_down_reply(now, from, (*is_down, *vote), out);
            }
            _ => {}
        }
    }

    fn instance_mut(&mut self, node: NodeId) -> Option<&mut Monitored> {
        let replicas = self.replicas.iter_mut().map(|replica| &mut replica.instance);
        let sentinels = self.sentinels.iter_mut().map(|peer| &mut peer.instance);
        let mut all = std::iter::once(&mut self.master).chain(replicas).chain(sentinels);
        all.find(|instance| instance.node == node)
    }

    fn instances(&self) -> impl Iterator<Item = &Monitored> {
        let replicas = self.replicas.iter().map(|replica| &replica.instance);
        let sentinels = self.sentinels.iter().map(|peer| &peer.instance);
        std::iter::once(&self.master).chain(replicas).chain(sentinels)
    }

    /// The address that this Sentinel has for an instance.
    fn address_of(&self, node: NodeId) -> u32 {
        self.instances().find(|known| known.node == node).map_or(0, |known| known.link.address)
    }

    /// Writes the configuration to disk. Everything after it waits until that is done.
    fn save(&mut self, out: &mut Out) {
        let master = self.current_master();
        let servers = self.replicas.iter().map(|replica| replica.instance.node);
        let addresses = self.instances().map(|instance| (instance.node, instance.link.address));
        let ids = self.sentinels.iter().map(|peer| (peer.instance.node, peer.id));
        let monitor = Monitor {
            ids: ids.filter(|(_, id)| *id > 0).collect(),
            vanished: self.vanished,
            addresses: addresses.filter(|(_, address)| *address > 0).collect(),
            master,
            config_epoch: self.config_epoch,
            leader_epoch: self.leader_epoch,
            current_epoch: self.current_epoch,
            replicas: servers.chain([self.master.node]).filter(|node| *node != master).collect(),
            sentinels: self.sentinels.iter().map(|peer| peer.instance.node).collect(),
        };
        out.persist(&mut self.disk, Change::Monitor(monitor));
    }

    /// Adopts a greater epoch.
    fn raise_epoch(&mut self, epoch: u64, out: &mut Out) {
        if epoch > self.current_epoch {
            self.current_epoch = epoch;
            self.save(out);
            out.emit(Fact::Sentinel(SentinelEvent::NewEpoch { epoch }));
        }
    }
}
