//! One end of a connection of TCP. The link of the engine orders and repeats its segments; this
//! adds the stream of bytes, the window and the half-close.

use std::collections::VecDeque;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::task::{Context, Poll};

use partitura::cluster::hosting::{Disconnection, Link, LinkAction};
use tokio::time::Instant;

use crate::inbox::Waiting;
use crate::machine::{Effect, Lock, Machine};
use crate::packet::{Content, Packet};

/// The bytes that can be written and not yet read.
const WINDOW: usize = 256 << 10;
/// The bytes that are read before the writer learns of it. Small exchanges thus need no segment.
const CREDIT_MIN: usize = WINDOW / 4;
/// One of so many segments arrives in two parts, at different times.
const SEGMENTS_PER_SPLIT: u64 = 8;

#[derive(Clone)]
pub(crate) enum Segment {
    Data(Vec<u8>),
    /// No more data follows.
    Fin,
    /// The close that follows leaves bytes unread.
    Reset,
    /// So many bytes were read.
    Credit(usize),
}

impl Segment {
    /// Where packets end is no business of the writer, so a reader must expect any place.
    pub(crate) fn in_packets(mut self, machine: &Machine) -> impl Iterator<Item = Self> + use<> {
        let mut rest = None;
        if let Self::Data(bytes) = &mut self
            && bytes.len() > 1
            && machine.is_one_in(SEGMENTS_PER_SPLIT)
        {
            rest = Some(Self::Data(bytes.split_off(1 + machine.random_index(bytes.len() - 1))));
        }
        std::iter::once(self).chain(rest)
    }
}

#[derive(Debug)]
pub(super) struct Connection {
    pub(super) link: Link,
    pub(super) local: SocketAddr,
    pub(super) peer: SocketAddr,
    state: Lock<State>,
}

/// What a write meets after the peer has closed its socket in the usual way.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Void {
    /// It succeeds, and its bytes are lost.
    Unnoticed,
    /// A write has succeeded at this time. Later ones fail, because the peer answers with a reset.
    WrittenTo(Instant),
}

#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "each direction begins and ends on its own")]
struct State {
    is_established: bool,
    received: VecDeque<u8>,
    is_at_end: bool,
    /// The bytes that were read since the last credit.
    read: usize,
    /// The bytes that were written and have no credit yet.
    in_window: usize,
    is_shut_down: bool,
    /// Whether this end, and whether its peer, closes with a reset.
    aborts: bool,
    is_reset: bool,
    /// Why the link is down.
    error: Option<ErrorKind>,
    void: Option<Void>,
    readers: Waiting,
    writers: Waiting,
}

impl State {
    /// Linux reports a reset once. Afterwards the stream has ended.
    fn take_error(&mut self) -> Option<ErrorKind> {
        let error = self.error;
        if error == Some(ErrorKind::ConnectionReset) {
            self.error = Some(ErrorKind::BrokenPipe);
            self.is_at_end = true;
        }
        error
    }

    /// Returns the number of bytes that a closed peer takes unnoticed, unless the write fails.
    fn write_to_void(&mut self, length: usize) -> Option<usize> {
        let now = Void::WrittenTo(Instant::now());
        let is_open = self.void.is_some_and(|void| void == Void::Unnoticed || void == now);
        if !is_open || self.is_shut_down || self.in_window >= WINDOW {
            return None;
        }
        self.void = Some(now);
        let count = length.min(WINDOW - self.in_window);
        self.in_window += count;
        Some(count)
    }

    fn is_readable(&self) -> bool {
        !self.received.is_empty() || self.is_at_end || self.error.is_some()
    }

    const fn is_writable(&self) -> bool {
        self.in_window < WINDOW || self.is_shut_down || self.error.is_some()
    }
}

impl Connection {
    pub(super) fn new(link: Link, local: SocketAddr, peer: SocketAddr) -> Self {
        Self { link, local, peer, state: Lock::default() }
    }

    pub(super) fn establish(&self) {
        let mut state = self.state.lock();
        state.is_established = true;
        state.writers.wake();
    }

    pub(super) fn receive(&self, segment: Segment) {
        let mut state = self.state.lock();
        match segment {
            Segment::Data(bytes) => state.received.extend(bytes),
            Segment::Fin => state.is_at_end = true,
            Segment::Reset => state.is_reset = true,
            Segment::Credit(bytes) => {
                state.in_window -= bytes;
                return state.writers.wake();
            }
        }
        state.readers.wake();
    }

