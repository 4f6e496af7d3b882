//! One direction of a connection: the segments that were sent and not yet received, in order.

use std::collections::VecDeque;

use crate::engine::unacknowledged::Unacknowledged;
use crate::id::EventId;
use crate::protocol::node::Disconnection;
use crate::time::{Duration, Instant};

/// The first retransmission timeout.
pub(in crate::engine) const RETRY_AFTER: Duration = Duration::millis(200);
/// The first retransmission timeout during connection setup.
const SETUP_RETRY_AFTER: Duration = Duration::secs(1);
/// How often it is repeated before it doubles: `tcp_syn_linear_timeouts` of Linux.
const SETUP_LINEAR: u32 = 4;
/// The timeout doubles with each loss, up to this maximum.
const RETRY_AFTER_MAX: Duration = Duration::secs(120);

/// What a segment carries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Content {
    /// Connection request.
    Syn,
    /// The peer accepts the connection.
    SynAck,
    /// The dialer acknowledges that.
    Ack,
    /// The peer has no running process and refuses the connection.
    Refusal,
    /// A message: its index in the mail.
    Mail(u32),
    /// The sender's end is closed.
    End(Disconnection),
}

impl Content {
    const fn is_set_up(self) -> bool {
        matches!(self, Self::Syn | Self::SynAck | Self::Refusal)
    }
}

/// Where a segment is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum SegmentState {
    /// In the network, with its arrival time.
    InFlight(Instant),
    /// In the sender's kernel, to be sent.
    Queued,
    /// Held by the schedule.
    Held,
}

/// One segment of a stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Segment {
    pub(super) content: Content,
    /// The event that caused it.
    pub(super) cause: EventId,
    pub(super) state: SegmentState,
    /// True if it was corrupted and no checksum detected that.
    pub(super) is_corrupted: bool,
}

/// One direction of a connection.
///
/// Only the first segment can arrive. Invariants: no segment is in flight behind one that is not;
/// if a segment is queued and none is held before it, an attempt is due at `retry_at`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Stream {
    segments: VecDeque<Segment>,
    /// When the kernel retransmits.
    retry_at: Instant,
    /// The number of consecutive losses.
    losses: u32,
    /// True once the end of the stream was sent: nothing follows.
    pub(super) has_ended: bool,
    pub(super) unacknowledged: Unacknowledged,
}

/// What is due on a stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Due {
    Nothing,
    /// The first segment arrives.
    Arrival,
    /// Queued segments are sent.
    Attempt,
}

