//! Failure files of a user's Rust code, which only the test that wrote them can run.

use std::path::Path;

use reports::program::with_variable;

use super::Failure;
use crate::document::Problem;

/// The variable that makes a test run one failure file instead of its seeds.
pub(crate) const REPLAY: &str = "PARTITURA_REPLAY";
/// The beginning of the command of a test.
pub(crate) const CARGO_TEST: &str = "cargo test";

/// The command with which a test replays a file.
pub(crate) fn replay_command(path: &Path, test_command: &str) -> String {
    with_variable(REPLAY, &path.display().to_string(), test_command)
}

impl Failure {
    /// Fails with the command of its test, if the servers are in that test and not in this program.
    pub fn check_has_servers(&self, file: &str) -> Result<(), Problem> {
        let protocol = self.run["systems"][0]["protocol"].as_str().unwrap_or_default();
        if self.registry.find(protocol).is_some() || !self.command.starts_with(CARGO_TEST) {
            return Ok(());
        }
        // Cargo runs a test in the folder of its package.
        let path = std::path::absolute(file).unwrap_or_else(|_| file.into());
        let command = replay_command(&path, &self.command);
        let what = "the servers of this failure are Rust code, which only its test can run";
        let problem = Problem { origin: Some(file.to_owned()), ..Problem::new(what) };
        Err(problem.hint(format!("in the package of that test, run: {command}")))
    }
}
