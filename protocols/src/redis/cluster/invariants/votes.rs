//! The votes of masters.

use sim_engine::{
    Delivery, EventId, Evidence, Instant, Invariant, InvariantInfo, Meaning, Moment, NodeId, Reads,
    VecMap, Violation,
};

use super::{Findings, violation};
use crate::kit::safety;
use crate::redis::cluster::evidence::{Step, Vote, files, member, votes};
use crate::redis::cluster::known_limits;
use crate::redis::invariants::{own_config, slot};
use crate::redis::message::{Message, VOTE_REQUESTS, VOTES};
use crate::redis::state::cluster::{Claim, NodesConf};
use crate::redis::{RedisConfig, RedisNode};

#[derive(Debug, Default)]
pub(super) struct VoteUniqueness {
    /// For each master and epoch, the request that got the vote.
    requests: VecMap<(NodeId, u32), EventId>,
    evidence: Vec<Meaning>,
}

impl VoteUniqueness {
    pub(super) const INFO: InvariantInfo = safety(
        "vote-uniqueness",
        "one vote per master and epoch",
        "a master votes at most once in an epoch, and keeps its last vote on disk",
    );

    /// A second request rarely arrives just after a restart, but the next file shows a lost vote.
    fn check_files(&self, look: &Step<'_>) -> Result<(), Violation> {
        // A wiped disk and `CLUSTER RESET HARD` create a new node.
        if look.node_list().wipes(look.node) > 0 {
            return Ok(());
        }
        for file in files(look).filter(|file| file.exists() && file.identity(look.node).id == 0) {
            let mut cast = self.requests.iter().map(|(vote, _)| *vote);
            let lost =
                cast.find(|&(node, epoch)| node == look.node && epoch > file.last_vote_epoch);
            if let Some((_, epoch)) = lost {
                let what = format!("saves nodes.conf without its vote in epoch {epoch}");
                return Err(violation(look, look.event, &what));
            }
        }
        Ok(())
    }
}

impl Invariant<RedisNode> for VoteUniqueness {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::FACTS.and(Reads::messages(VOTES)).and(Reads::DISKS)
    }

    fn look(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        self.check_files(look)?;
        for Vote { event, cause, epoch } in votes(look) {
            let earlier = *self.requests.entry((look.node, epoch)).or_insert(cause);
            if earlier != cause {
                let first = Evidence::new(look.node, earlier, format!("votes in epoch {epoch}"));
                let again =
                    Evidence::new(look.node, event, format!("votes again in epoch {epoch}"));
                self.evidence = vec![first.into(), again.into()];
                return Err(violation(look, event, &format!("votes twice in epoch {epoch}")));
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        u64::try_from(self.requests.len()).unwrap_or(u64::MAX)
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.evidence.clone()
    }
}

/// Compares each vote with the request that was delivered, the clock of the voter at that time,
/// and the `nodes.conf` that records the vote.
#[derive(Debug, Default)]
pub(super) struct VoteRules {
    voters: Vec<Voter>,
    exercised: u64,
}

#[derive(Clone, Debug, Default)]
struct Voter {
    /// The requests that can still get a vote.
    requests: Vec<Request>,
    /// The last vote about each master.
    last_votes: VecMap<NodeId, LastVote>,
}

#[derive(Clone, Debug)]
struct Request {
    event: EventId,
    /// The monotonic clock of the voter.
    at: Instant,
    candidate: NodeId,
    epoch: u32,
    claim: Claim,
    recorded: Option<Recorded>,
}

/// What the first file with a vote in the epoch of a request says about it.
#[derive(Clone, Copy, Debug)]
struct Recorded {
    /// Redis goes by its own table, in which the candidate can still have an earlier master.
    master: Option<NodeId>,
    newer_owner: Option<NodeId>,
}

#[derive(Clone, Copy, Debug)]
struct LastVote {
    at: Instant,
    has_restarted: bool,
}

impl Voter {
    fn on_file(&mut self, file: &NodesConf) {
        self.requests.retain_mut(|request| {
            if request.recorded.is_none() && request.epoch == file.last_vote_epoch {
                request.recorded = Some(Recorded {
                    master: file.master(request.candidate),
                    newer_owner: file.newer_owner(&request.claim),
                });
            }
            request.recorded.is_some() || request.epoch >= file.current_epoch
        });
    }

    /// Removes the request that a vote answers, and the earlier ones.
    fn answered(&mut self, vote: Vote) -> Option<Request> {
        let index = self.requests.iter().position(|request| request.event == vote.cause)?;
        self.requests.drain(..=index).next_back()
    }

    fn check(&mut self, request: &Request, vote: Vote, look: &Step<'_>) -> Option<Violation> {
        let Recorded { master, newer_owner } = request.recorded?;
        if let Some(owner) = newer_owner {
            let owner = look.node_list().name(owner);
            let what = format!("votes for an outdated claim to the slots of {owner}");
            return Some(violation(look, vote.event, &what));
        }
        let this = LastVote { at: request.at, has_restarted: false };
        let last = self.last_votes.insert(master.unwrap_or(request.claim.owner), this)?;
        let time = request.at.since(last.at);
        (time < own_config(look).cluster.node_timeout.times(2)).then(|| {
            violation(look, vote.event, &format!("votes about the same master again after {time}"))
                .exempt_if(last.has_restarted, known_limits::VOTE_TIME_LOST.reason)
        })
    }
}

impl VoteRules {
    pub(super) const INFO: InvariantInfo = safety(
        "no-vote-after-failover",
        "no vote undoes a failover",
        "a master votes for no outdated claim, and about one master once in two node timeouts",
    );
}

impl Invariant<RedisNode> for VoteRules {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::FACTS.and(Reads::messages(VOTES)).and(Reads::DISKS).and(Reads::INCARNATIONS)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn deliveries(&self, _: &RedisConfig) -> Reads {
        Reads::messages(VOTE_REQUESTS)
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        let Message::AuthRequest(header) = delivery.message else { return };
        let Some(voter) = member(delivery.memory(delivery.to)) else { return };
        slot(&mut self.voters, delivery.to).requests.push(Request {
            event: delivery.event,
            at: delivery.machine(delivery.to).monotonic,
            candidate: delivery.from,
            epoch: header.current_epoch,
            claim: voter.contested(&header.claim),
            recorded: None,
        });
    }

    fn look(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        let voter = slot(&mut self.voters, look.node);
        if look.moment == Moment::Boot {
            voter.requests.clear();
            voter.last_votes.iter_mut().for_each(|(_, last)| last.has_restarted = true);
        }
        if voter.requests.is_empty() {
            return Ok(());
        }
        files(look).for_each(|file| voter.on_file(file));
        let mut findings = Findings::default();
        for vote in votes(look) {
            let Some(request) = voter.answered(vote) else { continue };
            self.exercised += u64::from(request.recorded.is_some());
            findings.extend(voter.check(&request, vote, look));
        }
        findings.result()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
