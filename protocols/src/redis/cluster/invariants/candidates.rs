//! The replicas that start an election: the age of their data, and their order.

use sim_engine::{
    Delivery, Duration, Effect, EventId, Instant, Invariant, InvariantInfo, MachineTimes, Moment,
    NodeId, Reads, Released, VecMap, Violation,
};

use super::{Findings, violation};
use crate::kit::safety;
use crate::redis::cluster::evidence::{Step, header, member};
use crate::redis::cluster::facts::ClusterFact::{ElectionScheduled, ElectionStarted};
use crate::redis::cluster::known_limits;
use crate::redis::cluster::node::count;
use crate::redis::facts::Fact;
use crate::redis::invariants::{own_config, slot};
use crate::redis::message::Message;
use crate::redis::{RedisConfig, RedisNode};

/// The least delay of an election, without that for the rank.
const DELAY_MIN: Duration = Duration::millis(500);

#[derive(Debug, Default)]
pub(super) struct CandidateRules {
    candidates: Vec<Candidate>,
    exercised: u64,
}

/// What a process has received and done. Ages are measured by its wall clock, delays by the
/// monotonic one.
#[derive(Clone, Debug, Default)]
struct Candidate {
    /// The last data of a master.
    data_at: Option<Instant>,
    /// The last end of a stream.
    disconnected_at: Option<Instant>,
    /// The last offset of each node that named the same master.
    offsets: VecMap<NodeId, u64>,
    /// The times of the steps that wrote to disk. A request for votes leaves after such a write.
    writes: VecMap<EventId, MachineTimes>,
    scheduled: Option<Scheduled>,
}

#[derive(Clone, Copy, Debug)]
struct Scheduled {
    at: Instant,
    rank: u32,
}

/// Redis measures the age in whole seconds.
const fn age(since: Instant, now: Instant) -> Duration {
    const SECOND: u64 = Duration::secs(1).as_nanos();
    Duration::secs((now.nanos() / SECOND).saturating_sub(since.nanos() / SECOND))
}

fn wrong_delay(look: &Step<'_>, event: EventId, delay_ms: u64, rank: u32) -> Violation {
    violation(look, event, &format!("waits {delay_ms} ms, but its rank is {rank}"))
}

impl Candidate {
    /// The number of other candidates that have sent a greater offset.
    fn rank(&self, look: &Step<'_>) -> Option<u32> {
        let server = &member(look.memory(look.node))?.server;
        // A blocked node has not read all that was delivered.
        let is_current = server.last_delay() != Some(look.machine(look.node).monotonic);
        let own = is_current.then(|| server.cluster_offset())?;
        let file = Some(&look.durable(look.node).nodes).filter(|file| file.exists())?;
        let is_rival = |node| file.master(node) == file.master(look.node);
        Some(count(self.offsets.iter().filter(|(node, offset)| **offset > own && is_rival(**node))))
    }

    /// Checks the delay that a candidate announces; [`check_delay`](Self::check_delay) measures it.
    fn schedule(&mut self, delay_ms: u64, event: EventId, look: &Step<'_>) -> Option<Violation> {
        let rank = self.rank(look)?;
        self.scheduled = Some(Scheduled { at: look.machine(look.node).monotonic, rank });
        (delay_ms / 1000 != u64::from(rank)).then(|| wrong_delay(look, event, delay_ms, rank))
    }

    fn check_delay(&mut self, now: Instant, event: EventId, look: &Step<'_>) -> Option<Violation> {
        let Scheduled { at, rank } = self.scheduled.take()?;
        let delay = now.since(at);
        (delay < DELAY_MIN + Duration::secs(rank.into()))
            .then(|| wrong_delay(look, event, delay.as_millis(), rank))
    }

    fn check_age(&self, now: Instant, event: EventId, look: &Step<'_>) -> Option<Violation> {
        let config = own_config(look);
        let limit = config.cluster.age_limit(config.repl_ping_replica_period)?;
        // The time to detect the failure does not count.
        let is_recent = |since| age(since, now) <= limit + config.cluster.node_timeout;
        if self.data_at.is_some_and(is_recent) {
            return None;
        }
        let what = format!("starts an election with data older than {limit}");
        let is_known = self.disconnected_at.is_some_and(is_recent);
        Some(
            violation(look, event, &what)
                .exempt_if(is_known, known_limits::AGE_FROM_DISCONNECTION.reason),
        )
    }

    /// Returns whether the effect is a step of an automatic election.
    fn on_effect(
        &mut self,
        released: &Released<RedisNode>,
        look: &Step<'_>,
        findings: &mut Findings,
    ) -> bool {
        let Effect::Emit(fact) = &released.effect else { return false };
        let now = look.machine(look.node).time_of_day;
        match *fact {
            Fact::LinkUp { .. } => self.data_at = Some(now),
            Fact::MasterLost { .. } => self.disconnected_at = Some(now),
            Fact::Promoted { .. } => (self.data_at, self.disconnected_at) = (None, None),
            Fact::Cluster(ElectionScheduled { delay_ms, is_manual, .. }) => {
                self.scheduled = None;
                // After a wait for the disk, the offset and the table are those of a later step.
                if !is_manual && released.cause == look.event {
                    findings.extend(self.schedule(delay_ms, released.id, look));
                    return true;
                }
            }
            Fact::Cluster(ElectionStarted { is_manual: false, .. }) => {
                let Some(&started) = self.writes.get(&released.cause) else { return false };
                self.writes.retain(|event, _| *event > released.cause);
                findings.extend(self.check_delay(started.monotonic, released.id, look));
                findings.extend(self.check_age(started.time_of_day, released.id, look));
                return true;
            }
            _ => {}
        }
        false
    }
}

impl CandidateRules {
    pub(super) const INFO: InvariantInfo = safety(
        "freshest-replica-first",
        "the freshest replica starts first",
        "a candidate has recent data, and waits 1 s longer for each replica known to have more",
    );
}

impl Invariant<RedisNode> for CandidateRules {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::FACTS.and(Reads::WRITES).and(Reads::INCARNATIONS)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        let Delivery { from, to, message, .. } = *delivery;
        if let Message::Stream(_) | Message::Backlog(_) | Message::Part(_) = message {
            slot(&mut self.candidates, to).data_at = Some(delivery.machine(to).time_of_day);
        } else if let Some(header) = header(message)
            && let Some(receiver) = member(delivery.memory(to))
            && header.claim.owner == receiver.shard()
            && receiver.conf().knows(from)
        {
            slot(&mut self.candidates, to)
                .offsets
                .insert(from, if header.no_failover { 0 } else { header.offset });
        }
    }

    fn look(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        let candidate = slot(&mut self.candidates, look.node);
        if look.moment == Moment::Boot {
            *candidate = Candidate::default();
        }
        if look.has(Reads::WRITES) {
            candidate.writes.insert(look.event, look.machine(look.node));
        }
        let mut findings = Findings::default();
        for released in look.released {
            self.exercised += u64::from(candidate.on_effect(released, look, &mut findings));
        }
        findings.result()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
