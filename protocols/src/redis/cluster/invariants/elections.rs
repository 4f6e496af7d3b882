//! New masters: their votes and their epochs.

use std::collections::BTreeSet;

use crate::redis::invariants::own_config;
use sim_engine::{
    Delivery, Duration, EventId, Evidence, Instant, Invariant, InvariantInfo, Meaning, NodeId,
    Reads, VecMap, Violation,
};

use super::{Findings, violation};
use crate::kit::safety;
use crate::redis::cluster::evidence::{Step, files};
use crate::redis::cluster::facts::BUMP;
use crate::redis::cluster::facts::ClusterFact::{
    ConfigEpoch, ElectionWon, EpochCollision, ImportClosed, Takeover,
};
use crate::redis::cluster::known_limits;
use crate::redis::cluster::node::count;
use crate::redis::facts::Fact::Cluster;
use crate::redis::invariants::slot;
use crate::redis::message::{Message, VOTES};
use crate::redis::{RedisConfig, RedisNode};

/// The elections of a run, from the votes that were delivered and from the disks.
#[derive(Debug, Default)]
struct Ballots {
    nodes: Vec<History>,
    /// The unused votes that each candidate has received in each epoch.
    received: VecMap<(NodeId, u32), BTreeSet<NodeId>>,
}

/// What the versions of the `nodes.conf` of a node have shown.
#[derive(Clone, Debug, Default)]
struct History {
    is_replica: bool,
    last_vote_epoch: u32,
    /// The epochs in which the node has voted although it had no slots.
    slotless_votes: Vec<u32>,
    /// The last promotion, until it is judged.
    promotion: Option<Promotion>,
}

#[derive(Clone, Copy, Debug)]
struct Promotion {
    epoch: u32,
    /// The number of masters with slots.
    masters: u32,
}

/// A promotion with its votes.
#[derive(Debug)]
struct Tally {
    epoch: u32,
    masters: u32,
    voters: BTreeSet<NodeId>,
}

impl Tally {
    fn has_majority(&self) -> bool {
        count(&self.voters) > self.masters / 2
    }
}

impl Ballots {
    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        if let Message::AuthAck(epoch) = *delivery.message
            && !slot(&mut self.nodes, delivery.from).slotless_votes.contains(&epoch)
        {
            self.received.entry((delivery.to, epoch)).or_default().insert(delivery.from);
        }
    }

    fn read_disk(&mut self, look: &Step<'_>) {
        for file in files(look) {
            let history = slot(&mut self.nodes, look.node);
            if file.last_vote_epoch > history.last_vote_epoch && !file.has_slots(look.node) {
                history.slotless_votes.push(file.last_vote_epoch);
            }
            history.last_vote_epoch = file.last_vote_epoch;
            let is_replica = file.master(look.node).is_some();
            if std::mem::replace(&mut history.is_replica, is_replica) != is_replica {
                let epoch = file.config_epoch(look.node);
                history.promotion =
                    (!is_replica).then_some(Promotion { epoch, masters: file.size });
            }
        }
    }

    /// Uses up the votes for the last promotion. Returns `None` if the disk does not show one.
    fn tally(&mut self, winner: NodeId) -> Option<Tally> {
        let Promotion { epoch, masters } = slot(&mut self.nodes, winner).promotion.take()?;
        let voters = self.received.remove(&(winner, epoch)).unwrap_or_default();
        Some(Tally { epoch, masters, voters })
    }
}

#[derive(Debug, Default)]
pub(super) struct WinnerHasMajority {
    ballots: Ballots,
    /// The last election that each node has won with a majority.
    wins: VecMap<NodeId, Win>,
    exercised: u64,
}

#[derive(Clone, Copy, Debug)]
struct Win {
    epoch: u32,
    at: Instant,
}

impl Win {
    /// Votes count for twice the node timeout, at least 2 s. As much again allows for the disk.
    fn is_recent(self, look: &Step<'_>) -> bool {
        let timeout = own_config(look).cluster.node_timeout.times(2).max(Duration::secs(2));
        look.at.since(self.at) <= timeout.times(2) || look.machine(look.node).was_stalled(self.at)
    }
}

impl WinnerHasMajority {
    pub(super) const INFO: InvariantInfo = safety(
        "winner-has-majority",
        "a majority elects each new master",
        "each promotion has its own votes, in its epoch, from a majority of the masters with slots",
    );
}

impl Invariant<RedisNode> for WinnerHasMajority {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::FACTS.and(Reads::DISKS)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn deliveries(&self, _: &RedisConfig) -> Reads {
        Reads::messages(VOTES)
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        self.ballots.delivered(delivery);
    }

