//! How messages and replica migration change the table of a node.
//!
//! `tables-follow-messages` judges a message only if its node handles it on arrival, while nothing
//! else waits. Otherwise the step can also contain the effects of other requests.

use std::ops::Range;

use sim_engine::{
    Delivery, Duration, EventId, Instant, Invariant, InvariantInfo, Moment, NodeId, Reads,
    Violation,
};

use super::earlier::Earlier;
use super::violation;
use crate::kit::safety;
use crate::redis::RedisNode;
use crate::redis::cluster::evidence::{Step, member, packet};
use crate::redis::cluster::facts::ClusterFact::{NodeForgotten, ReplicaMigration};
use crate::redis::cluster::node::{Member, count};
use crate::redis::facts::Fact::Cluster;
use crate::redis::invariants::{has_waited, own_config};
use crate::redis::message::Message;
use crate::redis::roles::RedisRole;
use crate::redis::state::cluster::{Claim, Migration, NodesConf, SLOTS};

/// `CLUSTER_BLACKLIST_TTL`.
const BAN: Duration = Duration::secs(60);

/// Later gossip repairs most mistakes in a table, so the end of a run does not show them.
#[derive(Debug, Default)]
pub(super) struct TablesFollowMessages {
    earlier: Earlier,
    arrival: Option<Arrival>,
    /// The delivery of a `FAIL` from a known node, and the node that it names.
    failure: Option<(EventId, NodeId)>,
    bans: Vec<Ban>,
    exercised: u64,
}

/// A packet or an `UPDATE` from a known node.
#[derive(Debug)]
struct Arrival {
    event: EventId,
    /// The node that the message describes.
    subject: NodeId,
    current_epoch: u32,
    claim: Claim,
}

/// A `CLUSTER FORGET` since the start of its node.
#[derive(Debug)]
struct Ban {
    node: NodeId,
    peer: NodeId,
    id: u32,
    until: Instant,
}

impl Arrival {
    fn of(delivery: &Delivery<'_, RedisNode>) -> Option<Self> {
        let node = member(delivery.memory(delivery.to)).filter(|it| !it.server.is_starting())?;
        let table = Some(node.conf()).filter(|it| it.knows(delivery.from))?;
        let event = delivery.event;
        if let Message::Update(claim) = delivery.message {
            let Claim { owner, epoch, .. } = *claim;
            let is_peer = owner != delivery.to && table.knows(owner);
            let arrival =
                Self { event, subject: owner, current_epoch: epoch, claim: claim.clone() };
            return (is_peer && table.config_epoch(owner) < epoch).then_some(arrival);
        }
        let header = &packet(delivery.message)?.header;
        let subject = delivery.from;
        let current_epoch = header.current_epoch;
        let arrival = Self { event, subject, current_epoch, claim: header.claim.clone() };
        (header.id == table.identity(subject).id).then_some(arrival)
    }

    /// A replica sends the claim of its master.
    fn master(&self) -> Option<NodeId> {
        Some(self.claim.owner).filter(|owner| *owner != self.subject)
    }

    fn is_adopted(&self, before: &NodesConf, after: &NodesConf) -> bool {
        if after.current_epoch < self.current_epoch || after.master(self.subject) != self.master() {
            return false;
        }
        if self.master().is_some() {
            return !after.has_slots(self.subject);
        }
        let is_recent = |node: NodeId| after.config_epoch(node) >= self.claim.epoch;
        let is_settled = |(mut part, owner): (Range<u16>, Option<NodeId>)| {
            owner.is_some_and(is_recent) || part.all(|slot| before.is_importing(slot))
        };
        let is_range_settled = |range| after.map.parts(range).all(is_settled);
        let slots = &self.claim.slots;
        let are_recent = after.map.all_owners(slots, |owner| owner.is_some_and(is_recent));
        is_recent(self.subject) && (are_recent || slots.ranges().all(is_range_settled))
    }

    /// Only a sender that has become a replica leaves slots without an owner, and only an
    /// administrator gives an imported slot to another node.
    fn has_side_effect(&self, before: &NodesConf, after: &NodesConf) -> bool {
        let demoted = self.master().map(|_| self.subject);
        let gaps = after.map.parts(0..SLOTS).filter(|(_, owner)| owner.is_none());
        let mut former = gaps.flat_map(|(gap, _)| before.map.parts(gap));
        let is_taken = |slot: &u16| {
            let owner = after.map.owner(*slot);
            before.is_importing(*slot) && owner.is_some() && owner != before.map.owner(*slot)
        };
        former.any(|(_, owner)| owner.is_some() && owner != demoted)
            || before.open.keys().any(is_taken)
    }
}

/// Returns the node that a delivery obliges its receiver to mark FAIL.
fn failed_node(delivery: &Delivery<'_, RedisNode>) -> Option<NodeId> {
    let Message::Fail(peer) = *delivery.message else { return None };
    let node = member(delivery.memory(delivery.to)).filter(|it| !it.server.is_starting())?;
    let are_known = node.conf().knows(delivery.from) && node.conf().knows(peer);
    (are_known && peer != delivery.to).then_some(peer)
}

