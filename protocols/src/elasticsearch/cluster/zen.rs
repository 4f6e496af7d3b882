//! Elections before version 7.0 (`ZenDiscovery`, `ElectMasterService`). They have no terms.

use std::cmp::Reverse;

use sim_engine::{Duration, Meaning, NodeId, VecMap};

use crate::elasticsearch::config::JOIN_TIMEOUTS;
use crate::elasticsearch::disk::Change;
use crate::elasticsearch::facts::Fact;
use crate::elasticsearch::io::Io;
use crate::elasticsearch::message::{Alarm, Join, Message, Pong};
use crate::elasticsearch::mutants::IGNORE_VERSION;
use crate::elasticsearch::roles::{ElasticsearchRole, eligible_nodes, is_eligible};
use crate::elasticsearch::state::ClusterState;
use crate::kit::to_u64;

/// The number of pings to each node within `zen_ping_timeout`.
const PINGS: u64 = 3;

/// The search of a node for a master.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Zen {
    stage: Stage,
    pongs: VecMap<NodeId, Pong>,
    /// A published state. It is only in memory until its commit.
    held: Option<Box<ClusterState>>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum Stage {
    /// The node has elected itself, and waits for the others.
    #[default]
    Elected,
    Pinging {
        sent: u64,
    },
    Joining(NodeId),
}

pub(super) fn reject_joins(io: &mut Io<'_, '_>, joins: &mut VecMap<NodeId, u32>) {
    for (node, _) in std::mem::take(joins) {
        io.reply(node, Message::Rejoin);
    }
}

impl Zen {
    pub(super) fn begin_pings(&mut self, io: &mut Io<'_, '_>) {
        self.pongs.clear();
        io.out.cancel_timer(Alarm::Election);
        self.ping(io, 1);
    }

    fn ping(&mut self, io: &mut Io<'_, '_>, sent: u64) {
        self.stage = Stage::Pinging { sent };
        for node in eligible_nodes(io.nodes()) {
            io.send(node, Message::Ping);
        }
        let pause = Duration::nanos(io.config().zen_ping_timeout.as_nanos().div_ceil(PINGS));
        io.out.set_timer(Alarm::FindPeers, pause);
    }

    pub(super) fn on_pong(&mut self, from: NodeId, pong: Pong) {
        self.pongs.insert(from, pong);
    }

    pub(super) fn continue_pings(&mut self, io: &mut Io<'_, '_>, joins: &mut VecMap<NodeId, u32>) {
        let Stage::Pinging { sent } = self.stage else { return };
        if sent < PINGS {
            return self.ping(io, sent + 1);
        }
        let Some(master) = self.choose(io) else { return self.begin_pings(io) };
        let ping_timeout = io.config().zen_ping_timeout;
        if master == io.me() {
            self.stage = Stage::Elected;
            io.out.set_timer(Alarm::Election, ping_timeout.times(JOIN_TIMEOUTS / 2));
        } else {
            self.stage = Stage::Joining(master);
            reject_joins(io, joins);
            let join = Join { term: 0, incarnation: io.cx.incarnation(), vote: None };
            io.send(master, Message::Join(join));
            io.out.set_timer(Alarm::Election, ping_timeout.times(JOIN_TIMEOUTS));
        }
    }

    /// Returns a master that others report, or else the best of enough candidates.
    fn choose(&self, io: &mut Io<'_, '_>) -> Option<NodeId> {
        let masters = self.pongs.values().filter_map(|pong| pong.master);
        if let Some(master) = masters.filter(|master| *master != io.me()).min() {
            return Some(master);
        }
        let needed = io.config().zen_minimum();
        if self.pongs.len() < needed {
            let found = to_u64(self.pongs.len());
            io.emit(Fact::NotEnoughMasterNodes { found, needed: to_u64(needed) });
            io.out.explain(|| Meaning::BlockedBy {
                rule: "an election needs enough master-eligible nodes".to_owned(),
                setting: format!("discovery.zen.minimum_master_nodes {needed}"),
            });
            return None;
        }
        // A restarted node ranks last (`UNRECOVERED_CLUSTER_VERSION`). If all have restarted, the
        // real master would fetch the newest state from their disks; here its owner is elected.
        let rank = |pong: &Pong| Reverse((pong.is_recovered, pong.version));
        let best = self.pongs.iter().min_by_key(|(node, pong)| (rank(pong), **node));
        let highest_version = best?.1.version;
        let (&candidate, pong) =
            if io.mutant(IGNORE_VERSION) { self.pongs.iter().next()? } else { best? };
        io.emit(Fact::ZenSelected { candidate, version: pong.version, highest_version });
        Some(candidate)
    }

    pub(super) const fn collects_joins(&self) -> bool {
        !matches!(self.stage, Stage::Joining(_))
    }

    pub(super) fn wins(&self, io: &mut Io<'_, '_>, joins: &VecMap<NodeId, u32>) -> bool {
        let others = joins.keys().copied().filter(|node| is_eligible(io.nodes(), *node));
        let joins: Vec<NodeId> = [io.me()].into_iter().chain(others).collect();
        let wins = self.stage == Stage::Elected && joins.len() >= io.config().zen_minimum();
        if wins {
            io.emit(Fact::ZenElected { joins });
        }
        wins
    }

    /// A node has rejected a join, or its link has failed.
    pub(super) fn on_refused(&mut self, io: &mut Io<'_, '_>, peer: NodeId) {
        if self.stage == Stage::Joining(peer) {
            self.begin_pings(io);
        }
    }

    pub(super) fn hold(&mut self, state: Box<ClusterState>) {
        self.held = Some(state);
    }

    /// Stores the held state, if it has this id.
    pub(super) fn commit(&mut self, io: &mut Io<'_, '_>, id: u64) -> bool {
        let Some(state) = self.held.take_if(|state| state.id == id) else { return false };
        if io.cx.node_spec().role == (ElasticsearchRole::Data {}) {
            io.out.persist_lazily(io.disk, Change::Remember(state));
        } else {
            io.persist_if_eligible(Change::Accept(state));
        }
        true
    }
}
