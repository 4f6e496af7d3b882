//! The high watermark rises as soon as it may. One that stays behind blocks a record until the next
//! one arrives, which no check at the end of a recovery sees.

use sim_engine::{EventId, Instant, Invariant, InvariantInfo, NodeId, Reads, VecMap, Violation};

use super::{Delivery, Look, broker};
use crate::kafka::facts::Fact;
use crate::kafka::message::Api;
use crate::kafka::topic::Partition;
use crate::kafka::{KafkaConfig, KafkaNode};
use crate::kit::safety;

pub(super) const ADVANCES: InvariantInfo = safety(
    "high-watermark-advances",
    "the HW waits only for the ISR",
    "after an append or a change of the ISR, the high watermark is at what all members have \
     acknowledged, unless the ISR is below its minimum or another follower may be about to join",
);

#[derive(Debug, Default)]
pub(super) struct HighWatermarkAdvances {
    leaders: VecMap<Leader, Leadership>,
    exercised: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Leader(Partition, NodeId);

/// What has happened in the leader epoch of a broker. Times are its time of day.
#[derive(Debug)]
struct Leadership {
    began_at: Instant,
    /// It has proposed a larger ISR, and has not learned of the result.
    is_expanding: bool,
    fetches: VecMap<NodeId, LastFetch>,
}

#[derive(Clone, Copy, Debug)]
struct LastFetch {
    /// The latest time that the clock has shown at any fetch.
    at: Instant,
    offset: u64,
    /// The offset of the last fetch that the leader has answered without an error.
    acknowledged: u64,
}

impl HighWatermarkAdvances {
    /// The offset up to which nothing holds the high watermark back.
    fn due(&self, look: &Look<'_>, partition: Partition) -> Option<u64> {
        let leader = broker(look.memory(look.node))?;
        let leadership = self.leaders.get(&Leader(partition, look.node))?;
        let isr = &leader.replica(partition)?.state().isr;
        if isr.len() < leader.topic().min_isr() || leadership.is_expanding {
            return None;
        }
        let now = look.machine(look.node).time_of_day;
        let mut due = leader.log(partition).last_index();
        for follower in leader.topic().replicas(partition).iter().filter(|id| **id != look.node) {
            let fetch = leadership.fetches.get(follower);
            let heard_at = fetch.map_or(leadership.began_at, |fetch| fetch.at);
            if isr.contains(follower) {
                due = due.min(fetch?.acknowledged);
            } else if now <= heard_at + look.config().replica_lag_time_max {
                return None;
            }
        }
        Some(due)
    }

    fn check(
        &mut self,
        look: &Look<'_>,
        partition: Partition,
        event: EventId,
    ) -> Result<(), Violation> {
        let replica = broker(look.memory(look.node)).and_then(|own| own.replica(partition));
        let (Some(due), Some(replica)) = (self.due(look, partition), replica) else {
            return Ok(());
        };
        self.exercised += 1;
        let actual = replica.high_watermark();
        if actual >= due {
            return Ok(());
        }
        let name = look.node_list().name(look.node);
        let why = format!("the ISR has reached offset {due}, but {name} keeps the HW at {actual}");
        Err(Violation::new(why, [event]))
    }

    fn set_expanding(&mut self, partition: Partition, leader: NodeId, is_expanding: bool) {
        if let Some(leadership) = self.leaders.get_mut(&Leader(partition, leader)) {
            leadership.is_expanding = is_expanding;
        }
    }
}

impl Invariant<KafkaNode> for HighWatermarkAdvances {
    fn name(&self) -> &'static str {
        ADVANCES.name
    }

    fn reads(&self, _: &KafkaConfig) -> Reads {
        Reads::FACTS.and(Reads::MESSAGES)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_>) {
        if let Some(Api::Fetch(fetch)) = delivery.message.api()
            && let Some(leadership) = self.leaders.get_mut(&Leader(fetch.partition, delivery.to))
        {
            let offset = fetch.offset;
            let earlier = leadership.fetches.get(&delivery.from);
            let latest = earlier.map_or(leadership.began_at, |earlier| earlier.at);
            let at = delivery.machine(delivery.to).time_of_day.max(latest);
            let acknowledged = earlier.map_or(0, |earlier| earlier.acknowledged.min(offset));
            leadership.fetches.insert(delivery.from, LastFetch { at, offset, acknowledged });
        }
    }

    fn look(&mut self, look: &Look<'_>) -> Result<(), Violation> {
        for (_, follower, message) in look.sent() {
            if let Some(Api::FetchResponse(batch)) = message.api()
                && let Some(leadership) = self.leaders.get_mut(&Leader(batch.partition, look.node))
                && let Some(last) = leadership.fetches.get_mut(&follower)
            {
                last.acknowledged = batch.offset.min(last.offset);
            }
        }
        for (event, fact) in look.facts() {
            match *fact {
                Fact::BecameLeader { partition, .. } => {
                    let began_at = look.machine(look.node).time_of_day;
                    let new = Leadership { began_at, is_expanding: false, fetches: VecMap::new() };
                    self.leaders.insert(Leader(partition, look.node), new);
                }
                Fact::ExpandingIsr { partition, .. } => {
                    self.set_expanding(partition, look.node, true);
                }
                Fact::IsrUpdated { partition, .. } => {
                    self.set_expanding(partition, look.node, false);
                    self.check(look, partition, event)?;
                }
                Fact::Appended { partition, .. } => self.check(look, partition, event)?,
                _ => {}
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
