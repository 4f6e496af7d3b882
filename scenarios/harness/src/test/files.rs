//! The files that a failing test leaves behind.

use std::path::{Path, PathBuf};

use reports::Report;

use crate::document::Problem;
use crate::failure::{Failure, Ready};
use crate::output::files::Files;
use crate::run::recorded;
use crate::sweep::guarded;

/// Writes a failure file, and its figure if that can be drawn. Returns its path.
pub(super) fn write(failure: &Failure, folder: &Path, name: &str) -> Result<PathBuf, Problem> {
    let figure = guarded(|| {
        let Ready { prepared, seed } = failure.ready()?;
        let command = format!("Test::regressions replays {name}.json");
        let subject = Some(failure.invariant.clone());
        let report = Report { subject, ..recorded(&prepared, seed, command) };
        let svg = reports::formats::find("svg").expect("figures are a format");
        Ok((svg.render)(&report))
    });
    let mut files = Files::default();
    files.add(format!("{name}.json"), failure.text());
    if let Ok(figure) = figure {
        files.add(format!("{name}.svg"), figure);
    }
    files.write(folder).map_err(|error| unwritable(folder, &error))?;
    Ok(folder.join(format!("{name}.json")))
}

pub(super) fn unwritable(path: &Path, error: &std::io::Error) -> Problem {
    Problem::new(format!("cannot write to `{}`: {error}", path.display()))
}
