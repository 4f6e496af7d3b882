//! What a test of a user's servers does with its faults, after the user's changes.

use sim_engine::Duration;

use super::hosting::Guest;
use crate::check::Scenario;
use crate::document::Problem;
use crate::file::QUIET_END;

/// The time in which servers must finish the work that the last operations have caused.
const QUIET: Duration = Duration::secs(1);

/// The time between the second check and the earliest end of the run.
const AFTERWARDS: Duration = Duration::millis(1);

/// Refuses a fault that the servers could not notice, since a test would pass it untested.
pub(super) fn check_observable(scenario: &Scenario, guest: &Guest) -> Result<(), Problem> {
    let drawn = scenario.file.chaos.iter().flat_map(|chaos| &chaos.kinds).map(String::as_str);
    let scripted = scenario.file.steps.iter().map(|step| step.action.kind());
    let has_real_clock = guest.isolate.is_none();
    for kind in drawn.chain(scripted.map(|kind| -> &str { kind })) {
        let hint = match kind {
            "corrupt-read" => "a disk of a test never changes its records; `torn-write` cuts one",
            "clock-offset" | "clock-step" if has_real_clock => {
                "`SystemTime` follows it only with `partitura_tokio::deterministic!();`, on Linux"
            }
            _ => continue,
        };
        let what = format!("the servers cannot notice the fault `{kind}`");
        return Err(Problem::new(what).hint(hint.to_owned()));
    }
    Ok(())
}

/// Stops the clients at the check after the faults, and lets the run go on without them. The times
/// of its faults stay as they are.
pub(super) fn with_quiet_end(scenario: Scenario) -> Result<Scenario, Problem> {
    let file = &scenario.file;
    let Some(chaos) = &file.chaos else { return Ok(scenario) };
    let Some(within) = chaos.within else { return Ok(scenario) };
    let times = chaos.times(file.duration);
    let check = times.until + within;
    let mut changes = vec![
        format!("chaos.from={}", times.from.exact()),
        format!("chaos.until={}", times.until.exact()),
        format!("duration={}", file.duration.max(check + QUIET + AFTERWARDS).exact()),
        format!("systems.0.config.{QUIET_END}={}", QUIET.exact()),
    ];
    for (index, workload) in file.workload.iter().enumerate() {
        if workload.from < check {
            let until = workload.until.unwrap_or(check).min(check);
            changes.push(format!("workload.{index}.until={}", until.exact()));
        }
    }
    scenario.with_sets(&changes)
}
