//! Confirmed reads may wait forever, but only after a write has reached too few replicas.

use std::collections::BTreeSet;

use sim_engine::{Ending, Invariant, Key, Look, Operation, Phase, Reads, Recovery, Violation};

use super::recovered;
use crate::kit::{reply_limit, to_u64};
use crate::quorum::QuorumNode;
use crate::quorum::config::{self, QuorumConfig};
use crate::quorum::roles::replicas;

const PARTIAL_WRITE: &str =
    "after a partial write, a read that waits for W equal copies never ends";

/// A liveness property with that known limit.
#[derive(Clone, Debug, Default)]
pub(super) struct WithPartialWrites<I> {
    property: I,
    /// The keys that have had a partial write at a check of this recovery.
    partial: BTreeSet<Key>,
}

/// The written keys whose latest version is on fewer than W recovered replicas.
fn partial_writes(recovery: &Recovery<'_, QuorumNode>) -> BTreeSet<Key> {
    let all = to_u64(replicas(recovery.node_list()).count());
    let needed = recovery.config().quorums(all).write;
    let core = recovered(recovery);
    let operations = recovery.history.operations.iter();
    let mut keys: BTreeSet<Key> = operations.flat_map(|record| record.operation.keys()).collect();
    keys.retain(|key| {
        let versions = || core.iter().map(|id| recovery.durable(*id).get(*key).version);
        let latest = versions().max();
        to_u64(versions().filter(|version| Some(*version) == latest).count()) < needed
    });
    keys
}

impl<I> WithPartialWrites<I> {
    /// Returns `true` if reads of those keys have got no result in the recovery, and nothing else.
    fn explains(&self, recovery: &Recovery<'_, QuorumNode>) -> bool {
        let late = recovery.window.since + reply_limit(recovery);
        let mut has_waiting_read = false;
        for record in &recovery.history.operations {
            let is_unanswered = match &record.ended {
                Some(ended) => {
                    ended.at > recovery.window.since && !matches!(ended.ending, Ending::Ok(_))
                }
                None => record.invoked_at < late,
            };
            match record.operation {
                _ if !is_unanswered => {}
                Operation::Read { key } if self.partial.contains(&key) => has_waiting_read = true,
                // The faults can have used up its time.
                _ if record.invoked_at < recovery.window.since && record.ended.is_some() => {}
                _ => return false,
            }
        }
        has_waiting_read
    }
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
            self.partial.clear();
        }
        if recovery.config().reads == config::Reads::Confirmed {
            self.partial.extend(partial_writes(recovery));
        }
        let result = self.property.recovery(recovery);
        result.map_err(|violation| violation.exempt_if(self.explains(recovery), PARTIAL_WRITE))
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.property.suspension_reason()
    }

    fn exercised(&self) -> u64 {
        self.property.exercised()
    }
}
