//! Progress after a quorum has recovered.

use sim_engine::{
    Duration, Invariant, InvariantInfo, InvariantKind, Look, NodeId, Reads, Recovery, Violation,
};

use crate::kit::{RecoveringService, RecoveryWatch, impairment, with_clients};
use crate::zab::ZabNode;
use crate::zab::config::ZabConfig;
use crate::zab::roles::Ensemble;
use crate::zab::server::HandlerStage;
use crate::zab::server::Server;

impl RecoveringService for Server {
    /// A quorum must run, with working disks and connections, and no other server may reach only a
    /// part of it.
    fn suspension(recovery: &Recovery<'_, ZabNode>) -> Option<String> {
        let (node_list, config) = (recovery.node_list(), recovery.config());
        let ensemble = Ensemble::of(node_list);
        let (core, others): (Vec<NodeId>, Vec<NodeId>) =
            ensemble.servers().partition(|id| recovery.window.core.contains(id));
        if !ensemble.is_quorum(|id| core.contains(&id)) {
            return Some("no quorum recovered".to_owned());
        }
        if let Some(why) = impairment(recovery, &core) {
            return Some(why);
        }
        let core = with_clients(recovery, &core);
        let is_whole = |id: NodeId| {
            recovery.is_well(id) && core.iter().all(|member| recovery.are_connected(id, *member))
        };
        let is_silent = |id: NodeId| core.iter().all(|member| recovery.is_silent_for(id, *member));
        if let Some(id) = others.iter().find(|id| !is_whole(**id) && !is_silent(**id)) {
            return Some(format!("{} is only partially connected", node_list.name(*id)));
        }
        let link = recovery.usual_link();
        let round = link.delay.longest().times(2) + recovery.usual_disk().sync.longest();
        if !has_time_for(config, round) || link.loss > 0 {
            return Some("messages are too slow or get lost".to_owned());
        }
        // The old leader is given up, an attempt to follow another one fails, and the next
        // succeeds.
        let need = config.sync_time().times(2) + config.init_time().times(2);
        let time = recovery.window.until.since(recovery.window.since);
        (time < need).then(|| format!("a recovery can take {need}, but the time limit is {time}"))
    }
}

/// Returns `true` if the timeouts suffice for round trips, with a disk sync, of this length.
fn has_time_for(config: &ZabConfig, round: Duration) -> bool {
    round <= config.finalize_wait
        // The connection, the epoch, its acknowledgement, and the history.
        && round.times(5) <= config.init_time()
        && round.times(2) <= config.sync_time()
        // A client has a third of its timeout to connect and to have its session committed.
        && round.times(12) <= config.granted(config.session_timeout)
        && round.times(3) <= config.client_give_up
}

/// A leader with a quorum is established within the time limit.
#[derive(Clone, Debug, Default)]
pub struct LeaderEstablished {
    watch: RecoveryWatch,
    exercised: u64,
}

impl LeaderEstablished {
    pub(super) const INFO: InvariantInfo = InvariantInfo {
        name: "leader-established",
        kind: InvariantKind::Liveness,
        statement: "after faults end, a quorum follows a leader that serves clients",
        short: "a leader is established after recovery",
    };
}

fn is_established(recovery: &Recovery<'_, ZabNode>, id: NodeId) -> bool {
    let Some(server) = recovery.memory(id).and_then(ZabNode::server) else { return false };
    let Some(leader) = server.leader().filter(|_| server.is_serving()) else { return false };
    let follows = |id: NodeId| id == server.id || leader.has_reached(id, HandlerStage::Synced);
    server.ensemble.is_quorum(follows)
}

impl Invariant<ZabNode> for LeaderEstablished {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads(&self, _: &ZabConfig) -> Reads {
        Reads::NOTHING
    }

    fn look(&mut self, _: &Look<'_, ZabNode>) -> Result<(), Violation> {
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, ZabNode>) -> Result<(), Violation> {
        if !self.watch.is_due(recovery) {
            return Ok(());
        }
        self.exercised += 1;
        if recovery.node_list().ids().any(|id| is_established(recovery, id)) {
            return Ok(());
        }
        let why = format!("no leader has a quorum since the recovery at {}", self.watch.since());
        Err(Violation::new(why, [recovery.event]))
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
