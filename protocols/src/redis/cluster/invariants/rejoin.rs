//! After a recovery, each running node takes part in the cluster again.

use std::iter::successors;

use sim_engine::{Delivery, Duration, Instant, InvariantInfo, NodeId, Recovery, Violation};

use super::Findings;
use super::recovery::{Times, instability};
use super::settling::Condition;
use crate::kit::{liveness, too_slow};
use crate::redis::admin::Admin;
use crate::redis::cluster::evidence::{Step, member, views};
use crate::redis::cluster::known_limits;
use crate::redis::cluster::known_limits::borrowed_epochs::BorrowedEpochs;
use crate::redis::cluster::known_limits::clocks::Clocks;
use crate::redis::cluster::known_limits::cycles::Cycles;
use crate::redis::cluster::known_limits::links::DeadLinks;
use crate::redis::cluster::node::{Member, count};
use crate::redis::invariants::{slot, snapshot_time};
use crate::redis::message::Message;
use crate::redis::own_config::Extremes;
use crate::redis::roles::servers;
use crate::redis::state::cluster::SLOTS;
use crate::redis::{MasterLink, RedisNode};

pub(super) const MEMBERS_REJOIN: InvariantInfo = liveness(
    "members-rejoin",
    "all nodes rejoin after recovery",
    "after a recovery, no running node is suspected, masters serve, and replicas receive a stream",
);

#[derive(Debug, Default)]
pub(super) struct MembersRejoin {
    /// The last part of a replication stream that each node has received.
    streams: Vec<Option<Stream>>,
    /// The last arrival of a request for a vote.
    election_at: Option<Instant>,
    cycles: Cycles,
    clocks: Clocks,
    links: DeadLinks,
}

#[derive(Clone, Copy, Debug)]
struct Stream {
    from: NodeId,
    at: Instant,
}

impl MembersRejoin {
    fn check_replica(
        &self,
        id: NodeId,
        node: &Member,
        recovery: &Recovery<'_, RedisNode>,
        epochs: &BorrowedEpochs,
    ) -> Option<Violation> {
        let master = node.master()?;
        let [name, master_name] = [id, master].map(|node| recovery.node_list().name(node));
        if !recovery.is_up(master) {
            // It may wait for a master that is down, unless another one has taken the slots.
            let slots = node.conf().map.slots(master);
            let claims = |other: NodeId, view: &Member| {
                view.conf().map.owners(&slots).any(|owner| owner == Some(other))
            };
            views(recovery).iter().find(|(other, view)| claims(**other, view))?;
            let why = format!("{name} still follows {master_name}, which was replaced");
            let is_misled = epochs.misleads(node.conf(), master, recovery);
            return Some(
                Violation::new(why, []).exempt_if(is_misled, known_limits::BORROWED_EPOCH.reason),
            );
        }
        let is_current = |stream: Stream| {
            stream.from == master
                && recovery.at.since(stream.at) <= Times::of(recovery).stream_gap()
        };
        let has_stream = self.streams.get(id.index()).copied().flatten().is_some_and(is_current);
        if has_stream && node.server.master().is_some_and(MasterLink::is_up) {
            return None;
        }
        let time = recovery.window.length();
        let why = format!(
            "{name} does not receive the stream of {master_name} {time} after the recovery"
        );
        let need = Times::of(recovery).synchronization(snapshot_time(recovery));
        let is_delayed = Extremes::after(recovery).longest.repl_diskless_sync_delay
            > Duration::ZERO
            && !node.server.master().is_some_and(MasterLink::is_up)
            && self.clocks.is_set_back(master, need, recovery);
        let is_cut_off =
            follows_crashed(master, recovery) || self.cycles.is_commanded(master, recovery);
        let is_misled = self.cycles.is_misled(master, recovery, epochs);
        let violation = Violation::new(why, [])
            .exempt_if(is_cut_off, known_limits::SUB_REPLICA.reason)
            .exempt_if(is_misled, known_limits::BORROWED_EPOCH.reason)
            .exempt_if(is_delayed, known_limits::LATE_SNAPSHOT.reason);
        Some(violation)
    }
}