    fn look(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        self.ballots.read_disk(look);
        let mut findings = Findings::default();
        for (event, fact) in look.facts() {
            let Cluster(ElectionWon { epoch: claimed, .. }) = *fact else { continue };
            let Some(tally) = self.ballots.tally(look.node) else { continue };
            self.exercised += 1;
            if tally.has_majority() {
                self.wins.insert(look.node, Win { epoch: tally.epoch, at: look.at });
                continue;
            }
            let is_reused = |win: &Win| win.epoch == claimed && win.is_recent(look);
            let is_known = self.wins.get(&look.node).is_some_and(is_reused);
            let Tally { epoch, masters, voters } = tally;
            let votes = voters.len();
            // The epoch on its disk need not be that of its election.
            let what = format!(
                "takes over in epoch {epoch} with {votes} of {masters} votes from that epoch"
            );
            findings
                .extend([violation(look, event, &what)
                    .exempt_if(is_known, known_limits::VOTES_KEPT.reason)]);
        }
        findings.result()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

/// Compares the disks when a master has gained slots or resolved a collision.
#[derive(Debug, Default)]
pub(super) struct OneOwnerPerEpoch {
    ballots: Ballots,
    /// The epoch on the disk of each master.
    epochs: Vec<Option<u32>>,
    /// The step in which each master saved that epoch.
    saved: VecMap<NodeId, EventId>,
    /// The `currentEpoch` on the disk of each replica.
    replica_epochs: Vec<Option<u32>>,
    /// The epochs that masters took without votes, with the limit of Redis that allows it.
    unelected: VecMap<(NodeId, u32), &'static str>,
    exercised: u64,
    evidence: Vec<Meaning>,
}

impl OneOwnerPerEpoch {
    pub(super) const INFO: InvariantInfo = safety(
        "one-owner-per-epoch",
        "one owner per slot and epoch",
        "a new master claims no slot that another master claims with the same epoch",
    );

    /// Notes the epochs that a node takes without an election. Only its disk shows all of them: a
    /// crash can discard the fact.
    fn note_unelected(&mut self, look: &Step<'_>) {
        for file in files(look) {
            let epoch = file.master(look.node).is_none().then(|| file.config_epoch(look.node));
            let before = std::mem::replace(slot(&mut self.epochs, look.node), epoch);
            if before != epoch {
                self.saved.insert(look.node, look.event);
            }
            if let Some((before, epoch)) = before.zip(epoch)
                && before < epoch
            {
                self.unelected.insert((look.node, epoch), known_limits::UNELECTED_EPOCH.reason);
            }
            // A candidate saves the epoch before it asks for votes; `TAKEOVER` with the promotion.
            let current = epoch.is_none().then_some(file.current_epoch);
            let as_replica = std::mem::replace(slot(&mut self.replica_epochs, look.node), current);
            if let Some((known, epoch)) = as_replica.zip(epoch)
                && known < epoch
            {
                self.unelected.insert((look.node, epoch), known_limits::BUMPED_EPOCH.reason);
            }
        }
    }

    /// The voters that have elected a master in an epoch.
    fn majority(&self, master: NodeId, epoch: u32) -> Option<BTreeSet<NodeId>> {
        let promotion = self.ballots.nodes.get(master.index())?.promotion?;
        let voters = self.ballots.received.get(&(master, epoch))?.clone();
        let tally = Tally { epoch, masters: promotion.masters, voters };
        (promotion.epoch == epoch && tally.has_majority()).then_some(tally.voters)
    }

    /// Each of the two masters must have come by the epoch in a way that Redis allows.
    ///
    /// If both were elected, each needs a majority of the masters in its table, and no node may
    /// have voted for both.
    fn exemption(&self, masters: [NodeId; 2], epoch: u32) -> Option<&'static str> {
        let reasons = masters.map(|master| self.unelected.get(&(master, epoch)).copied());
        match (masters.map(|master| self.majority(master, epoch)), reasons) {
            ([Some(one), Some(two)], _) => {
                one.is_disjoint(&two).then_some(known_limits::VOTERS_CHANGE.reason)
            }
            ([Some(_), None], [_, reason])
            | ([None, Some(_)], [reason, _])
            | ([None, None], [reason, Some(_)]) => reason,
            ([None, None], [_, None]) => None,
        }
    }

    fn check(&mut self, event: EventId, look: &Step<'_>, findings: &mut Findings) {
        let own = &look.durable(look.node).nodes;
        if !own.exists() {
            return;
        }
        let slots = own.map.slots(look.node);
        let epoch = own.config_epoch(look.node);
        for other in look.node_list().ids().filter(|id| *id != look.node) {
            let file = &look.durable(other).nodes;
            if file.map.owners(&slots).any(|owner| owner == Some(other))
                && file.config_epoch(other) == epoch
            {
                let exemption = self.exemption([look.node, other], epoch);
                let name = look.node_list().name(other);
                let what = format!("and {name} claim slots {slots} in epoch {epoch}");
                let found = Violation { exemption, ..violation(look, event, &what) };
                findings.extend([found.clone()]);
                if findings.0 == Some(found) {
                    let owns = format!("owns slots in epoch {epoch}");
                    let owner = self.saved.get(&other).map(|at| Evidence::new(other, *at, owns));
                    let text = format!("claims the same slots in epoch {epoch}");
                    let claims = Evidence::new(look.node, event, text);
                    self.evidence = owner.into_iter().chain([claims]).map(Meaning::from).collect();
                }
            }
        }
    }
}

impl Invariant<RedisNode> for OneOwnerPerEpoch {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::FACTS.and(Reads::DISKS)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn deliveries(&self, _: &RedisConfig) -> Reads {
        Reads::messages(VOTES)
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        self.ballots.delivered(delivery);
    }

    fn look(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        self.note_unelected(look);
        self.ballots.read_disk(look);
        let mut findings = Findings::default();
        for (event, fact) in look.facts() {
            match fact {
                Cluster(ConfigEpoch { epoch, cause: BUMP }) => {
                    self.unelected.insert((look.node, *epoch), known_limits::BUMPED_EPOCH.reason);
                    continue;
                }
                // The winner of an election has no right to another epoch than that of its votes.
                Cluster(ElectionWon { epoch, .. }) => {
                    self.unelected.remove(&(look.node, *epoch));
                }
                Cluster(EpochCollision { .. } | Takeover { .. } | ImportClosed { .. }) => {}
                _ => continue,
            }
            self.exercised += 1;
            self.check(event, look, &mut findings);
        }
        findings.result()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.evidence.clone()
    }
}
