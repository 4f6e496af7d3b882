//! The other side of a guess. If the audit fails there too, its verdict is certain.

use std::collections::BTreeSet;

use indicatif::ProgressBar;
use partitura::Problem;
use partitura::internal::sweep::Workers;

use crate::case::Case;
use crate::deployment::{Deployment, System, Version};
use crate::effect::Writes;
use crate::failure::Fault;
use crate::setup::Setup;
use crate::study::{Seeds, Studies};
use crate::{Audit, Request, access};

/// How the members of unknown state count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Disputed {
    Down,
    Up,
}

impl Audit {
    /// As [`Audit::run`], but the members of unknown state count as up instead of down.
    pub fn run_with_disputed(
        request: &Request<'_>,
        workers: Workers,
        progress: &ProgressBar,
    ) -> Result<Self, Problem> {
        Self::run_with(request, Disputed::Up, workers, progress)
    }
}

/// Counts the disputed members as up, and says so.
pub(super) fn start_disputed(deployment: &mut Deployment) {
    let mut warnings = BTreeSet::new();
    let processes = deployment.systems.iter_mut().flat_map(|system| &mut system.processes);
    for process in processes.filter(|process| process.gaps.is_disputed) {
        process.is_down = false;
        process.gaps.is_disputed = false;
        let address = &process.address;
        warnings
            .insert(format!("{address} may be down, but counts as up: the audit fails anyway."));
    }
    deployment.warnings.extend(warnings);
}

/// Loses each host and zone with the barriers that Redis 6.0 has, where no file shows the version.
pub(super) fn stops_before_redis_7(setup: &Setup, studies: &mut Studies) -> Result<bool, Problem> {
    let failures = setup.failures_of_machines(Fault::Down);
    for system in setup.systems() {
        let assumed = Version { product: "Redis", number: vec![6, 0] };
        let older = System { version: system.version.clone().or(Some(assumed)), ..system.clone() };
        let barriers = access::barriers(&older);
        for failure in &failures {
            let study = studies.of(&Case::new(system, &barriers, failure), Seeds::FEW)?;
            let summaries = &studies.all[study].summaries;
            if summaries.iter().any(|summary| summary.writes == Writes::Stop) {
                return Ok(true);
            }
        }
    }
    Ok(false)
}
