//! A container or a server: its variables, its files, and what was started on it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use partitura::Problem;

use super::Draft;
use super::creation::Creation;
use super::images::Image;
use super::script::UNKNOWN;
use super::snippet::Snippet;
use super::store::{Store, cleaned};
use super::variables::Variables;

/// A file or a folder of the input that a container has under another path.
struct Mount {
    at: Snippet,
    source: PathBuf,
    target: PathBuf,
    is_read_only: bool,
}

pub(super) struct Machine<'s, 'a> {
    pub(super) store: &'s mut Store<'a>,
    /// `None` for a server.
    pub(super) image: Option<Image>,
    pub(super) variables: Variables,
    /// The working directory.
    pub(super) folder: PathBuf,
    mounts: Vec<Mount>,
    written: BTreeMap<PathBuf, Vec<Snippet>>,
    /// The number of scripts and wrappers around the current command.
    pub(super) depth: usize,
    /// Whether the current command may not run, because of a condition that no file decides.
    pub(super) is_unsure: bool,
    pub(super) has_started: bool,
    /// Whether a client has run, as in a service that only sets others up.
    pub(super) has_client: bool,
    pub(super) drafts: Vec<Draft>,
    pub(super) creation: Option<Creation>,
}

impl<'s, 'a> Machine<'s, 'a> {
    pub(super) fn new(store: &'s mut Store<'a>) -> Self {
        Self {
            store,
            image: None,
            variables: Variables::default(),
            folder: PathBuf::from("/data"),
            mounts: Vec::new(),
            written: BTreeMap::new(),
            depth: 0,
            is_unsure: false,
            has_started: false,
            has_client: false,
            drafts: Vec::new(),
            creation: None,
        }
    }

    pub(super) fn resolve(&self, path: &str) -> PathBuf {
        cleaned(&self.folder.join(path))
    }

    pub(super) fn mount(&mut self, at: &Snippet, source: &Path, target: &str, is_read_only: bool) {
        let target = self.resolve(target);
        self.written.remove(&target);
        self.mounts.push(Mount { at: at.clone(), source: source.to_owned(), target, is_read_only });
    }

    /// The mounts that a path is in, from the top: the innermost, and of equal ones the last.
    fn covering<'m>(mounts: &'m [Mount], place: &Path) -> Vec<&'m Mount> {
        let mut covering: Vec<&Mount> =
            mounts.iter().filter(|mount| place.starts_with(&mount.target)).collect();
        covering.sort_by_key(|mount| mount.target.as_os_str().len());
        covering.reverse();
        covering
    }

    /// The line that mounts a file, if the file cannot be written.
    pub(super) fn read_only_mount(&self, path: &str) -> Option<&Snippet> {
        let top = Self::covering(&self.mounts, &self.resolve(path)).into_iter().next()?;
        top.is_read_only.then_some(&top.at)
    }

    pub(super) fn is_written(&self, path: &str) -> bool {
        self.written.contains_key(&self.resolve(path))
    }

    /// The path of a file with this name in a folder `conf`, if the file or the folder is mounted.
    pub(super) fn in_conf_folder(&self, name: &str) -> Option<String> {
        let ending = Path::new("conf").join(name);
        let mut paths =
            self.mounts.iter().flat_map(|mount| [mount.target.clone(), mount.target.join(name)]);
        paths.find(|path| path.ends_with(&ending)).map(|path| path.to_string_lossy().into_owned())
    }

    pub(super) fn read(&mut self, path: &Snippet) -> Result<Option<Vec<Snippet>>, Problem> {
        let place = self.resolve(&path.text);
        if let Some(lines) = self.written.get(&place) {
            self.store.spend_on(lines)?;
            return Ok(Some(lines.clone()));
        }
        if self.image.is_none() {
            let copy = self.store.copies(path, &path.text)?.first().copied();
            return copy.map(|input| self.store.take(&input.path, &input.text)).transpose();
        }
        self.store.spend(path, self.mounts.len())?;
        for mount in Self::covering(&self.mounts, &place) {
            let inner = place.components().skip(mount.target.components().count());
            let source: PathBuf = mount.source.components().chain(inner).collect();
            if let Some(lines) = self.store.open(&mount.at, &source)? {
                return Ok(Some(lines));
            }
        }
        Ok(None)
    }

    /// The lines of a file, or a line that stands for them.
    pub(super) fn content(&mut self, path: &Snippet) -> Result<Vec<Snippet>, Problem> {
        Ok(self.read(path)?.unwrap_or_else(|| vec![path.with(UNKNOWN)]))
    }

    pub(super) fn write(&mut self, path: &Snippet, mut lines: Vec<Snippet>) {
        if self.is_unsure {
            lines.push(path.with(UNKNOWN));
        }
        self.written.insert(self.resolve(&path.text), lines);
    }

    /// The lines of a configuration without its comments, if the file exists.
    pub(super) fn configuration(
        &mut self,
        path: &Snippet,
    ) -> Result<Option<Vec<Snippet>>, Problem> {
        let Some(mut lines) = self.read(path)? else { return Ok(None) };
        if let Some(unknown) = lines.iter().find(|line| line.text == UNKNOWN) {
            let what = "the files do not show what this command writes into the configuration";
            return Err(unknown.problem(what, COPY_OUT));
        }
        lines.retain(|line| line.line().has_content());
        Ok(Some(lines))
    }
}

pub(super) const COPY_OUT: &str = "give the configuration of each running process, as \
    `docker compose exec SERVICE cat FILE` prints it";
