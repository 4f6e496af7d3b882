//! The state of each node before a step, for invariants that read all steps.

use sim_engine::{Moment, Reads};

use crate::redis::cluster::evidence::{Step, member};
use crate::redis::invariants::slot;
use crate::redis::state::cluster::NodesConf;

#[derive(Debug, Default)]
pub(super) struct Earlier(Vec<Before>);

#[derive(Clone, Debug, Default)]
pub(super) struct Before {
    pub(super) table: NodesConf,
    pub(super) is_ok: bool,
    has_backlog: bool,
}

impl Earlier {
    /// Returns `None` if the step can also have handled requests that had to wait.
    pub(super) fn of(&self, look: &Step<'_>) -> Option<&Before> {
        if look.moment != Moment::Step {
            return None;
        }
        let before = self.0.get(look.node.index())?;
        (before.table.exists() && !before.has_backlog).then_some(before)
    }

    /// Notes the state after a step. Returns `true` if the table has changed.
    pub(super) fn note(&mut self, look: &Step<'_>) -> bool {
        let before = slot(&mut self.0, look.node);
        let Some(node) = member(look.memory(look.node)) else {
            *before = Before::default();
            return false;
        };
        before.is_ok = node.is_ok;
        before.has_backlog = node.has_backlog();
        // Each step that changes the table also writes it.
        let may_differ = look.has(Reads::WRITES) || !before.table.exists();
        let has_changed = may_differ && before.table != *node.conf();
        if has_changed {
            before.table.clone_from(node.conf());
        }
        has_changed
    }
}
