//! What the controller decides, and its form in the stores of Raft and ZooKeeper, whose values are
//! numbers.

use sim_engine::{Key, NodeId, VecMap};

use super::config::REPLICAS_MAX;
use super::topic::{Partition, Topic};
use crate::kit::message_bytes;

const EPOCH_BITS: u32 = 19;
const REPLICA_BITS: u32 = 4;
/// A partition with this epoch changes no more.
pub(super) const EPOCH_MAX: u64 = (1 << EPOCH_BITS) - 1;

/// The brokers and the partitions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Metadata {
    /// Orders the states that a broker receives.
    pub(super) offset: u64,
    pub(super) brokers: VecMap<NodeId, Registration>,
    partitions: Vec<PartitionState>,
}

/// A broker as the controller knows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Registration {
    /// Increases with each registration of the broker.
    pub(super) epoch: u64,
    pub(super) incarnation: u32,
    pub(super) is_fenced: bool,
    /// It is in a controlled shutdown.
    pub(super) is_leaving: bool,
}

/// The state of a partition. Lists are in the order of the assignment.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct PartitionState {
    pub(super) leader: Option<NodeId>,
    pub(super) leader_epoch: u64,
    /// Increases with each change; 0 until the partition is created.
    pub(super) partition_epoch: u64,
    pub(super) isr: Vec<NodeId>,
    /// The eligible leader replicas.
    pub(super) elr: Vec<NodeId>,
    /// With eligible leader replicas, the last leader of a partition that has none.
    pub(super) last_leader: Option<NodeId>,
}

/// A change of the metadata.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum MetadataRecord {
    Broker(NodeId, Registration),
    Partition(Partition, PartitionState),
}

/// What a record is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Subject {
    Broker(NodeId),
    Partition(Partition),
}

/// Why a replica can lead.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Claim {
    InSync,
    Eligible,
    LastLeader,
    None,
}

impl Metadata {
    pub(super) fn new(topic: &Topic) -> Self {
        let partitions = topic.partitions().map(|_| PartitionState::default()).collect();
        Self { offset: 0, brokers: VecMap::new(), partitions }
    }

    pub(super) fn partition(&self, partition: Partition) -> &PartitionState {
        &self.partitions[partition.index()]
    }

    /// The epoch of a broker that is registered and not fenced.
    pub(super) fn live_epoch(&self, broker: NodeId) -> Option<u64> {
        let registration = self.brokers.get(&broker)?;
        (!registration.is_fenced).then_some(registration.epoch)
    }

    pub(super) fn is_live(&self, broker: NodeId) -> bool {
        self.live_epoch(broker).is_some()
    }

    pub(super) fn has_live_broker(&self) -> bool {
        self.brokers.values().any(|registration| !registration.is_fenced)
    }

    /// Returns `true` if a broker can lead and join an ISR.
    pub(super) fn is_active(&self, broker: NodeId) -> bool {
        self.brokers.get(&broker).is_some_and(|own| !own.is_fenced && !own.is_leaving)
    }

    pub(super) fn bytes(&self) -> u32 {
        message_bytes(32, self.brokers.len() + self.partitions.len(), 24)
    }

    pub(super) fn apply(&mut self, record: &MetadataRecord) {
        match record {
            MetadataRecord::Broker(broker, registration) => {
                self.brokers.insert(*broker, *registration);
            }
            MetadataRecord::Partition(partition, state) => {
                self.partitions[partition.index()].clone_from(state);
            }
        }
    }
}

impl PartitionState {
    /// Returns why `replica` could succeed the leader of this state.
    pub(super) fn claim_of(&self, replica: NodeId) -> Claim {
        if self.isr.contains(&replica) {
            Claim::InSync
        } else if self.elr.contains(&replica) {
            Claim::Eligible
        } else if self.last_leader == Some(replica) && self.elr.is_empty() {
            Claim::LastLeader
        } else {
            Claim::None
        }
    }

    /// The replicas that must have every committed record.
    pub(super) fn members(&self) -> impl Iterator<Item = NodeId> {
        self.isr.iter().chain(&self.elr).copied()
    }

