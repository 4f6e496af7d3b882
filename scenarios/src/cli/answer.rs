//! What a command returns: its output and its exit code.

use partitura::document::Problem;

/// The expectation is met, or the question is answered.
pub(super) const MET: u8 = 0;

/// The expectation is not met.
pub(super) const UNMET: u8 = 1;

/// A time limit was reached before there was an answer, or no run was judged.
pub(super) const UNDECIDED: u8 = 3;

/// An assertion of the simulator or of one of its protocols has failed.
pub(super) const OUR_BUG: u8 = 101;

/// The result of a command.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Answer {
    /// Data, for standard output.
    pub(crate) out: String,
    /// Notes, for standard error.
    pub(crate) notes: String,
    /// The exit code.
    pub(crate) code: u8,
}

/// An error of the operating system at a file.
pub(super) fn io_problem(path: &std::path::Path, error: &std::io::Error) -> Problem {
    Problem { origin: Some(path.display().to_string()), ..Problem::new(error.to_string()) }
}
