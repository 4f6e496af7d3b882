//! Whether the failure of a program on the virtual clock repeats.

use partitura::internal::file::EXTERNAL;
use partitura::internal::run::{Randomized, run};
use sim_engine::{Outcome, Recording};

const CAUSES: &str = "hint: the program probably depends on something that is not simulated: its \
                      process id, memory addresses, a child process, or files outside of \
                      `$PARTITURA_DATA`\n";

/// Runs a failure again, which replaces the logs of the system. Returns the result as a note.
pub(in crate::cli) fn check(system: &Randomized, first: &Outcome) -> String {
    let failed = violated(first);
    if failed.is_empty() || !has_virtual_clock(system) {
        return String::new();
    }
    let second = run(&system.prepared, first.seed, Recording::Nothing).outcome;
    if second.digest == first.digest {
        return "note: the failure repeats: a second run has the same digest\n".to_owned();
    }
    let result = if violated(&second) == failed { "but violates" } else { "and does not violate" };
    format!(
        "warning: this run does not repeat: a second one has other events, {result} the same \
         invariants\n{CAUSES}"
    )
}

fn violated(outcome: &Outcome) -> Vec<&'static str> {
    let results = outcome.invariants.iter().filter(|result| result.violation.is_some());
    results.map(|result| result.name).collect()
}

fn has_virtual_clock(system: &Randomized) -> bool {
    let mut systems = system.scenario.file.systems.iter();
    system.prepared.protocol == EXTERNAL
        && systems.any(|own| own.name == system.prepared.system && own.config["clock"] == "virtual")
}
