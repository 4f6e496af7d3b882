//! `CLUSTER FAILOVER` without an option, which promises to lose no write.

use sim_engine::{Delivery, Duration, Instant, Look, NodeId};

use super::{AcknowledgedWrites, server, slot};
use crate::redis::RedisNode;
use crate::redis::admin::Admin;
use crate::redis::server::Server;
use crate::redis::state::cluster::{ClusterCommand, FailoverMode};
use crate::redis::state::{Command, ReplicaState};

/// The time for which a master stops writes for its successor (`CLUSTER_MF_TIMEOUT`).
const PAUSE: Duration = Duration::secs(5);

/// The first request to stop writes that a master has received.
#[derive(Clone, Copy, Debug)]
pub(super) struct Handover {
    /// The sender, if it received the stream at that time.
    replica: Option<NodeId>,
    at: Instant,
}

/// Returns `true` if the command lets a replica take over without the writes of its master.
pub(super) fn is_forced(admin: &Admin) -> bool {
    let Admin::Cli(line) = admin else { return false };
    let Command::Cluster(command) = &line.command else { return false };
    matches!(**command, ClusterCommand::Failover(FailoverMode::Force | FailoverMode::Takeover))
}

impl AcknowledgedWrites {
    pub(super) fn on_handover_request(&mut self, delivery: &Delivery<'_, RedisNode>) {
        let replicas = server(delivery.memory(delivery.to)).map_or(&[][..], Server::replicas);
        let mut online = replicas.iter().filter(|it| it.state() == ReplicaState::Online);
        let replica = online.any(|it| it.node() == delivery.from).then_some(delivery.from);
        let handover = Handover { replica, at: delivery.at };
        slot(&mut self.sessions, delivery.to).handover.get_or_insert(handover);
    }

    /// The server has become a replica. Returns its successor if that was elected by command, and
    /// the server has learned of it before it could accept writes again.
    pub(super) fn complete_handover(&mut self, look: &Look<'_, RedisNode>) -> Option<NodeId> {
        let Handover { replica, at } = slot(&mut self.sessions, look.node).handover.take()?;
        let replica = replica.filter(|replica| !self.forced.contains(replica))?;
        let election = slot(&mut self.sessions, replica).manual_election;
        let is_elected = election.is_some_and(|began| began >= at);
        let is_timely = look.at < at + PAUSE && !look.machine(look.node).had_clock_fault(at);
        (is_elected && is_timely).then_some(replica)
    }
}
