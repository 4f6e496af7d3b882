//! Failure files of a user's Rust code, which only the test that wrote them can run.

use std::path::Path;

use reports::program::quoted;

use super::Failure;
use crate::document::Problem;

/// The variable that makes a test run one failure file instead of its seeds.
pub(crate) const REPLAY: &str = "PARTITURA_REPLAY";
/// The beginning of the command of a test.
pub(crate) const CARGO_TEST: &str = "cargo test";

/// The command with which a test replays a file.
pub(crate) fn replay_command(path: &Path, test_command: &str) -> String {
    let path = path.display().to_string();
    if cfg!(windows) {
        // Each shell of Windows sets a variable in its own way, so Cargo sets it.
        let with_option = format!("{CARGO_TEST} --config {}", quoted(&cargo_setting(&path)));
        test_command.replacen(CARGO_TEST, &with_option, 1)
    } else {
        format!("{REPLAY}={} {test_command}", quoted(&path))
    }
}

/// The variable as a setting of Cargo. In TOML, single quotes keep backslashes, and three of them
/// also keep an apostrophe.
fn cargo_setting(path: &str) -> String {
    let quote = if path.contains('\'') { "'''" } else { "'" };
    format!("env.{REPLAY}={quote}{path}{quote}")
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

#[cfg(test)]
mod tests {
    use super::cargo_setting;

    #[test]
    fn a_path_is_a_literal_text_of_toml() {
        assert_eq!(cargo_setting(r"C:\a b.json"), r"env.PARTITURA_REPLAY='C:\a b.json'");
        assert_eq!(cargo_setting(r"O'Neil\a.json"), r"env.PARTITURA_REPLAY='''O'Neil\a.json'''");
    }
}
