//! Finds and reads the history.

use std::path::{Path, PathBuf};
use std::time::Duration;

use partitura::internal::document::{Lossy, Problem, STDIN, read_lossy, suggest};

use super::CheckHistoryArguments;
use crate::client_history::{
    InputFormat, Options, Origins, Reading, Workload, operation_names, read_value,
    read_with_origins,
};

/// The largest file.
const BYTES_MAX: usize = 256 << 20;
/// The files of a Jepsen test that have its history, the most exact one first.
const NAMES: [&str; 4] = ["history.edn", "history.json", "history.txt", "jepsen.log"];

pub(super) fn options(arguments: &CheckHistoryArguments) -> Result<Options, Problem> {
    let initial = arguments.initial.as_deref().map(read_value).transpose();
    Ok(Options {
        workload: arguments.model.as_deref().map(workload).transpose()?,
        format: arguments.input_format.as_deref().map(format).transpose()?,
        initial: initial
            .map_err(|problem| Problem { origin: Some("--initial".to_owned()), ..problem })?,
        is_keyed: arguments.independent,
        ignores_nil_reads: arguments.ignore_nil_reads,
        allows_overdrafts: arguments.negative_balances,
        ignored: arguments.ignored.iter().map(|f| f.trim_start_matches(':').to_owned()).collect(),
        renamed: arguments.renamed.iter().map(|words| renaming(words)).collect::<Result<_, _>>()?,
        may_converge: arguments.consistency.is_none(),
        has_invalid_bytes: false,
    })
}

/// Splits `NAME=F`.
fn renaming(words: &str) -> Result<(String, String), Problem> {
    let Some((name, meaning)) = words.rsplit_once('=').filter(|(name, _)| !name.is_empty()) else {
        return Err(Problem::new(format!("`--operation {words}` is not NAME=F"))
            .hint("for example `--operation write-set=add`".to_owned()));
    };
    let [name, meaning] = [name, meaning].map(|word| word.trim_start_matches(':').to_owned());
    if operation_names().all(|known| known != meaning) {
        let hint = suggest(&meaning, operation_names());
        let hint = hint.unwrap_or_else(|| "`--help` lists the operations of each model".to_owned());
        return Err(Problem::new(format!("no model has the operation `{meaning}`")).hint(hint));
    }
    Ok((name, meaning))
}

/// Maelstrom keeps a history in `store/WORKLOAD/TIME/`. That of a set has no other sign that it
/// need not be linearizable.
pub(super) fn workload_of_folder(file: &str) -> Option<Workload> {
    let file = Path::new(file).canonicalize().ok()?;
    let workload = Workload::named(file.parent()?.parent()?.file_name()?.to_str()?)?;
    matches!(workload, Workload::GSet | Workload::GCounter | Workload::PnCounter)
        .then_some(workload)
}

fn workload(name: &str) -> Result<Workload, Problem> {
    Workload::named(name).ok_or_else(|| {
        Problem::new(format!("unknown model `{name}`"))
            .hint(suggest(name, Workload::all().map(Workload::name)))
    })
}

fn format(name: &str) -> Result<InputFormat, Problem> {
    InputFormat::named(name).ok_or_else(|| {
        Problem::new(format!("unknown input format `{name}`"))
            .hint(suggest(name, InputFormat::ALL.iter().map(|format| format.name())))
    })
}

/// The files that can have the history, if a directory is given.
pub(super) fn candidates(given: &str) -> impl Iterator<Item = PathBuf> {
    let path = Path::new(given);
    let folders = [path.to_owned(), path.join("latest")];
    folders.into_iter().flat_map(|folder| NAMES.map(|name| folder.join(name)))
}

/// The file itself, or the history in the directory of a test, or in that of the latest test.
pub(super) fn history_file(given: &str) -> Result<String, Problem> {
    let path = Path::new(given);
    if given == STDIN || !path.is_dir() {
        return Ok(given.to_owned());
    }
    candidates(given).find(|file| file.is_file()).map(|file| file.display().to_string()).ok_or_else(
        || Problem {
            origin: Some(given.to_owned()),
            ..Problem::new("this directory has no history").hint(format!(
                "expected one of {}; the binary test.jepsen is not read",
                NAMES.join(", ")
            ))
        },
    )
}

fn read(file: &str, mut options: Options) -> Result<(Reading, Origins), Problem> {
    let Lossy { text, has_invalid_bytes } = read_lossy(file, BYTES_MAX)?;
    options.has_invalid_bytes = has_invalid_bytes;
    if text.trim().is_empty() {
        return Err(Problem::new("the file is empty"));
    }
    if text.contains('\0') {
        return Err(Problem::new("the file is not text")
            .hint("supported formats are EDN, Jepsen logs, key-value text and JSON".to_owned()));
    }
    read_with_origins(text, &options)
}

/// Reads the history. `None` if the time limit is reached first.
pub(super) fn read_within(
    file: &str,
    options: Options,
    budget: Duration,
) -> Result<Option<(Reading, Origins)>, Problem> {
    let file = file.to_owned();
    let located =
        move || read(&file, options).map_err(|problem| Problem { origin: Some(file), ..problem });
    super::within(budget, located).transpose()
}
