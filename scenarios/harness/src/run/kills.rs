//! Tells killed processes from crashed machines. The engine counts both as `crash`, but
//! `chaos.kinds` names them apart, and one must not stand in for the other.

use sim_engine::faults::CrashOf;
use sim_engine::{Action, ChaosKind, Fault, FaultCount, Outcome, Step};

/// The faults of a run, with the `drawn` kills under their own name. `first` is the index of the
/// first drawn step.
pub(super) fn counted_apart<A>(
    outcome: &Outcome,
    drawn: &[Step<A>],
    first: usize,
) -> Vec<FaultCount> {
    let mut kills = FaultCount { kind: ChaosKind::KillProcess.name(), injected: 0, effective: 0 };
    for (index, step) in (first..).zip(drawn) {
        let Action::Fault(Fault::Crash(crash)) = &step.action else { continue };
        let index = u32::try_from(index).unwrap_or(u32::MAX);
        if crash.of != CrashOf::Process || outcome.steps_not_executed.contains(&index) {
            continue;
        }
        kills.injected += 1;
        if !outcome.steps_without_effect.contains(&index) {
            kills.effective += 1;
        }
    }
    let mut faults = outcome.faults.clone();
    if let Some(crashes) = faults.iter_mut().find(|fault| fault.kind == ChaosKind::Crash.name()) {
        crashes.injected = crashes.injected.saturating_sub(kills.injected);
        crashes.effective = crashes.effective.saturating_sub(kills.effective);
    }
    faults.push(kills);
    faults.retain(|fault| fault.injected > 0);
    faults
}
