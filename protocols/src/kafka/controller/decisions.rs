//! What a controller decides, as a state machine without clocks and messages
//! (`ReplicationControlManager`, `PartitionChangeBuilder`).

use sim_engine::{Mutant, NodeId};

use crate::kafka::Cx;
use crate::kafka::config::{KafkaConfig, Mode};
use crate::kafka::message::{Error, Member, Proposal};
use crate::kafka::metadata::{EPOCH_MAX, Metadata, MetadataRecord, PartitionState, Registration};
use crate::kafka::mutants::{
    ELECT_LONGEST, ELR_KEEPS_RESTARTED, KEEP_LEADER_EPOCH, OLD_BROKER_EPOCH,
};
use crate::kafka::topic::{Partition, Topic};
use crate::vec_map::VecMap;

/// The metadata with all decisions, stored or not.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Decisions {
    topic: Topic,
    rules: Rules,
    pub(super) metadata: Metadata,
    /// The decisions that the back end has not taken yet. Each prefix of them is a safe state, and
    /// [`elect_leaders`](Self::elect_leaders) completes it.
    records: Vec<MetadataRecord>,
    /// It creates a partition only with all replicas, so that a run begins with a full ISR.
    awaits_replicas: bool,
    /// What brokers have reported for a mutant.
    pub(super) log_ends: VecMap<NodeId, Vec<u64>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Rules {
    allows_unclean: bool,
    has_elr: bool,
    /// The removal of a failed follower begins a leader epoch.
    removal_raises_epoch: bool,
    mutant: Option<Mutant>,
}

impl Rules {
    pub(super) fn of(cx: &Cx<'_>) -> Self {
        let mutants = [ELECT_LONGEST, ELR_KEEPS_RESTARTED, KEEP_LEADER_EPOCH, OLD_BROKER_EPOCH];
        Self::new(cx.config(), mutants.into_iter().find(|mutant| cx.mutant(*mutant)))
    }

    fn new(config: &KafkaConfig, mutant: Option<Mutant>) -> Self {
        Self {
            allows_unclean: config.unclean_leader_election,
            has_elr: config.eligible_leader_replicas,
            removal_raises_epoch: config.mode == Mode::Zookeeper,
            mutant,
        }
    }
}

impl Decisions {
    pub(super) fn new(topic: Topic, rules: Rules, metadata: Metadata) -> Self {
        Self {
            topic,
            rules,
            metadata,
            records: Vec::new(),
            awaits_replicas: true,
            log_ends: VecMap::new(),
        }
    }

    pub(super) fn take_records(&mut self) -> Vec<MetadataRecord> {
        std::mem::take(&mut self.records)
    }

    /// Registers an incarnation, whose predecessor must be fenced. It starts fenced, too.
    pub(super) fn register(&mut self, broker: NodeId, epoch: u64, incarnation: u32) {
        assert!(!self.metadata.is_active(broker), "a broker has one session at a time");
        self.end_eligibility(broker);
        self.decide(MetadataRecord::Broker(
            broker,
            Registration { epoch, incarnation, is_fenced: true },
        ));
    }

    /// Every stop is unclean here, so the broker may have lost records.
    fn end_eligibility(&mut self, broker: NodeId) {
        if self.rules.mutant == Some(ELR_KEEPS_RESTARTED) {
            return;
        }
        for partition in self.topic.partitions() {
            let mut state = self.metadata.partition(partition).clone();
            state.elr.retain(|replica| *replica != broker);
            self.change(partition, state);
        }
    }

    /// Changes only the registration, so that several brokers can fail before an election.
    pub(super) fn set_fenced(&mut self, broker: NodeId, is_fenced: bool) {
        if let Some(&old) = self.metadata.brokers.get(&broker)
            && old.is_fenced != is_fenced
        {
            self.decide(MetadataRecord::Broker(broker, Registration { is_fenced, ..old }));
        }
    }

    /// Creates the partitions from now on with the replicas that are available.
    pub(super) fn stop_waiting(&mut self) {
        self.awaits_replicas = false;
        self.elect_leaders();
    }

