//! The servers of the lock, and the store that it guards.

mod database;
mod keys;
pub(super) mod store;

use sim_engine::{Duration, Event, Instant, Meaning, Node, NodeId, RoleClass, Row, Standing, Tone};

use self::keys::RedisHost;
use super::durable::{Disk, LockRow};
use super::message::znode;
use super::mutants::SHORT_SESSION;
use super::roles::{LockRole, hue};
use super::state::StoredKey;
use super::{Cx, LockNode, Out, Zookeeper};
use crate::embedded::Embedded;
use crate::redis::Instance;
use crate::term::Term;
use crate::zab::{self, Path, Tree, ZabNode};

/// A node of the system that stores the lock.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server {
    system: System,
    /// The color of the owner; 0 if the lock is free.
    hue: u64,
    /// The time to live that the key or the row got last.
    ttl: Option<Term>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum System {
    Database(Box<Disk>),
    Redis(RedisHost),
    Zookeeper(Embedded<ZabNode>),
}

impl Server {
    pub(super) fn boot(cx: &Cx<'_>, disk: &Disk) -> Self {
        let system = match cx.node_spec().role {
            LockRole::Database {} => System::Database(Box::new(disk.clone())),
            LockRole::Zookeeper {} => System::Zookeeper(boot_zookeeper(cx, disk)),
            _ => System::Redis(RedisHost::boot(cx, disk)),
        };
        Self { system, hue: 0, ttl: None }
    }

    pub(super) fn step(&mut self, cx: &mut Cx<'_>, event: Event<LockNode>, out: &mut Out) {
        match &mut self.system {
            System::Database(disk) => database::step(disk, cx, &event, out),
            System::Redis(host) => host.step(cx, event, out),
            System::Zookeeper(server) => {
                if let Some(mut event) = Zookeeper::event(event) {
                    if cx.mutant(SHORT_SESSION) {
                        shorten_session(&mut event);
                    }
                    server.step(&Zookeeper, cx, &cx.config().zookeeper, event, out);
                }
            }
        }
        let lock = self.lock();
        self.hue = lock.map_or(0, |(owner, _)| hue(cx.node_list(), owner));
        let expires = lock.and_then(|(_, expires)| expires);
        if expires != self.ttl.map(Term::until) {
            // Redis counts from the last whole millisecond.
            let left = |at: Instant| at.since(cx.local_now()).as_nanos().div_ceil(1_000_000);
            self.ttl = expires.map(|at| Term::ending(at, Duration::millis(left(at))));
        }
    }

    pub(super) fn reread(&mut self, disk: &Disk) {
        if let System::Zookeeper(server) = &mut self.system {
            server.node.reread(&disk.zookeeper);
        }
    }

    /// The owner of the lock at this server, and the time of day at which it expires.
    pub(super) fn lock(&self) -> Option<(NodeId, Option<Instant>)> {
        let of_key = self.key().map(|key| (key.client, key.expires));
        of_key.or_else(|| self.queue().next().map(|(_, owner)| (owner, None)))
    }

    pub(super) fn key(&self) -> Option<StoredKey> {
        match &self.system {
            System::Database(disk) => disk.row.map(LockRow::key),
            System::Redis(host) => host.key(),
            System::Zookeeper(_) => None,
        }
    }

    pub(super) fn row_id(&self) -> Option<u64> {
        if let System::Database(disk) = &self.system { disk.row.map(|row| row.id) } else { None }
    }

    /// The embedded Redis server or Sentinel.
    pub(super) fn redis(&self) -> Option<&Instance> {
        if let System::Redis(host) = &self.system { host.instance() } else { None }
    }

    /// The embedded ZooKeeper server.
    pub(super) fn zookeeper(&self) -> Option<&zab::Server> {
        if let System::Zookeeper(server) = &self.system { server.node.server() } else { None }
    }

    /// The tree of a ZooKeeper server that serves clients.
    pub(super) fn tree(&self) -> Option<&Tree> {
        self.zookeeper()?.served_tree()
    }

    /// The znodes of the lock with their clients, the lowest first.
    pub(super) fn queue(&self) -> impl Iterator<Item = (Path, NodeId)> {
        let znodes = self.tree().into_iter().flat_map(Tree::ephemerals);
        znodes.map(|(path, session)| (*path, session.client))
    }

    /// Only a client leads, so that `leader` selects the holder. Only a lock is drawn as a bar.
    pub(super) fn standing(&self) -> Standing {
        let (role, class) = match self.redis() {
            Some(Instance::Sentinel(_)) => ("sentinel", RoleClass::Client),
            _ if self.hue == 0 => ("free", RoleClass::Client),
            _ => ("locked", RoleClass::Follower),
        };
        Standing { role, class, leads: false, epoch: self.hue }
    }

    /// An expired key or row is removed only by the next command, but no longer counts.
    pub(super) fn meanings(&self) -> Vec<Meaning> {
        let Some(key) = self.key() else { return Vec::new() };
        let ttl = self.ttl.map(|ttl| ttl.by_time_of_day("TTL", Some(key.client)));
        vec![ttl.unwrap_or(Term::endless("no TTL", key.client)), Meaning::EndsWithTerm]
    }

    pub(super) fn rows(&self) -> Vec<Row> {
        let Some((owner, expires)) = self.lock() else { return vec![Row::plain("owner", "–")] };
        let detail = if self.tree().is_some() {
            let znodes: Vec<_> = self.queue().map(|(path, _)| znode(&path)).collect();
            Row::plain("znodes", znodes.join(" "))
        } else {
            let time = expires.map(|at| format!("at {} ms", at.since(Instant::ZERO).as_millis()));
            Row::plain("expires", time.as_deref().unwrap_or("never"))
        };
        vec![Row { tone: Tone::Settled(self.hue), ..Row::of_node("owner", owner, "") }, detail]
    }
}

/// Starts a server or a client of ZooKeeper.
pub(super) fn boot_zookeeper(cx: &Cx<'_>, disk: &Disk) -> Embedded<ZabNode> {
    Embedded::boot(cx, &cx.config().zookeeper, LockRole::in_zookeeper, &disk.zookeeper)
}

fn shorten_session(event: &mut Event<ZabNode>) {
    if let Event::Received { message: zab::Message::Connect { timeout, .. }, .. } = event {
        *timeout = Duration::nanos(timeout.as_nanos() * 2 / 5);
    }
}
