//! Finds the files of an audit and reads their texts.

use std::collections::BTreeSet;
use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};

use partitura::Problem;
use partitura::document::{STDIN, note_read, read_lossy};

use super::{paths, version};

const FILE_BYTES_MAX: usize = 8 << 20;
const TOTAL_BYTES_MAX: usize = 200 << 20;
const HEAD_BYTES: u64 = 64 << 10;
const ENTRIES_MAX: usize = 50_000;
const DOCUMENTS: [&str; 3] = ["md", "csv", "tsv"];

pub(super) struct Input {
    pub(super) path: String,
    /// Empty for a file that is not text, or is never used.
    pub(super) text: String,
    /// Whether it was an argument, as opposed to a file in a folder.
    pub(super) is_named: bool,
}

/// Reads each file once, whichever paths lead to it.
pub(super) fn collect(arguments: &[String]) -> Result<Vec<Input>, Problem> {
    let mut pending: Vec<(PathBuf, bool)> =
        arguments.iter().rev().map(|path| (PathBuf::from(path), true)).collect();
    let mut visited = BTreeSet::new();
    let mut inputs = Vec::new();
    let mut bytes = 0;
    while let Some((file, is_named)) = pending.pop() {
        if !visited.insert(file.canonicalize().unwrap_or_else(|_| file.clone())) {
            continue;
        }
        let path = file.to_string_lossy().into_owned();
        let name = paths::file_name(&path);
        if path != STDIN && file.is_dir() {
            if is_named || !(name.starts_with('.') || name == "partitura-out") {
                pending.extend(entries(&file)?.into_iter().rev().map(|entry| (entry, false)));
            }
        } else if file.extension().is_some_and(|ending| DOCUMENTS.iter().any(|own| ending == *own))
        {
            // Documents quote configurations. `audit folder/*` names them by accident.
            inputs.push(Input { path, text: String::new(), is_named: false });
        } else {
            let is_skipped = !is_named && paths::is_backup(name);
            let text = if is_skipped { String::new() } else { text_of(&path, is_named)? };
            bytes += text.len();
            inputs.push(Input { path, text, is_named });
        }
        if bytes > TOTAL_BYTES_MAX || visited.len() + pending.len() > ENTRIES_MAX {
            let megabytes = TOTAL_BYTES_MAX >> 20;
            let what = format!("an audit reads at most {ENTRIES_MAX} files and {megabytes} MB");
            return Err(Problem::new(what).hint("give only the configuration files".to_owned()));
        }
    }
    Ok(inputs)
}

fn entries(folder: &Path) -> Result<Vec<PathBuf>, Problem> {
    let listing = fs::read_dir(folder).map_err(|error| unreadable(folder, &error))?;
    let mut entries: Vec<PathBuf> =
        listing.flatten().take(ENTRIES_MAX).map(|entry| entry.path()).collect();
    entries.sort();
    Ok(entries)
}

fn unreadable(path: &Path, error: &std::io::Error) -> Problem {
    Problem { origin: Some(path.display().to_string()), ..Problem::new(error.to_string()) }
}

fn text_of(path: &str, is_named: bool) -> Result<String, Problem> {
    let is_regular = path != STDIN && Path::new(path).is_file();
    if !is_regular && !is_named {
        return Ok(String::new());
    }
    match read_lossy(path, FILE_BYTES_MAX) {
        Ok(lossy) if lossy.text.contains('\0') || lossy.text.starts_with("#!/") => {
            Ok(String::new())
        }
        Ok(lossy) => Ok(lossy.text),
        Err(problem) => match is_regular.then(|| version_line(path)).flatten() {
            Some(line) => Ok(line),
            None if is_named => Err(problem),
            None => Ok(String::new()),
        },
    }
}

/// The line with the version at the head of a log that is too large to be read.
fn version_line(path: &str) -> Option<String> {
    note_read(path);
    let mut bytes = Vec::new();
    fs::File::open(path).ok()?.take(HEAD_BYTES).read_to_end(&mut bytes).ok()?;
    let head = String::from_utf8_lossy(&bytes);
    head.lines().find(|line| version::of_line(line).is_some()).map(str::to_owned)
}
