//! The facts.

use sim_engine::{Duration, NodeId};

use crate::embedded::log_details;
use crate::{gossip, kit, raft, registry};

/// A fact.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
pub enum Fact {
    /// A server has won an election.
    #[fact(weight = 85, caption = "{node} becomes leader of term {term}.")]
    LeadershipAcquired { term: u64 },
    /// A leader has resigned.
    #[fact(weight = 86, caption = "{node} has had no majority for {lease}, and steps down.")]
    LeaseLost { lease: Duration },
    /// A leader has been deposed.
    #[fact(weight = 86, caption = "{node} learns of a newer term, and steps down.")]
    LeadershipLost,
    /// A follower has had no contact to a leader for an election timeout.
    #[fact(weight = 62, caption = "{node} hears no leader, and starts an election.")]
    HeartbeatTimeout,
    /// A server that has a leader has refused a candidate.
    #[fact(weight = 58)]
    #[fact(caption = "{node} refuses {candidate}, because it has the leader {leader}.")]
    VoteRefused { candidate: NodeId, leader: NodeId },
    /// An agent repeats a stale lookup at the leader.
    #[fact(weight = 76, caption = "{node} rejects a list that is {age} old; its limit is {limit}.")]
    TooStale { age: Duration, limit: Duration },
    /// The leader has committed the service of an instance.
    #[fact(weight = 52, caption = "{node} commits the registration of {instance}.")]
    ServiceRegistered { instance: NodeId },
    /// The leader has committed its removal.
    #[fact(weight = 72, caption = "{node} removes {instance} from the catalog.")]
    ServiceDeregistered { instance: NodeId },
    /// The leader has committed that a node is dead.
    #[fact(weight = 88, caption = "Gossip finds {instance} dead, and {node} marks it critical.")]
    MarkedCritical { instance: NodeId },
    /// The leader has committed that it is alive again.
    #[fact(weight = 74, caption = "Gossip finds {instance} alive, and {node} marks it passing.")]
    MarkedPassing { instance: NodeId },
    /// The agent of an instance has found no leader.
    #[fact(weight = 78, caption = "{node} finds no leader, and cannot register.")]
    SyncFailed,
    /// A fact that all registries have.
    #[fact(inner)]
    Registry(registry::Fact),
    /// A fact of the Raft server.
    #[fact(name = "raft-log", details = log_details(it))]
    Raft(raft::Fact),
    /// A fact of the failure detector.
    #[fact(name = "serf-log", details = log_details(it))]
    Serf(gossip::Fact),
    /// A server has completed `leave`.
    #[fact(weight = 84, caption = "{node} is no longer a voter.")]
    Left,
    /// A server has ended `leave` without its removal.
    #[fact(weight = 84, caption = "The removal of {node} is not committed.")]
    LeftAsVoter,
    /// A follower has refused a connection of its leader.
    #[fact(weight = 60, caption = "{node} cannot connect to {follower}, and calls it less often.")]
    BackingOff { follower: NodeId },
}
