//! The files that a failing test leaves behind.

use std::path::{Path, PathBuf};

use reports::Report;

use crate::document::Problem;
use crate::failure::{Failure, Ready};
use crate::output::files::Files;
use crate::run::recorded;
use crate::sweep::guarded;

/// Writes a failure file, and its figure and page if they can be drawn. Returns its path.
pub(super) fn write(failure: &Failure, folder: &Path, name: &str) -> Result<PathBuf, Problem> {
    let report = guarded(|| {
        let Ready { prepared, seed } = failure.ready()?;
        let command = format!("Test::regressions replays {name}.json");
        let subject = Some(failure.invariant.clone());
        Ok(Report { subject, ..recorded(&prepared, seed, command) })
    });
    let mut files = Files::default();
    files.add(format!("{name}.json"), failure.text());
    if let Ok(report) = report {
        // A report without a source has a page without the engine, which lacks the user's code.
        for extension in ["svg", "html"] {
            let format = reports::formats::find(extension).expect("both are formats");
            if let Ok(text) = guarded(|| Ok((format.render)(&report))) {
                files.add(format!("{name}.{extension}"), text);
            }
        }
    }
    files.write(folder).map_err(|error| unwritable(folder, &error))?;
    Ok(folder.join(format!("{name}.json")))
}

pub(super) fn unwritable(path: &Path, error: &std::io::Error) -> Problem {
    Problem::new(format!("cannot write to `{}`: {error}", path.display()))
}