/// Returns what no table may contain.
fn flaw(id: NodeId, table: &NodesConf) -> Option<&'static str> {
    let master = table.master(id);
    let owners = table.map.parts(0..SLOTS).filter_map(|(_, owner)| owner);
    let targets = table.open.values().filter_map(|migration| match migration {
        Migration::Migrating(target) => Some(*target),
        Migration::Importing => None,
    });
    if owners.chain(targets).chain(master).any(|node| !table.knows(node)) {
        Some("relies on a node that is not in its table")
    } else if master.is_some() && !table.open.is_empty() {
        Some("is a replica, but imports or migrates a slot")
    } else if table.config_epoch(id) > table.current_epoch {
        Some("has a configuration epoch beyond its current epoch")
    } else {
        None
    }
}

/// Returns `true` if a replica has moved to a master without any, and its old one has enough.
fn is_spare(look: &Step<'_>, before: &NodesConf, node: &Member, to: NodeId) -> bool {
    let config = own_config(look).cluster;
    let replicas = |master: Option<NodeId>| {
        count(
            before.nodes().filter(|it| before.master(*it) == master && !node.fail.contains_key(it)),
        )
    };
    let is_orphan = before.has_slots(to) && replicas(Some(to)) == 0;
    let has_enough =
        replicas(before.master(look.node)) > u32::from(config.migration_barrier.max(1));
    config.allow_replica_migration && is_orphan && has_enough && node.master() == Some(to)
}

impl TablesFollowMessages {
    pub(super) const INFO: InvariantInfo = safety(
        "tables-follow-messages",
        "tables follow the messages",
        "a node adopts the role, epochs, newer claims and FAIL in a message, keeps the nodes that \
         it relies on, and obeys CLUSTER FORGET; a replica migrates only if its master can spare \
         it",
    );

    fn check_arrival(&self, look: &Step<'_>, arrival: &Arrival) -> Option<&'static str> {
        let before = &self.earlier.of(look)?.table;
        let after = member(look.memory(look.node)).filter(|it| !it.has_backlog())?.conf();
        // The message can complete a manual failover, which takes slots in an epoch of its own.
        if before.master(look.node).is_some() && after.master(look.node).is_none() {
            return None;
        }
        // A handshake can add a forgotten node, but the sender of an arrival was known before.
        let is_broken = |ban: &Ban| {
            let has = |it: &NodesConf| it.knows(ban.peer) && it.identity(ban.peer).id == ban.id;
            let is_back = ban.node == look.node && has(after) && !has(before);
            is_back && look.machine(ban.node).monotonic < ban.until
        };
        let has_new_owners = look.has(Reads::WRITES) && before.map != after.map;
        if !arrival.is_adopted(before, after) {
            Some("ignores the role, an epoch or a claim in a message")
        } else if has_new_owners && arrival.has_side_effect(before, after) {
            Some("changes the owner of a slot without a cause")
        } else if self.bans.iter().any(is_broken) {
            Some("adds a node again within 60 s after CLUSTER FORGET")
        } else {
            None
        }
    }

    fn check_failure(&self, look: &Step<'_>, peer: NodeId) -> Option<&'static str> {
        self.earlier.of(look)?;
        let node = member(look.memory(look.node)).filter(|it| !it.has_backlog())?;
        (!node.fail.contains_key(&peer)).then_some("ignores a FAIL message")
    }

    fn check_facts(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        for (event, fact) in look.facts().filter(|(event, _)| !has_waited(look, *event)) {
            let Some(before) = self.earlier.of(look).map(|it| &it.table) else { break };
            let Some(node) = member(look.memory(look.node)) else { break };
            match fact {
                Cluster(NodeForgotten { peer }) => {
                    let id = before.identity(*peer).id;
                    let until = look.machine(look.node).monotonic + BAN;
                    self.bans.push(Ban { node: look.node, peer: *peer, id, until });
                }
                Cluster(ReplicaMigration { to }) if !is_spare(look, before, node, *to) => {
                    return Err(violation(look, event, "breaks a rule of replica migration"));
                }
                _ => {}
            }
        }
        Ok(())
    }
}

impl Invariant<RedisNode> for TablesFollowMessages {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads_role(&self, role: &RedisRole) -> bool {
        matches!(role, RedisRole::Server(_))
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        self.arrival = Arrival::of(delivery);
        self.failure = failed_node(delivery).map(|peer| (delivery.event, peer));
    }

    fn look(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        if look.moment == Moment::Boot {
            self.bans.retain(|ban| ban.node != look.node);
        }
        if look.has(Reads::FACTS) {
            self.check_facts(look)?;
        }
        let arrival = self.arrival.take().filter(|it| it.event == look.event);
        let failure = self.failure.take().filter(|(event, _)| *event == look.event);
        let mut fault = arrival.and_then(|it| self.check_arrival(look, &it));
        if let Some((_, peer)) = failure {
            fault = fault.or_else(|| self.check_failure(look, peer));
        }
        if self.earlier.note(look)
            && let Some(node) = member(look.memory(look.node))
        {
            self.exercised += 1;
            fault = fault.or_else(|| flaw(look.node, node.conf()));
        }
        fault.map_or(Ok(()), |what| Err(violation(look, look.event, what)))
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
