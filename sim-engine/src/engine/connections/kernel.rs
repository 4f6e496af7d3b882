//! The transport of a connection, which the kernels of both machines handle without their
//! processes: segments are sent, lost, retransmitted, received and acknowledged.

use super::stream::{Content, Due, Segment, Stream};
use super::table::{ACCEPTOR, End, StreamId};
use crate::engine::Simulation;
use crate::engine::in_flight::Envelope;
use crate::engine::queue::Kind;
use crate::id::{EventId, NodeId};
use crate::network::{Attempt, Outgoing, Passage};
use crate::protocol::node::{Disconnection, Interference, Node, Payload};
use crate::time::{Duration, Instant};
use crate::trace::{DropCause, EventKind};

/// The size of a segment without a message, in bytes.
const HEADERS: u32 = 40;

impl<N: Node> Simulation<N> {
    #[inline]
    fn stream(&mut self, id: StreamId) -> Option<&mut Stream> {
        self.connections.as_mut()?.stream(id)
    }

    /// Sender and receiver.
    #[inline]
    fn route(&mut self, id: StreamId) -> Option<(NodeId, NodeId)> {
        let connection = self.connections.as_mut()?.get(id.connection())?;
        Some((connection.nodes[id.sender()], connection.nodes[id.receiver()]))
    }

    fn schedule_stream(&mut self, id: StreamId, at: Instant) {
        self.queue.push(at, Kind::Link, id.0);
    }

    /// Queues a segment in the sender's kernel and tries to send it.
    pub(super) fn send_segment(&mut self, id: StreamId, content: Content, cause: EventId) {
        let Some(connections) = &mut self.connections else { return };
        let Some(connection) = connections.get(id.connection()) else { return };
        let from = connection.nodes[id.sender()];
        let is_remote = from != connection.nodes[id.receiver()];
        let stream = &mut connection.streams[id.sender()];
        let is_blocked = stream.is_blocked();
        let is_first = stream.is_empty();
        // Most segments meet no fault.
        if is_remote
            && !is_blocked
            && let Some(after) = self.network.send_segment_unimpaired(from)
        {
            stream.push_in_flight(content, cause, self.now + after);
            if is_first {
                self.queue.push_now(self.now + after, Kind::Link, id.0);
            }
            return;
        }
        stream.push(content, cause);
        let attempt = if is_blocked { Attempt::Blocked } else { Attempt::First };
        let passage = self.attempt(id, content, attempt);
        self.apply_passage(id, passage, is_blocked);
        if is_first {
            self.schedule_arrival(id);
        }
    }

    /// Attempts to send a segment, for the first time or again.
    fn attempt(&mut self, id: StreamId, content: Content, attempt: Attempt) -> Passage {
        let Some((from, to)) = self.route(id) else { return Passage::Lost };
        if from == to {
            return Passage::Arrives { after: Duration::ZERO, is_corrupted: false };
        }
        let message = content.mail().and_then(|index| self.mail.get(index));
        let kind = message.map(|envelope| envelope.message.kind());
        let bytes = message.map_or(HEADERS, |envelope| envelope.message.bytes());
        self.network.send_segment(self.now, &Outgoing { from, to, kind, bytes, attempt })
    }

    /// Applies the result of an attempt to the next segment, or to the last one if it is blocked.
    /// Returns true if the segment behind it may be sent.
    fn apply_passage(&mut self, id: StreamId, passage: Passage, is_blocked: bool) -> bool {
        let now = self.now;
        let Some(stream) = self.stream(id) else { return false };
        match passage {
            Passage::Held => {
                let segment = if is_blocked { stream.last() } else { stream.next_to_send() };
                if let Some(mail) = segment.and_then(Segment::hold) {
                    self.hold(mail);
                }
                false
            }
            Passage::Arrives { after, is_corrupted } if !is_blocked => {
                stream.mark_in_flight(now + after, is_corrupted);
                true
            }
            Passage::Lost if !is_blocked => {
                self.schedule_retry(id);
                false
            }
            Passage::Arrives { .. } | Passage::Lost => false,
        }
    }

    /// Holds a message for the schedule.
    fn hold(&mut self, mail: u32) {
        let Some((from, to, id)) = self.mail.peek(mail) else { return };
        self.hold_message(mail);
        let event = self.next_id();
        record!(self, event, from, Some(id), EventKind::Held { message: id, to });
    }

