//! Sockets of UDP, over datagrams of the simulator.

use std::future::poll_fn;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use tokio::io::ReadBuf;

use super::address::{ToSocketAddrs, is_local, seen_ip, server_at};
use super::sockets::{Binding, bind};
use crate::machine::{Effect, Lock, current};
use crate::node::Node;
use crate::packet::{Content, Packet};

/// The most that a datagram of IPv4 holds.
const BYTES_MAX: usize = 65_507;

#[derive(Clone)]
pub(crate) struct Datagram {
    pub(crate) source: SocketAddr,
    pub(crate) target: SocketAddr,
    pub(crate) bytes: Vec<u8>,
}

/// Stands for `tokio::net::UdpSocket`. There is no broadcast and no multicast.
#[derive(Debug)]
pub struct UdpSocket {
    node: Node,
    binding: Arc<Binding<(Vec<u8>, SocketAddr)>>,
    peer: Lock<Option<SocketAddr>>,
}

#[expect(clippy::unused_async, reason = "the signatures are those of tokio")]
impl UdpSocket {
    /// Opens a socket on an address of this server.
    pub async fn bind<A: ToSocketAddrs>(address: A) -> io::Result<Self> {
        let machine = current("net");
        let binding = bind(&machine, address.resolve()?, |sockets| &mut sockets.receivers)?;
        Ok(Self { node: Node(machine), binding, peer: Lock::default() })
    }

    /// Sets the target of [`send`](Self::send). Datagrams from elsewhere are then dropped.
    pub async fn connect<A: ToSocketAddrs>(&self, address: A) -> io::Result<()> {
        *self.peer.lock() = Some(address.resolve()?);
        Ok(())
    }

    /// Returns the address to which it is bound. [`connect`](Self::connect) chooses one if it is
    /// bound to all.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        let mut address = self.binding.address;
        if let Some(peer) = *self.peer.lock()
            && address.ip().is_unspecified()
        {
            address.set_ip(seen_ip(self.node.0.id, is_local(peer)));
        }
        Ok(address)
    }

    /// Returns the address to which it is connected.
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        self.peer.lock().ok_or_else(|| ErrorKind::NotConnected.into())
    }

    /// Sends a datagram to the connected address.
    pub async fn send(&self, bytes: &[u8]) -> io::Result<usize> {
        self.try_send(bytes)
    }

    /// Like [`send`](Self::send), which never waits either.
    pub fn try_send(&self, bytes: &[u8]) -> io::Result<usize> {
        self.try_send_to(bytes, self.peer_addr()?)
    }

    /// Sends a datagram.
    pub async fn send_to<A: ToSocketAddrs>(&self, bytes: &[u8], target: A) -> io::Result<usize> {
        self.try_send_to(bytes, target.resolve()?)
    }

    /// Like [`send_to`](Self::send_to), which never waits either.
    pub fn try_send_to(&self, bytes: &[u8], target: SocketAddr) -> io::Result<usize> {
        if bytes.len() > BYTES_MAX {
            return Err(io::Error::other(format!("a datagram has at most {BYTES_MAX} bytes")));
        }
        let machine = &self.node.0;
        let bound = self.binding.address;
        // Nothing tells the sender that no host has the address.
        let Ok(to) = server_at(machine, target.ip()) else { return Ok(bytes.len()) };
        if to != machine.id && bound.ip().is_loopback() {
            return Err(io::Error::new(ErrorKind::InvalidInput, "the socket is bound to loopback"));
        }
        let chosen = seen_ip(machine.id, is_local(target));
        let ip = if bound.ip().is_unspecified() { chosen } else { bound.ip() };
        let source = SocketAddr::new(ip, bound.port());
        let datagram = Datagram { source, target, bytes: bytes.to_vec() };
        machine.cause(Effect::Send { to, packet: Packet(Content::Datagram(datagram)) });
        Ok(bytes.len())
    }

    /// Polls [`send`](Self::send).
    pub fn poll_send(&self, _cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Poll::Ready(self.try_send(bytes))
    }

    /// Polls [`recv`](Self::recv).
    pub fn poll_recv(
        &self,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.poll_recv_from(cx, buffer).map_ok(drop)
    }

    /// Polls [`send_to`](Self::send_to).
    pub fn poll_send_to(
        &self,
        _cx: &mut Context<'_>,
        bytes: &[u8],
        target: SocketAddr,
    ) -> Poll<io::Result<usize>> {
        Poll::Ready(self.try_send_to(bytes, target))
    }

    /// Waits for a datagram, and returns its length. This is cancel safe.
    pub async fn recv(&self, buffer: &mut [u8]) -> io::Result<usize> {
        self.recv_from(buffer).await.map(|(length, _)| length)
    }

    /// Like [`recv`](Self::recv), with the sender. What the buffer has no room for is lost.
    pub async fn recv_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        let mut buffer = ReadBuf::new(buffer);
        let source = poll_fn(|cx| self.poll_recv_from(cx, &mut buffer)).await?;
        Ok((buffer.filled().len(), source))
    }

    /// Waits until a datagram has arrived.
    pub async fn readable(&self) -> io::Result<()> {
        poll_fn(|cx| self.binding.inbox.poll_ready(cx).map(Ok)).await
    }

    /// Like [`recv_from`](Self::recv_from), but fails with `WouldBlock` instead of waiting.
    pub fn try_recv_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        let mut buffer = ReadBuf::new(buffer);
        let source = self.take(&mut buffer).ok_or(ErrorKind::WouldBlock)?;
        Ok((buffer.filled().len(), source))
    }

    /// Like [`recv`](Self::recv), but fails with `WouldBlock` instead of waiting.
    pub fn try_recv(&self, buffer: &mut [u8]) -> io::Result<usize> {
        self.try_recv_from(buffer).map(|(length, _)| length)
    }

    /// Returns at once: a datagram can always be sent.
    pub async fn writable(&self) -> io::Result<()> {
        Ok(())
    }

    /// Polls [`recv_from`](Self::recv_from).
    pub fn poll_recv_from(
        &self,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<SocketAddr>> {
        loop {
            ready!(self.binding.inbox.poll_ready(cx));
            if let Some(source) = self.take(buffer) {
                return Poll::Ready(Ok(source));
            }
        }
    }

    fn take(&self, buffer: &mut ReadBuf<'_>) -> Option<SocketAddr> {
        let peer = *self.peer.lock();
        let mut arrived = std::iter::from_fn(|| self.binding.inbox.try_take());
        let (bytes, source) = arrived.find(|(_, source)| peer.is_none_or(|own| own == *source))?;
        buffer.put_slice(&bytes[..bytes.len().min(buffer.remaining())]);
        Some(source)
    }
}

impl Drop for UdpSocket {
    fn drop(&mut self) {
        self.node.0.sockets.lock().receivers.remove(self.binding.address);
    }
}