    /// Creates the partitions, removes fenced brokers from each ISR, and replaces missing leaders.
    pub(super) fn elect_leaders(&mut self) {
        for partition in self.topic.partitions() {
            let old = self.metadata.partition(partition);
            let replicas = self.topic.replicas(partition);
            let is_active = |replica: &NodeId| self.metadata.is_active(*replica);
            if old.partition_epoch > 0 {
                let isr = old.isr.iter().copied().filter(is_active).collect();
                let mut state = self.with_isr(partition, isr);
                self.elect(partition, &mut state);
                let has_shrunk = state.isr.len() < old.isr.len();
                if state.leader != old.leader || has_shrunk && self.rules.removal_raises_epoch {
                    state.leader_epoch = self.epoch_after(old);
                }
                self.change(partition, state);
            } else if !self.awaits_replicas || replicas.iter().all(is_active) {
                let isr: Vec<NodeId> = replicas.iter().copied().filter(is_active).collect();
                let leader = isr.first().copied();
                if leader.is_some() {
                    self.change(
                        partition,
                        PartitionState { leader, leader_epoch: 1, isr, ..old.clone() },
                    );
                }
            }
        }
    }

    fn epoch_after(&self, old: &PartitionState) -> u64 {
        if self.rules.mutant == Some(KEEP_LEADER_EPOCH) {
            return old.leader_epoch;
        }
        old.leader_epoch + 1
    }

    /// The high watermark stands still below the minimum, so replicas that leave then stay complete
    /// (`maybePopulateTargetElr`).
    fn with_isr(&self, partition: Partition, isr: Vec<NodeId>) -> PartitionState {
        let old = self.metadata.partition(partition);
        let mut elr = Vec::new();
        if self.rules.has_elr && isr.len() < self.topic.min_isr() {
            let has_left = |id: &&NodeId| old.members().any(|old| old == **id) && !isr.contains(id);
            elr.extend(self.topic.replicas(partition).iter().filter(has_left));
        }
        PartitionState { isr, elr, ..old.clone() }
    }

    /// `electAnyLeader`: the first replica in the order of the assignment. Logs play no part.
    fn elect(&self, partition: Partition, state: &mut PartitionState) {
        if state.leader.is_some_and(|leader| state.isr.contains(&leader)) {
            return;
        }
        let first_active = |replicas: &[NodeId]| {
            replicas.iter().copied().find(|replica| self.metadata.is_active(*replica))
        };
        let elected = if self.rules.mutant == Some(ELECT_LONGEST) {
            self.longest_log(partition)
        } else {
            let last_leader = state.last_leader.filter(|_| state.elr.is_empty());
            let any = if self.rules.allows_unclean { self.topic.replicas(partition) } else { &[] };
            [&state.isr, &state.elr, last_leader.as_slice(), any].into_iter().find_map(first_active)
        };
        let previous = std::mem::replace(&mut state.leader, elected).or(state.last_leader);
        state.last_leader = None;
        match elected {
            Some(leader) if state.isr.contains(&leader) => {}
            Some(leader) if state.elr.contains(&leader) => {
                state.isr = vec![leader];
                state.elr.retain(|replica| *replica != leader);
            }
            Some(leader) => {
                state.isr = vec![leader];
                state.elr.clear();
            }
            None if self.rules.has_elr => state.last_leader = previous,
            // The last member stays, so that it can lead again.
            None => state.isr.extend(self.metadata.partition(partition).isr.last()),
        }
    }

    fn longest_log(&self, partition: Partition) -> Option<NodeId> {
        let replicas = self.topic.replicas(partition).iter().rev().copied();
        let end = |replica: &NodeId| self.log_ends.get(replica)?.get(partition.index()).copied();
        replicas.filter(|replica| self.metadata.is_active(*replica)).max_by_key(end)
    }

    /// `validateAlterPartitionData`
    pub(super) fn alter(&mut self, proposal: &Proposal) -> Result<PartitionState, Error> {
        let old = self.metadata.partition(proposal.partition);
        if proposal.partition_epoch > old.partition_epoch {
            return Err(Error::NotController(None));
        }
        if proposal.leader_epoch != old.leader_epoch {
            return Err(Error::FencedLeaderEpoch);
        }
        if proposal.partition_epoch != old.partition_epoch {
            return Err(Error::InvalidUpdateVersion);
        }
        if !proposal.isr.iter().all(|member| self.is_eligible(*member)) {
            return Err(Error::IneligibleReplica);
        }
        let isr = proposal.isr.iter().map(|member| member.broker).collect();
        self.change(proposal.partition, self.with_isr(proposal.partition, isr));
        Ok(self.metadata.partition(proposal.partition).clone())
    }

