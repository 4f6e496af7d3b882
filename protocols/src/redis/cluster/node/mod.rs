//! A node of a cluster: a server, and its view of all other nodes.
//!
//! # Terms
//!
//! The *table* (`conf()`, the file `nodes.conf`) has the roles, slots and epochs of all known
//! nodes. Its `size` is the number of masters with slots, to which each majority refers. A *shard*
//! is a master with its replicas. Its *claim* is its slots with their configuration epoch. The
//! *bus* carries the messages between nodes. *PFAIL* is the suspicion of this node, a *report* that
//! of another master, and *FAIL* that of a majority.
//!
//! `emit` and `explain` only describe the run. A *mutant* is a deliberate bug: `cx.mutant(..)` is
//! false in a correct node.
//!
//! # Stages, in the order of reading
//!
//! 1. `commands`: a node serves the keys of its slots, and redirects all others.
//! 2. `pings`, `bus`, `gossip`: nodes exchange claims and suspicions, driven by `Member::on_tick`.
//! 3. `failure`: silence leads to PFAIL, and reports to FAIL.
//! 4. `health`: a node stops serving in a minority, or if a slot lacks its master.
//! 5. `election`: a replica collects votes, and claims the slots in a new epoch.
//! 6. `ownership`: the other nodes adopt that claim, and the old master becomes a replica.
//!
//! `migration`, `manual` and `orphans` move slots and roles without an automatic failover.
//!
//! # What must always hold
//!
//! - Each step saves its changes of the table, before the messages that rely on them.
//! - A master votes once per epoch.
//! - A claim replaces another one only with a greater epoch.
//! - A peer never has both PFAIL and FAIL, and a node never suspects itself.
//!
//! `consistency` asserts the rules of one node, and `cluster::invariants` checks the whole.

mod administration;
mod bus;
mod commands;
mod consistency;
mod election;
mod failure;
mod gossip;
mod health;
mod identity;
mod inspection;
mod manual;
mod migration;
mod orphans;
mod ownership;
mod pings;
mod start;
mod suspicions;

pub(super) use bus::header_of;
pub(super) use commands::{CROSS_SLOT, NOT_SERVED, Prefix, TRY_AGAIN};
pub(super) use health::Health;
pub(super) use migration::ONLY_MASTERS;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use sim_engine::{Duration, Event, Instant, NodeId, Ticket, VecMap};

use self::commands::Request;
use self::election::Election;
use self::gossip::Pongs;
use self::inspection::LedSlots;
use self::manual::Manual;
use self::migration::Transfer;
use self::pings::{Handshake, Link, Ping};
use self::suspicions::Reports;
use super::facts::ClusterFact;
use crate::redis::admin::Admin;
use crate::redis::message::Message;
use crate::redis::process::ProcessFact;
use crate::redis::roles::{Port, Timer};
use crate::redis::server::{Caller, LinkState, MasterLink, Server, Turn};
use crate::redis::state::cluster::{Claim, Edit, Identity, NodesConf, SlotMap, Slots};
use crate::redis::state::{Change, Disk};
use crate::redis::{Cx, EventOf, Out};

/// The period of `clusterCron`. The work of the process adds up to 2 ms.
pub(super) const TICK: Duration = Duration::millis(100);
/// The greatest number of servers whose bus consists of links.
const SMALL: u32 = 40;

