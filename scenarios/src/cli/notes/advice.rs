//! Notes before a search: on the optimized program, and on what random settings do not check.

use partitura::Scenario;

use crate::cli::program::optimized_command;

/// A search with this many runs takes an unoptimized program several seconds.
const RUNS_MIN: u64 = 200;
/// In most protocols, the cost of a recorded run grows with the square of the number of nodes.
const NODES_WITHOUT_NOTE_MAX: usize = 200;

/// Prints the command for the optimized program if this one is unoptimized and `runs` are many.
pub(in crate::cli) fn before_runs(runs: u64) {
    if runs >= RUNS_MIN {
        before_long_work();
    }
}

/// Prints the command for the optimized program if this one is unoptimized.
pub(in crate::cli) fn before_long_work() {
    if cfg!(unoptimized) {
        let command = optimized_command();
        let note = "this build is not optimized; an optimized one compiles in minutes, and runs \
                    about ten times faster";
        crate::cli::progress::note(&format!("note: {note}:\n  {command}"));
    }
}

/// Warns before a run whose recording can take minutes and gigabytes.
pub(in crate::cli) fn before_run_of(nodes: usize) {
    if nodes > NODES_WITHOUT_NOTE_MAX {
        crate::cli::progress::note(&format!(
            "note: recording a run of {nodes} nodes can take minutes and gigabytes; \
             `sweep --seeds 1 --no-files` only checks it"
        ));
    }
}

/// The note on what a short file has left to the program.
pub(in crate::cli) fn on_assumptions(scenario: &Scenario) -> String {
    let assumed = scenario.assumptions();
    if assumed.is_empty() {
        return String::new();
    }
    let heading = reports::lang::translate("assumed");
    format!("{}\n", crate::cli::output::wrapped(&format!("{heading}: {}", assumed.join("; ")), 2))
}

/// The note for a scenario whose runs have shorter timeouts than the real system.
pub(in crate::cli) fn on_short_timeouts(scenario: &Scenario) -> String {
    let timeouts = scenario.shortened_timeouts();
    if timeouts.is_empty() {
        return String::new();
    }
    let mut note =
        format!("shorter timeouts than the real defaults are assumed: {}", timeouts.join(", "));
    if scenario.file.expect.has_survives() {
        note += "; the runs of `survives` use the real ones";
    }
    format!("note: {}: {}\n", scenario.label(), reports::lang::translate(&note))
}
