//! Candidates, votes and winners.

use std::collections::BTreeSet;

use sim_engine::{EventId, InvariantInfo, NodeId, Violation};

use super::{Step, violation};
use crate::kit::{Checked, FactInvariant, safety};
use crate::redis::RedisNode;
use crate::redis::cluster::facts::ClusterFact::{
    ElectionScheduled, ElectionStarted, ElectionWon, EpochCollision, Takeover, VoteGranted,
};
use crate::redis::cluster::node::count;
use crate::redis::facts::Fact::{self, Cluster};
use crate::vec_map::VecMap;

#[derive(Debug, Default)]
pub(super) struct VoteUniqueness(BTreeSet<(NodeId, u32)>);

impl FactInvariant<RedisNode> for VoteUniqueness {
    const INFO: InvariantInfo = safety(
        "vote-uniqueness",
        "one vote per master and epoch",
        "a master votes at most once in an epoch, also across restarts",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Step<'_>) -> Checked {
        let Cluster(VoteGranted { epoch, .. }) = fact else { return Ok(false) };
        if self.0.insert((look.node, *epoch)) {
            return Ok(true);
        }
        violation(look, event, &format!("votes twice in epoch {epoch}"))
    }
}

const VOTERS_CHANGE: &str = "majorities need not overlap while the masters change (Redis, \
                             cluster.c, clusterSendFailoverAuthIfNeeded)";
const UNELECTED_EPOCH: &str = "a master resolves an epoch collision without votes (Redis, \
                               cluster.c, clusterHandleConfigEpochCollision)";

#[derive(Debug, Default)]
pub(super) struct OneOwnerPerEpoch {
    /// The masters with slots that voted for each candidate and epoch.
    voters: VecMap<(NodeId, u32), BTreeSet<NodeId>>,
    /// The number of masters that each winner of an epoch knew.
    masters: VecMap<(NodeId, u32), u32>,
    /// The epochs that masters took to resolve a collision.
    unelected: BTreeSet<(NodeId, u32)>,
}

impl OneOwnerPerEpoch {
    fn record(&mut self, node: NodeId, fact: &Fact) {
        match *fact {
            Cluster(VoteGranted { to, epoch, has_slots: true, .. }) => {
                self.voters.entry((to, epoch)).or_default().insert(node);
            }
            Cluster(ElectionWon { epoch, masters, .. }) => {
                self.masters.insert((node, epoch), masters);
            }
            Cluster(EpochCollision { epoch, .. }) => {
                self.unelected.insert((node, epoch));
            }
            _ => {}
        }
    }

    /// The voters of a winner, if they are a majority of the masters that it knew.
    fn majority(&self, winner: NodeId, epoch: u32) -> Option<&BTreeSet<NodeId>> {
        let masters = self.masters.get(&(winner, epoch))?;
        self.voters.get(&(winner, epoch)).filter(|it| count(it.iter()) > masters / 2)
    }

    fn exemption(&self, winner: NodeId, other: NodeId, epoch: u32) -> Option<&'static str> {
        let voters = self.majority(winner, epoch)?;
        if self.unelected.contains(&(other, epoch)) {
            return Some(UNELECTED_EPOCH);
        }
        self.majority(other, epoch)?.is_disjoint(voters).then_some(VOTERS_CHANGE)
    }
}

impl FactInvariant<RedisNode> for OneOwnerPerEpoch {
    const INFO: InvariantInfo = safety(
        "one-owner-per-epoch",
        "one owner per slot and epoch",
        "a new master claims no slot that another master claims with the same epoch",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Step<'_>) -> Checked {
        self.record(look.node, fact);
        let Cluster(ElectionWon { epoch, slots, .. } | Takeover { epoch, slots }) = fact else {
            return Ok(false);
        };
        for other in look.node_list().ids().filter(|id| *id != look.node) {
            let conf = &look.durable(other).nodes;
            if conf.map.owners(slots).any(|it| it == Some(other))
                && conf.config_epoch(other) == *epoch
            {
                let exemption = self.exemption(look.node, other, *epoch);
                let other = look.node_list().name(other);
                let what = format!("and {other} claim slots {slots} in epoch {epoch}");
                return violation(look, event, &what).map_err(|it| Violation { exemption, ..it });
            }
        }
        Ok(true)
    }
}

/// The unused votes for each candidate and epoch.
#[derive(Debug, Default)]
pub(super) struct WinnerHasMajority(VecMap<(NodeId, u32), u32>);

impl FactInvariant<RedisNode> for WinnerHasMajority {
    const INFO: InvariantInfo = safety(
        "winner-has-majority",
        "a majority elects each new master",
        "each promotion has its own votes, in its epoch, from a majority of the masters with slots",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Step<'_>) -> Checked {
        if let Cluster(VoteGranted { to, epoch, has_slots: true, .. }) = fact {
            *self.0.entry((*to, *epoch)).or_default() += 1;
        }
        let Cluster(ElectionWon { epoch, masters, .. }) = fact else { return Ok(false) };
        let votes = self.0.remove(&(look.node, *epoch)).unwrap_or(0);
        if votes > masters / 2 {
            return Ok(true);
        }
        violation(look, event, &format!("wins epoch {epoch} with {votes} of {masters} votes"))
    }
}

#[derive(Debug, Default)]
pub(super) struct VoteRules;

impl FactInvariant<RedisNode> for VoteRules {
    const INFO: InvariantInfo = safety(
        "no-vote-after-failover",
        "no vote undoes a failover",
        "a master votes for no outdated claim, and about one master once in two node timeouts",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Step<'_>) -> Checked {
        let Cluster(VoteGranted { since_last, newer_owner, .. }) = fact else { return Ok(false) };
        let what = match (since_last, newer_owner) {
            (_, Some(owner)) => format!(
                "votes for an outdated claim to the slots of {}",
                look.node_list().name(*owner)
            ),
            (Some(time), _) if *time < look.config().cluster.node_timeout.times(2) => {
                format!("votes about the same master again after {time}")
            }
            _ => return Ok(true),
        };
        violation(look, event, &what)
    }
}

#[derive(Debug, Default)]
pub(super) struct CandidateRules;

impl FactInvariant<RedisNode> for CandidateRules {
    const INFO: InvariantInfo = safety(
        "freshest-replica-first",
        "the freshest replica starts first",
        "a candidate has recent data, and waits 1 s longer for each replica known to have more",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Step<'_>) -> Checked {
        let what = match fact {
            Cluster(ElectionScheduled { delay_ms, offset, rivals, is_manual: false, .. }) => {
                let ahead = count(rivals.iter().filter(|rival| *rival > offset));
                (delay_ms / 1000 != u64::from(ahead))
                    .then(|| format!("waits {delay_ms} ms, but its rank is {ahead}"))
            }
            Cluster(ElectionStarted { age, is_manual: false, .. }) => {
                let limit = look.config().cluster.age_limit(look.config().repl_ping_replica_period);
                let exceeded = limit.filter(|limit| age.is_none_or(|age| age > *limit));
                exceeded.map(|limit| format!("starts an election with data older than {limit}"))
            }
            _ => return Ok(false),
        };
        what.map_or(Ok(true), |what| violation(look, event, &what))
    }
}
