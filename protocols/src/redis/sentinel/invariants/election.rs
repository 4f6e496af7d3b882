//! The election of the Sentinel that executes a failover.

use std::collections::{BTreeMap, BTreeSet};

use sim_engine::{
    Delivery, EventId, Evidence, InvariantInfo, InvariantKind, Look, Meaning, NodeId, Reads,
    VecMap, Violation,
};

use crate::kit::quorum::majority;
use crate::kit::{Checked, FactInvariant};
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::invariants::own_config;
use crate::redis::message::ALL_HELLOS;
use crate::redis::roles::RedisRole;
use crate::redis::sentinel::known_limits;
use crate::redis::sentinel::known_limits::unsaved::Unsaved;
use crate::redis::sentinel::start::configured;

/// Two leaders of one epoch could promote two replicas, and neither configuration would win.
#[derive(Debug, Default)]
pub struct OneLeaderPerEpoch {
    leaders: VecMap<u64, (NodeId, EventId)>,
    unsaved: Unsaved,
    evidence: Vec<Meaning>,
}

impl FactInvariant<RedisNode> for OneLeaderPerEpoch {
    const INFO: InvariantInfo = InvariantInfo {
        name: "one-leader-per-epoch",
        kind: InvariantKind::Safety,
        statement: "at most one Sentinel is elected in an epoch",
        short: "at most one leader per epoch",
    };
    const READS_DELIVERIES: bool = true;

    fn reads_facts_of(role: &RedisRole) -> bool {
        matches!(role, RedisRole::Sentinel(_))
    }

    fn deliveries(_: &RedisConfig) -> Reads {
        Reads::messages(ALL_HELLOS)
    }

    /// Deliveries show the peers that a leader had to know.
    fn note_delivery(&mut self, delivery: &Delivery<'_, RedisNode>) {
        self.unsaved.delivered(delivery);
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, RedisNode>) -> Checked {
        self.unsaved.note(fact, look);
        let Fact::Sentinel(SentinelEvent::ElectedLeader { epoch, is_forced: false, .. }) = fact
        else {
            return Ok(false);
        };
        let (first, at) = *self.leaders.entry(*epoch).or_insert((look.node, event));
        if first == look.node {
            return Ok(true);
        }
        let name = |node| look.node_list().name(node);
        let why = format!("{} and {} lead in epoch {epoch}", name(first), name(look.node));
        let leads = |node, event| Evidence::new(node, event, format!("leads epoch {epoch}"));
        self.evidence = vec![leads(first, at).into(), leads(look.node, event).into()];
        let exemption = self.unsaved.limit_of(*epoch);
        Err(Violation { exemption, ..Violation::new(why, [at, event]) })
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.evidence.clone()
    }
}

/// A Sentinel votes once in an epoch, also if it restarts.
#[derive(Debug, Default)]
pub struct OneVotePerEpoch {
    votes: BTreeMap<(NodeId, u64), (NodeId, EventId)>,
    /// The wipes of each disk before these votes. A Sentinel without its file is a new one.
    wipes: VecMap<NodeId, u32>,
    unsaved: Unsaved,
}

impl FactInvariant<RedisNode> for OneVotePerEpoch {
    const INFO: InvariantInfo = InvariantInfo {
        name: "one-vote-per-epoch",
        kind: InvariantKind::Safety,
        statement: "a Sentinel votes for at most one candidate in an epoch, and in no earlier one",
        short: "one vote per Sentinel and epoch",
    };

