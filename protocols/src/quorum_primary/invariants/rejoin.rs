//! The liveness property of servers: a majority is enough for clients, but all must take part.

use sim_engine::{
    Invariant, InvariantInfo, Look, NodeId, Phase, Reads, Recovery, VecMap, Violation,
};

use crate::kit::{RecoveryWatch, liveness, servers};
use crate::quorum_primary::PrimaryNode;
use crate::quorum_primary::config::PrimaryConfig;
use crate::quorum_primary::message::Message;

pub(super) const INFO: InvariantInfo = liveness(
    "servers-rejoin",
    "all servers rejoin after recovery",
    "after faults end, all servers acknowledge the writes of one primary",
);

/// Holds as soon as all recovered servers have sent or acknowledged a write in the same epoch.
#[derive(Debug, Default)]
pub(super) struct ServersRejoin {
    watch: RecoveryWatch,
    /// The epoch of the last write or acknowledgment of each recovered server in the recovery.
    epochs: VecMap<NodeId, Option<u64>>,
    exercised: u64,
}

impl ServersRejoin {
    /// Returns a server that has not taken part in the latest epoch.
    fn outsider(&self) -> Option<NodeId> {
        let latest = self.epochs.values().copied().max().flatten();
        let mut epochs = self.epochs.iter();
        epochs.find(|(_, epoch)| epoch.is_none() || **epoch < latest).map(|(server, _)| *server)
    }
}

impl Invariant<PrimaryNode> for ServersRejoin {
    fn name(&self) -> &'static str {
        INFO.name
    }

    fn reads(&self, _: &PrimaryConfig) -> Reads {
        Reads::MESSAGES
    }

    fn look(&mut self, look: &Look<'_, PrimaryNode>) -> Result<(), Violation> {
        if !self.watch.is_on() || self.outsider().is_none() {
            return Ok(());
        }
        for (_, _, message) in look.sent() {
            if let Message::Write { epoch, .. } | Message::WriteReply { epoch, .. } = message
                && let Some(last) = self.epochs.get_mut(&look.node)
            {
                *last = Some(*epoch);
            }
        }
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, PrimaryNode>) -> Result<(), Violation> {
        if recovery.phase == Phase::Begins {
            let core = servers(recovery.node_list()).filter(|id| recovery.window.core.contains(id));
            self.epochs = core.map(|server| (server, None)).collect();
        }
        // A single server sends no writes.
        if !self.watch.is_due(recovery) || self.epochs.len() < 2 {
            return Ok(());
        }
        self.exercised += 1;
        let Some(outsider) = self.outsider() else { return Ok(()) };
        let name = recovery.node_list().name(outsider);
        let why = format!("{name} has acknowledged no write of the latest primary");
        Err(Violation::new(why, [recovery.event]))
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
