//! The invariant of strict quorums.

use std::collections::BTreeMap;

use sim_engine::{EventId, InvariantInfo, Key, Look, Violation};

use crate::dynamo::DynamoNode;
use crate::dynamo::facts::Fact;
use crate::dynamo::state::Dot;
use crate::kit::{Checked, FactInvariant, safety};

/// The complete puts that no other complete put has replaced, with their events.
type Puts = Vec<(Dot, EventId)>;

/// A get returns every put that was complete before, or a version that replaced it.
#[derive(Clone, Debug, Default)]
pub struct NoStaleReads {
    complete: BTreeMap<Key, Puts>,
    /// The puts that were complete when a get began.
    due: BTreeMap<u64, Puts>,
}

impl FactInvariant<DynamoNode> for NoStaleReads {
    const INFO: InvariantInfo = safety(
        "no-stale-reads",
        "reads return no stale data",
        "a get returns all puts that were complete before it, or versions that replaced them",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, DynamoNode>) -> Checked {
        match fact {
            Fact::PutCompleted { key, version, .. } => {
                let puts = self.complete.entry(*key).or_default();
                puts.retain(|(dot, _)| !version.context.covers(*dot));
                puts.push((version.dot, event));
                Ok(false)
            }
            // Nothing is left of a deleted key that a get could return.
            Fact::TombstoneRemoved { key } => {
                self.complete.remove(key);
                Ok(false)
            }
            Fact::GetBegan { round, key } => {
                self.due.insert(*round, self.complete.get(key).cloned().unwrap_or_default());
                Ok(false)
            }
            Fact::GetCompleted { round, key, siblings, .. } => {
                let (due, seen) = (self.due.remove(round).unwrap_or_default(), siblings.context());
                if let Some((_, put)) = due.iter().find(|(dot, _)| !seen.covers(*dot)) {
                    let name = look.node_list().name(look.node);
                    let why =
                        format!("{name} returned {key}={siblings} without an earlier complete put");
                    return Err(Violation::new(why, [*put, event]));
                }
                Ok(!due.is_empty())
            }
            Fact::Stored { .. }
            | Fact::Replaced { .. }
            | Fact::HintStored { .. }
            | Fact::HintDeleted { .. }
            | Fact::ReplicaRepaired { .. }
            | Fact::TreesDiffered { .. } => Ok(false),
        }
    }
}
