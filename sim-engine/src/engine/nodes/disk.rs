//! The disk of one node: durable state, writes that are not yet synced, and effects that wait.
//!
//! A visible effect after a `Persist` waits here until the write is synced; a crash discards what
//! waits. Timers take effect at once. `send_now` and `emit_now` do not wait, so that a leader can
//! replicate while its own disk still writes.
//!
//! A write has one of three states: synced to the platter, reported as synced, or held by the
//! kernel. A disk that ignores fsync separates the first two; a crash of the process keeps the
//! third. Invariants read the platter. After a failed sync, further writes are refused until the
//! node has received `DiskFailed`; otherwise they would follow lost ones.

use std::borrow::Cow;
use std::collections::VecDeque;

use crate::id::{EventId, Ticket};
use crate::protocol::node::{Durable, Effect, Force, LinkId, Node};
use crate::rng::Rng;

/// The barrier of effects after a refused write: they are never released.
const NEVER: u64 = u64::MAX;

/// The disk of one node. Writes go to the kernel at once. A sync makes all of them durable together
/// (group commit); one sync runs at a time.
///
/// `on_platter <= reported <= written` always holds, and `unsynced` contains `written - on_platter`
/// writes.
///
/// The fields that every step reads come first, so that they share a cache line.
#[derive(Clone, Debug, PartialEq, Eq)]
#[repr(C)]
pub(crate) struct Disk<N: Node> {
    /// The newest forced write. Later observable effects wait for it.
    barrier: u64,
    /// The number of writes reported to the node as durable; more than `on_platter` if the disk
    /// ignores syncs.
    reported: u64,
    /// Set by a refused write or a failed sync, until the node is notified.
    refuses: bool,
    /// Whether a required write is among the lost ones, so that later effects are lost, too.
    discards: bool,
    /// Observable effects that wait for their barrier, oldest first, with the event that caused
    /// them.
    waiting: VecDeque<Waiting<N>>,
    /// The number of writes so far.
    written: u64,
    /// The newest write that needs a sync although nothing waits for it.
    requested: u64,
    /// The newest write in the background whose sync the node reacts to.
    awaited: u64,
    /// The number of durable writes.
    on_platter: u64,
    /// The newest write that the running sync covers.
    syncing: Option<u64>,
    /// Writes that are not durable, oldest first. The first `reported - on_platter` of them were
    /// reported as durable.
    unsynced: VecDeque<Write<N>>,
    /// The durable state: what remains after a power failure.
    pub(crate) synced: N::Durable,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Write<N: Node> {
    delta: <N::Durable as Durable>::Delta,
    ticket: Option<Ticket>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Waiting<N: Node> {
    barrier: u64,
    cause: EventId,
    effect: Effect<N>,
}

/// What the engine must do after a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AfterWrite {
    /// Nothing: a sync is running, or none is required.
    Nothing,
    /// Start a sync, which covers all writes so far.
    StartSync,
}

impl<N: Node> Disk<N> {
    pub(crate) fn new(synced: N::Durable) -> Self {
        Self {
            synced,
            unsynced: VecDeque::new(),
            written: 0,
            requested: 0,
            awaited: 0,
            reported: 0,
            on_platter: 0,
            barrier: 0,
            syncing: None,
            waiting: VecDeque::new(),
            refuses: false,
            discards: false,
        }
    }

    /// Returns the number of durable writes.
    pub(crate) fn on_disk(&self) -> u64 {
        self.on_platter
    }

    /// Returns `true` if a power failure would lose writes.
    pub(crate) fn has_unsynced_writes(&self) -> bool {
        !self.unsynced.is_empty()
    }

    /// Returns `true` if the node itself has applied the faults to each write that is not durable.
    pub(crate) fn has_only_checked_writes(&self) -> bool {
        self.has_unsynced_writes()
            && self.unsynced.iter().all(|write| N::Durable::is_checked(&write.delta))
    }

    /// Returns `true` if observable effects can be released at once.
    #[inline]
    pub(crate) fn is_clear(&self) -> bool {
        self.barrier <= self.reported && self.waiting.is_empty() && !self.discards
    }

    /// Returns `true` if the node waits for a sync, or reacts to its end.
    pub(crate) fn is_awaited(&self) -> bool {
        self.barrier.max(self.awaited) > self.reported
    }

    /// Delays an observable effect until the writes before it are on disk.
    pub(crate) fn wait(&mut self, cause: EventId, effect: Effect<N>) {
        let barrier = if self.discards { NEVER } else { self.barrier };
        self.waiting.push_back(Waiting { barrier, cause, effect });
    }

