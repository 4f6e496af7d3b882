//! FAIL: the reports that it needs, and its broadcast.

use std::collections::VecDeque;

use sim_engine::{
    Delivery, Duration, Effect, EventId, Instant, Invariant, InvariantInfo, LinkId, Moment, NodeId,
    Reads, VecMap, Violation,
};

use super::violation;
use crate::kit::safety;
use crate::redis::cluster::evidence::{NodeSet, Output, Step, files, member, packet};
use crate::redis::cluster::facts::ClusterFact;
use crate::redis::cluster::node::count;
use crate::redis::invariants::{own_config, slot};
use crate::redis::message::{BUS_PONGS, Message};
use crate::redis::roles::RedisRole;
use crate::redis::{Port, RedisConfig, RedisNode};

/// Counts the reports in the gossip that was delivered, and the masters on the disk.
#[derive(Debug, Default)]
pub(super) struct FailNeedsMajority {
    nodes: Vec<Receiver>,
    /// A measurement: the size of all pings and pongs.
    gossip_bytes: u64,
    exercised: u64,
}

#[derive(Clone, Debug, Default)]
struct Receiver {
    inbox: Inbox,
    /// The changes of the quorum on the disk, oldest first.
    quorums: Vec<(EventId, Quorum)>,
}

/// The reports that a process has received.
#[derive(Clone, Debug, Default)]
struct Inbox {
    /// The sections whose effects can still wait for the disk. A decision is judged without those
    /// that came after it.
    unread: VecDeque<Section>,
    /// The reports of each master, by their time.
    reports: VecMap<NodeId, Vec<Reports>>,
    /// All nodes that were ever reported. Entries about other nodes withdraw nothing.
    suspects: NodeSet,
    has_suspects: bool,
    /// The monotonic clock at the last section that was read.
    now: Instant,
}

/// A gossip section of a master that makes or withdraws reports.
#[derive(Clone, Debug)]
struct Section {
    event: EventId,
    from: NodeId,
    /// The nodes about which it replaces earlier reports.
    described: NodeSet,
    reports: Reports,
}

#[derive(Clone, Debug)]
struct Reports {
    /// The monotonic clock of the receiver.
    at: Instant,
    about: NodeSet,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Quorum {
    masters: u32,
    /// 1 if the node is a master: its own suspicion counts.
    own: u32,
}

impl Quorum {
    /// The number of reports that other masters must send.
    const fn needed(self) -> u32 {
        self.masters / 2 + 1 - self.own
    }
}

impl Inbox {
    fn read_up_to(&mut self, event: EventId, validity: Duration) {
        while self.unread.front().is_some_and(|section| section.event <= event)
            && let Some(section) = self.unread.pop_front()
        {
            self.now = section.reports.at;
            let earlier = self.reports.entry(section.from).or_default();
            earlier.retain_mut(|reports| {
                reports.about.remove_all(&section.described);
                !reports.about.is_empty() && self.now.since(reports.at) <= validity
            });
            earlier.push(section.reports);
        }
    }

    fn has(&self, reporter: NodeId, suspect: NodeId, validity: Duration) -> bool {
        let is_valid = |reports: &Reports| {
            reports.about.contains(suspect) && self.now.since(reports.at) <= validity
        };
        self.reports.get(&reporter).is_some_and(|reports| reports.iter().any(is_valid))
    }

    fn count(&self, suspect: NodeId, validity: Duration) -> u32 {
        count(self.reports.keys().filter(|reporter| self.has(**reporter, suspect, validity)))
    }
}

impl Receiver {
    /// The least quorum that can have applied in a step whose effects leave now. The disk lags
    /// behind the step, and has overtaken it by now.
    fn quorum(&self, step: EventId) -> Quorum {
        let first = self.quorums.partition_point(|(event, _)| *event < step).saturating_sub(1);
        let quorums = self.quorums[first..].iter().map(|(_, quorum)| *quorum);
        quorums.min_by_key(|quorum| quorum.needed()).unwrap_or_default()
    }
}

/// A node that was blocked has read reports later than they arrived.
fn was_blocked(look: &Step<'_>, within: Duration) -> bool {
    let last = member(look.memory(look.node)).and_then(|node| node.server.last_delay());
    last.is_some_and(|at| look.machine(look.node).monotonic.since(at) <= within)
}

impl FailNeedsMajority {
    pub(super) const INFO: InvariantInfo = safety(
        "fail-needs-majority",
        "FAIL needs a majority of masters",
        "FAIL needs reports from a majority of the masters, none older than two node timeouts",
    );
}

impl Invariant<RedisNode> for FailNeedsMajority {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads_role(&self, role: &RedisRole) -> bool {
        matches!(role, RedisRole::Server(_))
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::FACTS.and(Reads::MESSAGES).and(Reads::DISKS).and(Reads::INCARNATIONS)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        let Some(packet) = packet(delivery.message).filter(|packet| packet.header.is_master) else {
            return;
        };
        let inbox = &mut slot(&mut self.nodes, delivery.to).inbox;
        inbox.has_suspects |= !packet.gossip.failing.is_empty();
        if !inbox.has_suspects {
            return;
        }
        let about: NodeSet = packet.gossip.failing.iter().copied().collect();
        inbox.suspects.insert_all(&about);
        let drawn = packet.gossip.drawn.iter().cloned().flatten().map(NodeId::new);
        let mut described: NodeSet = drawn.filter(|node| inbox.suspects.contains(*node)).collect();
        described.insert_all(&about);
        if !described.is_empty() {
            let reports = Reports { at: delivery.machine(delivery.to).monotonic, about };
            let Delivery { event, from, .. } = *delivery;
            inbox.unread.push_back(Section { event, from, described, reports });
        }
    }

