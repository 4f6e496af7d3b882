//! The invariants that the runs of a recording violate. A model that matches the log of the real
//! system, but violates what that system guarantees, does not conform.

use partitura::internal::run::Prepared;
use serde::Serialize;
use sim_engine::{Instant, InvariantResult, MutantClass, Outcome};

use super::clients::Client;
use super::driver::{Request, Requester};
use super::observed::Observed;
use super::stage::{Play, Stage};
use crate::registry;

/// The reason for the violation of an expected finding.
const EXPECTED_FINDING: &str = "the real system does not guarantee it";
/// The liveness property that is judged at the end of any run, even if its faults go on. All others
/// are violated only after a sufficient recovery, or by a state that no time repairs.
const WITHOUT_RECOVERY: &str = "failed-master-replaced";
/// The reason for its violation. A recording can show a failover that is impossible, or unfinished.
const NO_PROGRESS: &str = "Redis does not guarantee it; failovers are compared with the recording";
/// The reason for a violation that needs a serializable read.
const STALE_READ: &str = "a serializable read can return stale data";
/// The reason for a violation after a command that the driver would not have sent.
pub(super) const EARLY_COMMAND: &str = "these runs went on without the recorded reply to `MIGRATE`";
/// The invariants that such a command can violate: it gives away a slot that still has keys.
pub(super) const ABOUT_KEYS: [&str; 3] =
    ["keys-at-owner", "resharding-keeps-keys", "acknowledged-writes-survive"];

/// An invariant that runs violate.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct ViolationLine {
    pub(crate) invariant: &'static str,
    /// The number of runs.
    pub(crate) runs: usize,
    /// The first of them, as a string because JavaScript would lose digits.
    pub(crate) first_seed: String,
    pub(crate) why: String,
    /// The time in that run.
    #[serde(skip)]
    pub(super) at: Instant,
    /// Why the real system may violate it, too. Without a reason, the recording does not conform.
    pub(crate) exemption: Option<&'static str>,
}

/// The violations of one run.
pub(super) fn of_run(prepared: &Prepared, outcome: &Outcome) -> Vec<ViolationLine> {
    let line = |result: &InvariantResult| {
        let violation = result.violation.as_ref()?;
        Some(ViolationLine {
            invariant: result.name,
            runs: 1,
            first_seed: outcome.seed.to_string(),
            why: violation.why.clone(),
            at: violation.at,
            exemption: violation.exemption.or_else(|| not_guaranteed(prepared, result.name)),
        })
    };
    outcome.invariants.iter().filter_map(line).collect()
}

/// The violations of a run that is played by a stage. Those that need its serializable reads are
/// exempt: a second run without them has the others.
pub(super) fn of_play(
    stage: &Stage<'_>,
    prepared: &Prepared,
    play: &Play,
    outcome: &Outcome,
) -> Vec<ViolationLine> {
    let mut lines = of_run(prepared, outcome);
    let mut readers = stage.node_specs();
    readers.retain(|(_, client)| {
        matches!(client, Client::Requester(Requester { request: Request::StaleRead, .. }))
    });
    if lines.is_empty() || readers.is_empty() {
        return lines;
    }
    let mut timetable = play.timetable.clone();
    timetable.operations.retain(|planned| readers.iter().all(|(id, _)| *id != planned.client));
    let others = of_run(prepared, &prepared.emitted(outcome.seed, &[], &timetable).0);
    lines.retain(|line| others.iter().all(|other| other.invariant != line.invariant));
    for line in &mut lines {
        line.exemption = Some(STALE_READ);
    }
    [others, lines].concat()
}

/// Why the system does not guarantee an invariant, if it does not.
fn not_guaranteed(prepared: &Prepared, invariant: &str) -> Option<&'static str> {
    if let Some(exempt) = prepared.exemptions.iter().find(|exempt| exempt.invariant == invariant) {
        return Some(exempt.reason);
    }
    if invariant == WITHOUT_RECOVERY {
        return Some(NO_PROGRESS);
    }
    let is_finding = registry::find(prepared.protocol)?.mutants.iter().any(|info| {
        info.class == MutantClass::ExpectedFinding
            && info.violates.contains(&invariant)
            && Some(info.mutant) == prepared.mutant
    });
    is_finding.then_some(EXPECTED_FINDING)
}

/// The violations of all runs: one line for each invariant and reason.
pub(super) fn of_all(runs: &[Observed]) -> Vec<ViolationLine> {
    let mut lines: Vec<ViolationLine> = Vec::new();
    for one in runs.iter().flat_map(|run| &run.violations) {
        let is_same = |line: &&mut ViolationLine| {
            line.invariant == one.invariant && line.exemption == one.exemption
        };
        match lines.iter_mut().find(is_same) {
            Some(line) => line.runs += 1,
            None => lines.push(one.clone()),
        }
    }
    lines
}
