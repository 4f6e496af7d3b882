//! The start of a node, with the table on its disk.

use std::collections::{BTreeSet, VecDeque};

use sim_engine::{Duration, Event, Instant, LinkId, VecMap};

use super::election::Election;
use super::gossip::Pongs;
use super::identity::new_id;
use super::inspection::LedSlots;
use super::suspicions::Reports;
use super::{Member, TICK, count};
use crate::redis::cluster::layout;
use crate::redis::cluster::mutants::{FORGET_VOTE, UNVERIFIED_KEYS};
use crate::redis::roles::{Port, Timer, servers};
use crate::redis::server::Server;
use crate::redis::state::Disk;
use crate::redis::state::cluster::{Edit, Identity, NodesConf, SlotMap};
use crate::redis::{Cx, Out};

/// The time for which a master refuses commands after its start.
pub(super) const WRITABLE_DELAY: Duration = Duration::secs(2);

/// The line of a replica has the epoch of its master, so `clusterLoadConfig` does not read it.
fn forget_epochs_of_replicas(conf: &mut NodesConf) {
    let replicas: Vec<_> = conf.nodes().filter(|node| conf.master(*node).is_some()).collect();
    for replica in replicas {
        conf.apply(&Edit::ConfigEpoch(replica, 0));
    }
}

impl Member {
    /// Creates a node from its disk. At the first start it is part of a running cluster, unless it
    /// joins later. After the loss of its disk it is a new node.
    pub fn boot(cx: &Cx<'_>, disk: &Disk) -> Self {
        let id = cx.id();
        let is_first = cx.incarnation() == 0;
        let mut conf =
            if disk.nodes.exists() || !is_first { disk.nodes.clone() } else { layout::initial(cx) };
        let is_member = conf.exists() && conf.knows(id);
        let is_running = is_member && is_first;
        if !is_member {
            conf = NodesConf::new(cx.node_list().len());
            conf.apply(&Edit::Role(id, None));
        }
        if !is_first {
            forget_epochs_of_replicas(&mut conf);
        }
        if cx.mutant(FORGET_VOTE) {
            conf.last_vote_epoch = 0;
        }
        let master = conf.master(id);
        let data = Disk {
            replica_of: Some(master),
            master_address: master.and_then(|node| conf.identity(node).address).unwrap_or(0),
            nodes: NodesConf::default(),
            ..disk.clone()
        };
        let claim = conf.claim(id);
        let failed = disk.failed.iter().filter(|node| conf.knows(**node));
        Self {
            id,
            server: Server::boot(cx, &data),
            is_edited: true,
            led: LedSlots::of(id, &claim, &conf),
            claim,
            nodes: conf.nodes().collect(),
            servers: count(servers(cx.node_list())),
            ticks: 0,
            links: VecMap::new(),
            handshakes: VecMap::new(),
            pings: VecMap::new(),
            pongs: Pongs::new(cx, &conf),
            pfail: BTreeSet::new(),
            fail: failed.map(|node| (*node, cx.monotonic())).collect(),
            reports: Reports::default(),
            unclaimed: SlotMap::default(),
            health: None,
            is_ok: is_running,
            start_ends_at: cx.monotonic()
                + if is_running { Duration::ZERO } else { WRITABLE_DELAY },
            rejoins_at: Instant::ZERO,
            offsets: VecMap::new(),
            stream_lost_at: None,
            election: Election::default(),
            voted_at: VecMap::new(),
            manual: None,
            orphans: VecMap::new(),
            transfer: None,
            blocked: VecDeque::new(),
            asking: None,
            unsynced: None,
            has_lost_table: !is_member && !is_first,
            unanswered: BTreeSet::new(),
            banned: VecMap::new(),
            disk: Disk { nodes: conf, ..Disk::default() },
        }
    }

    pub(super) fn start(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        if self.has_lost_table {
            self.edit(&Edit::Identity(self.id, Identity { id: new_id(cx), ..Identity::default() }));
        }
        self.save(out);
        self.server.process(cx, Event::Started, out);
        if cx.incarnation() == 0 {
            self.ticks = cx.choose(10);
            out.set_timer_between(Timer::Tick, Duration::millis(1), TICK);
        } else {
            out.set_timer(Timer::Tick, Duration::millis(1));
            // Each new link would carry a ping.
            if !self.is_small() {
                for peer in self.peers() {
                    self.ping(cx, peer, out);
                }
            }
        }
    }

    /// The keys are loaded. The node has read nothing from the bus so far, so the others connect
    /// again.
    pub(super) fn finish_start(&mut self, cx: &Cx<'_>, out: &mut Out) {
        for peer in std::mem::take(&mut self.unanswered) {
            out.close(LinkId::accepted(peer, Port::Bus));
        }
        if !self.is_ok {
            self.start_ends_at = cx.monotonic() + WRITABLE_DELAY;
            self.rejoins_at = Instant::ZERO;
        }
        if !cx.mutant(UNVERIFIED_KEYS) {
            self.verify_slots(out);
        }
    }
}
