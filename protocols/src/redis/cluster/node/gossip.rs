//! Gossip sections, and the times of pongs that they spread.
//!
//! A pong that another node has received saves a ping. This determines the traffic of a large
//! cluster, and most of the work of its simulation: the times are one dense array, and a section
//! is a slice of it.

use std::collections::BTreeMap;
use std::ops::Range;

use sim_engine::NodeId;

use super::{Member, SMALL, count, node_timeout};
use crate::redis::cluster::mutants::{
    COUNT_REPLICA_REPORTS, FUTURE_PONGS, IGNORE_NEW_ADDRESSES, IGNORE_NEW_NODES, NO_PFAIL_IN_GOSSIP,
};
use crate::redis::state::cluster::{Gossip, Identity, NodesConf, Packet};
use crate::redis::{Cx, Out};

/// Times are hundredths of a second.
const SECOND: u32 = 100;
/// Added to a time while a ping is pending. No gossip is newer then, and no ping is due.
const PINGED: u32 = 1 << 31;
/// The time of an unknown node, and of the node itself.
const ABSENT: u32 = u32::MAX;

/// The wall-clock time of the last pong of each node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Pongs {
    times: Vec<u32>,
    /// No time is less than this.
    oldest: u32,
}

fn hundredths(nanos: u64) -> u32 {
    u32::try_from(nanos / 10_000_000).unwrap_or(ABSENT).min(PINGED / 2)
}

pub(super) fn wall_clock(cx: &Cx<'_>) -> u32 {
    hundredths(cx.local_now().nanos())
}

/// Gossip carries whole seconds.
const fn on_wire(time: u32) -> u32 {
    (time & !PINGED) / SECOND * SECOND
}

fn indexes(run: &Range<u16>) -> Range<usize> {
    usize::from(run.start)..usize::from(run.end)
}

/// Returns the drawn nodes that a table has, in the order of the draw.
pub(super) fn drawn_keys<V>(table: &BTreeMap<NodeId, V>, drawn: &[Range<u16>]) -> Vec<NodeId> {
    let mut keys = Vec::new();
    if table.is_empty() {
        return keys;
    }
    for run in drawn {
        let first = NodeId::new(run.start);
        // A small cluster draws single nodes, and a lookup is much cheaper than a range.
        if run.len() > 1 {
            keys.extend(table.range(first..NodeId::new(run.end)).map(|(node, _)| *node));
        } else if !run.is_empty() && table.contains_key(&first) {
            keys.push(first);
        }
    }
    keys
}

impl Pongs {
    pub(super) fn new(cx: &Cx<'_>, conf: &NodesConf) -> Self {
        let is_peer = |id| conf.knows(id) && id != cx.id() && conf.identity(id).address.is_some();
        let time = |id| if is_peer(id) { wall_clock(cx) } else { ABSENT };
        Self { times: cx.node_list().ids().map(time).collect(), oldest: 0 }
    }

    pub(super) fn set(&mut self, node: NodeId, time: u32) {
        self.times[node.index()] = time;
        self.oldest = self.oldest.min(time);
    }

    pub(super) fn remove(&mut self, node: NodeId) {
        self.times[node.index()] = ABSENT;
    }

    pub(super) fn mark_pinged(&mut self, node: NodeId) {
        self.times[node.index()] |= PINGED;
    }

    /// The time, if no ping is pending.
    pub(super) fn if_idle(&self, node: NodeId) -> Option<u32> {
        Some(self.times[node.index()]).filter(|time| *time < PINGED)
    }

    /// Returns `true` if [`overdue`](Self::overdue) finds the node as soon as its pong is too old.
    pub(super) fn can_be_overdue(&self, node: NodeId) -> bool {
        self.if_idle(node).is_some_and(|time| time >= self.oldest)
    }

    /// Returns the nodes that must be pinged now.
    pub(super) fn overdue(&mut self, cx: &Cx<'_>) -> Vec<NodeId> {
        let limit = wall_clock(cx).saturating_sub(hundredths(node_timeout(cx).as_nanos() / 2));
        if self.oldest >= limit {
            return Vec::new();
        }
        let others = self.times.iter().map(|&time| if time < limit { ABSENT } else { time });
        self.oldest = others.fold(ABSENT, u32::min);
        (0..).zip(&self.times).filter(|it| *it.1 < limit).map(|(n, _)| NodeId::new(n)).collect()
    }

    /// Accepts newer times up to `limit`, except those of suspected nodes.
    fn merge(&mut self, gossip: &Gossip, limit: u32, suspected: &[NodeId]) {
        let kept: Vec<_> = suspected.iter().map(|node| (*node, self.times[node.index()])).collect();
        let mut rest = gossip.pongs.as_slice();
        let accept = |own: &mut u32, time: u32| {
            *own = (*own).max(if time <= limit { time } else { 0 });
        };
        for run in &gossip.drawn {
            // For a single node, the setup of a vectorized loop costs more than its work.
            match &mut self.times[indexes(run)] {
                [own] => accept(own, rest[0]),
                all => all.iter_mut().zip(rest).for_each(|(own, time)| accept(own, *time)),
            }
            rest = &rest[run.len()..];
        }
        for (node, time) in kept {
            self.times[node.index()] = time;
        }
    }
}