    fn is_eligible(&self, member: Member) -> bool {
        let Some(epoch) = self.metadata.active_epoch(member.broker) else { return false };
        if self.rules.mutant == Some(OLD_BROKER_EPOCH) {
            return true;
        }
        member.broker_epoch.is_none_or(|fetched_in| fetched_in == epoch)
    }

    fn change(&mut self, partition: Partition, mut state: PartitionState) {
        assert!(state.leader.is_none_or(|leader| state.isr.contains(&leader)), "{state:?}");
        assert!(state.elr.iter().all(|replica| !state.isr.contains(replica)), "{state:?}");
        if state != *self.metadata.partition(partition) && state.partition_epoch < EPOCH_MAX {
            state.partition_epoch += 1;
            self.decide(MetadataRecord::Partition(partition, state));
        }
    }

    fn decide(&mut self, record: MetadataRecord) {
        self.metadata.apply(&record);
        self.records.push(record);
    }
}

#[cfg(test)]
mod tests {
    use sim_engine::NodeList;

    use super::*;
    use crate::kafka::KafkaRole;
    use crate::kit::script_node;

    const A: NodeId = NodeId::new(0);
    const B: NodeId = NodeId::new(1);
    const C: NodeId = NodeId::new(2);

    fn cluster(config: &str) -> Decisions {
        let config: KafkaConfig = serde_json::from_str(config).unwrap();
        let brokers = ["A", "B", "C"].map(|name| script_node(name.into(), KafkaRole::Broker {}));
        let topic = Topic::new(&config, &NodeList::new(brokers.to_vec()));
        let metadata = Metadata::new(&topic);
        let mut decisions = Decisions::new(topic, Rules::new(&config, None), metadata);
        for broker in [C, B, A] {
            restart(&mut decisions, broker, 1);
        }
        decisions
    }

    fn restart(decisions: &mut Decisions, broker: NodeId, epoch: u64) -> PartitionState {
        decisions.register(broker, epoch, 0);
        fence(decisions, &[broker], false)
    }

    fn fence(decisions: &mut Decisions, brokers: &[NodeId], is_fenced: bool) -> PartitionState {
        for broker in brokers {
            decisions.set_fenced(*broker, is_fenced);
            decisions.elect_leaders();
        }
        decisions.metadata.partition(Partition(0)).clone()
    }

    #[test]
    fn last_member_stays_in_the_isr_and_alone_can_lead() {
        let mut decisions = cluster("{}");
        assert_eq!(fence(&mut decisions, &[A], true).leader, Some(B));
        assert_eq!(fence(&mut decisions, &[C, B], true).isr, [B]);
        assert_eq!(restart(&mut decisions, A, 2).leader, None);
        assert_eq!(restart(&mut decisions, B, 2).leader, Some(B));
    }

    #[test]
    fn only_zookeeper_begins_a_leader_epoch_without_a_failed_follower() {
        assert_eq!(fence(&mut cluster("{}"), &[C], true).leader_epoch, 1);
        assert_eq!(fence(&mut cluster(r#"{"mode": "zookeeper"}"#), &[C], true).leader_epoch, 2);
    }

    #[test]
    fn last_leader_is_elected_only_after_all_eligible_replicas_have_restarted() {
        let mut decisions =
            cluster(r#"{"eligible_leader_replicas": true, "min_insync_replicas": 2}"#);
        assert_eq!(fence(&mut decisions, &[C, B, A], true).elr, [A, B]);
        let waiting = restart(&mut decisions, A, 2);
        assert_eq!((waiting.leader, waiting.elr), (None, vec![B]));
        assert_eq!(fence(&mut decisions.clone(), &[B], false).leader, Some(B));
        assert_eq!(restart(&mut decisions, B, 2).leader, Some(A));
    }

    #[test]
    fn proposal_needs_the_current_epochs_of_partition_and_brokers() {
        let mut decisions = cluster("{}");
        fence(&mut decisions, &[C], true);
        restart(&mut decisions, C, 2);
        let proposal = |epoch_of_c| Proposal {
            partition: Partition(0),
            leader_epoch: 1,
            partition_epoch: 2,
            isr: vec![
                Member { broker: A, broker_epoch: Some(1) },
                Member { broker: C, broker_epoch: Some(epoch_of_c) },
            ],
        };
        assert_eq!(decisions.alter(&proposal(1)), Err(Error::IneligibleReplica));
        assert_eq!(decisions.alter(&proposal(2)).unwrap().isr, [A, C]);
        assert_eq!(decisions.alter(&proposal(2)), Err(Error::InvalidUpdateVersion));
    }
}