    /// Drops the delayed messages of a link that went down. Messages after a delayed redial belong
    /// to the next link and are kept.
    pub(crate) fn forget_link(&mut self, link: LinkId<N::Port>) {
        let mut is_dialed_again = false;
        self.waiting.retain(|waiting| match &waiting.effect {
            Effect::Dial { to, port } => {
                is_dialed_again |= link == LinkId::dialed(*to, *port);
                true
            }
            Effect::Transmit { link: over, .. } | Effect::Close(over) => {
                is_dialed_again || *over != link
            }
            Effect::Send { .. }
            | Effect::SendNow { .. }
            | Effect::TransmitNow { .. }
            | Effect::SetTimer { .. }
            | Effect::CancelTimer(_)
            | Effect::Persist { .. }
            | Effect::Finish { .. }
            | Effect::Emit(_)
            | Effect::EmitNow(_)
            | Effect::Halt => true,
        });
    }

    /// Adds a write. A forced one requires a sync, and so does one with a ticket.
    pub(crate) fn write(
        &mut self,
        delta: <N::Durable as Durable>::Delta,
        force: Force,
        ticket: Option<Ticket>,
    ) -> AfterWrite {
        self.written += 1;
        if ticket.is_some() && !N::Durable::is_unwatched(&delta) {
            self.awaited = self.written;
        }
        self.unsynced.push_back(Write { delta, ticket });
        match (force, ticket) {
            (Force::Lazy, None) => return AfterWrite::Nothing,
            (Force::Lazy, Some(_)) => self.requested = self.written,
            (Force::Sync, _) => self.barrier = self.written,
        }
        self.start_sync()
    }

    /// Extends a sync that has just started to all writes so far.
    pub(crate) fn extend_sync(&mut self) {
        if let Some(last) = &mut self.syncing {
            *last = self.written;
        }
    }

    fn start_sync(&mut self) -> AfterWrite {
        if self.syncing.is_some() || self.barrier.max(self.requested) <= self.reported {
            return AfterWrite::Nothing;
        }
        self.syncing = Some(self.written);
        AfterWrite::StartSync
    }

    /// Completes the running sync. Appends the writes to `durable` and their tickets to `tickets`;
    /// returns whether another sync must start.
    pub(crate) fn finish_sync(
        &mut self,
        durable: &mut Vec<<N::Durable as Durable>::Delta>,
        tickets: &mut Vec<Ticket>,
    ) -> AfterWrite {
        let Some(last) = self.syncing.take() else { return AfterWrite::Nothing };
        self.reported = last;
        while self.on_platter < last {
            let Some(write) = self.unsynced.pop_front() else { break };
            self.on_platter += 1;
            self.synced.apply(&write.delta);
            tickets.extend(write.ticket);
            durable.push(write.delta);
        }
        self.start_sync()
    }

    /// Returns the observable effects that no longer wait, oldest first.
    pub(crate) fn ready(&self) -> impl Iterator<Item = &Effect<N>> {
        let is_ready = |waiting: &&Waiting<N>| waiting.barrier <= self.reported;
        self.waiting.iter().take_while(is_ready).map(|waiting| &waiting.effect)
    }

    /// Removes and returns the next observable effect that no longer waits.
    pub(crate) fn release(&mut self) -> Option<(EventId, Effect<N>)> {
        if self.waiting.front()?.barrier > self.reported {
            return None;
        }
        self.waiting.pop_front().map(|waiting| (waiting.cause, waiting.effect))
    }

    /// True if it has reported writes as durable that are not.
    pub(crate) fn has_ignored_a_sync(&self) -> bool {
        self.reported > self.on_platter
    }

    /// Simulates a power failure: writes that are not durable, and effects that wait, are lost.
    /// Returns the number of lost writes.
    pub(crate) fn crash(&mut self) -> u32 {
        let lost = count(self.unsynced.len());
        self.unsynced.clear();
        self.exit();
        (self.written, self.reported) = (self.on_platter, self.on_platter);
        self.barrier = self.on_platter;
        lost
    }

