//! The epilogue of a script: its plan for each seed, and its recording when it fails a run.

use std::ops::Range;

use reports::findings::{Finding, Subject, Weight};
use sim_engine::{Duration, Epilogue, Instant, InvariantKind, Outcome, Recording, Trace};

use super::judge::expectation::Expectation;
use super::names::Names;
use super::protocol::{Draft, Extent};
use super::workload::Workloads;
use crate::document::Complaint;

/// The most events of an epilogue that are recorded in full, at up to 2 kB each.
const DETAILED_MAX: u64 = 100_000;

/// The checked `epilogue` of a file.
#[derive(Debug)]
pub(super) struct EpiloguePlan {
    length: Duration,
    properties: Vec<&'static str>,
    workloads: Workloads,
}

impl EpiloguePlan {
    /// Returns `None` if the file has no epilogue, or if its own `within` checks the recovery
    /// instead.
    pub(super) fn new(draft: &Draft<'_>, names: &Names<'_>) -> Result<Option<Self>, Complaint> {
        let Some(file) = &draft.file.epilogue else { return Ok(None) };
        let workloads = Workloads::of_epilogue(file, names)?;
        if draft.file.has_timed_recovery() {
            return Ok(None);
        }

        let invariants = draft.entry.invariants.iter();
        let liveness = invariants.filter(|info| info.kind == InvariantKind::Liveness);
        let properties: Vec<_> = liveness.map(|info| info.name).collect();
        Ok(Some(Self { length: file.duration, properties, workloads }))
    }

    /// The epilogue of one seed.
    pub(super) fn draw(&self, seed: u64, is_recorded: bool) -> Epilogue {
        let mut epilogue = Epilogue::new(self.length, self.properties.clone());
        epilogue.operations = self.workloads.draw(seed);
        epilogue.is_recorded = is_recorded;
        epilogue
    }
}

/// What to record when a run is repeated to show its epilogue. Returns `None` unless the run was
/// recorded and the epilogue has failed it, because a passing run ends at `duration`.
pub(super) fn extent_of_failure(
    expectation: &Expectation,
    (outcome, trace): (&Outcome, &Trace),
    findings: &[Finding],
    extent: Extent,
) -> Option<Extent> {
    let notes = trace.epilogue()?;
    if matches!(extent.recording, Recording::Nothing | Recording::Facts(_)) {
        return None;
    }

    let failing = outcome.invariants.iter().filter(|result| is_failing(result.name, findings));
    let violations = failing.filter_map(|result| result.violation.as_ref());
    let failed_at = violations.filter(|it| expectation.is_of_epilogue(it)).map(|it| it.at).min()?;

    // A long epilogue is recorded in outline, except for the time before its violation.
    let events = notes.events - outcome.events;
    let mut detailed = extent.detailed;
    if let Some(periods) = &mut detailed {
        periods.retain(|period| period.start < notes.period.start);
        periods.push(detailed_period(&notes.period, events, failed_at));
    }
    Some(Extent { recording: extent.recording, detailed, covers_epilogue: true })
}

fn is_failing(invariant: &str, findings: &[Finding]) -> bool {
    findings.iter().any(|finding| {
        finding.subject == Subject::Violation
            && finding.name == invariant
            && finding.weight == Weight::Fails
    })
}

/// The part of an epilogue with `events` events that can be recorded in full before a violation.
fn detailed_period(epilogue: &Range<Instant>, events: u64, failed_at: Instant) -> Range<Instant> {
    if events <= DETAILED_MAX {
        return epilogue.clone();
    }

    let nanos_per_event = (epilogue.end - epilogue.start).as_nanos() / events;
    let start = failed_at.nanos().saturating_sub(nanos_per_event * DETAILED_MAX);
    Instant::from_nanos(start).max(epilogue.start)..failed_at
}
