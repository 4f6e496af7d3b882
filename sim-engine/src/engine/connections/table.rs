//! All connections of a run, and the links that refer to them.

use std::collections::BTreeMap;

use super::stream::Stream;
use crate::engine::queue::INDEX_LIMIT;
use crate::id::NodeId;
use crate::protocol::invariants::Retransmission;
use crate::protocol::node::LinkId;
use crate::trace::DropCause;

/// The two ends of a connection. Each is the sender of the stream with the same index.
pub(super) const DIALER: usize = 0;
pub(super) const ACCEPTOR: usize = 1;

/// One direction of one connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct StreamId(pub(super) u32);

impl StreamId {
    #[inline]
    pub(super) fn new(connection: u32, sender: usize) -> Self {
        Self(connection << 1 | u32::from(sender == ACCEPTOR))
    }

    #[inline]
    pub(super) fn connection(self) -> u32 {
        self.0 >> 1
    }

    /// The sending end.
    #[inline]
    pub(super) fn sender(self) -> usize {
        if self.0 & 1 == 0 { DIALER } else { ACCEPTOR }
    }

    /// The receiving end.
    #[inline]
    pub(super) fn receiver(self) -> usize {
        1 - self.sender()
    }

    /// The opposite direction.
    pub(super) fn back(self) -> Self {
        Self(self.0 ^ 1)
    }
}

/// The state of one end of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum End {
    /// Setup is in progress.
    Opening,
    /// Established.
    Open,
    /// Closed or never opened; arriving messages are dropped with this cause.
    Closed(DropCause),
}

/// One connection, from dial to close.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Connection<P> {
    pub(super) nodes: [NodeId; 2],
    pub(super) port: P,
    pub(super) ends: [End; 2],
    pub(super) streams: [Stream; 2],
    /// The number of segments deferred because their node is suspended.
    pub(super) undelivered: u32,
    /// Its position among all dials of the run.
    serial: u64,
}

impl<P: Copy> Connection<P> {
    /// The link as the node at `end` refers to it.
    pub(super) fn link(&self, end: usize) -> LinkId<P> {
        if end == DIALER {
            LinkId::dialed(self.nodes[ACCEPTOR], self.port)
        } else {
            LinkId::accepted(self.nodes[DIALER], self.port)
        }
    }

    pub(super) fn is_closed(&self, end: usize) -> bool {
        matches!(self.ends[end], End::Closed(_))
    }

    #[inline]
    fn can_be_removed(&self) -> bool {
        self.undelivered == 0
            && self.is_closed(DIALER)
            && self.is_closed(ACCEPTOR)
            && self.streams.iter().all(Stream::is_empty)
    }
}

/// The connections of a run, created with the first dial.
#[derive(Clone, Debug)]
pub(crate) struct Connections<P> {
    slots: Vec<Option<Connection<P>>>,
    free: Vec<u32>,
    /// For each node, its links with their current connections, sorted by peer.
    links: Vec<Vec<(LinkId<P>, u32)>>,
    /// The serial of the newest connection that has been accepted for each link, open or not.
    accepted: BTreeMap<(NodeId, LinkId<P>), u64>,
    dials: u64,
}

impl<P: Copy + Ord> Connections<P> {
    pub(super) const fn new() -> Self {
        Self {
            slots: Vec::new(),
            free: Vec::new(),
            links: Vec::new(),
            accepted: BTreeMap::new(),
            dials: 0,
        }
    }

    /// Adds a connection; `None` if there are too many.
    pub(super) fn open(&mut self, nodes: [NodeId; 2], port: P) -> Option<u32> {
        let ends = [End::Opening, End::Closed(DropCause::NoLink)];
        let streams = [Stream::new(), Stream::new()];
        self.dials += 1;
        let serial = self.dials;
        let connection = Connection { nodes, port, ends, streams, undelivered: 0, serial };
        let new = u32::try_from(self.slots.len()).ok().filter(|new| *new < INDEX_LIMIT >> 1);
        let index = self.free.pop().or(new)?;
        if Some(index) == new {
            self.slots.push(None);
        }
        *self.slot(index)? = Some(connection);
        Some(index)
    }

    #[inline]
    fn slot(&mut self, index: u32) -> Option<&mut Option<Connection<P>>> {
        self.slots.get_mut(usize::try_from(index).ok()?)
    }

    #[inline]
    pub(super) fn get(&mut self, index: u32) -> Option<&mut Connection<P>> {
        self.slot(index)?.as_mut()
    }

    #[inline]
    pub(super) fn stream(&mut self, id: StreamId) -> Option<&mut Stream> {
        self.get(id.connection()).map(|connection| &mut connection.streams[id.sender()])
    }

