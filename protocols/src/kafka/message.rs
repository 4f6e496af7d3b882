//! The messages.

use std::sync::Arc;

use sim_engine::{Meaning, NodeId, Payload, Reply};

use super::admin::Election;
use super::disk::{Entry, label, labels};
use super::epochs::EpochEnd;
use super::metadata::{Metadata, PartitionState};
use super::topic::Partition;
use crate::kit::{self, Request, message_bytes};
use crate::{raft, zab};

/// A message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
pub enum Message {
    /// A request, or the response with the same correlation id.
    #[message(
        kind = body.kind(), kinds = Api::KINDS, label = body, bytes = body.bytes(),
        epoch = body.epoch(), routine = body.is_routine()
    )]
    #[message(meanings = body.meanings())]
    Kafka { id: u64, body: Api },
    /// A message between KRaft controllers.
    #[message(label = it.kind(), bytes = it.bytes(), routine)]
    Raft(raft::Message),
    /// A message of ZooKeeper.
    #[message(
        kind = zookeeper_kind(it), kinds = &["ZnodeCall", "ZnodeReply", "WatchEvent", "Zab"],
        label = zookeeper_label(it), bytes = it.bytes(), routine = zookeeper_kind(it) == "Zab"
    )]
    Zookeeper(zab::Message),
}

/// A request or a response of Kafka.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
pub enum Api {
    /// A client asks a broker for the leaders.
    #[message(label = "leader?")]
    Metadata,
    /// The metadata of that broker.
    #[message(label = "metadata", bytes = it.bytes())]
    MetadataResponse(Arc<Metadata>),
    /// A producer sends a record.
    #[message(label = label(record), bytes = 96)]
    Produce { partition: Partition, record: Request },
    /// The leader has the record, and so has the ISR if `acks` requires it.
    #[message(label = "ok", epoch = it.leader_epoch)]
    ProduceResponse(Receipt),
    /// A consumer reads a partition up to its high watermark.
    #[message(label = request, bytes = 64)]
    Consume { partition: Partition, request: Request },
    /// What these records say about the key.
    #[message(label = reply, epoch = receipt.leader_epoch, bytes = 96)]
    ConsumeResponse { receipt: Receipt, reply: Reply },
    /// A follower requests records, and acknowledges those before the offset.
    #[message(label = format!("fetch {}", it.offset), epoch = it.leader_epoch, bytes = 64)]
    Fetch(Fetch),
    /// The records from that offset on.
    #[message(
        label = if it.records.is_empty() { format!("HW {}", it.high_watermark) }
            else { labels(&it.records) },
        epoch = it.leader_epoch, bytes = message_bytes(48, it.records.len(), 64),
        routine = it.records.is_empty()
    )]
    FetchResponse(Batch),
    /// The log of the follower differs from that of the leader.
    #[message(label = format!("E{} ends at {}", it.epoch, it.offset))]
    DivergingEpoch(EpochEnd),
    /// A leader proposes another ISR.
    #[message(label = "new ISR", epoch = it.leader_epoch, bytes = 64)]
    AlterPartition(Proposal),
    /// The controller has stored it.
    #[message(label = "ok", epoch = it.leader_epoch, bytes = 64)]
    AlterPartitionResponse(Box<PartitionState>),
    /// A broker has started. It names its last broker epoch if it stopped in order.
    #[message(label = "register")]
    BrokerRegistration { incarnation: u32, previous_epoch: Option<u64> },
    /// The controller has stored its registration.
    #[message(label = "broker epoch {broker_epoch}")]
    BrokerRegistrationResponse { broker_epoch: u64 },
    /// A broker is up.
    #[message(label = if it.wants_to_exit { "shut down?" } else { "heartbeat" })]
    #[message(routine = !it.wants_to_exit)]
    BrokerHeartbeat(Heartbeat),
    /// The session goes on, or ends with a controlled shutdown.
    #[message(label = if *may_exit { "shut down" } else { "ok" }, routine = !*may_exit)]
    #[message(means = Meaning::Acknowledgment)]
    BrokerHeartbeatResponse { may_exit: bool },
    /// A broker asks the controller that ZooKeeper has elected to move its partitions.
    #[message(label = "shut down?")]
    ControlledShutdown { broker_epoch: u64 },
    /// The controller has moved those that have another member in their ISR.
    #[message(label = if *still_leads { "wait" } else { "shut down" })]
    ControlledShutdownResponse { still_leads: bool },
    /// An administrator asks for an election in all partitions.
    #[message(label = it.command())]
    ElectLeaders(Election),
    /// The controller has stored the leaders; or why a partition has not got its own.
    #[message(label = it.map_or("ok", Error::code))]
    ElectLeadersResponse(Option<Error>),
    /// A broker has the metadata log up to this offset.
    #[message(label = "fetch metadata", routine)]
    MetadataFetch { controller_epoch: u64, offset: u64 },
    /// The state after all committed records, if there are new ones.
    #[message(label = "metadata", routine = image.is_none())]
    #[message(bytes = image.as_ref().map_or(32, |image| image.bytes()))]
    MetadataFetchResponse { controller_epoch: u64, image: Option<Arc<Metadata>> },
    /// The controller that ZooKeeper has elected sends the state; also stands for `UpdateMetadata`.
    #[message(label = "epoch {controller_epoch}", bytes = image.bytes())]
    LeaderAndIsr { controller_epoch: u64, broker_epoch: u64, image: Arc<Metadata> },
    /// The broker has applied the state from this controller epoch.
    #[message(label = "ok")]
    #[message(means = Meaning::Acknowledgment)]
    LeaderAndIsrResponse { controller_epoch: u64 },
    /// The response to any request that has failed.
    #[message(label = it.code())]
    Error(Error),
}