/// A node of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Member {
    id: NodeId,
    pub(in crate::redis) server: Server,
    disk: Disk,
    /// Whether `nodes.conf` has changes that are not yet written.
    is_edited: bool,
    /// The claim in the headers of this node; derived from `nodes.conf`.
    claim: Claim,
    /// Derived from `nodes.conf` when that is saved.
    led: LedSlots,
    /// The known nodes, with this one.
    nodes: Vec<NodeId>,
    /// The number of servers in the run.
    servers: u32,
    ticks: u64,
    links: VecMap<NodeId, Link>,
    handshakes: VecMap<NodeId, Handshake>,
    pings: VecMap<NodeId, Ping>,
    pongs: Pongs,
    pub(super) pfail: BTreeSet<NodeId>,
    /// The nodes with FAIL, and since when.
    pub(super) fail: BTreeMap<NodeId, Instant>,
    reports: Reports,
    /// The slots that their owners no longer claim.
    unclaimed: SlotMap,
    /// `None` after a change of slots or flags, until the end of the step.
    pub(super) health: Option<Health>,
    /// `cluster_state`.
    pub(super) is_ok: bool,
    /// A master refuses commands until both times: after its start, and after a time in a minority.
    start_ends_at: Instant,
    rejoins_at: Instant,
    /// The offsets of the other replicas of the same master.
    offsets: VecMap<NodeId, u64>,
    /// `repl_down_since`: when this replica last lost the stream of a master. `None` if it has
    /// had none since it started or was a master.
    stream_lost_at: Option<Instant>,
    election: Election,
    /// The last vote for a replica of each master.
    voted_at: VecMap<NodeId, Instant>,
    manual: Option<Manual>,
    /// The masters without replicas, and since when.
    orphans: VecMap<NodeId, Instant>,
    transfer: Option<Transfer>,
    /// The commands that wait for the end of a `MIGRATE` or of a manual failover.
    blocked: VecDeque<Request>,
    /// The mutant `sticky-asking`: the last client that sent `ASKING`.
    asking: Option<NodeId>,
    /// The last write of `nodes.conf`, until it is on disk.
    unsynced: Option<Ticket>,
    /// Whether the process has started again without `nodes.conf`.
    has_lost_table: bool,
    /// The nodes that have connected while this one loads its keys.
    unanswered: BTreeSet<NodeId>,
    /// The IDs that gossip must not add, and until when.
    banned: VecMap<(NodeId, u32), Instant>,
}

impl Member {
    /// Processes an event.
    pub fn step(&mut self, cx: &mut Cx<'_>, event: EventOf, out: &mut Out) {
        let was_replicating = self.is_replicating();
        let was_starting = matches!(event, Event::Started) || self.server.is_starting();
        let is_held = self.is_stuck_in_migration(cx);
        let turn = if self.transfer.is_some() && is_of_transfer(&event) {
            Turn::Process(event)
        } else {
            self.server.turn(cx, event, is_held, out)
        };
        match turn {
            Turn::Process(event) => self.process(cx, event, out),
            Turn::Complete(ref admin @ Admin::Slow { ref command, .. }) => {
                self.on_request(cx, Request::Admin(admin.without_delay(command)), out);
            }
            Turn::Complete(admin) => self.server.complete(cx, &admin, out),
            Turn::Wait => return,
        }
        if was_starting && !self.server.is_starting() {
            self.finish_start(cx, out);
        }
        if was_replicating && !self.is_replicating() && !self.is_master() {
            self.stream_lost_at = Some(cx.local_now());
        }
        self.continue_manual_failover(cx, out);
        self.update_state(cx, out);
        self.server.is_paused_by_cluster = self.is_paused();
        self.unblock(cx, out);
        self.server.end_step(cx, out);
        self.save(out);
    }

    fn process(&mut self, cx: &mut Cx<'_>, event: EventOf, out: &mut Out) {
        let is_starting = self.server.is_starting();
        match event {
            Event::Message { .. } if is_starting => {}
            Event::LinkUp(link) | Event::Received { link, .. }
                if link.port == Port::Bus && is_starting =>
            {
                self.unanswered.insert(link.peer);
            }
            Event::Message { from, message } => self.on_bus(cx, from, &message, out),
            Event::Received { link, message } if link.port == Port::Bus => {
                self.on_bus(cx, link.peer, &message, out);
            }
            Event::Received { link, message: Message::Command { number, command } } => {
                self.on_request(cx, Request::Client(Caller { link, number }, command), out);
            }
            Event::Admin(admin) => self.on_request(cx, Request::Admin(admin), out),
            Event::Timer(Timer::Tick) => self.on_tick(cx, out),
            Event::LinkUp(link) if link.port == Port::Bus => self.on_link_up(cx, link, out),
            Event::LinkDown { link, .. } if link.port == Port::Bus => self.on_link_down(link),
            _ if is_of_transfer(&event) => self.on_transfer(cx, event, out),
            Event::Synced(ticket) if self.unsynced == Some(ticket) => self.unsynced = None,
            // Redis exits if it cannot write `nodes.conf`.
            Event::DiskFailed if self.unsynced.is_some() => {
                out.emit_now(ProcessFact::DiskErrorExit { file: "nodes.conf" }.into());
                out.halt();
            }
            Event::Started => self.start(cx, out),
            _ => self.server.process(cx, event, out),
        }
    }

