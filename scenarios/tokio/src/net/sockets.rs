//! The ports of one process, and where each arrival belongs.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::sync::Arc;

use partitura::cluster::hosting::{Link, LinkAction, LinkEvent, Port};
use partitura::sim_engine::Rng;

use super::address::{is_local, seen_ip, server_at};
use super::connection::Connection;
use super::udp::Datagram;
use crate::inbox::Inbox;
use crate::machine::{Effect, Machine, random_index};
use crate::packet::{Content, Packet};

/// The ports that Linux chooses from.
const EPHEMERAL: RangeInclusive<u16> = 32_768..=60_999;
/// The datagrams that a socket keeps for its reader. Later ones are lost.
const DATAGRAMS_MAX: usize = 1_024;

pub(crate) struct Sockets {
    pub(super) connections: BTreeMap<Link, Arc<Connection>>,
    /// The connections between `into_std` and `from_std`, by their descriptors.
    pub(super) lent: BTreeMap<i32, Arc<Connection>>,
    pub(super) listeners: Bound<Arc<Connection>>,
    pub(super) receivers: Bound<(Vec<u8>, SocketAddr)>,
    /// It begins anywhere, so that a restarted process seldom repeats its ports.
    last_port: u16,
}

/// The sockets of one protocol.
pub(super) struct Bound<T>(Vec<Arc<Binding<T>>>);

#[derive(Debug)]
pub(super) struct Binding<T> {
    pub(super) address: SocketAddr,
    pub(super) inbox: Inbox<T>,
}

impl<T> Bound<T> {
    fn on(&self, port: u16) -> impl Iterator<Item = &Arc<Binding<T>>> {
        self.0.iter().filter(move |binding| binding.address.port() == port)
    }

    /// The socket that gets what is sent to a port, on loopback or on the address of the server.
    fn receiver(&self, port: u16, is_loopback: bool) -> Option<&Arc<Binding<T>>> {
        self.on(port).find(|binding| {
            let ip = binding.address.ip();
            ip.is_unspecified() || ip.is_loopback() == is_loopback
        })
    }

    fn is_taken(&self, address: SocketAddr) -> bool {
        let wanted = address.ip();
        let mut ips = self.on(address.port()).map(|binding| binding.address.ip());
        ips.any(|ip| ip == wanted || ip.is_unspecified() || wanted.is_unspecified())
    }

    pub(super) fn remove(&mut self, address: SocketAddr) {
        self.0.retain(|binding| binding.address != address);
    }
}

impl Sockets {
    pub(crate) fn new(rng: &mut Rng) -> Self {
        let last_port = EPHEMERAL.clone().nth(random_index(rng, EPHEMERAL.len()));
        Self {
            connections: BTreeMap::new(),
            lent: BTreeMap::new(),
            listeners: Bound(Vec::new()),
            receivers: Bound(Vec::new()),
            last_port: last_port.expect("the index is in the range"),
        }
    }

    pub(crate) fn listens(&self, port: Port) -> bool {
        self.listeners.receiver(port.listener, port.is_loopback).is_some()
    }

    fn free_port(&mut self, is_free: impl Fn(&Self, u16) -> bool) -> io::Result<u16> {
        let later = self.last_port + 1..=*EPHEMERAL.end();
        let free = later.chain(EPHEMERAL).find(|port| is_free(self, *port));
        self.last_port = free.ok_or(ErrorKind::AddrNotAvailable)?;
        Ok(self.last_port)
    }

    /// A link to an address of a server that this process does not have yet.
    pub(super) fn free_link(&mut self, peer: u64, address: SocketAddr) -> io::Result<Link> {
        let port =
            |dialer| Port { dialer, listener: address.port(), is_loopback: is_local(address) };
        let link = |dialer| Link { peer, port: port(dialer), is_dialed: true };
        self.free_port(|sockets, port| !sockets.connections.contains_key(&link(port))).map(link)
    }
}

/// Adds a socket to a table. The port 0 stands for any free one.
pub(super) fn bind<T>(
    machine: &Machine,
    mut address: SocketAddr,
    table: fn(&mut Sockets) -> &mut Bound<T>,
) -> io::Result<Arc<Binding<T>>> {
    if server_at(machine, address.ip()).ok() != Some(machine.id) {
        let why = format!("n{} does not have the address {}", machine.id, address.ip());
        return Err(io::Error::new(ErrorKind::AddrNotAvailable, why));
    }
    let sockets = &mut *machine.sockets.lock();
    if address.port() == 0 {
        let is_free = |all: &Sockets, port| {
            all.listeners.on(port).next().is_none() && all.receivers.on(port).next().is_none()
        };
        address.set_port(sockets.free_port(is_free)?);
    }
    if table(sockets).is_taken(address) {
        return Err(ErrorKind::AddrInUse.into());
    }
    let binding = Arc::new(Binding { address, inbox: Inbox::default() });
    table(sockets).0.push(Arc::clone(&binding));
    Ok(binding)
}

pub(crate) fn receive_datagram(machine: &Machine, datagram: Datagram) {
    let sockets = machine.sockets.lock();
    if let Some(binding) =
        sockets.receivers.receiver(datagram.target.port(), is_local(datagram.target))
        && binding.inbox.len() < DATAGRAMS_MAX
    {
        binding.inbox.push((datagram.bytes, datagram.source));
    }
}

pub(crate) fn on_link(machine: &Machine, link: Link, event: LinkEvent<Packet>) {
    let sockets = &mut *machine.sockets.lock();
    match event {
        LinkEvent::Up if !link.is_dialed => accept(machine, sockets, link),
        LinkEvent::Up => {
            sockets.connections.get(&link).inspect(|connection| connection.establish());
        }
        LinkEvent::Received(Packet(Content::Segment(segment))) => {
            sockets.connections.get(&link).inspect(|connection| connection.receive(segment));
        }
        LinkEvent::Received(_) => unreachable!("only segments travel on links"),
        LinkEvent::Down(why) => {
            sockets.connections.remove(&link).inspect(|connection| connection.end(machine, why));
        }
    }
}

fn accept(machine: &Machine, sockets: &mut Sockets, link: Link) {
    let Port { dialer, listener: port, is_loopback } = link.port;
    // The listener can have gone during the handshake.
    let Some(listener) = sockets.listeners.receiver(port, is_loopback) else {
        return machine.cause(Effect::Link(link, LinkAction::Close));
    };
    let local = SocketAddr::new(seen_ip(machine.id, is_loopback), port);
    let peer = SocketAddr::new(seen_ip(link.peer, is_loopback), dialer);
    let connection = Arc::new(Connection::new(link, local, peer));
    connection.establish();
    listener.inbox.push(Arc::clone(&connection));
    sockets.connections.insert(link, connection);
}
