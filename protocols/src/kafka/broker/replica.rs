//! A replica, and its changes between leader and follower (`Partition.makeLeader`, `makeFollower`).

use super::Turn;
use super::follower::Follower;
use super::leader::Leader;
use crate::kafka::Event;
use crate::kafka::metadata::PartitionState;
use crate::kafka::roles::Line;
use crate::kafka::topic::Partition;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::kafka) struct Replica(Role);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Role {
    Leader(Box<Leader>),
    /// Also while there is no leader.
    Follower(Box<Follower>),
}

/// What a replica has in both roles, besides its log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct ReplicaState {
    pub(super) partition: Partition,
    /// The latest state that the controller has confirmed to this broker.
    pub(super) state: PartitionState,
    /// At most the end of the log.
    pub(super) high_watermark: u64,
}

impl Replica {
    pub(super) fn new(partition: Partition, high_watermark: u64) -> Self {
        let local = ReplicaState { partition, state: PartitionState::default(), high_watermark };
        Self(Role::Follower(Box::new(Follower::new(local))))
    }

    fn local(&self) -> &ReplicaState {
        match &self.0 {
            Role::Leader(leader) => &leader.local,
            Role::Follower(follower) => &follower.local,
        }
    }

    pub(in crate::kafka) fn partition(&self) -> Partition {
        self.local().partition
    }

    pub(in crate::kafka) fn state(&self) -> &PartitionState {
        &self.local().state
    }

    pub(in crate::kafka) fn high_watermark(&self) -> u64 {
        self.local().high_watermark
    }

    pub(in crate::kafka) const fn leads(&self) -> bool {
        matches!(self.0, Role::Leader(_))
    }

    pub(super) fn leader_mut(&mut self) -> Option<&mut Leader> {
        if let Role::Leader(leader) = &mut self.0 { Some(leader) } else { None }
    }

    /// Applies a state from the controller, unless it has a later one.
    pub(super) fn adopt(&mut self, turn: &mut Turn<'_, '_>, state: &PartitionState) {
        let old = self.state();
        if state.partition_epoch <= old.partition_epoch {
            return;
        }
        let is_same_epoch = state.leader == old.leader && state.leader_epoch == old.leader_epoch;
        // Until it is unfenced, a leader in the metadata is an earlier process of this broker.
        let will_lead = state.leader == Some(turn.cx.id()) && turn.host.phase.is_serving();
        match &mut self.0 {
            Role::Leader(leader) if will_lead => return leader.adopt(turn, state.clone()),
            Role::Follower(follower) if is_same_epoch && !will_lead => {
                return follower.local.state.clone_from(state);
            }
            _ => self.stop(turn),
        }
        let local = ReplicaState { state: state.clone(), ..*self.local() };
        self.0 = if will_lead {
            Role::Leader(Box::new(Leader::start(turn, local)))
        } else {
            Role::Follower(Box::new(Follower::start(turn, local)))
        };
    }

    /// It neither leads nor fetches any more.
    pub(super) fn stop(&mut self, turn: &mut Turn<'_, '_>) {
        match &mut self.0 {
            Role::Leader(leader) => leader.stop(turn),
            Role::Follower(follower) => follower.stop(turn),
        }
        self.0 = Role::Follower(Box::new(Follower::new(self.local().clone())));
    }

    /// Goes on after a flush of its log.
    pub(super) fn resume(&mut self, turn: &mut Turn<'_, '_>) {
        if let Role::Follower(follower) = &mut self.0 {
            follower.resume(turn);
        }
    }

    pub(super) fn on_channel(&mut self, turn: &mut Turn<'_, '_>, line: Line, event: Event) {
        match (&mut self.0, line) {
            (Role::Leader(leader), Line::Proposal(_)) => leader.on_controller(turn, event),
            (Role::Follower(follower), Line::Leader(_)) => follower.on_leader(turn, event),
            _ => {}
        }
    }
}
