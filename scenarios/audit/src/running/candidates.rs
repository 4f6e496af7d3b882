//! Which Redis servers can be a master in an audit. The settings of the others need not be known.

use super::write_blockers::{configured_priority, priority};
use crate::access::Barrier;
use crate::deployment::{Kind, Process, Role, System};
use crate::failure::Failure;

/// Sets `Gaps::can_lead`. `losses` are the failures of each host and zone.
pub(crate) fn mark_candidates(
    system: &mut System,
    barriers: &[Barrier],
    losses: &[Failure],
    has_pairs: bool,
) {
    let can_lead = |process: &Process| match process.role {
        Role::Master { .. } => true,
        Role::Replica { .. } => {
            // A second failure can hit the preferred replica.
            let is_spare = !has_pairs && is_outranked(process, system, barriers, losses);
            let is_willing = configured_priority(system.kind, process).is_some();
            is_willing && !is_spare && !is_unmonitored(process, system)
        }
        Role::Sentinel | Role::Voter | Role::Observer => false,
    };
    let marks: Vec<bool> = system.processes.iter().map(can_lead).collect();
    for (process, can_lead) in system.processes.iter_mut().zip(marks) {
        process.gaps.can_lead = can_lead;
    }
}

/// True if each Sentinel that may be running reports that it cannot use the replica.
fn is_unmonitored(replica: &Process, system: &System) -> bool {
    let sentinels = system.processes.iter().filter(|it| it.role == Role::Sentinel);
    let mut running = sentinels.filter(|it| !it.is_down || it.gaps.is_disputed);
    system.kind == Kind::Sentinel
        && running.all(|sentinel| sentinel.access.unreached.contains(&replica.address))
}

/// True if a replica with a better priority outlives each loss of the master.
fn is_outranked(
    replica: &Process,
    system: &System,
    barriers: &[Barrier],
    losses: &[Failure],
) -> bool {
    let Some(master) = replica.master().and_then(|address| system.find(address)) else {
        return false;
    };
    let is_known = |process: &Process| !process.gaps.unread.contains_key("replica-priority");
    if system.kind != Kind::Sentinel || master.is_down || !is_known(replica) {
        return false;
    }
    let Some(own) = configured_priority(system.kind, replica) else { return false };
    let siblings = system.processes.iter().filter(|it| it.master() == replica.master());
    siblings.filter(|other| is_known(other)).any(|other| {
        let address = &other.address;
        let is_preferred = priority(system.kind, other).is_some_and(|number| number < own);
        let is_barred = barriers.iter().any(|it| it.from == *address || it.to == *address);
        let mut of_master = losses.iter().filter(|loss| loss.target.contains(&master.address));
        is_preferred && !is_barred && of_master.all(|loss| !loss.target.contains(address))
    })
}
