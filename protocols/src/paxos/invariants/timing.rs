//! The delays with which Paxos makes progress, and the time that a recovery takes.

use sim_engine::{DiskSpec, Duration, Link, NodeList, Recovery};

use crate::kit::{to_u64, too_slow};
use crate::paxos::roles::{PaxosRole, nodes};
use crate::paxos::{PaxosConfig, PaxosNode};

/// Probabilities are in parts per million.
const CERTAIN: u64 = 1_000_000;
/// The least number of backoffs that a duel is allowed.
const DUEL_BACKOFFS: u64 = 6;
/// The largest number of ballots that is considered for a duel.
const BALLOTS_MAX: u64 = 100_000;

/// The settings and delays that determine how fast ballots succeed.
pub(in crate::paxos) struct Timing<'a> {
    config: &'a PaxosConfig,
    /// The longest time of a message and a sync.
    hop: Duration,
    proposers: u64,
}

impl<'a> Timing<'a> {
    pub(in crate::paxos) fn new(
        config: &'a PaxosConfig,
        node_list: &NodeList<PaxosRole>,
        link: &Link,
        disk: DiskSpec,
    ) -> Self {
        let hop = link.delay.longest() + disk.sync.longest();
        Self { config, hop, proposers: to_u64(nodes(node_list, PaxosRole::proposes).count()) }
    }

    pub(super) fn of(recovery: &Recovery<'a, PaxosNode>) -> Self {
        let link = recovery.usual_link();
        Self::new(recovery.config(), recovery.node_list(), link, recovery.usual_disk())
    }

    /// The longest time of one phase. A sync can wait for an earlier one.
    const fn round(&self) -> Duration {
        self.hop.times(2)
    }

    /// What is too slow for the timeouts, if anything.
    pub(super) fn obstacle(&self) -> Option<String> {
        let config = self.config;
        if config.is_multi {
            let heartbeat = self.round() + config.heartbeat_interval;
            return too_slow("a heartbeat", heartbeat, config.timeout).or_else(|| {
                too_slow("an operation", self.round().times(4), config.client_give_up)
            });
        }
        let ballot = self.round().times(2);
        // Without any backoff, a livelock is a violation.
        let backs_off = config.backoff > Duration::ZERO;
        too_slow("a ballot", ballot, config.timeout).or_else(|| {
            if backs_off { too_slow("a rival's ballot", ballot, config.backoff) } else { None }
        })
    }

    /// The time until a single decree is learned. A proposer and then a learner can wait for a
    /// timeout.
    pub(super) fn decision(&self) -> Duration {
        self.config.timeout.times(2) + self.duel()
    }

    /// The time after which a duel continues in less than one of a million runs. A ballot succeeds
    /// if all rivals back off for longer than a message and a sync take.
    fn duel(&self) -> Duration {
        let backoff = self.config.backoff;
        let ballot = self.round().times(2);
        if backoff == Duration::ZERO {
            return ballot;
        }
        let waits = backoff.as_nanos().saturating_sub(self.hop.as_nanos()).saturating_mul(CERTAIN)
            / backoff.as_nanos();
        let succeeds = (1..self.proposers).fold(CERTAIN, |all, _| all * waits / CERTAIN);
        let mut continues = CERTAIN;
        let mut ballots = 0;
        while continues > 0 && ballots < BALLOTS_MAX {
            continues = continues * (CERTAIN - succeeds) / CERTAIN;
            ballots += 1;
        }
        // The shortest backoff of all proposers begins the next ballot.
        let interval = Duration::nanos(backoff.as_nanos() / self.proposers.max(1)) + self.hop;
        interval.times(ballots).max((backoff + ballot).times(DUEL_BACKOFFS))
    }

    /// The time until a client of a log has a reply. Two ballots can fail, and the client must then
    /// find the leader.
    pub(super) fn reply(&self) -> Duration {
        let config = self.config;
        config.ballot_timeout().max.times(3) + config.client_retry.times(2) + self.round().times(4)
    }

    /// The time for which waiting values delay a request. A window of them takes one round.
    pub(super) fn proposals(&self, values: u64) -> Duration {
        self.round().times(values / u64::from(self.config.window.max(1)))
    }

    /// The time that a recovery needs, or why there is none.
    pub(in crate::paxos) fn recovery_time(&self) -> Result<Duration, &'static str> {
        if self.obstacle().is_some() {
            return Err("messages or disks are too slow for the timeouts");
        }
        // A client may wait for only a part of the recovery.
        Ok(if self.config.is_multi { self.reply().times(2) } else { self.decision() })
    }
}
