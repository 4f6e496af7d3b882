//! The option `--export KIND=FILE`.

use std::path::Path;

use partitura::document::Problem;
use reports::Report;
use reports::formats::Format;

use super::answer::io_problem;
use super::args::Format as Printed;
use super::chart_figure::Charted;
use super::{files, input, output};

/// The formats to export, each with its file.
pub(super) fn exports(
    kinds_and_files: &[String],
    printed: Printed,
) -> Result<Vec<(&'static Format, String)>, Problem> {
    parse(kinds_and_files, printed, output::find)
}

/// The exports of a command, whose kinds `find` knows.
pub(super) fn parse<K>(
    kinds_and_files: &[String],
    printed: Printed,
    find: impl Fn(&str) -> Result<K, Problem>,
) -> Result<Vec<(K, String)>, Problem> {
    let mut exports = Vec::new();
    for words in kinds_and_files {
        let (kind, file) = kind_and_file(words)?;
        if file != "-" && exports.iter().any(|(_, earlier)| earlier == file) {
            let hint = "give each export a file of its own".to_owned();
            return Err(Problem::new(format!("two exports go to `{file}`")).hint(hint));
        }
        exports.push((find(kind)?, file.to_owned()));
        check_target(kind, file)?;
        input::check_not_read(Path::new(file))?;
    }
    let to_stdout = exports.iter().filter(|(_, file)| file == "-").count();
    if to_stdout > 1 || (to_stdout == 1 && printed == Printed::Json) {
        let what = "only one output can go to stdout";
        return Err(Problem::new(what).hint(Some("write the others to files".to_owned())));
    }
    Ok(exports)
}

/// Splits `KIND=FILE`.
fn kind_and_file(words: &str) -> Result<(&str, &str), Problem> {
    words.split_once('=').filter(|(_, file)| !file.is_empty()).ok_or_else(|| {
        Problem::new(format!("`--export {words}` is not KIND=FILE"))
            .hint(Some("for example `--export svg=a.svg`".to_owned()))
    })
}

/// Refuses a file that cannot be written before anything else is written.
fn check_target(kind: &str, file: &str) -> Result<(), Problem> {
    let folder = Path::new(file).parent().filter(|folder| !folder.as_os_str().is_empty());
    if let Some(folder) = folder.filter(|folder| !folder.is_dir()) {
        return Err(Problem::new(format!("directory `{}` does not exist", folder.display())));
    }
    if Path::new(file).is_dir() {
        return Err(Problem::new(format!("`{file}` is a directory"))
            .hint(Some(format!("add a file name, such as `--export {kind}={file}/{kind}`"))));
    }
    Ok(())
}

/// Writes drafts of the exports. Also returns the export that is printed instead of the report.
pub(super) fn draft_exports(
    exports: &[(&'static Format, String)],
    reports: &[Report],
    charted: Option<&Charted>,
) -> Result<(Option<String>, files::Drafts), Problem> {
    let mut printed = None;
    let mut drafts = files::Drafts::default();
    for ((format, file), report) in
        exports.iter().flat_map(|export| reports.iter().map(move |r| (export, r)))
    {
        format.check(report).map_err(|(what, hint)| Problem::new(what).hint(hint.to_owned()))?;
        let chart = charted.and_then(|charted| charted.render(format, reports));
        let text = chart.unwrap_or_else(|| (format.render)(report));
        if file == "-" {
            printed = Some(text);
        } else {
            input::check_not_read(Path::new(file))?;
            drafts
                .add(Path::new(file), &text)
                .map_err(|error| io_problem(Path::new(file), &error))?;
        }
    }
    Ok((printed, drafts))
}
