//! The files that a Compose file, a unit or a command refers to. None outside the input is opened.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf, absolute};

use partitura::Problem;
use partitura::internal::document::read_lossy;

use super::snippet::Snippet;
use crate::read::files::Input;
use crate::read::line::lines;
use crate::read::paths::{closeness, common_suffix};

/// The size of a file or a script that is followed.
pub(super) const FILE_BYTES_MAX: usize = 1 << 20;
/// The size of all texts that are read, expanded and copied.
const BYTES_MAX: usize = 128 << 20;

pub(super) struct Store<'a> {
    inputs: BTreeMap<PathBuf, &'a Input>,
    /// The given folders, and those of the given files.
    roots: BTreeSet<PathBuf>,
    /// The paths of the files that were read.
    pub(super) used: BTreeSet<String>,
    bytes: usize,
}

impl<'a> Store<'a> {
    pub(super) fn new(inputs: &'a [Input]) -> Self {
        Self {
            inputs: inputs.iter().map(|input| (full(Path::new(&input.path)), input)).collect(),
            roots: inputs.iter().map(|input| full(Path::new(&input.root))).collect(),
            used: BTreeSet::new(),
            bytes: 0,
        }
    }

    /// Counts work, so that no input takes unbounded time or memory.
    pub(super) fn spend(&mut self, at: &Snippet, bytes: usize) -> Result<(), Problem> {
        self.bytes = self.bytes.saturating_add(bytes);
        if self.bytes <= BYTES_MAX {
            return Ok(());
        }
        let what = format!("scripts and variables expand to more than {} MB", BYTES_MAX >> 20);
        Err(at.problem(what, "give the configuration files as they are on the servers"))
    }

    pub(super) fn spend_on(&mut self, texts: &[Snippet]) -> Result<(), Problem> {
        let size = |text: &Snippet| size_of::<Snippet>() + text.path.len() + text.text.len();
        texts.iter().try_for_each(|text| self.spend(text, size(text)))
    }

    /// The lines of a file on this machine, if it exists. `at` is where it is named.
    pub(super) fn open(
        &mut self,
        at: &Snippet,
        path: &Path,
    ) -> Result<Option<Vec<Snippet>>, Problem> {
        let place = full(path);
        let input = self.inputs.get(&place).copied();
        // A link can lead out of the folder.
        let real = place.canonicalize().ok();
        let is_inside = self.roots.iter().any(|root| match (&real, root.canonicalize()) {
            (Some(real), Ok(root)) => real.starts_with(root),
            _ => place.starts_with(root),
        });
        if !is_inside && input.is_none_or(|input| !input.is_named) {
            let hint = "give a folder that holds both, or copy the file here and correct its path";
            return Err(at.problem("this refers to a file outside the given folder", hint));
        }
        if let Some(input) = input.filter(|input| !input.text.is_empty()) {
            return self.take(&input.path, &input.text).map(Some);
        }
        if !place.is_file() {
            return Ok(None);
        }
        let name = input.map_or_else(|| cleaned(path), |input| PathBuf::from(&input.path));
        let name = name.to_string_lossy();
        self.take(&name, &read_lossy(&name, FILE_BYTES_MAX)?.text).map(Some)
    }

    pub(super) fn take(&mut self, path: &str, text: &str) -> Result<Vec<Snippet>, Problem> {
        if text.len() > FILE_BYTES_MAX {
            let what = format!("a configuration can have at most {} MB", FILE_BYTES_MAX >> 20);
            let problem = Problem { origin: Some(path.to_owned()), ..Problem::new(what) };
            return Err(problem.hint("check the path that leads to this file".to_owned()));
        }
        self.used.insert(path.to_owned());
        let lines: Vec<Snippet> = lines(path, text).map(Snippet::of).collect();
        self.spend_on(&lines)?;
        Ok(lines)
    }

    /// The inputs that can be a copy of a server's file: by the end of the path, then by nearness.
    pub(super) fn copies(&mut self, at: &Snippet, path: &str) -> Result<Vec<&'a Input>, Problem> {
        self.spend(at, self.inputs.len())?;
        let fit =
            |input: &Input| (common_suffix(path, &input.path), closeness(&at.path, &input.path));
        let others = self.inputs.values().copied().filter(|input| input.path != at.path);
        let best = others.clone().map(fit).max().filter(|&(suffix, _)| suffix > 0);
        Ok(others.filter(|&input| Some(fit(input)) == best).collect())
    }
}

fn full(path: &Path) -> PathBuf {
    cleaned(&absolute(Path::new(".").join(path)).unwrap_or_default())
}

/// A path without `.`, and without each `..` that follows a name.
pub(super) fn cleaned(path: &Path) -> PathBuf {
    let mut cleaned = PathBuf::new();
    for component in path.components() {
        match component {
            Component::CurDir => {}
            Component::ParentDir if cleaned.file_name().is_some() => {
                cleaned.pop();
            }
            _ => cleaned.push(component),
        }
    }
    cleaned
}
