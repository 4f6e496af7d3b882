//! Recommends the optimized program before an unoptimized one starts a long search.

use std::io::Write;

use super::program::optimized_command;

/// A search with this many runs takes an unoptimized program several seconds.
const RUNS_MIN: u64 = 200;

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
        // The search does not depend on the note.
        let _ignored = writeln!(anstream::stderr(), "note: {note}:\n  {command}");
    }
}
