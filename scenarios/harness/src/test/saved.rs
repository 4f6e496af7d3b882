//! A failure as a test prints it, and its replay.

use std::fmt::Write;
use std::path::{Path, PathBuf};

use reports::sweep::Judgment;

use super::files::write;
use super::verdict::{Results, TestError};
use super::{Test, note, test_command};
use crate::document::Problem;
use crate::failure::{Failure, Shrunk};
use crate::file::words::{action, lasting, when};
use crate::output::command::quoted;

/// The variable that makes a test run one failure file instead of its seeds.
const REPLAY: &str = "PARTITURA_REPLAY";
/// The most steps and operations that are printed.
const LINES_MAX: usize = 40;

/// A failure file, with its description.
pub(super) struct Saved {
    pub(super) path: PathBuf,
    pub(super) text: String,
}

impl Test {
    /// Writes a failure with its figure.
    pub(super) fn save(&self, failure: &Failure) -> Result<Saved, Problem> {
        // Tests of several mutants may share the folder.
        let mutant = self.mutant.as_ref().map(|mutant| format!("+{mutant}")).unwrap_or_default();
        let path = write(failure, &self.out, &format!("{}{mutant}", failure.name()))?;
        Ok(Saved { text: described(failure, &path)?, path })
    }

    /// The result of the failure file that the environment names, if it is one of this test.
    #[expect(clippy::disallowed_methods, reason = "the variable selects a run, and changes none")]
    pub(super) fn replay_on_request(&self) -> Option<Result<(), TestError>> {
        let path = std::env::var(REPLAY).ok().filter(|path| !path.is_empty())?;
        match Failure::load(&self.scenario.registry, &path) {
            Ok(failure) => {
                let is_own = failure.scenario == self.scenario.label()
                    && self.mutant.as_deref().is_none_or(|own| failure.mutant() == Some(own));
                is_own.then(|| replay(failure, Path::new(&path)))
            }
            Err(problem) => Some(Err(problem.into())),
        }
    }
}

/// Runs a failure once, on this thread, for a debugger or for `println!`.
fn replay(mut failure: Failure, path: &Path) -> Result<(), TestError> {
    let Some((invariant, violation)) = failure.any_violation()? else {
        note(REPLAY, "this run violates no invariant; no seed was run");
        return Ok(());
    };
    invariant.clone_into(&mut failure.invariant);
    failure.at = violation.at.to_string();
    failure.why = violation.why;
    let mut results = Results::default();
    results.add(Judgment::NotMet, vec![format!("{} fails again", path.display())]);
    results.add_failure(Ok(Saved { text: described(&failure, path)?, path: path.to_owned() }));
    results.verdict()
}

fn described(failure: &Failure, path: &Path) -> Result<String, Problem> {
    let Failure { invariant, at, why, .. } = failure;
    let file = failure.scenario()?.file;
    let steps = file.steps.iter().map(|step| {
        (step.at, format!("{}: {}{}", when(step), action(&step.action), lasting(step)))
    });
    let operations = file.operations.iter().map(|planned| {
        (Some(planned.at), format!("at {}: {}: {}", planned.at, planned.client, planned.operation))
    });
    let mut lines: Vec<_> = steps.chain(operations).collect();
    if lines.iter().all(|(at, _)| at.is_some()) {
        lines.sort_by_key(|(at, _)| *at);
    }
    let mut text = format!("`{invariant}` is violated at {at}: {why}\n");
    if let Some(Shrunk { before, after }) = failure.shrunk {
        let _infallible = writeln!(
            text,
            "  {} of {} steps and {} of {} operations remain:",
            after.steps, before.steps, after.operations, before.operations
        );
    }
    for (_, line) in lines.iter().take(LINES_MAX) {
        let _infallible = writeln!(text, "    {line}");
    }
    if lines.len() > LINES_MAX {
        let _infallible = writeln!(text, "    and {} more", lines.len() - LINES_MAX);
    }
    let figure = path.with_extension("svg");
    if figure.is_file() {
        let _infallible = writeln!(text, "  figure: {}", figure.display());
    }
    let file = quoted(&path.display().to_string());
    Ok(format!("{text}  repeat: {REPLAY}={file} {}", test_command()))
}