/// What a leader confirms to a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Receipt {
    pub(super) partition: Partition,
    pub(super) leader_epoch: u64,
    pub(super) request: Request,
    /// The end of the produced record, or of the consumed ones.
    pub(super) end: EpochEnd,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Fetch {
    pub(super) partition: Partition,
    pub(super) leader_epoch: u64,
    /// Only with KRaft.
    pub(super) broker_epoch: Option<u64>,
    pub(super) offset: u64,
    /// The epoch of the last record of the follower.
    pub(super) last_epoch: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Batch {
    pub(super) partition: Partition,
    pub(super) leader_epoch: u64,
    pub(super) offset: u64,
    pub(super) records: Vec<Entry>,
    pub(super) high_watermark: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Proposal {
    pub(super) partition: Partition,
    pub(super) leader_epoch: u64,
    pub(super) partition_epoch: u64,
    pub(super) isr: Vec<Member>,
}

/// A replica in a proposal, with the broker epoch of its last fetch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Member {
    pub(super) broker: NodeId,
    pub(super) broker_epoch: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Heartbeat {
    pub(super) broker_epoch: u64,
    pub(super) metadata_offset: u64,
    /// The broker has read its own registration.
    pub(super) is_caught_up: bool,
    pub(super) wants_to_exit: bool,
    /// By partition. Empty unless a mutant elects by them.
    pub(super) log_ends: Vec<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Error {
    /// Stands for a refused connection: the process runs, but its port is closed.
    NotListening,
    NotLeader,
    FencedLeaderEpoch,
    UnknownLeaderEpoch,
    NotEnoughReplicas,
    OutOfOrderSequence,
    OffsetNotAvailable,
    /// Contains the leader of the quorum, if it is known.
    NotController(Option<NodeId>),
    InvalidUpdateVersion,
    IneligibleReplica,
    DuplicateRegistration,
    StaleBrokerEpoch,
    StaleControllerEpoch,
    ElectionNotNeeded,
    PreferredLeaderNotAvailable,
    EligibleLeadersNotAvailable,
}

impl Error {
    pub(super) const fn code(self) -> &'static str {
        match self {
            Self::NotListening => "refused",
            Self::ElectionNotNeeded => "ELECTION_NOT_NEEDED",
            Self::PreferredLeaderNotAvailable => "PREFERRED_LEADER_NOT_AVAILABLE",
            Self::EligibleLeadersNotAvailable => "ELIGIBLE_LEADERS_NOT_AVAILABLE",
            Self::NotLeader => "NOT_LEADER_OR_FOLLOWER",
            Self::FencedLeaderEpoch => "FENCED_LEADER_EPOCH",
            Self::UnknownLeaderEpoch => "UNKNOWN_LEADER_EPOCH",
            Self::NotEnoughReplicas => "NOT_ENOUGH_REPLICAS",
            Self::OutOfOrderSequence => "OUT_OF_ORDER_SEQUENCE_NUMBER",
            Self::OffsetNotAvailable => "OFFSET_NOT_AVAILABLE",
            Self::NotController(_) => "NOT_CONTROLLER",
            Self::InvalidUpdateVersion => "INVALID_UPDATE_VERSION",
            Self::IneligibleReplica => "INELIGIBLE_REPLICA",
            Self::DuplicateRegistration => "DUPLICATE_BROKER_REGISTRATION",
            Self::StaleBrokerEpoch => "STALE_BROKER_EPOCH",
            Self::StaleControllerEpoch => "STALE_CONTROLLER_EPOCH",
        }
    }
}

impl Message {
    pub(super) const fn api(&self) -> Option<&Api> {
        if let Self::Kafka { body, .. } = self { Some(body) } else { None }
    }
}

const fn zookeeper_kind(message: &zab::Message) -> &'static str {
    match message {
        zab::Message::ClientRequest { .. } => "ZnodeCall",
        zab::Message::ClientReply { .. } => "ZnodeReply",
        zab::Message::WatchEvent { .. } => "WatchEvent",
        _ => "Zab",
    }
}

/// The packed values would tell a reader nothing.
fn zookeeper_label(message: &zab::Message) -> String {
    match message {
        zab::Message::ClientRequest { call: zab::Call::Set { path, .. }, .. } => {
            format!("set {path}")
        }
        _ => message.to_string(),
    }
}
