//! Whether a broker may have lost its page cache: only a power failure or a disk error takes it,
//! and only the records that `flush_interval_messages` leaves in it.

use sim_engine::{End, Instant, Moment, NodeId, VecMap};

use super::Look;
use crate::kafka::KafkaNode;
use crate::kafka::broker::Broker;
use crate::kafka::epochs::EpochEnd;
use crate::kafka::topic::Partition;

#[derive(Debug, Default)]
pub(super) struct Caches(VecMap<NodeId, Cache>);

/// The page cache of a broker since its last start.
#[derive(Debug, Default)]
struct Cache {
    booted_at: Instant,
    /// The ends of its logs at that time. It counts its unflushed records from there.
    loaded: VecMap<Partition, u64>,
    has_lost_power: bool,
    /// It has confirmed records that the setting requires on disk, and they were not.
    has_skipped_flush: bool,
    /// An earlier process may have lost records.
    was_lost: bool,
}

impl Caches {
    pub(super) fn note_crash(&mut self, look: &Look<'_>) {
        if let Some(cache) = self.0.get_mut(&look.node) {
            cache.has_lost_power |= look.node_list().is_powered_off(look.node);
        }
    }

    /// Returns `true` if the broker starts in this step, and may lack records that it had.
    pub(super) fn note_step(&mut self, look: &Look<'_>, broker: &Broker) -> bool {
        if look.moment != Moment::Boot {
            return false;
        }
        let cache = self.0.entry(look.node).or_default();
        let has_failed =
            cache.has_lost_power || look.machine(look.node).had_disk_error(cache.booted_at);
        let is_lost = has_failed && !cache.has_skipped_flush;
        let was_lost = cache.was_lost || is_lost;
        *cache = Cache { booted_at: look.at, was_lost, ..Cache::default() };
        for replica in broker.replicas() {
            let partition = replica.partition();
            cache.loaded.insert(partition, broker.log(partition).last_index());
        }
        is_lost
    }

    /// The broker tells a producer or its leader that it has the records up to `end`.
    pub(super) fn note_confirmation(
        &mut self,
        look: &Look<'_>,
        broker: &Broker,
        partition: Partition,
        end: EpochEnd,
    ) {
        let Some(interval) = look.config().flush_interval_messages else { return };
        let Some(cache) = self.0.get_mut(&look.node) else { return };
        let stored = look.durable(look.node).replicas.get(partition.index());
        let synced = stored.map_or(0, |replica| replica.log.last_index());
        let loaded = cache.loaded.get(&partition).copied().unwrap_or(0);
        // A response that has waited for a flush can leave after its record was truncated.
        cache.has_skipped_flush |= end.offset.saturating_sub(synced.max(loaded)) >= interval
            && broker.log(partition).matches(end.offset, end.epoch)
            && !look.machine(look.node).had_disk_fault(cache.booted_at);
    }

    /// Returns `true` if a broker may have lost records at any time of the run.
    pub(super) fn was_lost(&self, end: &End<'_, KafkaNode>, id: NodeId) -> bool {
        let is_off = end.node_list().is_powered_off(id);
        self.0.get(&id).is_some_and(|cache| cache.was_lost || is_off && !cache.has_skipped_flush)
    }
}
