//! An open file as tokio has it: its last write can still be on its way.

use std::future::poll_fn;
use std::io::{self, SeekFrom};
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncSeek, AsyncWrite, ReadBuf};

use super::background::pause;
use super::handle::{CALL_BYTES_MAX, Handle};
use super::listing::Metadata;
use super::options::OpenOptions;
use super::tree::Inode;
use crate::disk;
use crate::inbox::Waiting;
use crate::machine::Lock;
use crate::node::Node;

/// Stands for `tokio::fs::File`.
#[derive(Debug)]
pub struct File {
    handle: Arc<Handle>,
    last_write: Arc<Lock<LastWrite>>,
    /// True if a read has waited for its turn, and has not yet returned.
    has_begun_read: bool,
}

#[derive(Debug, Default)]
struct LastWrite {
    is_under_way: bool,
    /// The next write or flush returns it.
    error: Option<io::Error>,
    waiting: Waiting,
}

impl File {
    pub(super) fn new(node: Node, inode: Inode, path: PathBuf, options: OpenOptions) -> Self {
        Self::of(Arc::new(Handle::open(node, inode, path, options)))
    }

    fn of(handle: Arc<Handle>) -> Self {
        Self { handle, last_write: Arc::default(), has_begun_read: false }
    }

    /// Opens a file or a directory for reading.
    pub async fn open(path: impl AsRef<Path>) -> io::Result<Self> {
        Self::options().read(true).open(path).await
    }

    /// Creates or truncates a file, for writing.
    pub async fn create(path: impl AsRef<Path>) -> io::Result<Self> {
        Self::options().write(true).create(true).truncate(true).open(path).await
    }

    /// Creates a file that must not exist, for reading and writing.
    pub async fn create_new(path: impl AsRef<Path>) -> io::Result<Self> {
        Self::options().read(true).write(true).create_new(true).open(path).await
    }

    /// Returns options that are all off.
    pub fn options() -> OpenOptions {
        OpenOptions::new()
    }

    /// Waits until the content of this file, or the names in this directory, are durable.
    pub async fn sync_all(&self) -> io::Result<()> {
        poll_fn(|cx| self.poll_idle(cx)).await;
        if let Err(error) = self.handle.begin_sync() {
            pause(&self.handle.node.0).await;
            return Err(error);
        }
        disk::sync(&self.handle.node.0).await;
        Ok(())
    }

    /// The same as [`sync_all`](Self::sync_all).
    pub async fn sync_data(&self) -> io::Result<()> {
        self.sync_all().await
    }

    /// Cuts the file, or extends it with zeros.
    pub async fn set_len(&self, length: u64) -> io::Result<()> {
        poll_fn(|cx| self.poll_idle(cx)).await;
        self.handle.resize(length)
    }

    /// Returns the kind and the length of the file. It does not wait for the last write.
    pub async fn metadata(&self) -> io::Result<Metadata> {
        pause(&self.handle.node.0).await;
        Ok(self.handle.metadata())
    }

    /// Returns another handle with the same position.
    pub async fn try_clone(&self) -> io::Result<Self> {
        poll_fn(|cx| self.poll_idle(cx)).await;
        Ok(Self::of(Arc::clone(&self.handle)))
    }

    pub(super) fn content(&self) -> io::Result<Vec<u8>> {
        self.handle.content()
    }

    pub(super) async fn write_whole(&self, bytes: &[u8]) -> io::Result<()> {
        pause(&self.handle.node.0).await;
        self.handle.write(bytes)
    }

    /// Keeps the file busy until another task has run. That one writes the bytes, if there are any.
    fn begin(&self, bytes: Option<Vec<u8>>) {
        self.last_write.lock().is_under_way = true;
        let handle = Arc::clone(&self.handle);
        let last_write = Arc::clone(&self.last_write);
        tokio::spawn(async move {
            pause(&handle.node.0).await;
            let mut last = last_write.lock();
            if let Some(bytes) = bytes {
                last.error = handle.write(&bytes).err();
            }
            last.is_under_way = false;
            last.waiting.wake();
        });
    }

    fn poll_idle(&self, cx: &Context<'_>) -> Poll<()> {
        let mut last = self.last_write.lock();
        if last.is_under_way { last.waiting.add(cx) } else { Poll::Ready(()) }
    }

    fn poll_written(&self, cx: &Context<'_>) -> Poll<io::Result<()>> {
        self.poll_idle(cx).map(|()| self.last_write.lock().error.take().map_or(Ok(()), Err))
    }
}

impl AsyncRead for File {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        ready!(self.poll_idle(cx));
        // Tokio reads on another thread, so `select!` can cancel each read.
        if !self.has_begun_read {
            self.has_begun_read = true;
            self.begin(None);
            return self.last_write.lock().waiting.add(cx);
        }
        self.has_begun_read = false;
        Poll::Ready(self.handle.read(buffer))
    }
}

impl AsyncWrite for File {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        ready!(self.poll_written(cx))?;
        let bytes = &bytes[..bytes.len().min(CALL_BYTES_MAX)];
        self.begin(Some(bytes.to_vec()));
        Poll::Ready(Ok(bytes.len()))
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_written(cx)
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_written(cx)
    }
}

impl AsyncSeek for File {
    fn start_seek(self: Pin<&mut Self>, target: SeekFrom) -> io::Result<()> {
        if self.last_write.lock().is_under_way {
            return Err(io::Error::other("a write is under way; call `poll_complete` first"));
        }
        self.handle.seek(target)
    }

    fn poll_complete(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<u64>> {
        self.poll_idle(cx).map(|()| Ok(*self.handle.position.lock()))
    }
}
