//! The liveness property of updates.

use sim_engine::{Duration, InvariantInfo, NodeId, Recovery, Violation};

use crate::gossip::config::GossipConfig;
use crate::gossip::message::Versions;
use crate::gossip::node::Member;
use crate::kit::time_bounds::Delays;
use crate::kit::{RecoveryInvariant, liveness, to_u64, unsettled};

pub(super) const INFO: InvariantInfo = liveness(
    "dissemination",
    "updates reach all nodes",
    "each update that a running node has when faults end reaches all running nodes",
);

/// Rounds beyond twice log2 n. Push misses a node in all of them with probability e^-20.
const SPARE_ROUNDS: u64 = 20;

/// Returns the time until an update has reached all `running` of `n` nodes.
pub(super) fn spreading_time(
    config: &GossipConfig,
    delays: Delays,
    n: usize,
    running: usize,
) -> Duration {
    let hops = 2 * u64::from(n.checked_ilog2().unwrap_or(0));
    // Contacts with nodes that are down are wasted.
    let peers = to_u64(running).max(2) - 1;
    let exchanges = (hops + SPARE_ROUNDS) * to_u64(n.saturating_sub(1)) / peers;
    let rounds = exchanges * u64::from(config.anti_entropy_every);
    config.round.times(rounds) + delays.message.times(2 * hops)
}

#[derive(Debug, Default)]
pub(super) struct Dissemination {
    due: Versions,
}

fn running<'a>(recovery: &Recovery<'a, Member>) -> impl Iterator<Item = &'a Versions> {
    let versions = |id: &NodeId| Some(&recovery.memory(*id)?.epidemic.versions);
    recovery.window.core.iter().filter_map(versions)
}

impl RecoveryInvariant<Member> for Dissemination {
    const NAME: &'static str = INFO.name;

    fn suspension(recovery: &Recovery<'_, Member>) -> Option<String> {
        running(recovery).find(|versions| !versions.is_empty())?;
        let n = recovery.node_list().len();
        let running = recovery.window.core.len();
        let need = spreading_time(recovery.config(), Delays::usual(recovery), n, running);
        unsettled(recovery, "dissemination", need)
    }

    fn begin(&mut self, recovery: &Recovery<'_, Member>) {
        self.due.clear();
        for (origin, version) in running(recovery).flatten() {
            let due = self.due.entry(*origin).or_default();
            *due = (*due).max(*version);
        }
    }

    fn check(&self, recovery: &Recovery<'_, Member>) -> Result<u64, Violation> {
        for (origin, version) in &self.due {
            let missed = running(recovery).filter(|it| it.get(origin) < Some(version)).count();
            if missed > 0 {
                let origin = recovery.node_list().name(*origin);
                let n = recovery.window.core.len();
                let why = format!("the update of {origin} has missed {missed} of {n} nodes");
                return Err(Violation::new(why, [recovery.event]));
            }
        }
        Ok(to_u64(self.due.len()))
    }
}