    pub(super) fn end(&self, machine: &Machine, why: Disconnection) {
        let mut state = self.state.lock();
        let is_orderly = match why {
            Disconnection::Closed => !state.is_reset,
            // Linux ends the streams of a dead process in the usual way, unless they have unread
            // data. This end knows only which bytes can be unread.
            Disconnection::Reset => state.in_window == 0 || machine.is_one_in(2),
            Disconnection::Refused | Disconnection::Superseded => false,
        };
        if is_orderly && state.is_established {
            state.is_at_end = true;
            state.void = Some(Void::Unnoticed);
            state.error = Some(ErrorKind::BrokenPipe);
        } else if why == Disconnection::Refused {
            state.error = Some(ErrorKind::ConnectionRefused);
        } else {
            state.error = Some(ErrorKind::ConnectionReset);
        }
        state.readers.wake();
        state.writers.wake();
    }

    pub(super) fn poll_established(&self, cx: &Context<'_>) -> Poll<io::Result<()>> {
        let mut state = self.state.lock();
        match state.error {
            _ if state.is_established => Poll::Ready(Ok(())),
            Some(error) => Poll::Ready(Err(error.into())),
            None => state.writers.add(cx),
        }
    }

    pub(super) fn poll_readable(&self, cx: &Context<'_>) -> Poll<()> {
        let mut state = self.state.lock();
        if state.is_readable() { Poll::Ready(()) } else { state.readers.add(cx) }
    }

    pub(super) fn poll_writable(&self, cx: &Context<'_>) -> Poll<()> {
        let mut state = self.state.lock();
        if state.is_writable() { Poll::Ready(()) } else { state.writers.add(cx) }
    }

    /// Shows up to `most` of the next bytes to `take`, and returns their number; 0 at the end.
    pub(super) fn peek(
        &self,
        machine: &Machine,
        most: usize,
        take: impl FnOnce(&[u8]),
    ) -> io::Result<usize> {
        let mut state = self.state.lock();
        if state.received.is_empty() && !state.is_at_end {
            return Err(state.take_error().unwrap_or(ErrorKind::WouldBlock).into());
        }
        let count = most.min(state.received.len());
        if count == 0 && most > 0 {
            machine.count_futile_call();
        }
        take(&state.received.make_contiguous()[..count]);
        Ok(count)
    }

    /// Like [`peek`](Self::peek), and removes the bytes.
    pub(super) fn read(
        &self,
        machine: &Machine,
        most: usize,
        take: impl FnOnce(&[u8]),
    ) -> io::Result<usize> {
        let count = self.peek(machine, most, take)?;
        let mut state = self.state.lock();
        state.received.drain(..count);
        state.read += count;
        if state.read >= CREDIT_MIN && state.error.is_none() {
            self.transmit(machine, Segment::Credit(std::mem::take(&mut state.read)));
        }
        Ok(count)
    }

    pub(super) fn write(&self, machine: &Machine, bytes: &[u8]) -> io::Result<usize> {
        let mut state = self.state.lock();
        if state.error.is_some() || state.is_shut_down {
            if let Some(count) = state.write_to_void(bytes.len()) {
                return Ok(count);
            }
            machine.count_futile_call();
            return Err(state.take_error().unwrap_or(ErrorKind::BrokenPipe).into());
        }
        if bytes.is_empty() {
            return Ok(0);
        }
        if !state.is_writable() {
            return Err(ErrorKind::WouldBlock.into());
        }
        let bytes = &bytes[..bytes.len().min(WINDOW - state.in_window)];
        state.in_window += bytes.len();
        // Writes in a row are one segment, and so one arrow of a figure.
        if let Some(Effect::Link(link, action)) = machine.effects.lock().last_mut()
            && *link == self.link
            && let LinkAction::Transmit(Packet(Content::Segment(Segment::Data(data)))) = action
        {
            data.extend_from_slice(bytes);
            return Ok(bytes.len());
        }
        self.transmit(machine, Segment::Data(bytes.to_vec()));
        Ok(bytes.len())
    }

    pub(super) fn shut_down(&self, machine: &Machine) {
        let mut state = self.state.lock();
        if !std::mem::replace(&mut state.is_shut_down, true) && state.error.is_none() {
            self.transmit(machine, Segment::Fin);
        }
    }

    /// Lets the close reset the connection, also if all bytes were read.
    pub(super) fn set_aborting(&self, aborts: bool) {
        self.state.lock().aborts = aborts;
    }

    pub(super) fn close(&self, machine: &Machine) {
        let state = self.state.lock();
        // The name of a link that is down can belong to a newer connection.
        if state.error.is_some() {
            return;
        }
        if state.is_established && (state.aborts || !state.received.is_empty()) {
            self.transmit(machine, Segment::Reset);
        }
        drop(state);
        machine.sockets.lock().connections.remove(&self.link);
        machine.cause(Effect::Link(self.link, LinkAction::Close));
    }

    fn transmit(&self, machine: &Machine, segment: Segment) {
        let packet = Packet(Content::Segment(segment));
        machine.cause(Effect::Link(self.link, LinkAction::Transmit(packet)));
    }
}
