//! Failure files as regression tests.

use std::collections::BTreeSet;
use std::path::Path;

use reports::sweep::{Judgment, Replayed};

use super::{Failure, Finding, Followed, Recheck, recheck};
use crate::check::Scenario;
use crate::document::Problem;
use crate::file::is_failure_file;
use crate::output::command;
use crate::run::Registry;
use crate::sweep::Workers;

/// The result of a failure file as a test.
#[derive(Debug)]
pub struct Regression {
    pub replayed: Replayed,
    pub recheck: Recheck,
}

/// The paths of the JSON files in a folder and of the failure files in its subfolders, sorted.
pub fn failure_files(folder: &Path) -> Result<Vec<String>, Problem> {
    let mut files = BTreeSet::new();
    let mut folders = vec![folder.to_owned()];
    while let Some(current) = folders.pop() {
        let unreadable =
            |error| Problem::new(format!("cannot read `{}`: {error}", current.display()));
        for entry in std::fs::read_dir(&current).map_err(unreadable)?.flatten() {
            let path = entry.path();
            // Links to folders are not followed: they can form a cycle.
            if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                folders.push(path);
            } else if path.extension().is_some_and(|end| end.eq_ignore_ascii_case("json"))
                && (current == folder || is_failure(&path))
            {
                files.insert(path);
            }
        }
    }
    Ok(files.iter().map(|file| file.display().to_string()).collect())
}

fn is_failure(path: &Path) -> bool {
    let text = crate::document::read_at_most(&path.to_string_lossy(), super::BYTES_MAX);
    text.is_ok_and(|text| is_failure_file(&text))
}

/// Replays a failure file. One with a mutant must violate its invariant again, in its own run or a
/// nearby one. One without must not. It follows the settings of its scenario, which can be among
/// `scenarios`.
pub fn replay(
    registry: &Registry,
    file: &str,
    scenarios: &[Scenario],
    workers: &Workers,
) -> Result<Regression, Problem> {
    let stored = Failure::load(registry, file)?;
    stored.check_has_servers(file)?;
    let Followed { failure, sets, sentence } = stored.followed(scenarios);
    let ready = failure.ready().map_err(|problem| in_file(problem, file))?;
    let recheck = recheck(&failure, &ready, &ready.outcome(), workers)?;
    let mut sentences = recheck.sentences();
    if let Some(sentence) = sentence {
        sentences.insert(usize::from(recheck.is_known_failure()), sentence);
    }
    let expectation = match (&recheck.finding, failure.mutant()) {
        (Finding::Stopped, _) => Judgment::Undecided,
        (_, None) => recheck.judgment(),
        (finding, Some(mutant)) => {
            let judgment = judge_mutant(&failure, finding);
            let verb = if judgment == Judgment::Met { "violates" } else { "no longer violates" };
            sentences.insert(0, format!("the mutant `{mutant}` {verb} `{}`", failure.invariant));
            judgment
        }
    };
    let command = if recheck.awaits_acceptance() {
        sentences.push(recheck.advice().to_owned());
        accept_command(file, &sets)
    } else {
        changed_command(file, &sets)
    };
    let why = sentences.join("; ");
    Ok(Regression {
        replayed: Replayed { file: file.to_owned(), expectation, why, command },
        recheck,
    })
}

fn judge_mutant(failure: &Failure, finding: &Finding) -> Judgment {
    match finding {
        Finding::Again(_) | Finding::Nearby(_) => Judgment::Met,
        // A limit that is new hides the mutant. Files without a digest do not state their limit.
        Finding::KnownLimit(_) if failure.exemption.is_some() || failure.digest.is_none() => {
            Judgment::Met
        }
        Finding::NotJudged(_) => Judgment::Undecided,
        Finding::KnownLimit(_)
        | Finding::Other(_)
        | Finding::OtherNearby(_)
        | Finding::PanicNearby(_)
        | Finding::Stopped
        | Finding::Held => Judgment::NotMet,
    }
}

/// The command that replays a failure file with changes.
pub fn changed_command(file: &str, sets: &[String]) -> String {
    let mut words = vec![format!("partitura replay {}", command::quoted(file))];
    words.extend(command::changes(None, sets, None));
    words.join(" ")
}

/// The command that accepts the run of a failure file.
pub fn accept_command(file: &str, sets: &[String]) -> String {
    format!("{} --accept", changed_command(file, sets))
}

/// Adds the name of its file to a problem of a failure.
pub fn in_file(problem: Problem, file: &str) -> Problem {
    let field = if problem.origin.is_some() { ", in `run`" } else { "" };
    Problem { origin: Some(format!("{file}{field}")), ..problem }
}