    fn pack(&self, replicas: &[NodeId]) -> Bits {
        let position = |wanted: Option<NodeId>| {
            (1..).zip(replicas).find(|(_, id)| Some(**id) == wanted).map_or(0, |(n, _)| n)
        };
        let mask = |set: &[NodeId]| set.iter().map(|id| 1 << (position(Some(*id)) - 1)).sum();
        let mut bits = Bits(0);
        bits.push(self.partition_epoch, EPOCH_BITS);
        bits.push(self.leader_epoch, EPOCH_BITS);
        bits.push(position(self.last_leader), REPLICA_BITS);
        bits.push(position(self.leader), REPLICA_BITS);
        bits.push(mask(&self.elr), REPLICAS_MAX.into());
        bits.push(mask(&self.isr), REPLICAS_MAX.into());
        bits
    }

    fn unpack(mut bits: Bits, replicas: &[NodeId]) -> Self {
        let at = |position: u64| (1..).zip(replicas).find(|(n, _)| *n == position).map(|n| *n.1);
        let set = |mask: u64| {
            (0..).zip(replicas).filter(|(n, _)| mask >> n & 1 == 1).map(|(_, id)| *id).collect()
        };
        Self {
            isr: set(bits.pop(REPLICAS_MAX.into())),
            elr: set(bits.pop(REPLICAS_MAX.into())),
            leader: at(bits.pop(REPLICA_BITS)),
            last_leader: at(bits.pop(REPLICA_BITS)),
            leader_epoch: bits.pop(EPOCH_BITS),
            partition_epoch: bits.pop(EPOCH_BITS),
        }
    }
}

impl MetadataRecord {
    pub(super) const fn subject(&self) -> Subject {
        match self {
            Self::Broker(broker, _) => Subject::Broker(*broker),
            Self::Partition(partition, _) => Subject::Partition(*partition),
        }
    }

    /// The value under the key of its subject.
    pub(super) fn value(&self, topic: &Topic) -> i64 {
        let bits = match self {
            Self::Partition(partition, state) => state.pack(topic.replicas(*partition)),
            Self::Broker(_, registration) => {
                let mut bits = Bits(registration.epoch);
                bits.push(registration.incarnation.into(), u32::BITS);
                bits.push(registration.is_fenced.into(), 1);
                bits.push(registration.is_leaving.into(), 1);
                bits
            }
        };
        bits.0.cast_signed()
    }
}

impl Subject {
    /// The key in the store of Raft, and the path in ZooKeeper.
    pub(super) fn key(self) -> Key {
        let text = match self {
            Self::Broker(broker) => format!("/broker{}", broker.number()),
            Self::Partition(partition) => format!("/{partition}"),
        };
        text.parse().expect("the number has at most five digits")
    }

    pub(super) fn with_key(key: Key, topic: &Topic) -> Option<Self> {
        let brokers = topic.brokers.iter().copied().map(Self::Broker);
        topic.partitions().map(Self::Partition).chain(brokers).find(|known| known.key() == key)
    }

    /// The inverse of [`MetadataRecord::value`].
    pub(super) fn record(self, value: i64, topic: &Topic) -> MetadataRecord {
        let mut bits = Bits(value.cast_unsigned());
        match self {
            Self::Partition(partition) => MetadataRecord::Partition(
                partition,
                PartitionState::unpack(bits, topic.replicas(partition)),
            ),
            Self::Broker(broker) => {
                let is_leaving = bits.pop(1) == 1;
                let is_fenced = bits.pop(1) == 1;
                let incarnation = u32::try_from(bits.pop(u32::BITS)).expect("it has 32 bits");
                MetadataRecord::Broker(
                    broker,
                    Registration { epoch: bits.0, incarnation, is_fenced, is_leaving },
                )
            }
        }
    }
}

/// A stack of fields in one number.
#[derive(Clone, Copy, Debug)]
struct Bits(u64);

impl Bits {
    fn push(&mut self, field: u64, width: u32) {
        assert!(field >> width == 0 && self.0.leading_zeros() >= width, "{field} does not fit");
        self.0 = self.0 << width | field;
    }

    const fn pop(&mut self, width: u32) -> u64 {
        let field = self.0 & ((1 << width) - 1);
        self.0 >>= width;
        field
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn largest_state_of_a_partition_fits_into_a_number() {
        let replicas: Vec<NodeId> = (0..REPLICAS_MAX).rev().map(NodeId::new).collect();
        let state = PartitionState {
            leader: replicas.last().copied(),
            leader_epoch: EPOCH_MAX - 1,
            partition_epoch: EPOCH_MAX,
            isr: replicas[4..].to_vec(),
            elr: replicas[..2].to_vec(),
            last_leader: None,
        };
        assert_eq!(PartitionState::unpack(state.pack(&replicas), &replicas), state);
    }
}
