//! Notes before a search: on the optimized program, and on what random settings do not check.

use partitura::run::prepare;

use super::program::optimized_command;
use crate::scenario::Scenario;

/// A search with this many runs takes an unoptimized program several seconds.
const RUNS_MIN: u64 = 200;
/// In most protocols, the cost of a recorded run grows with the square of the number of nodes.
const NODES_WITHOUT_NOTE_MAX: usize = 200;

/// Prints the command for the optimized program if this one is unoptimized and `runs` are many.
pub(super) fn before_runs(runs: u64) {
    if runs >= RUNS_MIN {
        before_long_work();
    }
}

/// Prints the command for the optimized program if this one is unoptimized.
pub(super) fn before_long_work() {
    if cfg!(unoptimized) {
        let command = optimized_command();
        let note = "this build is not optimized; an optimized one compiles in minutes, and runs \
                    about ten times faster";
        super::progress::note(&format!("note: {note}:\n  {command}"));
    }
}

/// Warns before a run whose recording can take minutes and gigabytes.
pub(super) fn before_run_of(nodes: usize) {
    if nodes > NODES_WITHOUT_NOTE_MAX {
        super::progress::note(&format!(
            "note: recording a run of {nodes} nodes can take minutes and gigabytes; \
             `sweep --seeds 1 --no-files` only checks it"
        ));
    }
}

/// The note for a scenario that has expectations which `--randomize` or a wide search does not
/// check.
pub(crate) fn on_random_settings(scenario: &Scenario, randomizes: bool) -> String {
    let extent = match scenario.file.chaos.as_ref().map(|chaos| chaos.search) {
        _ if randomizes => "are not checked with `--randomize`",
        Some(partitura::Search::Wide) => "are checked only in every fourth seed of a wide search",
        Some(_) | None => return String::new(),
    };
    let states_an_incident = |system: &&str| {
        prepare(scenario, system, None).is_ok_and(|prepared| prepared.states_an_incident())
    };
    if !scenario.systems().iter().any(states_an_incident) {
        return String::new();
    }
    let fields = "`expect.replies`, `expect.nodes` and `expect.measurements`";
    format!("note: {}: {fields} {extent}\n", scenario.label())
}
