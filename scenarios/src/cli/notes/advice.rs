//! Notes before a search: on the optimized program, and on what random settings do not check.

use partitura::Scenario;
use partitura::internal::document::quoted;
use partitura::internal::run::{Prepared, prepare};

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

/// The note for a run that does not check some expectations of its file.
pub(in crate::cli) fn on_dropped_fields(prepared: &Prepared) -> String {
    let dropped = prepared.expectation.dropped();
    if dropped.is_empty() {
        return String::new();
    }
    format!("note: not checked, because the seed draws its own workload: {}\n", quoted(dropped))
}

/// The note for a scenario with expectations that a wide search checks only in some seeds.
pub(in crate::cli) fn on_wide_search(scenario: &Scenario, randomizes: bool) -> String {
    let search = scenario.file.chaos.as_ref().map(|chaos| chaos.search);
    if randomizes || search != Some(partitura::Search::Wide) {
        return String::new();
    }
    let extent = "are checked only in every fourth seed of a wide search";
    let states_an_incident = |system: &&str| {
        prepare(scenario, system, None).is_ok_and(|prepared| prepared.states_an_incident())
    };
    if !scenario.systems().iter().any(states_an_incident) {
        return String::new();
    }
    let fields = "`expect.replies`, `expect.nodes` and `expect.measurements`";
    format!("note: {}: {fields} {extent}\n", scenario.label())
}
