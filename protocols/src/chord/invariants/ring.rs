//! The liveness property of the ring, and the time that stabilization needs.

use sim_engine::{Duration, InvariantInfo, NodeList, Recovery, Violation};

use crate::chord::config::{ChordConfig, Role};
use crate::chord::server::Server;
use crate::chord::state::{CONTACT, Ring};
use crate::kit::time_bounds::{Delays, Timeout, excuse_any_loss};
use crate::kit::{RecoveryInvariant, liveness, node_fault, to_u64, unsettled};

pub(super) const INFO: InvariantInfo = liveness(
    "ring-convergence",
    "one ring forms after recovery",
    "after faults end, the successor of each node becomes the next running node",
);

/// A node drops a successor whose reply takes too long.
pub(super) fn reply_timeout(config: &ChordConfig, delays: Delays) -> Timeout {
    Timeout::new(
        "a round trip",
        delays.message.times(2),
        config.timeout,
        "a round trip can take longer than the timeout",
    )
}

/// Returns the rounds in which every node refreshes all its fingers: one for each finger beyond its
/// successor.
fn finger_pass(config: &ChordConfig, nodes: &NodeList<Role>) -> u64 {
    if !config.fingers {
        return 0;
    }
    let Ring(ring) = Ring::of(config, nodes, |_| true);
    let pairs = ring.iter().zip(ring.iter().cycle().skip(1));
    let gaps = pairs.map(|(peer, next)| peer.order(next.id) % config.size() + 1);
    let within = gaps.min().map_or(0, |gap| gap.ilog2() + 1);
    u64::from(config.bits).saturating_sub(within.into())
}

/// Returns the time until the ring is stable, if `down` nodes do not recover. Each of them can cost
/// a timeout and a round for each finger. Stale fingers lead joins astray, and are refreshed
/// through those of other nodes: a pass for each hop of a lookup. Then one node joins in each
/// round.
pub(super) fn stabilization(
    config: &ChordConfig,
    nodes: &NodeList<Role>,
    delays: Delays,
    down: u64,
) -> Duration {
    let round = config.stabilize_interval + delays.message.times(4);
    let n = to_u64(nodes.len());
    let refresh = finger_pass(config, nodes) * u64::from(n.checked_ilog2().unwrap_or(0));
    let rounds = n + 2 + refresh + down * u64::from(config.bits);
    config.timeout.times(2 + down) + round.times(rounds)
}

/// Returns a reason for suspension unless the ring can be stable `margin` before the time limit.
pub(super) fn unstable(recovery: &Recovery<'_, Server>, margin: Duration) -> Option<String> {
    let config = recovery.config();
    let nodes = recovery.node_list();
    let delays = Delays::usual(recovery);
    let down = to_u64(nodes.len() - recovery.window.core.len());
    let need = stabilization(config, nodes, delays, down);
    node_fault(recovery, &[CONTACT])
        .or_else(|| reply_timeout(config, delays).suspension())
        .or_else(|| unsettled(recovery, "stabilization", need + margin))
}

#[derive(Debug, Default)]
pub(super) struct RingConvergence;

impl RecoveryInvariant<Server> for RingConvergence {
    const NAME: &'static str = INFO.name;

    fn suspension(recovery: &Recovery<'_, Server>) -> Option<String> {
        unstable(recovery, Duration::ZERO)
    }

    fn check(&self, recovery: &Recovery<'_, Server>) -> Result<u64, Violation> {
        excuse_any_loss(recovery);

        let nodes = recovery.node_list();
        let Ring(ring) = Ring::of(recovery.config(), nodes, |id| recovery.is_up(*id));
        for (peer, next) in ring.iter().zip(ring.iter().cycle().skip(1)) {
            let successor = recovery.memory(peer.node).map(Server::successor);
            if let Some(wrong) = successor.filter(|it| it != next) {
                let [peer, wrong, next] = [peer, &wrong, next].map(|it| nodes.name(it.node));
                let why = format!("the successor of {peer} is {wrong} instead of {next}");
                return Err(Violation::new(why, [recovery.event]));
            }
        }
        Ok(to_u64(ring.len()))
    }
}
