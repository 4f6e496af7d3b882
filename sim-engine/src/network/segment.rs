//! Segments of connections. The sender's kernel retransmits lost and corrupted segments, so these
//! faults only cause delay.

use super::Network;
use super::filter::FilterAction;
use super::impairments::{CorruptionMode, Impairment};
use crate::id::NodeId;
use crate::rng::{Rng, RngPurpose, RngSet};
use crate::time::{Duration, Instant};

/// The properties of a segment that matter to the network.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Outgoing {
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    /// The kind of message in the segment, if any: directives apply to messages only.
    pub(crate) kind: Option<&'static str>,
    pub(crate) bytes: u32,
    pub(crate) attempt: Attempt,
}

/// The kind of attempt to send a segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Attempt {
    /// The first attempt.
    First,
    /// No attempt: the segment waits behind another one. It draws from the random stream as if it
    /// were sent, and only directives apply to it.
    Blocked,
    /// A retransmission.
    Retry,
    /// The schedule has released it.
    Released,
}

/// The result of an attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Passage {
    /// It arrives, unless a fault stops it on the way.
    Arrives { after: Duration, is_corrupted: bool },
    /// It is lost, for any reason.
    Lost,
    /// It is held until the schedule releases it.
    Held,
}

/// Random streams of the senders, apart from those of datagrams. Retransmissions have their own, so
/// they do not change first attempts.
#[derive(Clone, Debug, Default)]
pub(super) struct SegmentRng {
    first: Vec<Option<Box<Rng>>>,
    again: Vec<Option<Box<Rng>>>,
}

impl Network {
    /// The delay of a first attempt; `None` unless the fast path applies.
    #[inline]
    pub(crate) fn send_segment_unimpaired(&mut self, from: NodeId) -> Option<Duration> {
        if !self.is_unimpaired {
            return None;
        }
        let rng = self.segment_rng.stream(&self.impairments.rng_set, from, Attempt::First);
        Some(self.usual.delay.draw(rng))
    }

    /// Determines what happens to a segment sent now.
    pub(crate) fn send_segment(&mut self, now: Instant, outgoing: &Outgoing) -> Passage {
        let Outgoing { from, to, kind, bytes, attempt } = *outgoing;
        let link = self.link(from, to);
        let rng = self.segment_rng.stream(&self.impairments.rng_set, from, attempt);
        let path = match &self.rooms {
            Some(rooms) if link.delay == self.base.delay => rooms.travel(from, to, rng),
            _ => None,
        };
        let delay = path.unwrap_or_else(|| link.delay.draw(rng));
        let lost = link.loss > 0 && rng.chance(link.loss);
        let arrives = |after| Passage::Arrives { after, is_corrupted: false };
        if self.is_unimpaired {
            return arrives(delay);
        }
        let kind = if attempt == Attempt::Released { None } else { kind };
        let action = kind.and_then(|kind| self.filtered(from, to, kind));
        self.affected.directed += u64::from(action.is_some());
        match action {
            Some(FilterAction::Drop) => return Passage::Lost,
            Some(FilterAction::Hold) => return Passage::Held,
            Some(FilterAction::Deliver) => return arrives(Duration::ZERO),
            None if attempt == Attempt::Blocked => return arrives(delay),
            None if self.drop_cause(from, to).is_some() => return Passage::Lost,
            None => {}
        }
        let Ok(impairment) = self.impair(now, (from, to), bytes) else { return Passage::Lost };
        let Impairment { extra_delay, corruption, transmission } = impairment;
        self.affected.cut += u64::from(self.is_rerouted(from, to));
        self.affected.delay += u64::from(link.delay != self.base.delay);
        if lost {
            self.affected.loss += 1;
            return Passage::Lost;
        }
        self.affected.reordering += u64::from(extra_delay > Duration::ZERO);
        if corruption == Some(CorruptionMode::Checksum) {
            self.affected.corruption += 1;
            return Passage::Lost;
        }
        let is_corrupted = corruption == Some(CorruptionMode::Mutate);
        Passage::Arrives { after: transmission + delay + extra_delay, is_corrupted }
    }
}

impl SegmentRng {
    #[inline]
    fn stream(&mut self, rng_set: &RngSet, from: NodeId, attempt: Attempt) -> &mut Rng {
        let (streams, concern) = match attempt {
            Attempt::First | Attempt::Blocked => (&mut self.first, RngPurpose::Links),
            Attempt::Retry | Attempt::Released => (&mut self.again, RngPurpose::Retransmission),
        };
        if streams.len() <= from.index() {
            streams.resize(from.index() + 1, None);
        }
        streams[from.index()].get_or_insert_with(|| rng_set.stream(concern, from.number()).into())
    }
}
