//! Confirmed reads may wait forever, but only after a write has reached too few replicas.

use sim_engine::{Invariant, Look, Operation, Phase, Reads, Recovery, Violation};

use super::recovered;
use crate::kit::to_u64;
use crate::quorum::QuorumNode;
use crate::quorum::config::{self, QuorumConfig};
use crate::quorum::roles::replicas;

const PARTIAL_WRITE: &str =
    "after a partial write, a read that waits for W equal copies never ends";

/// A liveness property with that known limit.
#[derive(Clone, Debug, Default)]
pub(super) struct WithPartialWrites<I> {
    property: I,
    has_partial_write: bool,
}

/// Returns `true` if fewer than W recovered replicas store the latest version of a written key.
fn has_partial_write(recovery: &Recovery<'_, QuorumNode>) -> bool {
    let all = to_u64(replicas(recovery.node_list()).count());
    let needed = recovery.config().quorums(all).write;
    let core = recovered(recovery);
    recovery.history.operations.iter().any(|record| {
        let Operation::Write { key, .. } = record.operation else { return false };
        let versions = || core.iter().map(|id| recovery.durable(*id).get(key).version);
        let latest = versions().max();
        to_u64(versions().filter(|version| Some(*version) == latest).count()) < needed
    })
}

impl<I: Invariant<QuorumNode>> Invariant<QuorumNode> for WithPartialWrites<I> {
    fn name(&self) -> &'static str {
        self.property.name()
    }

    fn reads(&self, _: &QuorumConfig) -> Reads {
        Reads::NOTHING
    }

    fn look(&mut self, _: &Look<'_, QuorumNode>) -> Result<(), Violation> {
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, QuorumNode>) -> Result<(), Violation> {
        if recovery.phase == Phase::Begins {
            self.has_partial_write = false;
        }
        if recovery.config().reads == config::Reads::Confirmed {
            self.has_partial_write |= has_partial_write(recovery);
        }
        let result = self.property.recovery(recovery);
        result.map_err(|violation| violation.exempt_if(self.has_partial_write, PARTIAL_WRITE))
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.property.suspension_reason()
    }

    fn exercised(&self) -> u64 {
        self.property.exercised()
    }
}
