//! The servers that an administrator has written off. A plan alone does not prove that.

use std::collections::BTreeSet;

use sim_engine::Look;

use crate::sharding::ShardingNode;
use crate::sharding::admin::Admin;
use crate::sharding::state::Plan;

#[derive(Debug, Default)]
pub(super) struct WriteOffs {
    names: BTreeSet<String>,
}

impl WriteOffs {
    pub(super) fn note(&mut self, command: &Admin) {
        if let Admin::WriteOff(names) = command {
            self.names.extend(names.iter().cloned());
        }
    }

    /// Returns `true` if a command has named each server that the plan treats as failed.
    pub(super) fn cover(&self, plan: &Plan, look: &Look<'_, ShardingNode>) -> bool {
        plan.failed.iter().all(|server| self.names.contains(look.node_list().name(*server)))
    }
}