    /// Returns `true` if the node receives the stream of a master, or loads its snapshot.
    fn is_replicating(&self) -> bool {
        let state = self.server.master().map(MasterLink::state);
        matches!(state, Some(LinkState::Connected | LinkState::Loading(_)))
    }

    /// Does the periodic work: pings, the detection of failures, and elections (`clusterCron`).
    fn on_tick(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        out.set_timer_between(Timer::Tick, TICK, TICK + Duration::millis(2));
        if self.server.skips_periodic_work() {
            return;
        }
        self.assert_consistent(cx);
        self.ticks += 1;

        self.keep_links(cx, out);
        self.send_pings(cx, out);
        self.detect_failures(cx, out);
        self.run_election(cx, out);
        self.migrate_to_orphan(cx, out);
    }

    pub(in crate::redis) const fn conf(&self) -> &NodesConf {
        &self.disk.nodes
    }

    /// Changes the table in memory. [`save`](Self::save) must precede the effects that rely on it.
    fn edit(&mut self, edit: &Edit) {
        if let Edit::Assign(slots, _) = edit {
            self.unclaimed.assign(slots, None);
        }
        let is_layout = matches!(edit, Edit::Assign(..) | Edit::Role(..) | Edit::ConfigEpoch(..));
        self.disk.nodes.apply(edit);
        self.is_edited = true;
        if is_layout {
            (self.claim, self.health) = (self.conf().claim(self.id), None);
        }
    }

    /// Writes `nodes.conf` as a whole (`clusterSaveConfig`), so that no crash leaves half of a
    /// change. Later messages wait until it is on disk.
    fn save(&mut self, out: &mut Out) {
        if std::mem::take(&mut self.is_edited) {
            self.led = LedSlots::of(self.id, &self.claim, self.conf());
            let file = Box::new(self.conf().clone());
            let change = Change::Nodes(Edit::Create(file));
            self.unsynced = Some(out.persist_with_ticket(&mut self.disk, change));
        }
    }

    pub(super) fn master(&self) -> Option<NodeId> {
        self.conf().master(self.id)
    }

    /// The master of this node, or the node itself.
    pub(super) const fn shard(&self) -> NodeId {
        self.claim.owner
    }

    /// The slots of [`shard`](Self::shard).
    pub(super) const fn shard_slots(&self) -> &Slots {
        &self.claim.slots
    }

    pub(super) fn is_master(&self) -> bool {
        self.master().is_none()
    }

    /// Returns `true` if commands or events wait for their turn.
    pub(super) fn has_backlog(&self) -> bool {
        !self.blocked.is_empty() || self.server.defers_events()
    }

    fn peers(&self) -> Vec<NodeId> {
        self.nodes.iter().copied().filter(|node| *node != self.id).collect()
    }

    fn replicas_of(&self, master: NodeId) -> impl Iterator<Item = NodeId> {
        self.nodes.iter().copied().filter(move |node| self.conf().master(*node) == Some(master))
    }

    pub(in crate::redis::cluster) const fn is_small(&self) -> bool {
        self.servers <= SMALL
    }

    fn random_node(&self, cx: &mut Cx<'_>) -> NodeId {
        self.nodes[usize::try_from(cx.choose(count(&self.nodes).into())).unwrap_or(0)]
    }

    fn add_node(&mut self, node: NodeId, identity: Identity, out: &mut Out) {
        assert!(!self.conf().knows(node), "the table has one line for each node");
        self.edit(&Edit::Role(node, None));
        self.edit(&Edit::Identity(node, identity));
        self.nodes.push(node);
        self.pongs.set(node, 0);
        self.save(out);
        ClusterFact::NodeKnown { peer: node }.emit(out);
    }
}

/// Returns `true` for the events of the connection that `MIGRATE` has opened.
fn is_of_transfer(event: &EventOf) -> bool {
    match event {
        Event::LinkUp(link) | Event::LinkDown { link, .. } | Event::Received { link, .. } => {
            link.port == Port::Migration && link.is_dialed()
        }
        _ => matches!(event, Event::Timer(Timer::GiveUp)),
    }
}

fn node_timeout(cx: &Cx<'_>) -> Duration {
    cx.config().cluster.node_timeout
}

pub(super) fn count(items: impl IntoIterator) -> u32 {
    u32::try_from(items.into_iter().count()).unwrap_or(u32::MAX)
}
