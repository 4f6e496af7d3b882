//! The facts. Those of a controller are emitted once its decision is stored.

use sim_engine::{Caption, Detail, Duration, Meaning, NodeId};

use super::disk::label;
use super::topic::Partition;
use crate::embedded::log_details;
use crate::kit::{self, Request, ToDetail, caption};
use crate::{raft, zab};

/// A fact.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
pub enum Fact {
    /// A node of the quorum or a broker has become the controller.
    #[fact(
        weight = if *controller_epoch > 1 { 80 } else { 30 },
        caption = "{node} becomes the controller, in controller epoch {controller_epoch}."
    )]
    #[fact(means = Meaning::Unblocks)]
    ControllerElected { controller_epoch: u64 },
    /// A new controller has read the brokers and partitions from ZooKeeper.
    #[fact(weight = 35, caption = "{node} has read the brokers and partitions from ZooKeeper.")]
    MetadataLoaded,
    /// A controller has lost its quorum or its session.
    #[fact(weight = 80, caption = "{node} is no longer the controller.")]
    ControllerResigned,
    /// A broker has refused the state from an earlier controller.
    #[fact(
        weight = 84,
        caption = "{node} refuses controller epoch {controller_epoch} of {controller}: it has \
                   seen {latest}."
    )]
    StaleControllerRefused { controller: NodeId, controller_epoch: u64, latest: u64 },
    /// A broker has a new broker epoch.
    #[fact(weight = 30, caption = "{node} registers {broker}.")]
    BrokerRegistered { broker: NodeId },
    /// A broker can lead and join an ISR from now on.
    #[fact(weight = 32, caption = "{node} unfences {broker}.")]
    BrokerUnfenced { broker: NodeId },
    /// A broker can no longer lead or be in an ISR.
    #[fact(weight = 72, caption = "The controller fences {broker}.")]
    BrokerFenced { broker: NodeId },
    /// The znode with which a broker had registered is gone.
    #[fact(weight = 72, caption = "The controller sees that the session of {broker} has ended.")]
    BrokerFailed { broker: NodeId },
    /// A broker has not registered within `registration_timeout` of its start.
    #[fact(weight = 90, caption = "{node} has not registered within {limit}, and gives up.")]
    RegistrationTimedOut { limit: Duration },
    /// A broker begins a controlled shutdown.
    #[fact(weight = 34, caption = "{node} asks the controller for a controlled shutdown.")]
    HandoverBegan,
    /// The controller has accepted a controlled shutdown.
    #[fact(weight = 60, caption = "The controller accepts the controlled shutdown of {broker}.")]
    BrokerLeaving { broker: NodeId },
    /// The controller has not completed a controlled shutdown in time.
    #[fact(weight = 86, caption = "{node} gives up its controlled shutdown, and stops anyway.")]
    HandoverFailed,
    /// A broker ends in order.
    #[fact(weight = 55, caption = "{node} has synced its logs.")]
    LogsClosed,
    /// A node replies to a request for an election.
    #[fact(weight = 80, caption = "{node} replies to {command}: {reply}.")]
    #[fact(means = Meaning::Replies { command: (*command).to_owned(), reply: (*reply).to_owned() })]
    CommandAnswered { command: &'static str, reply: &'static str },
    /// The controller has created a partition.
    #[fact(weight = 25, caption = "{node} creates {partition} with the ISR {isr}.")]
    #[fact(means = members(*partition, isr))]
    PartitionCreated { partition: Partition, leader: Option<NodeId>, isr: Vec<NodeId> },
    /// `min_insync_replicas` is above the replication factor.
    #[fact(
        weight = 90,
        caption = "min.insync.replicas is {configured}, but counts as the replication factor, \
                   {replicas}."
    )]
    MinIsrCapped { configured: u64, replicas: u64 },
    /// The controller has chosen a leader from the ISR or from the eligible leader replicas.
    #[fact(weight = 82, caption = Some(leader_elected(*partition, *leader, set, *is_preferred)))]
    LeaderElected {
        partition: Partition,
        leader: NodeId,
        leader_epoch: u64,
        set: &'static str,
        is_preferred: bool,
    },
    /// The controller has chosen a leader that may lack committed records.
    #[fact(
        weight = 92,
        caption = "The controller elects {leader}, which is not in the ISR of {partition}: an \
                   unclean election."
    )]
    UncleanElection { partition: Partition, leader: NodeId, leader_epoch: u64 },
    /// No replica can lead.
    #[fact(weight = 88, caption = "The controller can elect no leader: {partition} is offline.")]
    PartitionOffline { partition: Partition },
    /// The controller has stored another ISR, or other eligible leader replicas.
    #[fact(weight = 70, caption = Some(isr_changed(*partition, isr, elr)))]
    #[fact(means = members(*partition, isr))]
    IsrChanged { partition: Partition, isr: Vec<NodeId>, elr: Vec<NodeId> },
    /// A restarted broker has opened its log.
    #[fact(
        weight = 45,
        caption = Some(match end {
            0 => caption!("{node} finds that its log of {partition} is empty.", partition),
            _ => caption!(
                "{node} finds that its log of {partition} ends at offset {end}.",
                partition, end
            ),
        })
    )]
    LogLoaded { partition: Partition, end: u64, high_watermark: u64 },
    /// A broker begins a leader epoch.
    #[fact(
        weight = if *leader_epoch > 1 { 62 } else { 28 },
        caption = "{node} leads {partition} in leader epoch {leader_epoch}, from offset {offset}."
    )]
    #[fact(means = Meaning::Unblocks)]
    BecameLeader { partition: Partition, leader_epoch: u64, offset: u64 },
    /// A broker fetches from the leader of another leader epoch.
    #[fact(weight = 20, caption = "{node} follows {leader} in leader epoch {leader_epoch}.")]
    BecameFollower { partition: Partition, leader: NodeId, leader_epoch: u64 },
    /// The leader has added a record; its log now has this end.
    #[fact(weight = 24, caption = "{node} appends {record}.")]
    Appended { partition: Partition, record: Produced, end: u64 },
    /// A follower has added records; its log now has this end.
    #[fact(weight = 10)]
    Fetched { partition: Partition, end: u64 },
    /// The records before this offset are committed.
    #[fact(
        weight = 40,
        caption = "{node} raises the high watermark of {partition} to {high_watermark}."
    )]
    HighWatermarkRaised { partition: Partition, high_watermark: u64 },
    /// A leader proposes an ISR without some followers.
    #[fact(
        weight = 76,
        caption = "{node} proposes an ISR without {followers}, last caught up over {limit} ago."
    )]
    ShrinkingIsr { partition: Partition, followers: Vec<NodeId>, limit: Duration },
    /// A leader proposes an ISR with one more follower.
    #[fact(weight = 50, caption = "{node} proposes to add {follower} to the ISR of {partition}.")]
    ExpandingIsr { partition: Partition, follower: NodeId },
    /// A leader has learned of another ISR in its leader epoch.
    #[fact(weight = 42, caption = "{node} now uses the ISR {isr} for {partition}.")]
    #[fact(means = Meaning::Unblocks)]
    IsrUpdated { partition: Partition, isr: Vec<NodeId> },
    /// The controller has answered a proposal with an error.
    #[fact(weight = 58, caption = "The controller refuses the proposal of {node} with {error}.")]
    ProposalRefused { partition: Partition, error: &'static str },
    /// A leader has refused a record with `acks=all`.
    #[fact(
        weight = 78,
        caption = "{node} refuses {record}: the ISR has {size} of the {min} required replicas."
    )]
    NotEnoughReplicas { partition: Partition, record: Produced, size: u64, min: u64 },
    /// A leader has received a record again.
    #[fact(
        weight = 74,
        caption = "{node} knows the sequence number of {record}: it does not append the retry."
    )]
    DuplicateRecognized { partition: Partition, record: Produced, offset: u64 },
    /// A follower has removed the records from this offset on.
    #[fact(weight = 86, caption = "{node} truncates to offset {offset} and discards {records}.")]
    Truncated { partition: Partition, offset: u64, records: String },
    /// A fact of the Raft server in a KRaft controller.
    #[fact(name = "raft-log", details = log_details(it))]
    Raft(raft::Fact),
    /// A fact of ZooKeeper.
    #[fact(name = "zookeeper-log", details = log_details(it))]
    Zookeeper(zab::Fact),
}