/// Returns `true` for a replica whose chain of masters ends at a node that is down. It has no
/// stream to relay, and that node sends no claim. If a running master has taken the slots,
/// `views-converge` and the check of the last replica in the chain report it.
fn follows_crashed(replica: NodeId, recovery: &Recovery<'_, RedisNode>) -> bool {
    let master = |node: &NodeId| member(recovery.memory(*node))?.master();
    // Replicas can follow each other in a cycle.
    let mut chain = successors(master(&replica), master).take(recovery.node_list().len());
    chain.any(|node| !recovery.is_up(node))
}

/// A node suspects no running node, and serves commands if each slot has a running owner.
fn check_state(
    id: NodeId,
    node: &Member,
    recovery: &Recovery<'_, RedisNode>,
    clocks: &Clocks,
    links: &DeadLinks,
) -> Option<Violation> {
    let name = recovery.node_list().name(id);
    let is_served =
        |(_, owner): (_, Option<NodeId>)| owner.is_some_and(|owner| recovery.is_up(owner));
    let is_hidden = |peer: &NodeId| links.is_hidden(id, *peer, recovery);
    let suspects = node.pfail.iter().chain(node.fail.keys()).filter(|peer| recovery.is_up(**peer));
    // A suspicion without an excuse comes first.
    let suspect = suspects.min_by_key(|peer| is_hidden(peer));
    let why = match suspect {
        Some(peer) => format!("{name} still suspects {}", recovery.node_list().name(*peer)),
        None if !node.is_ok && node.conf().map.parts(0..SLOTS).all(is_served) => {
            format!("{name} refuses commands, although each slot has a running master")
        }
        None => return None,
    };
    // Only the reply to an own ping clears FAIL.
    let is_late = suspect.is_some_and(|peer| node.fail.contains_key(peer))
        && clocks.is_set_back(id, Times::of(recovery).gossip(), recovery);
    let violation = Violation::new(why, []).exempt_if(is_late, known_limits::LATE_PINGS.reason);
    Some(violation.exempt_if(suspect.is_some_and(is_hidden), known_limits::LOST_PING.reason))
}

impl Condition for MembersRejoin {
    const NAME: &'static str = MEMBERS_REJOIN.name;

    fn suspension(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
        let need = Times::of(recovery).rejoin(snapshot_time(recovery));
        let flapping = Extremes::after(recovery).flapping().map(str::to_owned);
        instability(recovery)
            .or(flapping)
            .or_else(|| too_slow("rejoining", need, recovery.window.length()))
    }

    fn settling_time(recovery: &Recovery<'_, RedisNode>) -> Duration {
        let times = Times::of(recovery);
        times.gossip() + times.synchronization(snapshot_time(recovery))
    }

    fn commanded(&mut self, node: NodeId, command: &Admin) {
        self.cycles.commanded(node, command);
    }

    fn look(&mut self, look: &Step<'_>) {
        self.clocks.look(look);
        self.links.look(look);
        self.cycles.look(look);
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        self.clocks.delivered(delivery);
        self.links.delivered(delivery);
        self.cycles.delivered(delivery);
        if let Message::Stream(_) | Message::Backlog(_) = delivery.message {
            let stream = Stream { from: delivery.from, at: delivery.at };
            *slot(&mut self.streams, delivery.to) = Some(stream);
        } else if let Message::AuthRequest(_) = delivery.message {
            self.election_at = Some(delivery.at);
        }
    }

    /// A node answers no ping while it syncs `nodes.conf` (`clusterBeforeSleep`). On a slow disk,
    /// each election makes nodes suspect each other, and elections for a node that stays down can
    /// repeat until the end.
    fn disturbance(&self, recovery: &Recovery<'_, RedisNode>) -> Option<String> {
        let times = Times::of(recovery);
        let silence = times.silence_in_election();
        let is_recent = recovery.at.since(self.election_at?) < silence + times.gossip();
        let has_loss = servers(recovery.node_list()).any(|id| !recovery.is_up(id));
        if is_recent && has_loss { too_slow("saving a vote", silence, times.timeout) } else { None }
    }

    fn check(
        &self,
        recovery: &Recovery<'_, RedisNode>,
        epochs: &BorrowedEpochs,
    ) -> Result<u64, Violation> {
        let views = views(recovery);
        let mut findings = Findings::default();
        for (id, node) in views.iter() {
            findings.extend(self.check_replica(*id, node, recovery, epochs));
            findings.extend(check_state(*id, node, recovery, &self.clocks, &self.links));
        }
        findings.result().map(|()| count(views.keys()).into())
    }
}
