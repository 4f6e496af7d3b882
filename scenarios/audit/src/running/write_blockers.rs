//! Running replicas that a failover can choose, but that would not take writes as a master.

use serde::{Deserialize, Serialize};

use super::redis::Right;
use super::snapshot::Member;
use crate::deployment::{Address, Kind, Process, System};

/// Why a replica would take no writes as a master.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum WriteBlocker {
    Memory,
    Disk,
    /// The user of the Sentinels lacks this right.
    Acl(Right),
}

impl WriteBlocker {
    /// In the model of a cluster, this option stands in for a write blocker.
    pub(crate) const CLUSTER_OPTION: &str = "cluster-replica-no-failover";

    /// The unfit replica that a failover can choose instead of `process`, or that one itself.
    pub(crate) fn rival_of<'d>(
        process: &Process,
        system: &'d System,
        is_available: impl Fn(&Process) -> bool,
    ) -> Option<&'d Process> {
        let own = priority(system.kind, process)?;
        // A master can return as a replica of its group.
        let master = process.master().unwrap_or(&process.address);
        system.processes.iter().find(|replica| {
            replica.write_blocker.is_some()
                && replica.master() == Some(master)
                && priority(system.kind, replica).is_some_and(|other| other <= own)
                && is_available(replica)
        })
    }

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

/// The lowest one wins a failover; `None` is never chosen.
pub(super) fn priority(kind: Kind, replica: &Process) -> Option<u64> {
    if replica.is_down || replica.access.has_broken_link {
        return None;
    }
    configured_priority(kind, replica)
}

pub(super) fn configured_priority(kind: Kind, replica: &Process) -> Option<u64> {
    let abstains = replica.settings.get(WriteBlocker::CLUSTER_OPTION).is_some_and(|it| it == "yes");
    if kind == Kind::Replication || abstains {
        return None;
    }
    if kind == Kind::Cluster {
        return Some(1);
    }
    Some(replica.number("replica-priority").unwrap_or(100)).filter(|number| *number > 0)
}

/// Gives the replicas the blockers of their members, and warns of those that can be chosen.
pub(super) fn mark(system: &mut System, members: &[Member]) -> Vec<String> {
    let mut warnings = Vec::new();
    for (process, member) in system.processes.iter_mut().zip(members) {
        process.write_blocker = process.master().and(member.write_blocker);
        if let Some(blocker) = process.write_blocker
            && priority(system.kind, process).is_some()
        {
            warnings.push(blocker.warning(&process.address));
        }
    }
    warnings
}