    /// Handles what is due on a stream.
    pub(in crate::engine) fn on_link(&mut self, index: u32) {
        let id = StreamId(index);
        let now = self.now;
        match self.stream(id).map(|stream| stream.due(now)) {
            Some(Due::Arrival) => self.segment_arrives(id),
            Some(Due::Attempt) => self.send_again(id),
            Some(Due::Nothing) | None => {}
        }
    }

    /// Sends the queued segments until the network loses or holds one.
    fn send_again(&mut self, id: StreamId) {
        let Some(stream) = self.stream(id) else { return };
        let was_idle = stream.first_due().is_none();
        while let Some(next) = self.stream(id).and_then(Stream::next_to_send) {
            let content = next.content;
            let passage = self.attempt(id, content, Attempt::Retry);
            if !self.apply_passage(id, passage, false) {
                break;
            }
        }
        if was_idle {
            self.schedule_arrival(id);
        }
    }

    fn schedule_arrival(&mut self, id: StreamId) {
        let now = self.now;
        if let Some(due) = self.stream(id).and_then(|stream| stream.first_due()) {
            self.schedule_stream(id, due.max(now));
        }
    }

    /// The first segment of a stream reaches the receiver's machine.
    fn segment_arrives(&mut self, id: StreamId) {
        let Some((from, to)) = self.route(id) else { return };
        let is_stopped = from != to
            && self.network.is_partitioned()
            && (self.network.drop_cause(from, to).is_some() || self.is_beyond_window(id, from, to));
        if is_stopped || !self.hosts[to.index()].has_power {
            if let Some(stream) = self.stream(id) {
                stream.requeue();
            }
            return self.schedule_retry(id);
        }
        if self.plan.interceptions.is_active && self.intercept_segment(id) {
            return;
        }
        let Some(segment) = self.stream(id).and_then(Stream::take_first) else { return };
        self.schedule_arrival(id);
        self.receive_segment(id, segment);
        self.remove_if_closed(id.connection());
    }

    /// Returns true if the sender lacks the acknowledgments to send the first message of a stream.
    #[cold]
    fn is_beyond_window(&mut self, id: StreamId, from: NodeId, to: NodeId) -> bool {
        let now = self.now;
        let Some(since) = self.acknowledgments_cut_since(from, to) else { return false };
        let Some(stream) = self.stream(id) else { return false };
        let is_beyond = stream.first_mail().is_some() && !stream.unacknowledged.admit(now, since);
        self.network.affected.cut += u64::from(is_beyond);
        is_beyond
    }

    /// Returns true if the message that arrives is lost or held. Either way it is sent again.
    #[cold]
    fn intercept_segment(&mut self, id: StreamId) -> bool {
        let first = self.stream(id).and_then(|stream| stream.first_mail());
        let Some(Envelope { from, to, id: event, message }) =
            first.and_then(|mail| self.mail.get(mail))
        else {
            return false;
        };
        let header = Envelope { from, to, id: event, message: message.kind() };
        let Some(interference) = self.intercept_arrival(header, true) else { return false };
        let now = self.now;
        let stream = self.stream(id).expect("it has the message");
        stream.requeue();
        if let Interference::Hold { lasts } = interference {
            stream.set_retry(now + lasts);
            self.schedule_stream(id, now + lasts);
        } else {
            self.schedule_retry(id);
        }
        true
    }

    /// A segment was lost: schedules a retransmission unless the sender's machine is down.
    fn schedule_retry(&mut self, id: StreamId) {
        let Some((from, _)) = self.route(id) else { return };
        if !self.hosts[from.index()].has_power {
            return self.drop_kernel_state(id);
        }
        let now = self.now;
        if let Some(retry_at) = self.stream(id).and_then(|stream| stream.back_off(now)) {
            self.schedule_stream(id, retry_at);
        }
    }

    /// Drops everything queued in the kernel of a machine that lost power.
    pub(super) fn drop_kernel_state(&mut self, id: StreamId) {
        let Some(stream) = self.stream(id) else { return };
        let forgotten = stream.drop_queued();
        // The restarted kernel has no record of this connection.
        stream.has_ended = false;
        self.drop_messages(forgotten, DropCause::PowerLost);
        self.remove_if_closed(id.connection());
    }

