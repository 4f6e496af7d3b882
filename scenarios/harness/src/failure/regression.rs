//! Failure files as regression tests.

use std::path::{Path, PathBuf};

use reports::sweep::{Judgment, Replayed};
use sim_engine::{Recording, Status, Stopped};

use super::{Failure, Ready};
use crate::document::Problem;
use crate::output::command;
use crate::run::{Registry, run};

/// The paths of the failure files in a folder, sorted.
pub fn failure_files(folder: &Path) -> Result<Vec<String>, Problem> {
    let entries = std::fs::read_dir(folder)
        .map_err(|error| Problem::new(format!("cannot read `{}`: {error}", folder.display())))?;
    let mut files: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    files.retain(|path| path.extension().is_some_and(|end| end == "json"));
    files.sort_unstable();
    Ok(files.iter().map(|file| file.display().to_string()).collect())
}

/// Replays a failure file. One with a mutant must violate its invariant again, one without
/// must not.
pub fn replay(registry: &Registry, file: &str) -> Result<Replayed, Problem> {
    let failure = Failure::load(registry, file)?;
    let Ready { prepared, seed } = failure.ready().map_err(|it| in_file(it, file))?;
    let (outcome, name) = (run(&prepared, seed, Recording::Nothing).outcome, &failure.invariant);
    let result = outcome.invariants.iter().find(|it| it.name == name);
    let (expectation, why) = match (result.and_then(|it| it.violation.as_ref()), prepared.mutant) {
        (Some(it), None) => {
            (Judgment::NotMet, format!("`{name}` is violated at {}: {}", it.at, it.why))
        }
        (Some(_), Some(it)) => (Judgment::Met, format!("the mutant `{}` violates `{name}`", it.0)),
        _ if matches!(outcome.stopped, Stopped::EventLimit | Stopped::MailLimit) => {
            (Judgment::NotMet, "the run stopped at the limit of events".to_owned())
        }
        _ if result.is_some_and(|it| it.status() == Status::Undecided) => {
            (Judgment::Undecided, format!("`{name}` is undecided: the budget was used up"))
        }
        (None, Some(it)) => {
            (Judgment::NotMet, format!("the mutant `{}` no longer violates `{name}`", it.0))
        }
        (None, None) => (Judgment::Met, format!("`{name}` is no longer violated")),
    };
    let limit = result.and_then(|it| it.violation.as_ref()?.exemption);
    let why = why + &limit.map(|reason| format!("; known limit: {reason}")).unwrap_or_default();
    let command = format!("partitura replay {}", command::quoted(file));
    Ok(Replayed { file: file.to_owned(), expectation, why, command })
}

/// Adds the name of its file to a problem of a failure.
pub fn in_file(problem: Problem, file: &str) -> Problem {
    let field = if problem.origin.is_some() { ", in `run`" } else { "" };
    Problem { origin: Some(format!("{file}{field}")), ..problem }
}