    /// Removes a connection that is closed at both ends and has nothing in flight.
    #[inline]
    pub(super) fn remove_if_closed(&mut self, index: u32) {
        if let Some(slot) = self.slot(index)
            && slot.as_ref().is_some_and(Connection::can_be_removed)
        {
            *slot = None;
            self.free.push(index);
        }
    }

    /// The connection of a link, and the node's end of it.
    #[inline]
    pub(super) fn find(&self, node: NodeId, link: LinkId<P>) -> Option<(u32, usize)> {
        let end = if link.is_dialed() { DIALER } else { ACCEPTOR };
        let links = self.links.get(node.index())?;
        position(links, link).ok().map(|position| (links[position].1, end))
    }

    /// Notes that a connection is accepted. Returns false if a newer one of its link has been.
    pub(super) fn accept(&mut self, index: u32) -> bool {
        let Some(connection) = self.get(index) else { return false };
        let serial = connection.serial;
        let key = (connection.nodes[ACCEPTOR], connection.link(ACCEPTOR));
        let newest = self.accepted.entry(key).or_default();
        *newest = serial.max(*newest);
        *newest == serial
    }

    /// Binds the link of a node to this connection. Returns the previous one.
    pub(super) fn bind_link(&mut self, index: u32, end: usize) -> Option<u32> {
        let connection = self.get(index)?;
        let node = connection.nodes[end];
        let link = connection.link(end);
        self.links.resize_with(self.links.len().max(node.index() + 1), Vec::new);
        let links = &mut self.links[node.index()];
        match position(links, link) {
            Ok(position) => Some(std::mem::replace(&mut links[position].1, index)),
            Err(position) => {
                links.insert(position, (link, index));
                None
            }
        }
    }

    /// Removes the link of a node if it is bound to this connection.
    pub(super) fn unbind_link(&mut self, index: u32, end: usize) {
        let Some(connection) = self.get(index) else { return };
        let node = connection.nodes[end];
        let binding = (connection.link(end), index);
        if let Some(links) = self.links.get_mut(node.index()) {
            links.retain(|other| *other != binding);
        }
    }

    /// All connections of a node with its end of each, in table order.
    pub(super) fn ends_of(&self, node: NodeId) -> Vec<(u32, usize)> {
        let mut found = Vec::new();
        for (index, slot) in (0..).zip(&self.slots) {
            let Some(connection) = slot else { continue };
            let is_there = |end: &usize| connection.nodes[*end] == node;
            found.extend([DIALER, ACCEPTOR].into_iter().filter(is_there).map(|end| (index, end)));
        }
        found
    }

    /// The retransmissions that are scheduled on links which their senders have not closed.
    pub(in crate::engine) fn retransmissions(&self) -> Vec<Retransmission> {
        let mut found = Vec::new();
        for connection in self.slots.iter().flatten() {
            for end in [DIALER, ACCEPTOR].into_iter().filter(|end| !connection.is_closed(*end)) {
                let from = connection.nodes[end];
                let to = connection.nodes[1 - end];
                let next = connection.streams[end].next_retry();
                found.extend(next.map(|at| Retransmission { from, to, at }));
            }
        }
        found
    }

    /// True if a held message can be delivered: on a link it must be the first.
    pub(in crate::engine) fn is_deliverable(&self, mail: u32) -> bool {
        let connection = |id: StreamId| self.slots.get(usize::try_from(id.connection()).ok()?);
        self.stream_with(mail).is_none_or(|id| {
            connection(id)
                .and_then(Option::as_ref)
                .is_some_and(|connection| connection.streams[id.sender()].is_first(mail))
        })
    }

    /// True if the message is on a link.
    pub(in crate::engine) fn carries(&self, mail: u32) -> bool {
        self.stream_with(mail).is_some()
    }

    /// The stream that contains the message; `None` for a datagram.
    pub(super) fn stream_with(&self, mail: u32) -> Option<StreamId> {
        (0..).zip(&self.slots).find_map(|(index, slot)| {
            let connection = slot.as_ref()?;
            let sender =
                [DIALER, ACCEPTOR].into_iter().find(|e| connection.streams[*e].has_mail(mail))?;
            Some(StreamId::new(index, sender))
        })
    }
}

/// The position of a link in a list that is sorted by peer, or where to insert it.
#[inline]
fn position<P: Copy + Ord>(links: &[(LinkId<P>, u32)], link: LinkId<P>) -> Result<usize, usize> {
    let first = links.partition_point(|(other, _)| other.peer < link.peer);
    let mut to_peer = links[first..].iter().take_while(|(other, _)| other.peer == link.peer);
    to_peer.position(|(other, _)| *other == link).map(|offset| first + offset).ok_or(first)
}
