//! Unix sockets are not simulated. These types let libraries compile, and opening one fails.
#![expect(clippy::unused_async, reason = "the signatures are those of tokio")]

use std::io;
pub use std::os::unix::net::SocketAddr;
use std::path::Path;
use std::pin::Pin;
use std::task::{Context, Poll};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use super::unsupported;

const WHAT: &str = "a Unix socket";

/// Stands for `tokio::net::UnixListener`.
#[derive(Debug)]
#[non_exhaustive]
pub enum UnixListener {}

/// Stands for `tokio::net::UnixStream`.
#[derive(Debug)]
#[non_exhaustive]
pub enum UnixStream {}

/// Stands for `tokio::net::unix::UCred`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum UCred {}

impl UnixListener {
    /// Fails.
    pub fn bind(_path: impl AsRef<Path>) -> io::Result<Self> {
        Err(unsupported(WHAT))
    }

    /// Cannot be called.
    pub async fn accept(&self) -> io::Result<(UnixStream, SocketAddr)> {
        match *self {}
    }

    /// Cannot be called.
    pub fn poll_accept(&self, _: &mut Context<'_>) -> Poll<io::Result<(UnixStream, SocketAddr)>> {
        match *self {}
    }

    /// Cannot be called.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        match *self {}
    }
}

impl UnixStream {
    /// Fails.
    pub async fn connect(_path: impl AsRef<Path>) -> io::Result<Self> {
        Err(unsupported(WHAT))
    }

    /// Cannot be called.
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        match *self {}
    }

    /// Cannot be called.
    pub fn peer_cred(&self) -> io::Result<UCred> {
        match *self {}
    }
}

impl AsyncRead for UnixStream {
    fn poll_read(
        self: Pin<&mut Self>,
        _: &mut Context<'_>,
        _: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        match *self {}
    }
}

impl AsyncWrite for UnixStream {
    fn poll_write(self: Pin<&mut Self>, _: &mut Context<'_>, _: &[u8]) -> Poll<io::Result<usize>> {
        match *self {}
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        match *self {}
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        match *self {}
    }
}