impl Stream {
    pub(super) const fn new() -> Self {
        Self {
            segments: VecDeque::new(),
            retry_at: Instant::NEVER,
            losses: 0,
            has_ended: false,
            unacknowledged: Unacknowledged::NONE,
        }
    }

    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.segments.is_empty()
    }

    /// What is due on this stream now. Events of an earlier connection in the same slot find
    /// nothing.
    #[inline]
    pub(super) fn due(&mut self, now: Instant) -> Due {
        if self.first_due().is_some_and(|due| due <= now) {
            Due::Arrival
        } else if self.retry_at <= now {
            self.retry_at = Instant::NEVER;
            Due::Attempt
        } else {
            Due::Nothing
        }
    }

    /// When the first segment arrives, if it is in flight.
    #[inline]
    pub(super) fn first_due(&self) -> Option<Instant> {
        match self.segments.front()?.state {
            SegmentState::InFlight(due) => Some(due),
            SegmentState::Queued | SegmentState::Held => None,
        }
    }

    /// When the kernel retransmits, if a segment waits for that.
    pub(super) fn next_retry(&self) -> Option<Instant> {
        (self.retry_at != Instant::NEVER).then_some(self.retry_at)
    }

    /// True if a new segment must wait for an earlier one.
    #[inline]
    pub(super) fn is_blocked(&self) -> bool {
        self.segments.back().is_some_and(|last| !matches!(last.state, SegmentState::InFlight(_)))
    }

    pub(super) fn push(&mut self, content: Content, cause: EventId) {
        let state = SegmentState::Queued;
        self.segments.push_back(Segment { content, cause, state, is_corrupted: false });
    }

    /// Adds a segment that has left at once. The stream must not be blocked.
    #[inline]
    pub(super) fn push_in_flight(&mut self, content: Content, cause: EventId, due: Instant) {
        let state = SegmentState::InFlight(due);
        self.segments.push_back(Segment { content, cause, state, is_corrupted: false });
    }

    /// The first segment not in flight, if it is queued.
    pub(super) fn next_to_send(&mut self) -> Option<&mut Segment> {
        let is_in_flight = |segment: &Segment| matches!(segment.state, SegmentState::InFlight(_));
        let next = self.segments.iter_mut().find(|segment| !is_in_flight(segment))?;
        (next.state == SegmentState::Queued).then_some(next)
    }

    /// The newest segment.
    pub(super) fn last(&mut self) -> Option<&mut Segment> {
        self.segments.back_mut()
    }

    /// Marks the next segment as in flight. It arrives at `due`, or together with a segment before
    /// it that arrives later.
    pub(super) fn mark_in_flight(&mut self, due: Instant, is_corrupted: bool) {
        if let Some(segment) = self.next_to_send() {
            segment.state = SegmentState::InFlight(due);
            segment.is_corrupted = is_corrupted;
        }
    }

    /// Queues lost segments again.
    pub(super) fn requeue(&mut self) {
        for segment in &mut self.segments {
            if matches!(segment.state, SegmentState::InFlight(_)) {
                segment.state = SegmentState::Queued;
            }
        }
    }

    /// Counts a loss. Returns when the next attempt is due, or `None` if one is already scheduled.
    pub(super) fn back_off(&mut self, now: Instant) -> Option<Instant> {
        if self.retry_at != Instant::NEVER {
            return None;
        }
        let is_set_up = self.segments.front().is_some_and(|first| first.content.is_set_up());
        let first = if is_set_up { SETUP_RETRY_AFTER } else { RETRY_AFTER };
        let doublings = self.losses.saturating_sub(if is_set_up { SETUP_LINEAR } else { 0 });
        let after = first.as_nanos().saturating_mul(1 << doublings.min(16));
        self.losses += 1;
        self.retry_at = now + Duration::nanos(after).min(RETRY_AFTER_MAX);
        Some(self.retry_at)
    }

    /// Replaces the time of the next attempt.
    pub(super) const fn set_retry(&mut self, at: Instant) {
        self.retry_at = at;
    }

    /// The message in the first segment, if it has one.
    pub(super) fn first_mail(&self) -> Option<u32> {
        self.segments.front()?.content.mail()
    }

    /// Removes the first segment, which has arrived.
    #[inline]
    pub(super) fn take_first(&mut self) -> Option<Segment> {
        self.losses = 0;
        self.segments.pop_front()
    }

    /// Drops the first queued segment and all behind it. Returns their messages.
    pub(super) fn drop_queued(&mut self) -> Vec<u32> {
        let waits = |segment: &Segment| segment.state == SegmentState::Queued;
        let Some(first) = self.segments.iter().position(waits) else { return Vec::new() };
        self.retry_at = Instant::NEVER;
        let forgotten = self.segments.drain(first..);
        forgotten.filter_map(|segment| segment.content.mail()).collect()
    }

    /// True if this message is the first segment.
    pub(super) fn is_first(&self, index: u32) -> bool {
        self.segments.front().is_some_and(|first| first.content == Content::Mail(index))
    }

    /// True if this message is in the stream.
    pub(super) fn has_mail(&self, index: u32) -> bool {
        self.segments.iter().any(|segment| segment.content == Content::Mail(index))
    }

    /// Queues a held message again. Returns true if it is the next to be sent.
    pub(super) fn release(&mut self, index: u32) -> bool {
        let held = self.segments.iter_mut().find(|s| s.content == Content::Mail(index));
        if let Some(segment) = held {
            segment.state = SegmentState::Queued;
        }
        self.next_to_send().is_some_and(|next| next.content == Content::Mail(index))
    }
}

impl Content {
    /// The message it carries.
    pub(super) const fn mail(self) -> Option<u32> {
        match self {
            Self::Mail(index) => Some(index),
            Self::Syn | Self::SynAck | Self::Ack | Self::Refusal | Self::End(_) => None,
        }
    }
}
