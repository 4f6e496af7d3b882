//! A socket of TCP that is not yet connected and does not yet listen.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};

use super::listener::TcpListener;
use super::stream::TcpStream;
use crate::machine::Lock;

/// Stands for `tokio::net::TcpSocket`. Its options do nothing.
#[derive(Debug)]
pub struct TcpSocket {
    address: Lock<SocketAddr>,
}

macro_rules! ignored_options {
    ($($name:ident: $type:ty),*) => {$(
        /// Does nothing.
        pub fn $name(&self, _value: $type) -> io::Result<()> {
            Ok(())
        }
    )*};
}

impl TcpSocket {
    fn unbound() -> Self {
        Self { address: Lock::new((Ipv4Addr::UNSPECIFIED, 0).into()) }
    }

    /// Returns a socket.
    pub fn new_v4() -> io::Result<Self> {
        Ok(Self::unbound())
    }

    /// The same as [`new_v4`](Self::new_v4).
    pub fn new_v6() -> io::Result<Self> {
        Ok(Self::unbound())
    }

    /// Returns a socket in place of a real one that is not connected, and closes that.
    pub fn from_std_stream(_real: std::net::TcpStream) -> Self {
        Self::unbound()
    }

    ignored_options! {
        set_keepalive: bool,
        set_nodelay: bool,
        set_reuseaddr: bool,
        set_reuseport: bool,
        set_recv_buffer_size: u32,
        set_send_buffer_size: u32
    }

    /// Sets the address for [`listen`](Self::listen), which reports one that is in use. A
    /// connection chooses its own.
    pub fn bind(&self, address: SocketAddr) -> io::Result<()> {
        *self.address.lock() = address;
        Ok(())
    }

    /// Listens. Any number of connections can wait.
    pub fn listen(self, _backlog: u32) -> io::Result<TcpListener> {
        let address = *self.address.lock();
        TcpListener::on(address)
    }

    /// See [`TcpStream::connect`].
    pub async fn connect(self, peer: SocketAddr) -> io::Result<TcpStream> {
        TcpStream::connect(peer).await
    }
}
