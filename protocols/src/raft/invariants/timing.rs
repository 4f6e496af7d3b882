//! The timing requirement of Raft (section 5.6), and the time that a recovery takes.

use sim_engine::{DiskSpec, Duration, Link, NodeList, Recovery};

use crate::kit::time_bounds::LOSS_MAX;
use crate::kit::{servers, to_u64, too_slow};
use crate::raft::RaftNode;
use crate::raft::config::RaftConfig;
use crate::raft::roles::RaftRole;

/// Time limit of an election in maximum election timeouts, including a few split votes.
const ELECTIONS: u64 = 6;
/// The factor by which candidates that cannot win prolong an election if they restart the timeouts
/// of the others. Each attempt is then a race that an eligible candidate wins with a probability of
/// about 1/4 or more.
const RACES: u64 = 3;
/// An unlucky race for terms lasts this many times as long as an average one. Only about two in a
/// billion last longer.
const BAD_LUCK: u64 = 20;
/// A race for terms that can last longer than this counts as endless.
const RACE_MAX: Duration = Duration::secs(3_600);

/// The settings, sizes and delays that determine how fast a cluster makes progress.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Timing<'a> {
    config: &'a RaftConfig,
    link: &'a Link,
    disk: DiskSpec,
    servers: u64,
    clients: u64,
}

/// Why the settings guarantee no progress.
#[derive(Clone, Debug)]
pub(super) struct Obstacle {
    /// The kind of obstacle, for the summary of a sweep.
    kind: &'static str,
    /// The same with the numbers of a run.
    pub(super) why: String,
}

impl Obstacle {
    fn plain(kind: &'static str) -> Self {
        Self { kind, why: kind.to_owned() }
    }
}

impl<'a> Timing<'a> {
    pub(crate) fn new(
        config: &'a RaftConfig,
        node_list: &NodeList<RaftRole>,
        link: &'a Link,
        disk: DiskSpec,
    ) -> Self {
        let servers = to_u64(servers(node_list).count());
        Self { config, link, disk, servers, clients: to_u64(node_list.len()) - servers }
    }

    pub(super) fn of(recovery: &Recovery<'a, RaftNode>) -> Self {
        let link = recovery.usual_link();
        Self::new(recovery.config(), recovery.node_list(), link, recovery.usual_disk())
    }

    /// The longest time from a request to its reply, which waits for the disk.
    pub(super) fn round(&self) -> Duration {
        self.link.delay.longest().times(2) + self.disk.sync.longest()
    }

    /// Why no stable leader is guaranteed, if so.
    pub(super) fn obstacle_to_elections(&self) -> Option<Obstacle> {
        let config = self.config;
        let round = self.round();
        let least = config.election_timeout.min;
        if round + config.heartbeat_period() > least {
            return Some(Obstacle {
                kind: "replies are too slow for the election timeout",
                why: format!(
                    "a reply can take {round}, but the minimum election timeout is {least}"
                ),
            });
        }
        if round + config.heartbeat_period() > config.shortest_timeout() {
            return Some(Obstacle::plain(
                "an election timeout can be too few ticks for a heartbeat",
            ));
        }
        if least + config.tick > config.election_timeout.max {
            return Some(Obstacle::plain("all election timeouts have the same number of ticks"));
        }
        if self.link.loss > 0 && config.stream_timeout().is_some() {
            return Some(Obstacle::plain("a lost segment can block a connection for any time"));
        }
        (self.link.loss > LOSS_MAX).then(|| Obstacle::plain("the message loss is too high"))
    }

    /// Why clients need not get replies from a stable leader, if so.
    pub(super) fn obstacle_to_clients(&self) -> Option<Obstacle> {
        let config = self.config;
        if config.client_give_up <= config.client_retry {
            return Some(Obstacle::plain("clients give up before they try a second server"));
        }
        // A command can wait for those of all other clients, unless they are sent at once.
        let is_pipelined = u64::from(config.max_inflight) >= self.clients;
        let replication = self.replication(if is_pipelined { 1 } else { self.clients });
        let operation = replication + self.link.delay.longest().times(2);
        let why = too_slow("an operation", operation, config.client_give_up)?;
        Some(Obstacle { kind: "clients give up before an operation can end", why })
    }

    /// The time to send entries to a follower. Reordered messages are rejected, so only one
    /// message in each round trip is certain to arrive in order.
    pub(super) fn replication(&self, entries: u64) -> Duration {
        self.round().times(entries.div_ceil(u64::from(self.config.max_entries_per_append)))
    }

    /// The time of an election with a few split votes.
    pub(super) fn usual_election(&self) -> Duration {
        self.config.election_timeout.max.times(ELECTIONS)
    }

    /// The time of an election that only negligibly few runs exceed. `has_outsider` is true if a
    /// removed server starts elections.
    pub(super) fn unlucky_election(&self, has_outsider: bool) -> Duration {
        let config = self.config;
        // Votes split if further servers time out while a request is on its way.
        let request = self.link.delay.longest() + self.disk.sync.longest();
        let spread =
            config.election_timeout.max.as_nanos() - config.election_timeout.min.as_nanos();
        let rivals = request.times(self.servers).as_nanos().checked_div(spread).unwrap_or(0);
        let races = if self.restarts_timeouts() { RACES } else { 0 };
        self.usual_election().times(1 + rivals + races + u64::from(has_outsider))
    }

    /// The time that a candidate may need to get ahead of `rivals` servers whose terms it only
    /// learns from refusals, or `None` if it may never do so. After a refusal, it has to time
    /// out and deliver its next request before a rival times out again.
    pub(super) fn unlucky_race(&self, rivals: usize) -> Option<Duration> {
        let longest = self.config.election_timeout.max;
        let spread = longest.as_nanos() - self.config.election_timeout.min.as_nanos();
        let lead = u128::from(spread.checked_sub(self.round().as_nanos())?);

        // With uniform timeouts, an attempt beats one rival with a probability of at least
        // lead³ / (6 · spread² · longest).
        let per_win =
            u128::from(spread).checked_pow(2)?.checked_mul(6 * u128::from(longest.as_nanos()))?;
        let attempts = u64::try_from(per_win.checked_div(lead.checked_pow(3)?)?).ok()?;

        let average =
            (0..rivals).try_fold(longest.as_nanos(), |time, _| time.checked_mul(attempts))?;
        let unlucky = Duration::nanos(average.checked_mul(BAD_LUCK)?);
        (unlucky <= RACE_MAX).then_some(unlucky)
    }

    /// With ticks, a higher term restarts the timeout even if the vote is rejected.
    fn restarts_timeouts(&self) -> bool {
        self.config.tick > Duration::ZERO && !self.config.pre_vote
    }

    /// True if a candidate that cannot win may stay ahead forever. A server whose timeout it has
    /// restarted wins only with a timeout that is shorter by a round trip.
    pub(super) fn has_endless_races(&self) -> bool {
        let timeout = self.config.election_timeout;
        self.restarts_timeouts() && timeout.min + self.round() >= timeout.max
    }

    /// The time in which a client tries each server once.
    pub(super) fn search(&self) -> Duration {
        self.config.client_retry.times(self.servers)
    }

    /// The time for an election and for a client to find the leader, or why neither is guaranteed.
    pub(crate) fn recovery_time(&self) -> Result<Duration, &'static str> {
        match self.obstacle_to_elections().or_else(|| self.obstacle_to_clients()) {
            Some(obstacle) => Err(obstacle.kind),
            None => Ok(self.unlucky_election(true) + self.search()),
        }
    }
}
