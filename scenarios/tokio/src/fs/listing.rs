//! The entries of a directory, and what is known of each.
#![expect(clippy::unused_async, reason = "the signatures are those of tokio")]

use std::ffi::OsString;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::task::{Context, Poll};

use super::background::pause;
use super::errors::numbered;
use super::files::Session;
use super::handle::wide;
use super::tree::{Inode, Tree};
use crate::machine::current;

/// Lists a directory in an order that depends on the seed, since a real system promises none.
pub async fn read_dir(path: impl AsRef<Path>) -> io::Result<ReadDir> {
    let machine = current("fs");
    pause(&machine).await;
    let session = Session::of(&machine);
    let directory = session.tree().find(path.as_ref()).map_err(numbered)?;
    if !directory.is_directory {
        return Err(numbered(ErrorKind::NotADirectory.into()));
    }
    let mut entries = Vec::new();
    for (name, inode) in session.tree().entries(directory) {
        let file_type = FileType { is_directory: inode.is_directory };
        let entry = DirEntry { path: path.as_ref().join(name), name: name.clone(), file_type };
        entries.insert(machine.random_index(entries.len() + 1), entry);
    }
    Ok(ReadDir(entries))
}

/// Stands for `tokio::fs::ReadDir`.
#[derive(Debug)]
pub struct ReadDir(Vec<DirEntry>);

impl ReadDir {
    /// Returns the next entry, or `None` after the last one.
    pub async fn next_entry(&mut self) -> io::Result<Option<DirEntry>> {
        Ok(self.0.pop())
    }

    /// Polls [`next_entry`](Self::next_entry).
    pub fn poll_next_entry(&mut self, _: &mut Context<'_>) -> Poll<io::Result<Option<DirEntry>>> {
        Poll::Ready(Ok(self.0.pop()))
    }
}

/// Stands for `tokio::fs::DirEntry`.
#[derive(Debug)]
pub struct DirEntry {
    path: PathBuf,
    name: OsString,
    file_type: FileType,
}

impl DirEntry {
    /// Returns the path of its directory, joined with its name.
    pub fn path(&self) -> PathBuf {
        self.path.clone()
    }

    /// Returns its name.
    pub fn file_name(&self) -> OsString {
        self.name.clone()
    }

    /// Returns its kind.
    pub async fn file_type(&self) -> io::Result<FileType> {
        Ok(self.file_type)
    }

    /// Returns its kind and its length.
    pub async fn metadata(&self) -> io::Result<Metadata> {
        super::metadata(&self.path).await
    }
}

/// Stands for `std::fs::FileType`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileType {
    is_directory: bool,
}

impl FileType {
    /// Returns `true` for a directory.
    pub const fn is_dir(&self) -> bool {
        self.is_directory
    }

    /// Returns `true` for a file.
    pub const fn is_file(&self) -> bool {
        !self.is_directory
    }
}

/// Stands for `std::fs::Metadata`.
#[derive(Clone, Debug)]
pub struct Metadata {
    file_type: FileType,
    length: u64,
}

#[expect(clippy::len_without_is_empty, reason = "the methods are those of `std`")]
impl Metadata {
    pub(super) fn of(tree: &Tree, inode: Inode) -> Self {
        let file_type = FileType { is_directory: inode.is_directory };
        Self { file_type, length: wide(tree.content(inode).len()) }
    }

    /// Returns the kind.
    pub const fn file_type(&self) -> FileType {
        self.file_type
    }

    /// Returns `true` for a directory.
    pub const fn is_dir(&self) -> bool {
        self.file_type.is_dir()
    }

    /// Returns `true` for a file.
    pub const fn is_file(&self) -> bool {
        self.file_type.is_file()
    }

    /// Returns the number of bytes; 0 for a directory.
    pub const fn len(&self) -> u64 {
        self.length
    }
}
