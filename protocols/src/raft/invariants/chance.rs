//! Liveness properties of a protocol whose elections succeed only with some probability.
//!
//! After three terms, a recovery has no worst case if the settings let a candidate with an old log
//! stay ahead forever. The recovered servers must then end with different logs and without a
//! leader, because the settings alone do not prove such a race.

use sim_engine::{Excuse, Phase, Violation};

use super::conditions::{Recovery, outsider};
use super::timing::Timing;
use crate::kit::{Precondition, servers, too_slow};
use crate::raft::RaftNode;
use crate::raft::server::Role;

/// The number of terms in a recovery from which its elections count as repeated.
const REPEATED: u64 = 3;

const ENDLESS_RACES: &str =
    "a candidate with an old log restarts election timeouts that differ by at most a round trip";

/// Gives a recovery more time after repeated elections, if the settings make such a series likely.
#[derive(Clone, Debug, Default)]
pub(super) struct Elections {
    /// The highest term at the begin of the recovery.
    first_term: u64,
    has_outsider: bool,
}

fn highest_term(recovery: &Recovery<'_>) -> u64 {
    recovery.node_list().ids().map(|id| recovery.durable(id).term).max().unwrap_or(0)
}

/// True if some recovered server must reject another one as a candidate.
fn logs_differ(recovery: &Recovery<'_>) -> bool {
    let recovered = servers(recovery.node_list()).filter(|id| recovery.window.core.contains(id));
    let logs = recovered.map(|id| &recovery.durable(id).log);
    let mut ends = logs.map(|log| (log.last_term(), log.last_index()));
    let first = ends.next();
    ends.any(|end| Some(end) != first)
}

fn has_leader(recovery: &Recovery<'_>) -> bool {
    let mut recovered = recovery.window.core.iter().filter_map(|id| recovery.memory(*id)?.server());
    recovered.any(|server| matches!(server.role, Role::Leader(_)))
}

impl Precondition<RaftNode> for Elections {
    fn recovery(&mut self, recovery: &Recovery<'_>) {
        if recovery.phase == Phase::Begins {
            self.first_term = highest_term(recovery);
            self.has_outsider = false;
        }
        self.has_outsider |= outsider(recovery).is_some();
    }

    fn excuse(&self, _: &Violation, recovery: &Recovery<'_>) -> Option<Excuse> {
        if highest_term(recovery) < self.first_term + REPEATED {
            return None;
        }
        let timing = Timing::of(recovery);
        let need = timing.unlucky_election(self.has_outsider);
        if let Some(why) = too_slow("a series of elections", need, recovery.window.length()) {
            return Some(Excuse::Time(why));
        }
        let is_racing =
            timing.has_endless_races() && logs_differ(recovery) && !has_leader(recovery);
        is_racing.then(|| Excuse::NoBound(ENDLESS_RACES.to_owned()))
    }
}
