//! Tries the other side of a guess. If a lost host stops writes there too, the verdict is certain.

use std::collections::BTreeSet;

use partitura::Problem;

use crate::access::{self, Barrier};
use crate::case::Case;
use crate::change::Change;
use crate::deployment::{Address, Deployment, System, Version};
use crate::effect::Writes;
use crate::failure::Fault;
use crate::setup::Setup;
use crate::study::{Seeds, Studies};

/// The setup to audit. Disputed members count as down, unless writes stop even if they run.
pub(super) fn decisive_setup(
    mut deployment: Deployment,
    changes: &[Change],
    zones: &[String],
    studies: &mut Studies,
) -> Result<Setup, Problem> {
    let worst = Setup::new(deployment.clone(), changes, zones)?;
    let processes = worst.systems().iter().flat_map(|system| &system.processes);
    let disputed: BTreeSet<&Address> =
        processes.filter(|it| it.gaps.is_disputed).map(|it| &it.address).collect();
    if disputed.is_empty() {
        return Ok(worst);
    }
    let processes = deployment.systems.iter_mut().flat_map(|system| &mut system.processes);
    for process in processes.filter(|process| process.gaps.is_disputed) {
        process.is_down = false;
        process.gaps.is_disputed = false;
    }
    for address in disputed {
        let warning = format!("{address} may be down, but counts as up: writes stop even then.");
        deployment.warnings.push(warning);
    }
    let best = Setup::new(deployment, changes, zones)?;
    for (system, barriers) in best.systems().iter().zip(&best.barriers) {
        if stops_without_a_machine(&best, system, barriers, studies)? {
            return Ok(best);
        }
    }
    Ok(worst)
}

/// Uses the barriers that Redis 6.0 has, where no file shows the version.
pub(super) fn stops_before_redis_7(setup: &Setup, studies: &mut Studies) -> Result<bool, Problem> {
    for system in setup.systems() {
        let assumed = Version { product: "Redis", number: vec![6, 0] };
        let older = System { version: system.version.clone().or(Some(assumed)), ..system.clone() };
        if stops_without_a_machine(setup, system, &access::barriers(&older), studies)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Loses each host and zone.
fn stops_without_a_machine(
    setup: &Setup,
    system: &System,
    barriers: &[Barrier],
    studies: &mut Studies,
) -> Result<bool, Problem> {
    for failure in &setup.failures_of_machines(Fault::Down) {
        let study = studies.of(&Case::new(system, barriers, failure), Seeds::FEW)?;
        if studies.all[study].summaries.iter().any(|summary| summary.writes == Writes::Stop) {
            return Ok(true);
        }
    }
    Ok(false)
}