impl Member {
    /// Returns entries for a tenth of the nodes, at least three, and for all nodes with PFAIL.
    pub(super) fn gossip(&self, cx: &mut Cx<'_>) -> Gossip {
        let known = count(&self.nodes);
        // A tenth makes it likely that a majority of reports arrives before the first expires
        // (`clusterSendPing`).
        let wanted = (known / 10).max(3).min(known.saturating_sub(2));
        let drawn = if known <= SMALL { self.draw_nodes(cx, wanted) } else { draw_run(cx, wanted) };
        let mut pongs = Vec::with_capacity(usize::try_from(wanted).unwrap_or(0));
        let mut failing = drawn_keys(&self.fail, &drawn);
        for run in &drawn {
            match &self.pongs.times[indexes(run)] {
                [time] => pongs.push(on_wire(*time)),
                all => pongs.extend(all.iter().map(|time| on_wire(*time))),
            }
        }
        let is_drawn = |node: &NodeId| drawn.iter().any(|run| run.contains(&node.number()));
        failing
            .extend(self.pfail.iter().filter(|it| !cx.mutant(NO_PFAIL_IN_GOSSIP) || is_drawn(it)));
        failing.sort_unstable();
        let mut moved = Vec::new();
        if self.conf().has_moves {
            failing.retain(|node| self.conf().identity(*node).address.is_some());
            let nodes = drawn.iter().cloned().flatten().map(NodeId::new);
            moved.extend(nodes.map(|node| (node, self.conf().identity(node))));
            moved.retain(|(_, identity)| *identity != Identity::default());
        }
        Gossip { entries: count(&pongs) + count(&self.pfail), drawn, pongs, failing, moved }
    }

    /// The draw of `clusterSendPing`.
    fn draw_nodes(&self, cx: &mut Cx<'_>, wanted: u32) -> Vec<Range<u16>> {
        let mut drawn = Vec::with_capacity(usize::try_from(wanted).unwrap_or(0));
        for _ in 0..wanted * 3 {
            let node = self.random_node(cx);
            let run = node.number()..node.number() + 1;
            if node == self.id || drawn.contains(&run) {
                continue;
            }
            let is_suspected = self.pfail.contains(&node) && !cx.mutant(NO_PFAIL_IN_GOSSIP);
            let is_useful =
                !self.is_small() || self.conf().has_slots(node) || self.links.contains_key(&node);
            let has_address = self.conf().identity(node).address.is_some();
            if has_address && is_useful && !is_suspected {
                drawn.push(run);
            }
            if count(&drawn) == wanted {
                break;
            }
        }
        drawn
    }

    pub(super) fn on_gossip(&mut self, cx: &Cx<'_>, from: NodeId, packet: &Packet, out: &mut Out) {
        let gossip = &packet.gossip;
        // FAIL needs a majority of the masters, so the suspicions of a replica do not count.
        if packet.header.is_master || cx.mutant(COUNT_REPLICA_REPORTS) {
            self.on_reports(cx, from, gossip, out);
        }
        // A time from a clock that is ahead would postpone the pings, and with them the detection
        // of a failure (`clusterProcessGossipSection`).
        let limit = if cx.mutant(FUTURE_PONGS) { PINGED / 2 } else { wall_clock(cx) + SECOND / 2 };
        let mut suspected = self.reports.suspects(&gossip.drawn);
        suspected.extend(&gossip.failing);
        self.pongs.merge(gossip, limit, &suspected);
        if count(&self.nodes) < self.servers || !gossip.moved.is_empty() {
            self.learn_nodes(cx, gossip, out);
        }
    }

    /// Adds the nodes that only the sender knows, and takes its addresses.
    fn learn_nodes(&mut self, cx: &Cx<'_>, gossip: &Gossip, out: &mut Out) {
        let nodes = gossip.drawn.iter().cloned().flatten().map(NodeId::new);
        for (node, time) in nodes.zip(&gossip.pongs) {
            let moved = gossip.moved.iter().find(|(moved, _)| *moved == node);
            let identity = moved.map(|(_, identity)| *identity).unwrap_or_default();
            if *time == on_wire(ABSENT) || node == self.id {
                continue;
            }
            let omission =
                if self.conf().knows(node) { IGNORE_NEW_ADDRESSES } else { IGNORE_NEW_NODES };
            if cx.mutant(omission) {
                continue;
            }
            if !self.conf().knows(node) {
                if !self.is_banned(cx, node, identity.id) {
                    self.add_node(node, identity, out);
                }
            } else if moved.is_some() && !gossip.failing.contains(&node) {
                self.on_rumor(cx, node, identity, out);
            }
        }
    }
}

/// Draws consecutive nodes. Each node is as likely to be among them as in the draw of Redis.
fn draw_run(cx: &mut Cx<'_>, wanted: u32) -> Vec<Range<u16>> {
    let all = u16::try_from(cx.node_list().len()).unwrap_or(u16::MAX);
    let first = u16::try_from(cx.choose(all.into())).unwrap_or(0);
    let end = first.saturating_add(u16::try_from(wanted).unwrap_or(0));
    [first..end.min(all), 0..end.saturating_sub(all)]
        .into_iter()
        .filter(|it| !it.is_empty())
        .collect()
}
