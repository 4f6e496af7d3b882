//! The invariants of SWIM that concern all nodes together.

use std::collections::{BTreeMap, BTreeSet};

use sim_engine::{Duration, EventId, InvariantInfo, Look, NodeId, Recovery, Violation};

use crate::gossip::config::GossipConfig;
use crate::gossip::facts::Fact;
use crate::gossip::message::Health;
use crate::gossip::node::Member;
use crate::kit::time_bounds::{Delays, Timeout, excuse_any_loss};
use crate::kit::{Checked, FactInvariant, RecoveryInvariant, liveness, safety, to_u64, unsettled};

/// `incarnation-order` excludes a death in an incarnation before a received refutation; this
/// invariant excludes one in the incarnation of the refutation.
#[derive(Debug, Default)]
pub(super) struct RefutedStaysAlive {
    /// Members with incarnations.
    refutations: BTreeMap<(NodeId, u64), EventId>,
    suspicions: BTreeSet<(NodeId, u64)>,
}

impl FactInvariant<Member> for RefutedStaysAlive {
    const INFO: InvariantInfo = safety(
        "refuted-stays-alive",
        "a refuted node is not declared dead",
        "a node that has received a refutation declares the member dead only after a new suspicion",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, Member>) -> Checked {
        match *fact {
            Fact::Refuted { incarnation } => {
                self.refutations.insert((look.node, incarnation), event);
            }
            Fact::MemberSuspected { member, incarnation } => {
                self.suspicions.insert((member, incarnation));
            }
            Fact::MemberDead { member, incarnation: n }
                if !self.suspicions.contains(&(member, n)) =>
            {
                let refutation = self.refutations.get(&(member, n)).copied();
                let [node, member] = [look.node, member].map(|id| look.node_list().name(id));
                let why =
                    format!("{node} declares {member} dead in the unsuspected incarnation {n}");
                return Err(Violation::new(why, refutation.into_iter().chain([event])));
            }
            _ => {}
        }
        Ok(matches!(fact, Fact::MemberAlive { .. }))
    }
}

pub(super) const INFO: InvariantInfo = liveness(
    "membership-convergence",
    "member lists become accurate",
    "after faults end, each node lists the running members as alive and all others as dead",
);

/// A member is suspected if its ack misses the round of the ping.
pub(super) fn ping_timeout(config: &GossipConfig, delays: Delays) -> Timeout {
    Timeout::new(
        "a ping",
        delays.message.times(2),
        config.round,
        "a ping can take longer than a round",
    )
}

/// Returns the time until the member lists of `n` nodes are accurate. A node probes each member
/// within 2n rounds (SWIM 4.3): once to deliver a suspicion, and once more for the refutation.
pub(super) fn detection_time(config: &GossipConfig, n: usize) -> Duration {
    config.round.times(4 * to_u64(n) + u64::from(config.suspicion_rounds))
}

#[derive(Debug, Default)]
pub(super) struct MembershipConvergence;

impl RecoveryInvariant<Member> for MembershipConvergence {
    const NAME: &'static str = INFO.name;

    fn suspension(recovery: &Recovery<'_, Member>) -> Option<String> {
        let config = Some(recovery.config()).filter(|config| config.swim)?;
        let need = detection_time(config, recovery.node_list().len());
        let timeout = ping_timeout(config, Delays::usual(recovery));
        timeout.suspension().or_else(|| unsettled(recovery, "failure detection", need))
    }

    fn check(&self, recovery: &Recovery<'_, Member>) -> Result<u64, Violation> {
        excuse_any_loss(recovery);

        let nodes = recovery.node_list();
        let truth =
            |id| if recovery.is_up(id) { (Health::Alive, "alive") } else { (Health::Dead, "dead") };
        for node in nodes.ids() {
            let Some(Member { swim: Some(swim), .. }) = recovery.memory(node) else { continue };
            if let Some(id) = nodes.ids().find(|id| swim.status(*id).health != truth(*id).0) {
                let node = nodes.name(node);
                let member = nodes.name(id);
                let why = format!("{node} does not list {member} as {}", truth(id).1);
                return Err(Violation::new(why, [recovery.event]));
            }
        }
        Ok(recovery.config().swim.into())
    }
}
