//! Libraries set options through the descriptor of a stream. They get a real socket that is never
//! bound or connected, so their calls succeed and have no effect.

use std::io;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd, RawFd};
use std::sync::{Arc, LazyLock};

use super::TcpStream;
use crate::machine::current;
use crate::node::Node;

#[cfg(all(target_os = "linux", target_env = "gnu"))]
#[expect(unsafe_code, reason = "`std` has no socket without an address")]
fn stand_in() -> io::Result<OwnedFd> {
    // SAFETY: the call takes no pointer.
    let raw = unsafe { libc::socket(libc::AF_INET, libc::SOCK_STREAM | libc::SOCK_CLOEXEC, 0) };
    if raw < 0 {
        return Err(io::Error::last_os_error());
    }
    // SAFETY: the descriptor is open, and has no other owner.
    Ok(unsafe { std::os::fd::FromRawFd::from_raw_fd(raw) })
}

/// Options of TCP fail on it.
#[cfg(not(all(target_os = "linux", target_env = "gnu")))]
fn stand_in() -> io::Result<OwnedFd> {
    std::os::unix::net::UnixDatagram::unbound().map(OwnedFd::from)
}

/// All streams share it, since a test can have more of them than a process has descriptors.
impl AsFd for TcpStream {
    fn as_fd(&self) -> BorrowedFd<'_> {
        static SHARED: LazyLock<OwnedFd> =
            LazyLock::new(|| stand_in().expect("a process can make one socket"));
        SHARED.as_fd()
    }
}

impl AsRawFd for TcpStream {
    fn as_raw_fd(&self) -> RawFd {
        self.as_fd().as_raw_fd()
    }
}

impl TcpStream {
    /// Returns a socket that takes options, but carries no bytes. The connection stays open, and
    /// [`from_std`](Self::from_std) returns it.
    pub fn into_std(self) -> io::Result<std::net::TcpStream> {
        let socket = stand_in()?;
        self.node.0.sockets.lock().lent.insert(socket.as_raw_fd(), Arc::clone(&self.connection));
        Ok(socket.into())
    }

    /// The stream for which [`into_std`](Self::into_std) has returned this socket.
    pub(super) fn lent_as(socket: &std::net::TcpStream) -> Option<Self> {
        let machine = current("net");
        let connection = machine.sockets.lock().lent.remove(&socket.as_raw_fd())?;
        Some(Self { node: Node(machine), connection })
    }
}
