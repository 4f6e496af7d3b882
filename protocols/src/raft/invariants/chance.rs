//! Liveness properties of a protocol whose elections succeed only with some probability.

use sim_engine::{Invariant, Look, Phase, Reads, Violation};

use super::conditions::{Recovery, outsider};
use super::timing::Timing;
use crate::kit::{servers, too_slow};
use crate::raft::RaftNode;
use crate::raft::config::RaftConfig;
use crate::raft::server::Role;

/// The number of terms in a recovery from which its elections count as repeated.
const REPEATED: u64 = 3;

const ENDLESS_RACES: &str =
    "a candidate with an old log restarts election timeouts that differ by at most a round trip";

/// Suspends a liveness property that repeated elections have kept from holding, if the settings
/// make such a series likely and the time limit does not allow for it.
#[derive(Clone, Debug, Default)]
pub(super) struct UnlessUnlucky<I> {
    property: I,
    /// The highest term at the begin of the recovery.
    first_term: u64,
    has_outsider: bool,
    suspension: Option<String>,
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

impl<I: Invariant<RaftNode>> Invariant<RaftNode> for UnlessUnlucky<I> {
    fn name(&self) -> &'static str {
        self.property.name()
    }

    fn reads(&self, config: &RaftConfig) -> Reads {
        self.property.reads(config)
    }

    fn look(&mut self, look: &Look<'_, RaftNode>) -> Result<(), Violation> {
        self.property.look(look)
    }

    fn recovery(&mut self, recovery: &Recovery<'_>) -> Result<(), Violation> {
        if recovery.phase == Phase::Begins {
            self.first_term = highest_term(recovery);
            self.has_outsider = false;
            self.suspension = None;
        }
        self.has_outsider |= outsider(recovery).is_some();
        let result = self.property.recovery(recovery);
        if result.is_err() && highest_term(recovery) >= self.first_term + REPEATED {
            let timing = Timing::of(recovery);
            let need = timing.unlucky_election(self.has_outsider);
            self.suspension = too_slow("a series of elections", need, recovery.window.length());
            let is_racing = logs_differ(recovery) && !has_leader(recovery);
            if self.suspension.is_none() && timing.has_endless_races() && is_racing {
                self.suspension = Some(ENDLESS_RACES.to_owned());
            }
        }
        if self.suspension.is_some() { Ok(()) } else { result }
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.suspension.as_deref().or_else(|| self.property.suspension_reason())
    }

    fn exercised(&self) -> u64 {
        if self.suspension.is_some() { 0 } else { self.property.exercised() }
    }
}