    fn reads(_: &RedisConfig) -> Reads {
        Reads::FACTS
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, RedisNode>) -> Checked {
        self.unsaved.note(fact, look);
        let has_forgotten = self.unsaved.has_old_file(look.node);
        let Fact::Sentinel(SentinelEvent::VoteForLeader { leader, epoch, .. }) = fact else {
            return Ok(false);
        };
        let wipes = look.node_list().wipes(look.node);
        if self.wipes.insert(look.node, wipes).is_some_and(|earlier| earlier != wipes) {
            self.votes.retain(|(voter, _), _| *voter != look.node);
        }
        let mut later = self.votes.range((look.node, epoch + 1)..=(look.node, u64::MAX));
        if let Some(((_, later), (_, at))) = later.next() {
            let name = look.node_list().name(look.node);
            let why = format!("{name} votes in epoch {epoch} after its vote in epoch {later}");
            return Err(Violation::new(why, [*at, event])
                .exempt_if(has_forgotten, known_limits::UNSAVED.reason));
        }
        let (first, at) = *self.votes.entry((look.node, *epoch)).or_insert((*leader, event));
        if first == *leader {
            return Ok(true);
        }
        let name = |node| look.node_list().name(node);
        let why = format!(
            "{} votes for {} and {} in epoch {epoch}",
            name(look.node),
            name(first),
            name(*leader)
        );
        Err(Violation::new(why, [at, event]).exempt_if(has_forgotten, known_limits::UNSAVED.reason))
    }
}

/// An elected Sentinel has the votes of a majority of all known Sentinels, and of the quorum.
#[derive(Debug, Default)]
pub struct LeaderHasMajority {
    /// The Sentinels that voted for a candidate in an epoch.
    votes: BTreeMap<(NodeId, u64), BTreeSet<NodeId>>,
    /// The other Sentinels that each one has read from its file or has discovered since.
    known: VecMap<NodeId, BTreeSet<NodeId>>,
}

impl LeaderHasMajority {
    /// The own vote is of the epoch of the failover. The others are all of the current epoch, which
    /// can be a later one (`sentinelGetLeader` in `sentinel.c`).
    fn count(&self, leader: NodeId, epoch: u64) -> usize {
        let has_own = self.votes.get(&(leader, epoch)).is_some_and(|it| it.contains(&leader));
        let epochs = self.votes.range((leader, epoch)..=(leader, u64::MAX));
        let others = epochs.map(|(_, voters)| voters.iter().filter(|it| **it != leader).count());
        usize::from(has_own) + others.max().unwrap_or(0)
    }
}

impl FactInvariant<RedisNode> for LeaderHasMajority {
    const INFO: InvariantInfo = InvariantInfo {
        name: "leader-has-majority",
        kind: InvariantKind::Safety,
        statement: "an elected Sentinel has the votes of the quorum and of a majority of all known \
                    Sentinels, also of those that are down",
        short: "leaders have majority and quorum",
    };

    fn reads(_: &RedisConfig) -> Reads {
        Reads::FACTS
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, RedisNode>) -> Checked {
        match fact {
            Fact::Sentinel(SentinelEvent::Monitor { .. }) => {
                let saved = look.durable(look.node).monitor.clone();
                let monitor = saved.unwrap_or_else(|| configured(look.node_list(), look.node));
                self.known.insert(look.node, monitor.sentinels);
                Ok(false)
            }
            Fact::Sentinel(SentinelEvent::About { name: "+sentinel", of }) => {
                self.known.entry(look.node).or_default().insert(of.node);
                Ok(false)
            }
            Fact::Sentinel(SentinelEvent::About { name: "+reset-master", .. }) => {
                self.known.remove(&look.node);
                Ok(false)
            }
            Fact::Sentinel(SentinelEvent::VoteForLeader { leader, epoch, .. }) => {
                self.votes.entry((*leader, *epoch)).or_default().insert(look.node);
                Ok(false)
            }
            Fact::Sentinel(SentinelEvent::ElectedLeader { epoch, is_forced: false, .. }) => {
                let votes = self.count(look.node, *epoch);
                let quorum =
                    usize::try_from(own_config(look).sentinel.quorum).unwrap_or(usize::MAX);
                let known = self.known.get(&look.node).map_or(0, BTreeSet::len) + 1;
                let needed = majority(known).max(quorum);
                if votes >= needed {
                    return Ok(true);
                }
                let name = look.node_list().name(look.node);
                let why = if votes == 1 {
                    format!("{name} leads with 1 vote; {needed} of {known} Sentinels must vote")
                } else {
                    format!(
                        "{name} leads with {votes} votes; {needed} of {known} Sentinels must vote"
                    )
                };
                Err(Violation::new(why, [event]))
            }
            _ => Ok(false),
        }
    }
}
