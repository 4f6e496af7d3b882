//! Progress after a quorum has recovered.

use sim_engine::{
    Delivery, Excuse, Instant, Invariant, InvariantInfo, InvariantKind, Look, NodeId, Recovery,
    Violation,
};

use super::backoff::Backoff;
use super::followers::Followers;
use super::timing::establishment;
use crate::kit::{
    RecoveringService, RecoveryWatch, impairment, left_behind, liveness, outside_disturbance,
    partial_connection, reply_limit, too_slow,
};
use crate::zab::ZabNode;
use crate::zab::facts::Fact;
use crate::zab::known_limits;
use crate::zab::known_limits::known_epochs::KnownEpochs;
use crate::zab::roles::Ensemble;
use crate::zab::server::Server;
use crate::zab::state::Zxid;

/// An epoch with room for fewer transactions can end during a recovery.
const SHORT_EPOCH: u64 = 10_000;

impl RecoveringService for Server {
    const LOCK_REFUSALS: &'static [&'static str] = crate::zab::state::REFUSALS;

    /// A quorum must run, with working disks and connections, and no other server may reach only a
    /// part of it.
    fn suspension(recovery: &Recovery<'_, ZabNode>) -> Option<String> {
        let node_list = recovery.node_list();
        let config = recovery.config();
        let ensemble = Ensemble::of(node_list);
        let (core, others): (Vec<NodeId>, Vec<NodeId>) =
            ensemble.servers().partition(|id| recovery.window.core.contains(id));
        if !ensemble.is_quorum(|id| core.contains(&id)) {
            return left_behind(recovery, ensemble.servers(), "servers")
                .or_else(|| Some("no quorum recovered".to_owned()));
        }
        if config.initial_counter > Zxid::COUNTER_MAX - SHORT_EPOCH {
            return Some("the counter of the zxid can run out at any time".to_owned());
        }
        let disturbance =
            impairment(recovery, &core).or_else(|| partial_connection(recovery, &core, &others));
        if disturbance.is_some() {
            return disturbance;
        }
        let link = recovery.usual_link();
        let need = match establishment(config, node_list, link, recovery.usual_disk()) {
            Ok(need) => need,
            Err(why) => return Some(why.to_owned()),
        };
        too_slow("a recovery", need, recovery.window.length())
    }

    fn hindrance(recovery: &Recovery<'_, ZabNode>) -> Option<String> {
        let ensemble = Ensemble::of(recovery.node_list());
        let (core, others): (Vec<NodeId>, Vec<NodeId>) =
            ensemble.servers().partition(|id| recovery.window.core.contains(id));
        outside_disturbance(recovery, &core, &others)
    }
}

/// A leader with a quorum is established within the time limit.
#[derive(Clone, Debug, Default)]
pub struct LeaderEstablished {
    watch: RecoveryWatch,
    followers: Followers,
    backoff: Backoff,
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

impl Invariant<ZabNode> for LeaderEstablished {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, ZabNode>) {
        self.followers.record(delivery);
    }

    fn look(&mut self, look: &Look<'_, ZabNode>) -> Result<(), Violation> {
        self.backoff.note_step(look);
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, ZabNode>) -> Result<(), Violation> {
        self.backoff.note_recovery(recovery);
        if !self.watch.is_due(recovery) {
            return Ok(());
        }
        self.exercised += 1;
        if recovery.node_list().ids().any(|id| self.followers.is_established(id, recovery)) {
            return Ok(());
        }
        if let Some(why) = self.backoff.late_election(recovery.window.length(), recovery) {
            recovery.excuse(Excuse::Time(why));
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

/// Every recovered server, observers included, serves clients with an established leader.
#[derive(Clone, Debug, Default)]
pub(super) struct ServersRejoin {
    watch: RecoveryWatch,
    followers: Followers,
    backoff: Backoff,
    known_epochs: KnownEpochs,
    /// When the last epoch began.
    established: Instant,
    exercised: u64,
}

impl ServersRejoin {
    pub(super) const INFO: InvariantInfo = liveness(
        "servers-rejoin",
        "all servers rejoin after recovery",
        "after faults end, every server leads or follows an established leader",
    );

    fn has_rejoined(&self, id: NodeId, recovery: &Recovery<'_, ZabNode>) -> bool {
        let leader = self.followers.leader_of(id, recovery).unwrap_or(id);
        self.followers.is_established(leader, recovery)
    }

    /// Returns why a server may still lack the votes for the established leader, if so. Only its
    /// own vote brings them to a server that looks for a leader.
    fn long_backoff(&self, id: NodeId, recovery: &Recovery<'_, ZabNode>) -> Option<String> {
        let since = self.established.max(recovery.window.since);
        let informed = self.backoff.informed_at(id, since);
        let need = informed.since(recovery.window.since) + recovery.config().init_time();
        let why = too_slow("the next vote", need, recovery.window.length())?;
        if informed > since {
            return Some(why);
        }
        // The epoch has only just begun.
        self.backoff.late_election(recovery.window.length(), recovery)
    }
}

impl Invariant<ZabNode> for ServersRejoin {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, ZabNode>) {
        self.followers.record(delivery);
        self.known_epochs.note_delivery(delivery);
    }

    fn look(&mut self, look: &Look<'_, ZabNode>) -> Result<(), Violation> {
        self.backoff.note_step(look);
        self.known_epochs.note_step(look);
        if look.facts().any(|(_, fact)| matches!(fact, Fact::NewEpoch { .. })) {
            self.established = look.at;
        }
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, ZabNode>) -> Result<(), Violation> {
        self.backoff.note_recovery(recovery);
        if !self.watch.is_due(recovery) {
            return Ok(());
        }
        let ensemble = Ensemble::of(recovery.node_list());
        let is_established = |id: &NodeId| self.followers.is_established(*id, recovery);
        let Some(leader) = ensemble.servers().find(is_established) else {
            // `leader-established` reports this.
            return Ok(());
        };
        let epoch = recovery.durable(leader).accepted_epoch;
        let is_ahead = |id: NodeId| recovery.durable(id).accepted_epoch > epoch;
        let recovered = ensemble.servers().filter(|id| recovery.window.core.contains(id));
        let missing = recovered.filter(|id| !self.has_rejoined(*id, recovery));
        // The known limit and the excuse come last, so that they hide no other server.
        let first =
            missing.min_by_key(|id| (is_ahead(*id), self.long_backoff(*id, recovery).is_some()));
        self.exercised += 1;
        let Some(id) = first else { return Ok(()) };
        if let Some(why) = self.long_backoff(id, recovery) {
            // Each new epoch renews the backoff, so that repeated elections would never end it.
            let is_renewed = self.established > recovery.window.since + reply_limit(recovery);
            recovery.excuse(if is_renewed { Excuse::NoBound(why) } else { Excuse::Time(why) });
        }
        let name = recovery.node_list().name(id);
        let since = self.watch.since();
        let why = if recovery.is_epilogue() {
            format!("{name} follows no leader, although it has no fault")
        } else {
            format!("{name} follows no leader, although it recovered at {since}")
        };
        let is_limit = is_ahead(id) && self.known_epochs.was_unaware(leader, epoch);
        Err(Violation::new(why, [recovery.event])
            .exempt_if(is_limit, known_limits::LATER_EPOCH.reason))
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