/// A record, which captions show in its short form.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Produced(pub(super) Request);

impl ToDetail for Produced {
    fn to_detail(&self) -> Detail {
        Detail::Text(label(&self.0))
    }
}

/// Figures show the first partition.
fn members(partition: Partition, isr: &[NodeId]) -> Option<Meaning> {
    let members = Meaning::Members { name: "in the ISR", before: Vec::new(), now: isr.to_vec() };
    (partition == Partition::default()).then_some(members)
}

fn leader_elected(
    partition: Partition,
    leader: NodeId,
    set: &'static str,
    is_preferred: bool,
) -> Caption {
    if is_preferred {
        caption!(
            "The controller elects {leader}, the preferred leader of {partition}.",
            leader,
            partition
        )
    } else {
        caption!(
            "The controller elects {leader} from the {set} of {partition}.",
            leader,
            set,
            partition
        )
    }
}

fn isr_changed(partition: Partition, isr: &[NodeId], elr: &[NodeId]) -> Caption {
    let isr = isr.to_vec();
    let elr = elr.to_vec();
    match (isr.is_empty(), elr.is_empty()) {
        (false, true) => caption!("The ISR of {partition} is now {isr}.", partition, isr),
        (false, false) => {
            caption!(
                "The ISR of {partition} is now {isr}, and the ELR is {elr}.",
                partition,
                isr,
                elr
            )
        }
        (true, false) => {
            caption!("The ISR of {partition} is now empty, and its ELR is {elr}.", partition, elr)
        }
        (true, true) => caption!("The ISR and the ELR of {partition} are now empty.", partition),
    }
}
