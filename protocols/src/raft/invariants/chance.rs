//! Liveness properties of a protocol whose elections succeed only with some probability.

use sim_engine::{Invariant, Look, Phase, Reads, Violation};

use super::conditions::{Recovery, outsider};
use super::timing::Timing;
use crate::kit::too_slow;
use crate::raft::RaftNode;
use crate::raft::config::RaftConfig;

/// The number of terms in a recovery from which its elections count as repeated.
const REPEATED: u64 = 3;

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
            let need = Timing::of(recovery).unlucky_election(self.has_outsider);
            self.suspension = too_slow("a series of elections", need, recovery.window.length());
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