    /// Simulates the end of the process: waiting effects are lost. The kernel keeps the writes, but
    /// their tickets are dropped.
    pub(crate) fn exit(&mut self) {
        self.waiting.clear();
        self.syncing = None;
        self.requested = 0;
        self.awaited = 0;
        self.barrier = self.reported;
        (self.refuses, self.discards) = (false, false);
        for write in &mut self.unsynced {
            write.ticket = None;
        }
    }
}

/// Disk faults, and restarts of a process on a machine that stayed up.
impl<N: Node> Disk<N> {
    /// Returns the state that a process reads: the durable writes and those still in the kernel.
    pub(crate) fn seen(&self) -> Cow<'_, N::Durable> {
        let mut seen = Cow::Borrowed(&self.synced);
        for write in &self.unsynced {
            seen.to_mut().apply(&write.delta);
        }
        seen
    }

    /// Starts a process: its effects wait until everything that it has read is durable.
    pub(crate) fn open(&mut self) -> AfterWrite {
        self.barrier = self.written;
        self.start_sync()
    }

    /// Returns `true` if a sync is running.
    pub(crate) fn is_syncing(&self) -> bool {
        self.syncing.is_some()
    }

    /// Reports the running sync as completed although its writes are only in a cache.
    pub(crate) fn ignore_sync(&mut self, tickets: &mut Vec<Ticket>) -> AfterWrite {
        let Some(last) = self.syncing.take() else { return AfterWrite::Nothing };
        self.reported = last;
        let covered = usize::try_from(last - self.on_platter).unwrap_or(usize::MAX);
        tickets.extend(self.unsynced.iter_mut().take(covered).filter_map(|w| w.ticket.take()));
        self.start_sync()
    }

    /// Fails the running sync. Writes that were not reported as durable are lost, and so are
    /// waiting effects unless all these writes may fail. Further writes are refused until the node
    /// is notified, because they would depend on the lost ones. Returns how many are lost.
    pub(crate) fn fail_sync(&mut self) -> u32 {
        let reported = usize::try_from(self.reported - self.on_platter).unwrap_or(usize::MAX);
        let lost = count(self.unsynced.len().saturating_sub(reported));
        self.discards |=
            !self.unsynced.iter().skip(reported).all(|it| N::Durable::may_fail(&it.delta));
        self.unsynced.truncate(reported);
        if self.discards {
            self.waiting.clear();
        }
        self.waiting.iter_mut().for_each(|waiting| waiting.barrier = self.reported);
        self.syncing = None;
        self.requested = 0;
        self.awaited = 0;
        self.refuses = true;
        (self.written, self.barrier) = (self.reported, self.reported);
        lost
    }

    /// Refuses a write because the disk is full. If effects require it, those until the node is
    /// notified are never released.
    pub(crate) fn refuse(&mut self, is_required: bool) {
        self.discards |= is_required;
        self.refuses = true;
    }

    /// Returns `true` if writes are refused: from a refused write or a failed sync until the node
    /// is notified.
    #[inline]
    pub(crate) fn is_refusing(&self) -> bool {
        self.refuses
    }

    /// Called when the node is notified of the failure. Effects before the failure still wait for
    /// their sync.
    pub(crate) fn end_refusal(&mut self) {
        (self.refuses, self.discards) = (false, false);
        self.waiting.retain(|waiting| waiting.barrier != NEVER);
    }

    /// Simulates a power failure during the last write. Earlier writes and the remaining part of
    /// the last one become durable. Returns `false` if there is no write to tear or nothing of it
    /// would remain.
    pub(crate) fn tear(
        &mut self,
        rng: &mut Rng,
        durable: &mut Vec<<N::Durable as Durable>::Delta>,
    ) -> bool {
        let last = self.unsynced.back().map(|write| &write.delta);
        let Some(rest) = last.and_then(|delta| N::Durable::tear(delta, rng)) else {
            return false;
        };
        self.unsynced.pop_back();
        self.unsynced.push_back(Write { delta: rest, ticket: None });
        for write in self.unsynced.drain(..) {
            self.on_platter += 1;
            self.synced.apply(&write.delta);
            durable.push(write.delta);
        }
        true
    }

    /// Corrupts the durable state, unless the next process reads the kernel's copy instead. Returns
    /// whether anything changed.
    pub(crate) fn rot(&mut self, rng: &mut Rng) -> bool {
        self.unsynced.is_empty() && self.synced.rot(rng)
    }

    /// Deletes everything. Returns whether there was anything.
    pub(crate) fn wipe(&mut self) -> bool {
        let was_empty = self.unsynced.is_empty() && self.synced == N::Durable::default();
        self.synced = N::Durable::default();
        self.crash();
        !was_empty
    }
}

fn count(writes: usize) -> u32 {
    u32::try_from(writes).unwrap_or(u32::MAX)
}