    fn look(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        let receiver = slot(&mut self.nodes, look.node);
        if look.moment == Moment::Boot {
            receiver.inbox = Inbox::default();
        }
        for file in files(look) {
            let own = file.master(look.node).is_none().into();
            let quorum = Quorum { masters: file.size, own };
            if receiver.quorums.last().is_none_or(|(_, last)| *last != quorum) {
                receiver.quorums.push((look.event, quorum));
            }
        }
        let validity = own_config(look).cluster.node_timeout.times(2);
        let mut judged = None;
        let mut unfounded = None;
        for released in look.released {
            let output = Output::of(released);
            if let Output::Sent(_, message) = output {
                self.gossip_bytes += packet(message).map_or(0, |packet| u64::from(packet.bytes()));
                receiver.inbox.read_up_to(released.cause, validity);
            }
            let (Output::Sent(_, Message::Fail(peer))
            | Output::Fact(ClusterFact::Fail { peer, .. })) = output
            else {
                continue;
            };
            if was_blocked(look, validity) {
                continue;
            }
            if let Output::Fact(ClusterFact::Fail { reporters, .. }) = output {
                receiver.inbox.read_up_to(released.cause, validity);
                let is_unfounded = |reporter: &&NodeId| {
                    **reporter != look.node && !receiver.inbox.has(**reporter, *peer, validity)
                };
                // Also if the valid reports would have been enough.
                unfounded = unfounded
                    .or(reporters.iter().find(is_unfounded).map(|node| (released.id, *node)));
            }
            if judged.replace((released.cause, peer)) == Some((released.cause, peer)) {
                continue;
            }
            self.exercised += 1;
            receiver.inbox.read_up_to(released.cause, validity);
            let reports = receiver.inbox.count(*peer, validity);
            let quorum = receiver.quorum(released.cause);
            if reports < quorum.needed() {
                let valid = reports + quorum.own;
                let what =
                    format!("marks FAIL with reports from {valid} of {} masters", quorum.masters);
                return Err(violation(look, released.id, &what));
            }
        }
        let Some((event, reporter)) = unfounded else { return Ok(()) };
        let reporter = look.node_list().name(reporter);
        Err(violation(look, event, &format!("counts {reporter} without a valid report")))
    }

    fn measured(&self) -> Option<(&'static str, u64)> {
        Some(("gossip_bytes", self.gossip_bytes))
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

/// A peer was connected at a decision if one connection has carried a pong before and after it.
#[derive(Debug, Default)]
pub(super) struct FailIsBroadcast {
    senders: Vec<Sender>,
    /// The omission that the pong of this step proves.
    proven: Option<Omission>,
    exercised: u64,
}

#[derive(Clone, Debug, Default)]
struct Sender {
    /// The peers that have replied on their current connection.
    connected: NodeSet,
    /// The receivers of the last broadcast, which its fact ends.
    notified: NodeSet,
    omissions: Vec<Omission>,
}

/// A FAIL that a peer did not get.
#[derive(Clone, Copy, Debug)]
struct Omission {
    decision: EventId,
    failed: NodeId,
    peer: NodeId,
}

impl Sender {
    fn disconnect(&mut self, peer: NodeId) {
        self.connected.remove(peer);
        self.omissions.retain(|omission| omission.peer != peer);
    }

    fn on_decision(&mut self, failed: NodeId, decision: EventId, look: &Step<'_>) {
        let notified = std::mem::take(&mut self.notified);
        let peers = look.durable(look.node).nodes.nodes();
        let omitted =
            peers.filter(|peer| self.connected.contains(*peer) && !notified.contains(*peer));
        self.omissions.extend(omitted.map(|peer| Omission { decision, failed, peer }));
    }
}

impl FailIsBroadcast {
    pub(super) const INFO: InvariantInfo = safety(
        "fail-is-broadcast",
        "FAIL is sent to all nodes",
        "a node that finds a majority for FAIL sends FAIL to all connected nodes",
    );
}

impl Invariant<RedisNode> for FailIsBroadcast {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads_role(&self, role: &RedisRole) -> bool {
        matches!(role, RedisRole::Server(_))
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn deliveries(&self, _: &RedisConfig) -> Reads {
        Reads::messages(BUS_PONGS)
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        if let Message::BusPong(_) = delivery.message {
            let sender = slot(&mut self.senders, delivery.to);
            sender.connected.insert(delivery.from);
            self.proven =
                sender.omissions.iter().find(|omission| omission.peer == delivery.from).copied();
        }
    }

    fn look(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        if let Some(Omission { decision, failed, peer }) = self.proven.take() {
            let [failed, peer] = [failed, peer].map(|node| look.node_list().name(node));
            let what = format!("marks {failed} FAIL, but does not send this to {peer}");
            return Err(violation(look, decision, &what));
        }
        let sender = slot(&mut self.senders, look.node);
        if look.moment == Moment::Boot {
            *sender = Sender::default();
        }
        for released in look.released {
            match (&released.effect, Output::of(released)) {
                (Effect::Dial { to, port: Port::Bus }, _) => sender.disconnect(*to),
                (Effect::Close(link), _) if *link == LinkId::dialed(link.peer, Port::Bus) => {
                    sender.disconnect(link.peer);
                }
                (_, Output::Sent(to, Message::Fail(_))) => sender.notified.insert(to),
                (_, Output::Fact(ClusterFact::Fail { peer, .. })) => {
                    self.exercised += 1;
                    sender.on_decision(*peer, released.id, look);
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