    /// Processes a segment in the receiver's kernel and delivers to the process what concerns it.
    fn receive_segment(&mut self, id: StreamId, segment: Segment) {
        let Some(connections) = &mut self.connections else { return };
        let Some(connection) = connections.get(id.connection()) else { return };
        let end = &mut connection.ends[id.receiver()];
        let is_delivered = match (segment.content, *end) {
            (Content::Syn, _) => {
                self.answer_dial(id, segment.cause);
                false
            }
            (Content::SynAck, End::Closed(_)) => {
                // The dialer has given up this connection; the other end was never reported to its
                // node.
                connection.ends[ACCEPTOR] = End::Closed(DropCause::NoLink);
                false
            }
            (Content::SynAck, End::Opening | End::Open) => {
                *end = End::Open;
                self.send_segment(id.back(), Content::Ack, segment.cause);
                true
            }
            (Content::Ack, End::Opening | End::Open) => {
                *end = End::Open;
                true
            }
            (Content::End(_), End::Opening) => {
                // The connection was replaced before it was reported to the node.
                *end = End::Closed(DropCause::NoLink);
                false
            }
            (Content::Ack, End::Closed(_)) => {
                self.send_reset(id, segment.cause);
                false
            }
            (Content::Mail(_), End::Closed(_)) => {
                self.send_reset(id, segment.cause);
                true
            }
            (Content::Refusal | Content::End(_) | Content::Mail(_), _) => true,
        };
        if is_delivered {
            self.deliver_segment(id, segment);
        }
    }

    /// Accepts a connection, or refuses it if the process is down or does not listen.
    fn answer_dial(&mut self, id: StreamId, cause: EventId) {
        let Some(connections) = &mut self.connections else { return };
        let Some(connection) = connections.get(id.connection()) else { return };
        let callee = connection.nodes[ACCEPTOR];
        let host = &self.hosts[callee.index()];
        let listens = host.node.as_ref().is_none_or(|node| node.listens(connection.port));
        if !host.is_up() || !listens {
            return self.send_segment(id.back(), Content::Refusal, cause);
        }
        connection.ends[ACCEPTOR] = End::Opening;
        self.send_segment(id.back(), Content::SynAck, cause);
    }

    /// Answers a segment of an unknown connection with a reset.
    fn send_reset(&mut self, id: StreamId, cause: EventId) {
        let Some(back) = self.stream(id.back()).filter(|back| !back.has_ended) else { return };
        back.has_ended = true;
        self.send_segment(id.back(), Content::End(Disconnection::Reset), cause);
    }

    /// Releases a held message of a link: it is sent, or lost once and retransmitted. Returns false
    /// if the message is not on a link.
    pub(in crate::engine) fn release_on_link(&mut self, mail: u32, is_lost: bool) -> bool {
        let connections = self.connections.as_ref();
        let Some(id) = connections.and_then(|connections| connections.stream_with(mail)) else {
            return false;
        };
        if !self.stream(id).is_some_and(|stream| stream.release(mail)) {
            return true; // It follows what is before it.
        }
        if is_lost {
            self.schedule_retry(id);
        } else {
            let passage = self.attempt(id, Content::Mail(mail), Attempt::Released);
            self.send_released(id, passage);
        }
        true
    }

    /// Delivers a held message of a link now. Returns false if the message is not on a link.
    pub(in crate::engine) fn arrive_on_link(&mut self, mail: u32) -> bool {
        let connections = self.connections.as_ref();
        let Some(id) = connections.and_then(|connections| connections.stream_with(mail)) else {
            return false;
        };
        if self.stream(id).is_some_and(|stream| stream.release(mail)) {
            let passage = Passage::Arrives { after: Duration::ZERO, is_corrupted: false };
            self.send_released(id, passage);
        }
        true
    }

    fn send_released(&mut self, id: StreamId, passage: Passage) {
        let was_idle = self.stream(id).is_some_and(|stream| stream.first_due().is_none());
        let is_sent = self.apply_passage(id, passage, false);
        if is_sent && was_idle {
            self.schedule_arrival(id);
        }
        if is_sent {
            self.send_again(id);
        }
    }
}

impl Segment {
    /// Marks the segment as held and returns its message.
    fn hold(&mut self) -> Option<u32> {
        self.state = super::stream::SegmentState::Held;
        self.content.mail()
    }
}
