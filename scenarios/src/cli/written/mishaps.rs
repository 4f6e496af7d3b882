//! What goes wrong while a result is saved. It is reported beside the result, never in its place: a
//! full disk must not hide a violation.

use std::fmt::Write;

use partitura::internal::document::Problem;

use crate::cli::BAD_INPUT;
use crate::cli::answer::{Answer, MET, UNDECIDED};

/// The errors and notes of one command.
#[derive(Debug, Default)]
pub(in crate::cli) struct Mishaps {
    errors: Vec<Problem>,
    notes: String,
}

impl Mishaps {
    /// The value of a result. An error is kept for the end.
    pub(in crate::cli) fn keep<T>(&mut self, result: Result<T, Problem>) -> Option<T> {
        result.map_err(|problem| self.errors.push(problem)).ok()
    }

    /// Adds lines that do not change the exit code.
    pub(in crate::cli) fn note(&mut self, lines: &str) {
        self.notes += lines;
    }

    /// Drops the notes so far, for a command that has its own words for them.
    #[cfg(unix)]
    pub(in crate::cli) fn clear_notes(&mut self) {
        self.notes.clear();
    }

    /// The answer with the notes and errors. An error replaces its exit code unless it has failed.
    pub(in crate::cli) fn report(mut self, mut answer: Answer) -> Answer {
        answer.notes += &self.notes;
        self.errors.dedup();
        for error in &self.errors {
            let _infallible = writeln!(answer.notes, "error: {error}");
        }
        if !self.errors.is_empty() && [MET, UNDECIDED].contains(&answer.code) {
            answer.code = BAD_INPUT;
            // The error must end the log.
            answer.out += &std::mem::take(&mut answer.verdict);
        }
        answer
    }
}
