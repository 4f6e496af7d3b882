//! Finds the files of an audit and reads their texts.

use std::collections::BTreeSet;
use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};

use partitura::Problem;
use partitura::internal::document::{STDIN, note_read, read_lossy};

use super::skipped::Reason;
use super::{paths, version};

const FILE_BYTES_MAX: usize = 8 << 20;
const TOTAL_BYTES_MAX: usize = 200 << 20;
const HEAD_BYTES: u64 = 64 << 10;
const ENTRIES_MAX: usize = 50_000;
const CONFIGURATIONS: &[&str] = &["conf", "cfg", "yml", "yaml", "service"];
const DOCUMENTS: &[&str] =
    &["md", "markdown", "html", "htm", "rst", "adoc", "tex", "ipynb", "csv", "tsv"];
/// What a code for the terminal begins with.
const ESCAPE: &str = "\u{1b}[";

#[derive(Default)]
pub(super) struct Input {
    pub(super) path: String,
    /// The folder that was given, or that of a file that was given.
    pub(super) root: String,
    /// Empty for a file that is not text, or is never used.
    pub(super) text: String,
    /// Whether it was an argument, as opposed to a file in a folder.
    pub(super) is_named: bool,
    /// Why it is no configuration, if its name, size or first line shows that.
    pub(super) skipped: Option<Reason>,
}

impl Input {
    /// True if its name is that of a configuration, and its content could not be read.
    pub(super) fn is_unread_configuration(&self) -> bool {
        let is_unreadable =
            matches!(self.skipped, Some(Reason::Binary | Reason::Unreadable | Reason::Oversized));
        is_unreadable && CONFIGURATIONS.contains(&paths::ending(&self.path))
    }
}

/// Reads each file once, whichever paths lead to it.
pub(super) fn collect(arguments: &[String]) -> Result<Vec<Input>, Problem> {
    let mut pending: Vec<(PathBuf, Option<String>)> =
        arguments.iter().rev().map(|path| (PathBuf::from(path), None)).collect();
    let mut visited = BTreeSet::new();
    let mut inputs = Vec::new();
    let mut bytes = 0;
    while let Some((file, root)) = pending.pop() {
        if !visited.insert(file.canonicalize().unwrap_or_else(|_| file.clone())) {
            continue;
        }
        let path = file.to_string_lossy().into_owned();
        let name = paths::file_name(&path);
        let is_named = root.is_none();
        if path != STDIN && file.is_dir() {
            if is_named || !(name.starts_with('.') || name == "partitura-out") {
                let root = root.unwrap_or(path);
                pending.extend(
                    entries(&file)?.into_iter().rev().map(|entry| (entry, Some(root.clone()))),
                );
            } else if name != "partitura-out" {
                // Without a text, it is listed as skipped.
                inputs.push(Input { path, root: root.unwrap_or_default(), ..Input::default() });
            }
        } else {
            let root = root.unwrap_or_else(|| paths::folder(&path).to_owned());
            let mut input = Input { path, root, is_named, ..Input::default() };
            load(&mut input)?;
            bytes += input.text.len();
            inputs.push(input);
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

fn load(input: &mut Input) -> Result<(), Problem> {
    let path = input.path.as_str();
    if DOCUMENTS.contains(&paths::ending(path)) {
        // Documents quote configurations. `audit folder/*` names them by accident.
        input.is_named = false;
        input.skipped = Some(Reason::Document);
        return Ok(());
    }
    let is_regular = path != STDIN && Path::new(path).is_file();
    let is_broken_link = Path::new(path).is_symlink() && !Path::new(path).exists();
    if !input.is_named && is_broken_link {
        input.skipped = Some(Reason::Unreadable);
        return Ok(());
    }
    if !input.is_named && (!is_regular || paths::is_backup(paths::file_name(path))) {
        return Ok(());
    }
    match read_lossy(path, FILE_BYTES_MAX) {
        Ok(lossy) if lossy.text.contains('\0') => {
            let is_meant = input.is_named || CONFIGURATIONS.contains(&paths::ending(path));
            input.skipped = is_meant.then_some(Reason::Binary);
        }
        Ok(lossy) => {
            let is_script = lossy.text.starts_with("#!/") || paths::ending(path) == "sh";
            input.skipped = is_script.then_some(Reason::Script);
            let text = without_colors(&lossy.text);
            input.text = if text.contains('\n') { text } else { text.replace('\r', "\n") };
        }
        Err(problem) => {
            let bytes = fs::metadata(path).ok().and_then(|about| usize::try_from(about.len()).ok());
            match is_regular.then(|| version_line(path)).flatten() {
                Some(line) => input.text = line,
                None if bytes > Some(FILE_BYTES_MAX) => input.skipped = Some(Reason::Oversized),
                None if input.is_named => return Err(problem),
                None => input.skipped = Some(Reason::Unreadable),
            }
        }
    }
    Ok(())
}

/// `redis-cli --cluster` writes color codes even into a file, if `TERM` is that of an xterm.
fn without_colors(text: &str) -> String {
    let is_parameter = |letter: char| letter.is_ascii_digit() || letter == ';';
    let mut parts = text.split(ESCAPE);
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        // `grep` follows each color with `K`, which clears the rest of the line.
        match part.trim_start_matches(is_parameter).strip_prefix(['m', 'K']) {
            Some(rest) => plain.push_str(rest),
            None => plain.extend([ESCAPE, part]),
        }
    }
    plain
}

/// The line with the version at the head of a log that is too large to be read.
fn version_line(path: &str) -> Option<String> {
    note_read(path);
    let mut bytes = Vec::new();
    fs::File::open(path).ok()?.take(HEAD_BYTES).read_to_end(&mut bytes).ok()?;
    let head = String::from_utf8_lossy(&bytes);
    head.lines().find(|line| version::of_line(line).is_some()).map(str::to_owned)
}
