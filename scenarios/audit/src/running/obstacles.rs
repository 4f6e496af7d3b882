//! Running replicas that a failover can choose, but that would not take writes as a master.

use serde::{Deserialize, Serialize};

use super::redis::Right;
use super::snapshot::Member;
use crate::deployment::{Address, Kind, Process, System};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Obstacle {
    Memory,
    Disk,
    /// The user of the Sentinels lacks this right.
    Acl(Right),
}

impl Obstacle {
    /// In the model of a cluster, this option stands in for an obstacle.
    pub(crate) const CLUSTER_OPTION: &str = "cluster-replica-no-failover";

    /// Stands in the reason of a stop, in the place of a setting.
    pub(crate) fn keyword(self) -> String {
        match self {
            Self::Memory => "maxmemory".to_owned(),
            Self::Disk => "MISCONF".to_owned(),
            Self::Acl(right) => format!("ACL -{}", right.command()),
        }
    }

    fn warning(self, replica: &Address) -> String {
        let reason = match self {
            Self::Memory => "it is above its `maxmemory`".to_owned(),
            Self::Disk => "it cannot write to its disk".to_owned(),
            Self::Acl(right) => {
                format!("the ACL user of the Sentinels lacks `+{}`", right.command())
            }
        };
        format!("Writes stop if a failover chooses {replica}: {reason}.")
    }
}

/// Gives the processes the obstacles of their members, and returns a warning for each.
pub(super) fn mark(system: &mut System, members: &[Member]) -> Vec<String> {
    let mut warnings = Vec::new();
    let kind = system.kind;
    // The lowest one wins; `None` is never chosen.
    let priority = |replica: &Process| -> Option<u64> {
        let abstains =
            replica.settings.get("cluster-replica-no-failover").is_some_and(|it| it == "yes");
        if kind == Kind::Replication
            || replica.is_down
            || replica.access.has_broken_link
            || abstains
        {
            return None;
        }
        if kind == Kind::Cluster {
            return Some(1);
        }
        Some(replica.number("replica-priority").unwrap_or(100)).filter(|number| *number > 0)
    };
    for (position, member) in members.iter().enumerate() {
        let replica = &system.processes[position];
        let Some(obstacle) = member.obstacle else { continue };
        let Some(master) = replica.master().cloned() else { continue };
        let Some(own) = priority(replica) else { continue };
        warnings.push(obstacle.warning(&replica.address));
        // A failover does not see the obstacle, so only a replica that it prefers is a way out.
        let is_first_choice = system.replicas_of(&master).filter_map(priority).min() == Some(own);
        system.processes[position].obstacle = Some(obstacle);
        system.processes[position].has_own_obstacle = true;
        for process in &mut system.processes {
            if is_first_choice && (process.address == master || process.master() == Some(&master)) {
                process.obstacle.get_or_insert(obstacle);
            }
        }
    }
    warnings
}
