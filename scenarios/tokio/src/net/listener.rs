//! The socket that accepts connections of TCP.

use std::future::poll_fn;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::task::{Context, Poll};

use super::address::ToSocketAddrs;
use super::connection::Connection;
use super::sockets::{Binding, bind};
use super::stream::TcpStream;
use super::unsupported;
use crate::machine::current;
use crate::node::Node;

/// Stands for `tokio::net::TcpListener`.
#[derive(Debug)]
pub struct TcpListener {
    node: Node,
    binding: Arc<Binding<Arc<Connection>>>,
}

impl TcpListener {
    /// Listens on an address of this server.
    #[expect(clippy::unused_async, reason = "the signature is that of tokio")]
    pub async fn bind<A: ToSocketAddrs>(address: A) -> io::Result<Self> {
        Self::on(address.resolve()?)
    }

    pub(super) fn on(address: SocketAddr) -> io::Result<Self> {
        let machine = current("net");
        let binding = bind(&machine, address, |sockets| &mut sockets.listeners)?;
        Ok(Self { node: Node(machine), binding })
    }

    /// Fails: a real socket cannot join the simulation.
    pub fn from_std(_real: std::net::TcpListener) -> io::Result<Self> {
        Err(unsupported("a real socket"))
    }

    /// Waits for a connection, and returns it with the address of its peer. This is cancel safe.
    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        poll_fn(|cx| self.poll_accept(cx)).await
    }

    /// Polls for a connection.
    pub fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<io::Result<(TcpStream, SocketAddr)>> {
        self.binding.inbox.poll_take(cx).map(|connection| {
            let peer = connection.peer;
            Ok((TcpStream { node: self.node.clone(), connection }, peer))
        })
    }

    /// Returns the address on which it listens.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.binding.address)
    }
}

impl Drop for TcpListener {
    fn drop(&mut self) {
        let machine = &self.node.0;
        machine.sockets.lock().listeners.remove(self.binding.address);
        while let Some(unaccepted) = self.binding.inbox.try_take() {
            unaccepted.set_aborting(true);
            unaccepted.close(machine);
        }
    }
}
